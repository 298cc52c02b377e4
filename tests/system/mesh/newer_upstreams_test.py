#!/usr/bin/env python3
"""Consul 1.14.3 gives what inferred_upstreams_test.py and destinations_test.py expect of us."""

import os

from harness import acls, destinations, intention_upstreams
from harness.cases import run_cases
from harness.programs import newer_consul
from harness.waits import wait_for


def server_start(f):
    server = f.server("newer", "s1", "dc1", connect={"enabled": True}, **acls.settings())
    acls.expect("ok", server, acls.MASTER, "acl/tokens")
    wait_for("the CA", lambda: acls.manage(server, "GET", "connect/ca/roots")["Roots"])
    return server


def infers(f):
    """Consul's server names the same upstreams"""
    intention_upstreams.check(server_start(f))


def outside(f):
    """Consul's server checks, links and names the same destinations"""
    destinations.check(server_start(f))


os.environ["CONSUL_NEWER"] = newer_consul()
run_cases(infers, outside)
