"""Makes tokens and policies, and sends requests with them."""

from acls import (
    DENIED,
    MASTER,
    NOT_FOUND,
    expect,
    links,
    manage,
    outcome,
    policy,
    settings,
    tags,
    token,
    with_token,
)

from harness.waits import wait_for

__all__ = [
    "AGENT_MASTER",
    "ANONYMOUS",
    "DENIED",
    "MASTER",
    "NOT_FOUND",
    "READ_ALL",
    "expect",
    "links",
    "manage",
    "outcome",
    "policy",
    "second_datacenter",
    "settings",
    "tags",
    "token",
    "token_with_rules",
    "with_token",
]

ANONYMOUS = "00000000-0000-0000-0000-000000000002"
READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
AGENT_MASTER = "6167656e-7400-4000-8000-000000000000"


def token_with_rules(server, name, rules):
    return token(server, policy(server, name, rules))


def second_datacenter(f, primary, kind="ours"):
    """Starts a server of dc2 that copies the ACLs of the primary, and waits for the path to it."""
    acl = settings({"replication": MASTER}, enable_token_replication=True)
    del acl["acl"]["tokens"]["master"]
    server = f.server(kind, "s2", "dc2", wan=primary, connect={"enabled": True}, **acl)
    wait_for("dc2", lambda: manage(primary, "GET", "catalog/nodes?dc=dc2"))
    return server
