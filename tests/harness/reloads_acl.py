"""The rounds of harness.reloads for the keys of ACLs."""

import itertools
from collections.abc import Callable

from harness import acls
from harness.acls import AGENT_MASTER, MASTER, READ_ALL, manage, token_with_rules, with_token
from harness.lookups import lookup
from harness.reloads import Probe, Round, Row, Trial, status_of
from harness.settling import settle

NUMBERS = itertools.count()
RECOVERY = "7265636f-7665-4000-8000-000000000000"
INITIAL = {
    "accessor_id": "696e6974-0000-4000-8000-000000000001",
    "secret_id": "696e6974-0000-4000-8000-000000000002",
    "policy": "global-management",
}
RULES = {
    "agent": 'node "c1" { policy = "write" }',
    "default": 'key "open" { policy = "read" }',
    "dns": READ_ALL,
    "registration": 'service "web" { policy = "write" }',
}


def with_client(t: Trial) -> None:
    """The client has no tokens, and a service in its file."""
    t.other = t.f.server("ours", "s1", "dc1", **acls.settings())
    settle(t.other, token=MASTER)
    for name, rules in RULES.items():
        t.made[name] = token_with_rules(t.other, name, rules)["SecretID"]
    keys = {"acl": {"enabled": True}, "acl_default_policy": "deny", "node_meta": {"rack": "a"}}
    t.agent = t.f.client("ours", "c1", "dc1", service={"name": "web"}, **keys)


def token(name: str) -> Callable[[Trial], str]:
    return lambda t: t.made[name]


def allows(path: str) -> Probe:
    return lambda t: status_of(t.agent, "GET", path, 200, 403, 404) != 403


def has_synced_node(t: Trial) -> bool:
    return bool(manage(t.other, "GET", "catalog/nodes?node-meta=rack:a"))


def has_synced_service(t: Trial) -> bool:
    return bool(manage(t.other, "GET", "catalog/service/web"))


def resolves(t: Trial) -> bool:
    return bool(lookup(t.agent, "consul")[1])


def audits(t: Trial) -> bool:
    key = f"audited{next(NUMBERS)}"
    status_of(t.agent, "PUT", "kv/" + key, 403)
    manage(t.agent, "GET", "kv/?keys")
    return any(key in line and '"denied"' in line for line in t.agent.logged().splitlines())


def own_tokens(agent: str, master: str, default: str) -> list[Row]:
    own_api = allows(with_token("agent/metrics", AGENT_MASTER))
    return [
        Row({agent: token("agent")}, has_synced_node, False, True),
        Row({master: AGENT_MASTER}, own_api, False, True),
        Row({default: token("default")}, allows("kv/open"), False, True),
    ]


def opens(key: str) -> Row:
    return Row({key: "allow"}, allows("kv/other"), False, True)


def with_server(t: Trial) -> None:
    keys = acls.settings()
    del keys["acl"]["default_policy"]
    t.agent = t.f.server("ours", "s1", "dc1", acl_default_policy="deny", **keys)
    settle(t.agent, token=MASTER)
    manage(t.agent, "PUT", "kv/ready", "1")


def replicating(key: str) -> Round:
    def start(t: Trial) -> None:
        t.other = t.f.server("ours", "far", "dc1", **acls.settings())
        settle(t.other, token=MASTER)
        keys = acls.settings(enable_token_replication=True)
        t.agent = t.f.server("ours", "s1", "dc2", wan=t.other, **keys)
        t.agent.wait_for_log("Join cluster completed")

    def has_replicated(t: Trial) -> bool:
        return t.agent.call("GET", "acl/replication")["ReplicatedIndex"] > 0

    return Round(key, start, [[Row({key: MASTER}, has_replicated, False, True)]])


REGISTRATION = "acl.tokens.config_file_service_registration"
BY_RECOVERY = allows(with_token("agent/metrics", RECOVERY))
BY_INITIAL = allows(with_token("kv/other", INITIAL["secret_id"]))
ROUNDS = [
    Round(
        "the tokens of a client",
        with_client,
        [
            own_tokens("acl.tokens.agent", "acl.tokens.agent_master", "acl.tokens.default"),
            [
                Row({"acl.tokens.agent_recovery": RECOVERY}, BY_RECOVERY, False, True),
                Row({"acl.tokens.dns": token("dns")}, resolves, False, True),
                Row({REGISTRATION: token("registration")}, has_synced_service, False, True),
            ],
        ],
    ),
    Round(
        "the old names of tokens",
        with_client,
        [own_tokens("acl_agent_token", "acl_agent_master_token", "acl_token")],
    ),
    Round(
        "the ACLs of a server",
        with_server,
        [
            [
                Row({"acl.audit_log": True}, audits, False, True),
                Row(
                    {"acl.tokens.initial": [INITIAL]},
                    BY_INITIAL,
                    False,
                    False,
                    no_effect="only the first leader of a cluster creates these tokens",
                ),
            ],
            [opens("acl_default_policy")],
            [Row({"acl.default_policy": "deny"}, allows("kv/other"), True, False)],
        ],
    ),
    replicating("acl.tokens.replication"),
    replicating("acl_replication_token"),
]
