"""A cluster with stored limits, and the counts of the calls that they refuse."""

import json
import re

from harness import acls
from harness.settling import settle
from harness.waits import soon, wait_for

RULES = """
key_prefix "" { policy = "write" }
session_prefix "" { policy = "write" }
service_prefix "" { policy = "write" }
node_prefix "" { policy = "read" }
operator = "write"
"""


class LimitedCluster:
    """Three servers and a client, with ACLs that deny."""

    def __init__(self, federation):
        telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
        settings = {**acls.settings(), "telemetry": telemetry}
        self.servers = [federation.server("ours", f"s{n}", "dc1", 3, **settings) for n in (1, 2, 3)]
        self.client = federation.client("ours", "c1", "dc1", **settings)
        self.agents, self.folder = [*self.servers, self.client], federation.folder
        for agent in self.agents:
            acls.expect("ok", agent, acls.MASTER, "kv/data/a", "PUT", 1)
            acls.expect("ok", agent, acls.MASTER, "acl/policies")
        settle(*self.agents, token=acls.MASTER)
        self.policy = acls.policy(self.client, "users", RULES)

    def token(self):
        """Returns the secret of a new token that all servers know, and the path of its limit."""
        token = acls.token(self.client, self.policy)
        for server in self.servers:
            acls.expect("ok", server, token["SecretID"], "kv/data/a?stale")
        return token["SecretID"], "token/" + token["AccessorID"]

    def limit(self, path, query):
        """Set a limit, and wait until each server has it."""
        url = f"operator/limits/{path}?{query}"
        row = acls.manage(self.client, "PUT", url)
        for server in self.servers:
            wait_for("the limit", lambda s=server: row in self.limits(s))
        return row

    def limits(self, server):
        return server.get("/v1/" + acls.with_token("operator/limits?stale", acls.MASTER)) or []

    def remove(self, path):
        acls.manage(self.client, "DELETE", "operator/limits/" + path)


def ask(agent, secret, method, path, body=None):
    body = None if body is None else json.dumps(body)
    return agent.ask_once_up(method, "/v1/" + acls.with_token(path, secret), body)


def passes(*request):
    answer = ask(*request)
    assert answer.status == 200, f"{request[0].name} {request[2:]}: {answer.status} {answer.body}"
    return answer


def refusals(scene, kind):
    """Returns the sum of the servers' counters."""
    pattern = rf'^consul_proconsul_limit_refused_calls_total{{kind="{kind}"}} (\S+)$'
    texts = [
        passes(server, acls.MASTER, "GET", "agent/metrics?format=prometheus").body.decode()
        for server in scene.servers
    ]
    return sum(float(n) for text in texts for n in re.findall(pattern, text, re.MULTILINE))


def services_are_synced(scene, agent, secret):
    """Register a service at an agent, and see the catalog follow its check and its end."""

    def states():
        return [c["Status"] for c in acls.manage(scene.servers[0], "GET", "health/checks/web")]

    passes(agent, secret, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    soon(states, ["critical"])
    passes(agent, secret, "PUT", "agent/check/pass/service:web")
    soon(states, ["passing"])
    passes(agent, secret, "PUT", "agent/service/deregister/web")
    soon(states, [])
