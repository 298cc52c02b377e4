#!/usr/bin/env python3
"""The deepest value that a registration may have can be read, saved and restored."""

import json

from acls import manage, soon
from federation import same
from fixture import run_cases, secured

DEEPEST = 31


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
    """a deeper one is refused"""
    server = f.server("ours", "s1", "dc1")
    server.wait_for_path("dc1")
    server.error("PUT", "catalog/register", json.dumps(registration(DEEPEST + 1)))
    same(server.call("GET", "health/service/p"), [])


if __name__ == "__main__":
    run_cases(deepest, deeper)
