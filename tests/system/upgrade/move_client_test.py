#!/usr/bin/env python3
"""What a client says about a move, and where it writes after a restart. The test plays
`proconsul migrate` by the key, where the tool would have to die at a certain step."""

import signal

from harness import api
from harness.cases import run_cases
from harness.comparisons import same
from harness.processes import restart_daemon
from harness.waits import wait_for

KEY = "kv/proconsul/move"
FAILED = 4


def member(client, name):
    (one,) = (one for one in client.call("GET", "agent/members") if one["Name"] == name)
    return one


def status_says(client, text):
    wait_for(f"status says {text}", lambda: text in client.cli("status", "-format=json").stdout)


def moved(f):
    """Returns the old server, the client and the successor after a move whose tool has died
    before it wrote the successor's key."""
    old = f.server("ours", "old", "dc1")
    client = f.client("ours", "c1", "dc1")
    new = f.server("ours", "new", "dc1", successor=True)
    status_says(client, "the agent uses the old servers, and is ready to move")
    old.call("PUT", KEY, member(client, "new")["Tags"]["next_log_id"] + "/1")
    status_says(
        client,
        "the agent uses the new servers. "
        "It has moved to the new servers, and is ready to move back",
    )
    return old, client, new


def restart_without_successors(f):
    """a catalogd that restarts while the successors are down does not write to the old servers"""
    old, client, new = moved(f)
    new.kill()
    wait_for("the failure", lambda: member(client, "new")["Status"] == FAILED)
    restart_daemon(client, "catalogd", signal.SIGKILL)
    status_says(client, "the agent uses the new servers, and delays its writes")
    same(client.ask("PUT", "/v1/kv/late", b"1").status, 500)
    same(api.value(old, "late"), 404)


def restart_after_rehearsal(f):
    """a rehearsal of the way back does not make a restarted client forget the move"""
    old, client, new = moved(f)
    said = new.cli("migrate", "-rehearse", old.address + ":8500")
    assert said.returncode == 0, said
    client.kill()
    client.start()
    wait_for("a server", lambda: client.get("/v1/status/leader"))
    api.put(client, "late", "1")
    same((api.value(new, "late"), api.value(old, "late")), ("1", 404))


if __name__ == "__main__":
    run_cases(restart_without_successors, restart_after_rehearsal)
