/*
 * The methods that read virtual addresses and assign manual ones.
 *
 * Tests  tests/system/mesh/virtual_ips_test.py
 */
#ifndef CATALOGD_ON_VIRTUAL_H
#define CATALOGD_ON_VIRTUAL_H

#include "catalogd/read/view.h"
#include "common/ipc/ipc.h"
#include "common/model/mesh/virtual_types.h"

/* Internal.VirtualAddress. A name that the caller may not read is refused, and
 * the owner of an address that it may not read is not found. */
call_fn on_virtual_address;
view_fn view_virtual_address;
call_fn on_virtual_ip_for_service; /* for the agents of a newer Consul */
call_fn on_manual_ips;		   /* Internal.AssignManualServiceVIPs */

#endif
