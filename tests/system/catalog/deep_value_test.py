#!/usr/bin/env python3
"""The deepest value that a registration may have can be read, saved and restored."""

import json
import os
import subprocess

from harness.acls import manage
from harness.cases import run_cases
from harness.clusters import secured
from harness.comparisons import contains, same
from harness.programs import binary
from harness.waits import soon

DEEPEST = 31
TOO_DEEP = f"' is nested deeper than {DEEPEST} levels"


def nested(depth):
    return [nested(depth - 1)] if depth else 1


def proxy(depth):
    fields = {"DestinationServiceName": "web", "Config": {"deep": nested(depth)}}
    return {"Kind": "connect-proxy", "Port": 1, "Proxy": fields}


def registration(depth):
    return {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "p", **proxy(depth)}}


def is_everywhere(*agents):
    def values(agent, mode):
        rows = manage(agent, "GET", "health/service/p?" + mode)
        return [row["Service"]["Proxy"]["Config"]["deep"] for row in rows]

    for agent in agents:
        for mode in "stale", "consistent":
            soon(lambda a=agent, m=mode: values(a, m), [nested(DEEPEST)] * 2)


def deepest(f):
    """the deepest Config of a proxy reaches all agents, and outlasts a restore and a restart"""
    stage, client = secured(f)
    manage(client, "PUT", "catalog/register", registration(DEEPEST))
    manage(client, "PUT", "agent/service/register", {"Name": "p", **proxy(DEEPEST)})
    is_everywhere(*stage.servers, client)

    saved = manage(client, "GET", "snapshot")
    manage(client, "PUT", "catalog/deregister", {"Node": "far"})
    manage(client, "PUT", "snapshot", saved)
    is_everywhere(*stage.servers, client)

    for agent in f.agents:
        agent.kill()
    for agent in f.agents:
        agent.start()
    stage.wait_for_writes(*f.agents)
    is_everywhere(*stage.servers, client)


def deeper(f):
    """a deeper one is refused, and the error names the field and the limit"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    for path, body in (
        ("catalog/register", registration(DEEPEST + 1)),
        ("agent/service/register", {"Name": "p", **proxy(DEEPEST + 1)}),
    ):
        answer = server.ask("PUT", "/v1/" + path, json.dumps(body))
        same(answer.status, 400)
        contains(answer.body.decode(), "Proxy.Config[deep]" + TOO_DEEP)
    same(server.call("GET", "health/service/p"), [])
    same(server.call("GET", "agent/services"), {})


def deeper_in_file(f):
    """a deeper one in a configuration file is refused likewise"""
    path = os.path.join(f.folder, "deep.json")
    fields = {"destination_service_name": "web", "config": {"deep": [0, nested(DEEPEST)]}}
    service = {"name": "p", "kind": "connect-proxy", "port": 1, "proxy": fields}
    with open(path, "w") as file:
        json.dump({"data_dir": f.folder, "bind_addr": "127.0.0.1", "service": service}, file)
    done = subprocess.run([binary("ours"), "validate", path], capture_output=True, text=True)
    same(done.returncode, 1)
    contains(done.stderr, "proxy.config[deep]" + TOO_DEEP)


if __name__ == "__main__":
    run_cases(deepest, deeper, deeper_in_file)
