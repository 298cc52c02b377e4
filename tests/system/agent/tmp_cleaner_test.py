#!/usr/bin/env python3
"""A cleaner of /tmp runs on all machines of a cluster at the same moment."""

import shutil

from harness import acls, api
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.clusters import secured
from harness.comparisons import same
from harness.lookups import NOERROR, lookup
from harness.users import Lock
from harness.waits import soon, wait_for

WEB = {"Name": "web", "Address": "192.0.2.1", "Check": {"TTL": "1h", "Status": "passing"}}
FOUND = NOERROR, ["192.0.2.1"]


def all_are_cleaned(f):
    """all agents lose their run directories, and keep their services, keys and locks"""
    servers, client = secured(f)
    agents = [*servers.servers, client]
    manage(client, "PUT", "agent/service/register", WEB)
    soon(lambda: lookup(client, "web"), FOUND)
    api.put(client, "before", "1")
    lock = Lock(client)

    old = {agent: agent.daemon("dnsd") for agent in agents}  # it moves last
    for folder in [agent.find_run_dir() for agent in agents]:
        shutil.rmtree(folder, ignore_errors=True)
    for agent, pid in old.items():
        wait_for("a new dnsd", lambda a=agent, p=pid: a.daemon("dnsd") not in (None, p))

    acls.expect("ok", client, MASTER, "kv/after", "PUT", 2)
    same(api.value(client, "before", "consistent"), "1")
    lock.renew()
    soon(lambda: lookup(client, "web"), FOUND)
    acls.expect("ok", client, MASTER, "operator/autopilot/health")


if __name__ == "__main__":
    run_cases(all_are_cleaned)
