#!/usr/bin/env python3
"""A stack is stopped, and starts on its data with a client of a new name and address."""

import time

from harness import acls
from harness.acls import MASTER
from harness.cases import run_cases
from harness.network import record_type
from harness.waits import soon, wait_for

# The former name is awaited for 5 s. The rest allows for a busy machine, and is less than the
# pause after which the client would repeat any other refused registration.
LIMIT_S = 14


def recreate(f, server, client):
    def found():
        return server.dig("+short", "web.service.consul", record_type(client.address))

    soon(found, client.address)
    server.kill()
    client.kill()
    client.name, client.address = "new", f.network.address(f.first + 2)
    begun = time.monotonic()
    server.start()
    client.start()
    wait_for("a leader", lambda: client.get("/v1/status/leader"))
    soon(found, client.address, LIMIT_S)
    print(f"# figure: DNS was right {time.monotonic() - begun:.1f} s after the start", flush=True)


def plain(f):
    """DNS soon has the new address"""
    server = f.server("ours", "s1", "dc1")
    recreate(f, server, f.client("ours", "old", "dc1", services=[{"name": "web"}]))


def secured(f):
    """the same if the client's token may not write its former node"""
    settings = acls.settings({"default": MASTER})
    server = f.server("ours", "s1", "dc1", **settings)
    server.settle()
    token = acls.token(server, NodeIdentities=[{"NodeName": "new", "Datacenter": "dc1"}])
    client = f.client("ours", "old", "dc1", services=[{"name": "web"}], **settings)
    client.settings |= acls.settings({"default": MASTER, "agent": token["SecretID"]})
    recreate(f, server, client)


if __name__ == "__main__":
    run_cases(plain, secured)
