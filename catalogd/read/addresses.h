/*
 * Wakes the requests that look for nodes or instances by address, as reverse
 * DNS does. They watch only their address, so a change at another costs them
 * nothing.
 */
#ifndef CATALOGD_ADDRESSES_H
#define CATALOGD_ADDRESSES_H

struct catalogd;

/* Fire WATCH_ADDRESS for each address whose replies the last entry changed. */
void addresses_notify(struct catalogd *);

#endif
