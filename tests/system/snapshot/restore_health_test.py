#!/usr/bin/env python3
"""A restore takes the catalog back to an earlier health, which agents must soon correct."""

from harness.acls import manage
from harness.cases import run_cases
from harness.clusters import compare_now, secured
from harness.waits import wait_for

SOON = 30  # seconds; an agent's own comparisons are at least 60 s apart


def corrected(f):
    """after a restore, a server and a client with a view bring their checks up to date"""
    stage, client = secured(f)
    agents = stage.servers[0], client
    compare_now(*stage.servers, client)

    def have(status):
        checks = manage(client, "GET", "health/checks/web?stale")
        return [check["Status"] for check in checks] == [status] * len(agents)

    for agent in agents:
        check = {"TTL": "1h", "Status": "passing"}
        manage(agent, "PUT", "agent/service/register", {"Name": "web", "Check": check})
    wait_for("both checks pass", lambda: have("passing"))
    saved = manage(client, "GET", "snapshot")
    for agent in agents:
        manage(agent, "PUT", "agent/check/fail/service:web")
    wait_for("both checks fail", lambda: have("critical"))
    manage(client, "PUT", "snapshot", saved)
    manage(client, "GET", "health/checks/web?consistent")
    wait_for("both checks fail again", lambda: have("critical"), SOON)


if __name__ == "__main__":
    run_cases(corrected)
