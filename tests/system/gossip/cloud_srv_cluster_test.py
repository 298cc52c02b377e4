#!/usr/bin/env python3
"""A secured cluster forms by one line of provider=srv, from the DNS of another cluster."""

import json

from harness import cloud, network
from harness.agents import Cluster
from harness.tap import Tap


def cluster():
    directory = Cluster("ours", network.Loopback("127.0.9"), servers=1)
    agent = directory.servers[0]

    def publish(addresses):
        for number in range(3):
            path, body = "deregister", {"Node": f"seed{number}"}
            if number < len(addresses):
                path = "register"
                body |= {"Address": addresses[number], "Service": {"Service": "serf", "Port": 8301}}
            assert agent.put("/v1/catalog/" + path, json.dumps(body))

    try:
        directory.start()
        directory.wait_for_write()
        line = f"provider=srv service=serf domain=service.consul resolver={agent.host}:8600"
        cloud.secured_cluster(line, publish)
    finally:
        directory.end()


if __name__ == "__main__":
    network.private()
    if network.is_private():
        network.family_set()
    with Tap() as tap:
        tap.test("a secured cluster forms, and finds a server at a new address", cluster)
