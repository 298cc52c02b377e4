#!/usr/bin/env python3
"""Compares with the real Consul what the table of rights leaves out for an agent:
old spellings, its own tokens and their file, unknown ids, and lists in part.
"""

import json
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)),
                                "lib"))
from acl_objects import WithACLs  # noqa: E402
from alike import Alike           # noqa: E402
from pair import Pair             # noqa: E402

RULES = {"web": 'service "web" { policy = "write" }',
         "node": 'node "" { policy = "write" }',
         "most": 'service "" { policy = "write" } service "db" { policy = "deny" } '
                 'node "mine" { policy = "write" }'}
READS = ("services", "checks", "service/db", "service/none", "service/",
         "health/service/id/w", "health/service/id/db", "health/service/id/none",
         "health/service/name/web", "health/service/name/web2",
         "health/service/name/none", "metrics?format=prometheus")
WRITES = (("service/deregister/none", None), ("service/deregister/", None),
          ("service/maintenance/none?enable=1", None), ("check/deregister/none", None),
          ("check/pass/none", None), ("check/update/none", {"Status": "passing"}),
          ("service/register", {}), ("check/register", {}),
          ("service/register", {"Name": "web", "ID": "db"}),
          ("check/register", {"Name": "c", "TTL": "1h", "ServiceID": "none"}),
          ("check/register", {"Name": "disk", "TTL": "1h", "ServiceID": "w"}),
          ("check/register", {"Name": "c", "Args": ["true"], "Interval": "1h"}),
          ("token/none", {}), ("token/", {}))
TOKENS = (("default", {"Token": "web"}), ("acl_token", {"token": "node"}),
          ("acl_agent_token", {"Token": "root"}), ("replication", {"Token": 'a"b'}),
          ("agent_master", {"Token": "other"}), ("acl_agent_master_token", {}),
          ("default", None), ("default", {"Token": 1}), ("default", {"Other": 1}),
          ("default", {"Token": "unknown"}), ("default", {"Token": ""}))
BY_ID = (*((f"{method} {path}/@", None) for method in ("GET", "DELETE")
           for path in ("query", "connect/intentions", "acl/token", "acl/policy", "acl/role",
                        "acl/binding-rule")),
         ("GET session/info/@", None), ("PUT session/renew/@", None),
         ("PUT session/destroy/@", None), ("PUT kv/k?acquire=@", None),
         ("GET query/@/execute", None), ("GET catalog/node/@", None),
         ("PUT query/@", {"Service": {"Service": "a"}}),
         ("POST query", {"Session": "@", "Service": {"Service": "a"}}),
         ("PUT connect/intentions/@", {"SourceName": "a", "DestinationName": "b"}),
         ("PUT acl/token", {"Policies": [{"ID": "@"}]}),
         ("PUT acl/token/@/clone", {"Description": "d"}),
         ("PUT acl/policy/@", {"Name": "p"}))


class OldSpellings(WithACLs):
    def config(self):
        return {"performance": {"raft_multiplier": 1},
                "acl_datacenter": "DC1", "acl_master_token": "root",
                "acl_agent_master_token": "rescue", "acl_replication_token": "r",
                "acl_default_policy": "deny", "acl_down_policy": "allow",
                "acl_ttl": "3s", "acl_enable_key_list_policy": True,
                "acl": {"enable_token_persistence": True}}

    def put(self, path, body, token=None):
        return self.send("PUT", path, None if body is None else json.dumps(body), token)

    def settings(self):
        shown = json.loads(self.send("GET", "agent/self")[1])["DebugConfig"]
        return {key: value for key, value in shown.items() if key.startswith("ACL")}

    def tokens_in_effect(self):
        with open(os.path.join(self.folder, "data", "raft" if self.name == "ours" else "",
                               "acl-tokens.json"), encoding="utf-8") as file:
            return (json.load(file), self.send("GET", "agent/services", None, ""),
                    self.send("GET", "agent/metrics", None, "rescue")[0])


def answers(agent):
    yield "configuration", "DebugConfig", agent.settings()
    for name, rules in RULES.items():
        yield "tokens", name, agent.put("acl/create", {"ID": name, "Rules": rules})
    agent.put("agent/service/register", {"Name": "web", "ID": "w"})
    agent.put("agent/service/register", {"Name": "db", "Check": {"TTL": "1h"}})
    agent.put("agent/check/register", {"Name": "disk", "TTL": "1h"})
    for token in ("", "web", "node", "rescue"):
        for path in READS:
            yield "services and checks", f"GET {path} as {token}", agent.send(
                "GET", "agent/" + path, None, token)
        for path, body in WRITES:
            yield "services and checks", f"PUT {path} {body} as {token}", agent.put(
                "agent/" + path, body, token)
    for one in ("1" * 36, "1" * 34 + "--"):
        for request, body in BY_ID:
            yield "IDs with too many digits", f"{request} {body} {one}", agent.send(
                *request.replace("@", one).split(), body and json.dumps(body).replace("@", one))
    for name, body in TOKENS:
        yield "agent/token", f"{name} {body}", (
            agent.put("agent/token/" + name, body), agent.tokens_in_effect())
    yield "holes", "a denied name in capitals", agent.put(
        "agent/service/register", {"Name": "DB"}, "most")
    node = {"ID": "11111111-2222-4333-8444-555555555555", "Address": "127.0.9.9"}
    agent.put("catalog/register", {**node, "Node": "failed", "Check": {"Name": "serfHealth"}})
    yield "holes", "the ID of a failed node", agent.put(
        "catalog/register", {**node, "Node": "mine"}, "most")


def main():
    alike = Alike("http")
    with Pair("acl-agent", agent=OldSpellings) as pair:
        for sides in zip(*map(answers, pair)):
            group, name, _ = sides[0]
            alike.same("acl agent: " + name, [answer for _, _, answer in sides], group)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
