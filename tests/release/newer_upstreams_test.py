#!/usr/bin/env python3
"""Consul 1.14.3 gives what tests/cluster/inferred_upstreams_test.py expects of us."""

import os

from harness import acls, intention_upstreams
from harness.cases import run_cases
from harness.programs import newer_consul
from harness.waits import wait_for


def infers(f):
    """Consul's server names the same upstreams"""
    server = f.server("newer", "s1", "dc1", connect={"enabled": True}, **acls.settings())
    acls.expect("ok", server, acls.MASTER, "acl/tokens")
    wait_for("the CA", lambda: acls.manage(server, "GET", "connect/ca/roots")["Roots"])
    intention_upstreams.check(server)


os.environ["CONSUL_NEWER"] = newer_consul()
run_cases(infers)
