/*
 * The stored records of enrollment, by which machines join a secured cluster.
 * catalogd/enroll/ has the calls that write them.
 *
 * A join token is a secret that lets a new machine in. A machine is enrolled
 * once it has joined, and its record lets it renew its certificate from then
 * on. The record of trust says which certificate authorities the agents trust.
 * Its serial number rises with each change.
 *
 *	enrollment.c  the tables of join tokens and machines
 *	trust.c       the record of trust
 */
#ifndef CATALOGD_CORE_ENROLL_H
#define CATALOGD_CORE_ENROLL_H
#endif
