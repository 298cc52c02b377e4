"""Generates faults of one agent: changed keys, lost tokens and crash loops."""

import re
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from harness.processes import DAEMONS
from harness.programs import ROOT

BOTH = "follower", "client"
TOKENS = "agent", "default", "dns", "config_file_service_registration", "replication"
UNKNOWN_TOKEN = "756e6b6e-6f77-4000-8000-000000000000"
SUBJECTS = re.compile(
    r"acl|tls|verify_|ca_|(cert|key)_file|server_name|auto_encrypt|encrypt|gossip_|disable_keyring"
    r"|dns_|recursors|(alt_)?domain|primary_datacenter"
)
# The keys that no case changes, and why.
OMITTED = {
    "acl_*": "an older name of primary_datacenter, or of a key in the stanza acl",
    "acl.tokens.master acl.tokens.agent_master": "an older name of another token",
    "ca_* cert_file key_file tls_* verify_*": "an older name of a key in the stanza tls",
    "tls.defaults.*": "only a default for the three listeners, whose keys are changed",
    "acl.tokens.initial acl.tokens.initial_management": "only the leader creates these tokens",
    "server_name": "only health checks use it, and their results tell",
}


class AgentFault(NamedTuple):
    """`verb` is a method of SecuredFleet. A danger must be reported even if no probe fails."""

    role: str
    verb: str
    argument: object
    is_danger: bool = False


def rows():
    """Returns the rest of the row for each key of ACLs, TLS, gossip and DNS that has an effect."""
    text = "".join(one.read_text() for one in Path(ROOT, "common/config").glob("config_rows*.h"))
    row = r'(?s)\bKEY\(\w+, \w+, \w+, "([\w.]+)",.*?\b(APPLIED|RESTART|NOTHING),([^"]*)'
    return {
        key: marks
        for key, reload, marks in re.findall(row, text)
        if SUBJECTS.match(key) and reload != "NOTHING"
    }


def alone(key, value, roles=BOTH):
    return key, roles, {key: value}


def together(stanza, name, roles, **values):
    """Keys share a case if they need each other, or only tune."""
    return f"{stanza}.{name}", roles, {f"{stanza}.{key}": one for key, one in values.items()}


def acl_changes():
    yield alone("primary_datacenter", "dc9")
    yield alone("acl.enabled", False)
    yield alone("acl.default_policy", "allow")
    yield alone("acl.down_policy", "allow")
    yield alone("acl.enable_key_list_policy", False)
    lifetimes = dict.fromkeys(["policy_ttl", "role_ttl", "token_ttl"], "1h")
    flags = "audit_log", "enable_token_persistence", "enable_token_replication"
    yield together("acl", "tuning", BOTH, **lifetimes, **dict.fromkeys(flags, True))
    for name in *TOKENS, "agent_recovery":
        yield alone("acl.tokens." + name, UNKNOWN_TOKEN, ["follower"])


def tls_changes():
    """FOREIGN stands for a folder with the agent's files from another authority."""
    pair = {"cert_file": "FOREIGN/agent.pem", "key_file": "FOREIGN/agent-key.pem"}
    suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
    for stanza, roles in (
        ("tls.internal_rpc", BOTH),
        ("tls.https", ["client"]),
        ("tls.grpc", ["client"]),
    ):
        yield together(stanza, "ca_file", roles, ca_file="FOREIGN/ca/ca.pem", ca_path="FOREIGN/ca")
        yield together(stanza, "cert_file", roles, **pair)
        yield alone(stanza + ".tls_min_version", "TLSv1_3", roles[:1])
        yield alone(stanza + ".tls_cipher_suites", suite, roles[:1])
        yield alone(stanza + ".verify_incoming", False, roles[:1])
    plain = {"verify_outgoing": False, "verify_server_hostname": False}
    yield together("tls.internal_rpc", "verify_outgoing", BOTH, **plain)
    yield alone("tls.internal_rpc.verify_server_hostname", False)
    yield alone("tls.grpc.use_auto_cert", True, ["client"])
    yield alone("auto_encrypt.allow_tls", True, ["follower"])
    yield together("auto_encrypt", "tls", ["client"], tls=True, dns_san=["c"], ip_san=["127.0.0.9"])


def gossip_changes():
    yield alone("encrypt", "b3RoZXIgZ29zc2lwIGtleQ==")
    yield alone("encrypt_verify_incoming", False)
    yield alone("encrypt_verify_outgoing", False)
    yield alone("disable_keyring_file", False, ["client"])
    times = {"gossip_interval": "5s", "probe_interval": "300ms", "probe_timeout": "1ms"}
    counts = dict.fromkeys(["gossip_nodes", "retransmit_mult", "suspicion_mult"], 1)
    yield together("gossip_lan", "tuning", BOTH, **times, **counts)
    yield together("gossip_wan", "tuning", ["follower"], **times, **counts)


def dns_changes():
    yield alone("domain", "other")
    yield alone("alt_domain", "other")
    yield alone("recursors", ["127.0.0.1:9"])
    yield alone("dns_config.only_passing", True)
    yield alone("dns_config.recursor_timeout", "1ms", ["client"])
    yield alone("dns_config.allow_stale", False, ["client"])
    yield together("dns_config", "use_cache", ["client"], use_cache=True, cache_max_age="1h")
    yield together("dns_config.soa", "tuning", ["client"], expire=1, min_ttl=1, refresh=1, retry=1)
    values = {"a_record_limit": 1, "udp_answer_limit": 1, "recursor_strategy": "random"}
    values |= {"max_stale": "1ms", "node_ttl": "1h", "service_ttl": {"*": "1h"}}
    values |= {"disable_compression": True, "enable_truncate": True}
    values |= {"enable_additional_node_meta_txt": False}
    yield together("dns_config", "tuning", ["client"], **values)


def changes():
    return [*acl_changes(), *tls_changes(), *gossip_changes(), *dns_changes()]


def keys_astray(keys):
    """Returns the keys with neither a value nor a reason, and those with a value but no row."""
    patterns = " ".join(OMITTED).split()
    needed = {key for key in keys if not any(fnmatchcase(key, one) for one in patterns)}
    return needed ^ {key for _, _, values in changes() for key in values}


def agent_faults():
    compared = {key for key, marks in rows().items() if re.search("COMPARED|ENFORCED", marks)}
    table = {}
    for name, roles, values in changes():
        for role in roles:
            is_danger = role == "follower" and bool(compared & {*values})
            table[f"key-{role}-{name}"] = AgentFault(role, "change", values, is_danger)
    for name in TOKENS:
        role = "follower" if name == "replication" else "client"
        table[f"token-{role}-{name}-deleted"] = AgentFault(role, "delete_token", name)
        table[f"token-{role}-{name}-emptied"] = AgentFault(role, "empty_token", name)
    for role in BOTH:
        table[f"crash-{role}-agent"] = AgentFault(role, "crash", None, True)
    for name in DAEMONS:
        role = "follower" if name in ("raftd", "catalogd") else "client"
        table[f"crash-{role}-{name}"] = AgentFault(role, "crash", name, True)
    return table
