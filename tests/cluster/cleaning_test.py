#!/usr/bin/env python3
"""A cleaner of /tmp runs on all machines of a cluster at the same moment."""

import shutil

import acls
import views
from acls import MASTER, manage, soon
from agents import wait_for
from federation import same
from fixture import run_cases, secured
from moves import Lock

WEB = {"Name": "web", "Address": "192.0.2.1", "Check": {"TTL": "1h", "Status": "passing"}}
FOUND = views.NOERROR, ["192.0.2.1"]


def all_are_cleaned(f):
    """all agents lose their run directories, and keep their services, keys and locks"""
    servers, client = secured(f)
    agents = [*servers.servers, client]
    manage(client, "PUT", "agent/service/register", WEB)
    soon(lambda: views.lookup(client, "web"), FOUND)
    views.put(client, "before", "1")
    lock = Lock(client)

    old = {agent: agent.daemon("dnsd") for agent in agents}  # it moves last
    for folder in [agent.find_run_dir() for agent in agents]:
        shutil.rmtree(folder, ignore_errors=True)
    for agent, pid in old.items():
        wait_for("a new dnsd", lambda a=agent, p=pid: a.daemon("dnsd") not in (None, p))

    acls.expect("ok", client, MASTER, "kv/after", "PUT", 2)
    same(views.value(client, "before", "consistent"), "1")
    lock.renew()
    soon(lambda: views.lookup(client, "web"), FOUND)
    acls.expect("ok", client, MASTER, "operator/autopilot/health")


if __name__ == "__main__":
    run_cases(all_are_cleaned)
