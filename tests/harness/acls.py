"""Tokens and policies for the tests of clusters with ACLs (agents are those of federation.py)."""
import json

from harness.waits import Unanswered, soon, wait_for

MASTER = "6d617374-6572-4000-8000-000000000000"
DENIED, NOT_FOUND = "Permission denied", "ACL not found"
LEGACY = "The ACL system is currently in legacy mode."
ANONYMOUS = "00000000-0000-0000-0000-000000000002"
READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
AGENT_MASTER = "6167656e-7400-4000-8000-000000000000"


def settings(tokens=None, **acl):
    """The settings of an agent that denies by default, and whose primary datacenter is dc1."""
    return {"primary_datacenter": "dc1",
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": "500ms",
                    "policy_ttl": "500ms", "role_ttl": "500ms",
                    "tokens": {"master": MASTER, "agent": MASTER, **(tokens or {})}, **acl}}


def with_token(path, secret):
    return f"{path}{'&' if '?' in path else '?'}token={secret}"


def manage(agent, method, path, body=None):
    return agent.call(method, with_token(path, MASTER), body)


def outcome(agent, secret, path, method="GET", body=None):
    """Returns "ok", or the error of a request without the prefixes that forwarding adds."""
    try:
        answer = agent.ask(method, "/v1/" + with_token(path, secret),
                           None if body is None else json.dumps(body), timeout=40)
    except Unanswered as why:
        return str(why)
    if answer.status == 200:
        return "ok"
    return answer.body.decode().replace("rpc error making call: ", "") or str(answer.status)


def expect(wanted, agent, *request):
    """Wait until a request has this outcome."""
    soon(lambda: (agent.name, request, outcome(agent, *request)), (agent.name, request, wanted))


def policy(agent, name, rules, **fields):
    return manage(agent, "PUT", "acl/policy", {"Name": name, "Rules": rules, **fields})


def links(*objects):
    return [{"ID": one["ID"]} for one in objects]


def token(agent, *policies, **fields):
    return manage(agent, "PUT", "acl/token", {"Policies": links(*policies), **fields})


def tags(agent, pool=""):
    """The tag acls of each live member."""
    members = agent.get("/v1/" + with_token("agent/members" + pool, MASTER)) or []
    return {m["Name"]: m["Tags"]["acls"] for m in members if m["Status"] == 1}


def token_with_rules(server, name, rules):
    return token(server, policy(server, name, rules))


def second_datacenter(f, primary, kind="ours"):
    """Starts a server of dc2 that copies the ACLs of the primary, and waits for the path to it."""
    acl = settings({"replication": MASTER}, enable_token_replication=True)
    del acl["acl"]["tokens"]["master"]
    server = f.server(kind, "s2", "dc2", wan=primary, connect={"enabled": True}, **acl)
    wait_for("dc2", lambda: manage(primary, "GET", "catalog/nodes?dc=dc2"))
    return server
