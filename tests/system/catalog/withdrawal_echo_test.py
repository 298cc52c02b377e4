#!/usr/bin/env python3
"""An instance that is out of traffic also shows the check ID of Consul's maintenance mode."""

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.waits import soon

MARK = ("_service_drain:web", "Out of Traffic")
ECHO = ("_service_maintenance:web", "Out of Traffic")
MODE = ("_service_maintenance:web", "Service Maintenance Mode")
PATHS = "state/any", "state/critical", "checks/web", "node/c1", "service/web"


def critical(agent, path):
    rows = agent.call("GET", "health/" + path)
    checks = [check for row in rows for check in row.get("Checks", [row])]
    return sorted((c["CheckID"], c["Name"]) for c in checks if c["Status"] == "critical")


def independent(f):
    """every list has Consul's ID once, with or without the agent's own maintenance mode"""
    server = f.server("ours", "s1", "dc1")
    # These IDs sort between the two, which thus lie in different segments of a client's view.
    checks = [
        {"id": f"_service_filler:{n}", "name": "filler", "ttl": "1h", "status": "passing"}
        for n in range(80)
    ]
    client = f.client("ours", "c1", "dc1", services=[{"name": "web", "checks": checks}])
    soon(lambda: len(client.get("/v1/health/checks/web") or []), len(checks))

    def change(path, wanted):
        client.call("PUT", path)
        for agent in server, client:
            soon(lambda a=agent: [critical(a, path) for path in PATHS], [wanted] * len(PATHS))

    change("catalog/maintenance/c1/web?enable=true", [MARK, ECHO])
    said = client.cli("why", "web").stdout
    contains(said, "taken out of traffic")
    assert "is in maintenance" not in said, said
    query = {"Name": "q", "Service": {"Service": "web", "IgnoreCheckIDs": [MARK[0]]}}
    server.call("POST", "query", query)
    same(len(server.call("GET", "query/q/execute")["Nodes"]), 1)

    change("agent/service/maintenance/web?enable=true", [MARK, MODE])
    change("agent/service/maintenance/web?enable=false", [MARK, ECHO])
    change("agent/service/maintenance/web?enable=true", [MARK, MODE])
    change("catalog/maintenance/c1/web?enable=false", [MODE])
    change("agent/service/maintenance/web?enable=false", [])


if __name__ == "__main__":
    run_cases(independent)
