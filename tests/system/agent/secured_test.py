#!/usr/bin/env python3
"""The main job, at a client of three secured servers, before and after the leader is killed."""

from harness import acls, api
from harness.acls import DENIED, MASTER, manage
from harness.cases import run_cases
from harness.clusters import secured
from harness.comparisons import same
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.users import Lock
from harness.waits import soon

WEB = {
    "Name": "web",
    "Address": "192.0.2.1",
    "Check": {"CheckID": "beat", "TTL": "1h", "Status": "passing"},
}
FOUND, NOT_FOUND = (NOERROR, ["192.0.2.1"]), (NXDOMAIN, [])


def dns_follows_the_check(client):
    for verb, answer in ("fail", NOT_FOUND), ("pass", FOUND):
        manage(client, "PUT", f"agent/check/{verb}/beat")
        soon(lambda: lookup(client, "web"), answer)


def leader_is_lost(f):
    """a secured cluster loses its leader, and keeps its services, keys, locks and ACLs"""
    servers, client = secured(f)
    manage(client, "PUT", "agent/service/register", WEB)
    soon(lambda: lookup(client, "web"), FOUND)
    api.put(client, "before", "1")
    lock = Lock(client)

    old = servers.leader()
    old.kill()
    acls.expect("ok", client, MASTER, "kv/after", "PUT", 2)
    assert servers.leader() is not old
    same(api.value(client, "before", "consistent"), "1")
    lock.renew()
    dns_follows_the_check(client)
    same(acls.outcome(client, "", "kv/before", "PUT", 3), DENIED)

    old.start()
    soon(lambda: api.value(old, "after"), "2")
    acls.expect("ok", client, MASTER, "operator/autopilot/health")


if __name__ == "__main__":
    run_cases(leader_is_lost)
