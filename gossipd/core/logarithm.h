/*
 * The logarithms in memberlist's formulas, which depend on the number of
 * members.
 *
 * They are not libm's, because loading libm takes 450 KiB of memory per agent.
 */
#ifndef GOSSIPD_LOGARITHM_H
#define GOSSIPD_LOGARITHM_H

#include <stddef.h>

/* These return the natural and the decimal logarithm, exact to fourteen digits.
 * The argument must be at least 1. */
double logarithm(double);
double logarithm10(double);
/* These return the logarithm, rounded up. The argument must be at least 1. */
unsigned logarithm2_up(size_t);
unsigned logarithm10_up(size_t);

#endif
