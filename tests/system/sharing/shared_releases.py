"""Registers replicas of shared services, and replaces the release of their servers."""

from harness.acls import MASTER
from harness.settling import settle
from harness.sharing import OWN_NODE, beating, get, places, put, register
from harness.waits import soon

# A server that is replaced by another release must not be removed meanwhile.
KEPT = {"autopilot": {"cleanup_dead_servers": False}}


def replica(name, address, ttl="1h", service="web"):
    return beating(name, service, Address=address, Check={"TTL": ttl, "Status": "passing"})


def addresses(server, query="", service="web"):
    rows = get(server, f"health/service/{service}{query}")
    return sorted(row["Service"]["Address"] for row in rows)


def wait_for_nodes(server):
    """Wait until the servers give a machine that registers itself a node of its own."""

    def registered():
        register(server, beating("trial", "trial"))
        found = places(server, "trial")
        put(server, "agent/service/deregister/trial")
        return found

    soon(registered, [("trial", OWN_NODE)])


def replace(servers, server, kind, **settings):
    server.stop()
    server.kind = kind
    server.settings.update(settings)
    server.start()
    return settle(*servers, token=MASTER)
