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
