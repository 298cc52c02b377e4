"""Starts servers as clusters of their own, empties their logs, and reads their log IDs."""

import json
from pathlib import Path

from harness.federation import ALIVE
from harness.waits import wait_for

QUICK = {
    "autopilot": {"server_stabilization_time": "100ms"},
    "gossip_lan": {"probe_interval": "500ms", "probe_timeout": "300ms"},
}


def log_ids(agent):
    """Returns the log ID of each live server, as the agent sees it."""
    return {
        m["Name"]: m["Tags"].get("log_id")
        for m in agent.get("/v1/agent/members") or []
        if m["Status"] == ALIVE and m["Tags"]["role"] == "consul"
    }


def own_id(server):
    return wait_for(f"the log ID of {server.name}", lambda: log_ids(server).get(server.name))


def hello(agent):
    rows = agent.get("/v1/kv/hello/?keys&stale")
    return rows and [key.removeprefix("hello/") for key in rows]


def alone(f, name, kind="ours"):
    """Start a cluster of one server, with a key that names it."""
    server = f.server(kind, name, "dc1", retry_join=[], **QUICK)
    wait_for("a write", lambda: server.put("/v1/kv/hello/" + name))
    return server


def restart(server, **settings):
    server.kill()
    server.settings.update(settings)
    server.start()


def empty(server):
    server.kill()
    Path(server.data, "raft").rename(Path(server.data, "raft.old"))


def peers_write(server, *peers):
    server.kill()
    Path(server.data, "raft/peers.json").write_text(
        json.dumps(
            [
                {"id": Path(p.data, "node-id").read_text().strip(), "address": p.host + ":8300"}
                for p in peers
            ]
        )
    )


def voters(server):
    return len(server.get("/v1/status/peers") or [])
