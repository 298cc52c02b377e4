#!/usr/bin/env python3
"""/v1/status/ready says whether an agent reaches a leader.

system/http/balancer_faults_test.py has partitions, elections and the recipes that use the route.
"""

from harness import acls
from harness.cases import run_cases
from harness.comparisons import same
from harness.federation import QUICK_ELECTIONS
from harness.processes import kill_daemon, restart_daemon, stopped
from harness.programs import need_real
from harness.sharing import ask
from harness.waits import soon


def becomes(agent, status, query="", token=""):
    def found():
        answer = ask(agent, "GET", "status/ready" + query, token=token)
        same(answer.body, b"")
        same([name for name in answer.headers if name.lower().startswith("x-consul")], [])
        return answer.status

    soon(found, status)
    for method in "HEAD", "OPTIONS":
        soon(
            lambda method=method: ask(agent, method, "status/ready" + query, token=token).status,
            status,
        )


def leader(f):
    """a client is ready while it reaches the leader, whatever the token"""
    settings = {"performance": QUICK_ELECTIONS, **acls.settings()}
    server = f.server("ours", "s1", "dc1", **settings)
    client = f.client("ours", "c1", "dc1", **settings)
    for agent in server, client:
        becomes(agent, 200)
        becomes(agent, 200, "?dc=nowhere", "no such token")
    restart_daemon(client, "httpd")
    becomes(client, 200)
    server.pause()
    becomes(client, 503)
    server.resume()
    becomes(client, 200)


def healthd(f):
    """a server is not ready before it has a leader, or without its healthd"""
    first = f.server("ours", "s1", "dc1", 2, performance=QUICK_ELECTIONS)
    becomes(first, 503)
    f.server("ours", "s2", "dc1", 2, performance=QUICK_ELECTIONS)
    becomes(first, 200)
    with stopped(first.process.pid):
        kill_daemon(first, "healthd")
        becomes(first, 503)
    becomes(first, 200)


def consul(f):
    """a client of Consul's servers is ready while they have a leader"""
    need_real()
    f.server("real", "s1", "dc1", 2)
    client = f.client("ours", "c1", "dc1")
    soon(lambda: client.call("GET", "status/leader"), "")
    becomes(client, 503)
    f.server("real", "s2", "dc1", 2)
    becomes(client, 200)


run_cases(leader, healthd, consul)
