/*
 * Asks the kernel whether an address lies on this machine. No packet is sent.
 *
 * An address is the machine's own if it is loopback or belongs to an interface.
 * It is that of a guest, such as a container, if its route has no gateway and
 *
 * - leads to a bridge that has only virtual ports, such as docker0, or
 * - is for that address alone and leads to a veth device, as with Calico.
 *
 * So a bridge that holds a network card, a VLAN or a tunnel has no guests: its
 * network has other machines too. Neither has the interface of the default
 * route, which is a veth device if this machine is a container itself.
 *
 * Source  rtnetlink(7)
 * Tests   tests/system/sharing/shared_prober_test.py
 */
#ifndef HEALTHD_PROBER_MACHINE_H
#define HEALTHD_PROBER_MACHINE_H

#include "common/base/ip.h"

enum machine_place {
	MACHINE_UNKNOWN, /* the kernel could not be asked */
	MACHINE_OTHER,
	MACHINE_GUEST,
	MACHINE_OWN,
};

enum machine_place machine_place_of(struct ip);

#endif
