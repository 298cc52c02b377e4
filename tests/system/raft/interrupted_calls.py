"""The calls that both clusters of interruptions_test.py get. CALLS lists them.

A call gets a ComparedCluster, one of its agents, a number that no other step has, and its drawn
arguments. Its result must be the same in both clusters. A call may well be refused, for example
if its session has ended.
"""

import base64

from interrupted_clusters import (
    FILE_SERVICES,
    GOSSIP_KEYS,
    QUERIES,
    SECRETS,
    SERVICES,
    SIDECAR,
    handled,
)
from interruptions import reload_agent

from harness.acls import MASTER
from harness.waits import wait_for

KEYS, SESSIONS, POLICIES = ("a/1", "a/2", "b/1"), ("one", "two"), ("red", "blue")
YES_OR_NO = (True, False)
TTL = "1h"


def create(c, agent, name, method, path, body):
    """Sends a request that makes an ID, and remembers the ID under a name."""
    status, answer = c.ask(agent, method, path, body)
    if status == 200:
        c.remember(name, answer["ID"])
    return status, answer


def change_agent(c, agent, path, body=None):
    answer = c.ask(agent, "PUT", "agent/" + path, body)
    c.await_catalog(agent)
    return answer


def put_key(c, agent, number, key):
    answer = c.ask(agent, "PUT", f"kv/{key}?flags={number}", f"value {number}")
    c.indexes[key] = c.get(agent, "kv/" + key)[0]["ModifyIndex"]
    return answer


def swap_key(c, agent, number, key):
    return c.ask(agent, "PUT", f"kv/{key}?cas={c.indexes.get(key, 0)}", f"swapped {number}")


def delete_keys(c, agent, _, prefix):
    return c.ask(agent, "DELETE", f"kv/{prefix}?recurse")


def transact(c, agent, number, key, other):
    value = base64.b64encode(b"transaction %d" % number).decode()
    operations = [{"Verb": "get", "Key": other}, {"Verb": "set", "Key": key, "Value": value}]
    return c.ask(agent, "PUT", "txn", [{"KV": operation} for operation in operations])


def create_session(c, agent, number, session, behavior, checks):
    body = {"Name": f"{session} {number}", "Behavior": behavior, "Checks": checks}
    body |= {"TTL": TTL, "LockDelay": "1ms"}
    return create(c, agent, "session " + session, "PUT", "session/create", body)


def change_session(c, agent, _, session, verb):
    return c.ask(agent, "PUT", f"session/{verb}/{c.ids['session ' + session]}")


def lock(c, agent, number, key, session, verb):
    return c.ask(agent, "PUT", f"kv/{key}?{verb}={c.ids['session ' + session]}", f"lock {number}")


def definition(service, number, has_sidecar):
    """Returns a service for the API or a file. None of its checks opens a connection."""
    body = {"name": service, "address": f"192.0.2.{number % 250 + 1}", "port": 8000 + number}
    body |= {"tags": [f"v{number}"], "meta": {"step": str(number)}, "check": {"ttl": TTL}}
    if has_sidecar:
        proxy = {"upstreams": [{"destination_name": "db", "local_bind_port": 9000}]}
        body["connect"] = {"sidecar_service": {"proxy": proxy, "check": {"ttl": TTL}}}
    return body


def register_service(c, agent, number, service, has_sidecar):
    answer = change_agent(c, agent, "service/register", definition(service, number, has_sidecar))
    if has_sidecar:
        port = c.get(agent, "agent/services")[service + SIDECAR]["Port"]
        c.ports[agent.name, service + SIDECAR] = port
    return answer


def deregister_service(c, agent, _, service):
    return change_agent(c, agent, "service/deregister/" + service)


def remove_from_file(c, agent, _, service, *added):
    others = [one for one in agent.settings.get("services", []) if one["name"] != service]
    agent.settings["services"] = [*others, *added]
    reload_agent(c, agent)
    c.await_catalog(agent)


def add_to_file(c, agent, number, service, has_sidecar):
    added = {**definition(service, number, has_sidecar), "token": MASTER}
    remove_from_file(c, agent, number, service, added)


def register_check(c, agent, number):
    body = {"Name": "disk", "TTL": TTL, "Notes": f"step {number}"}
    return change_agent(c, agent, "check/register", body)


def deregister_check(c, agent, _):
    return change_agent(c, agent, "check/deregister/disk")


def update_checks(c, agent, number, status, part):
    """Updates the agent's TTL checks whose IDs contain `part`."""
    body = {"Status": status, "Output": f"step {number}"}
    checks = c.get(agent, "agent/checks")
    chosen = sorted(key for key, row in checks.items() if row["Type"] == "ttl" and part in key)
    return [(key, change_agent(c, agent, "check/update/" + key, body)) for key in chosen]


def maintain(c, agent, number, service, enable):
    path = "service/maintenance/" + service if service else "maintenance"
    return change_agent(c, agent, f"{path}?enable={str(enable).lower()}&reason=step{number}")


def register_external(c, agent, number, service):
    instance = {"Service": service, "Port": number}
    body = {"Node": "external", "Address": "192.0.2.254", "Service": instance}
    return c.ask(agent, "PUT", "catalog/register", body)


def deregister_external(c, agent, _):
    return c.ask(agent, "PUT", "catalog/deregister", {"Node": "external"})


def fire_event(c, agent, number):
    """Returns all that the handlers have got, once each has this event."""
    payload = f"event {number}"
    status, _ = c.ask(agent, "PUT", "event/fire/deploy", payload)
    for one in c.agents.values():
        wait_for(f"the handler of {one.name} gets {payload}", lambda a=one: payload in handled(a))
    return status, {"handler of " + name: c.handled_once(one) for name, one in c.agents.items()}


def create_query(c, agent, _, query, service, only_passing):
    body = {"Name": query, "Service": {"Service": service, "OnlyPassing": only_passing}}
    return create(c, agent, "query " + query, "POST", "query", body)


def delete_query(c, agent, _, query):
    return c.ask(agent, "DELETE", "query/" + c.ids["query " + query])


def put_entry(c, agent, number, kind, service):
    fields = {
        "service-defaults": {"Name": service, "Protocol": ("tcp", "http")[number % 2]},
        "service-resolver": {"Name": service, "ConnectTimeout": f"{number}s"},
        "proxy-defaults": {"Name": "global", "Config": {"step": number}},
    }
    return c.ask(agent, "PUT", "config", {"Kind": kind, **fields[kind]})


def delete_entry(c, agent, _, kind, service):
    return c.ask(agent, "DELETE", f"config/{kind}/{service}")


def create_intention(c, agent, _, source, action):
    body = {"SourceName": source, "DestinationName": "db", "SourceType": "consul", "Action": action}
    return create(c, agent, "intention " + source, "POST", "connect/intentions", body)


def delete_intention(c, agent, _, source):
    return c.ask(agent, "DELETE", "connect/intentions/" + c.ids["intention " + source])


def put_policy(c, agent, _, policy, prefix):
    body = {"Name": policy, "Rules": f'key_prefix "{prefix}" {{ policy = "read" }}'}
    if "policy " + policy in c.ids:
        return c.ask(agent, "PUT", "acl/policy/" + c.ids["policy " + policy], body)
    return create(c, agent, "policy " + policy, "PUT", "acl/policy", body)


def delete_policy(c, agent, _, policy):
    answer = c.ask(agent, "DELETE", "acl/policy/" + c.ids["policy " + policy])
    del c.ids["policy " + policy]
    return answer


def accessor(secret):
    return "acce5500" + secret[8:]


def create_token(c, agent, _, secret, policy):
    links = [{"Name": policy}] if "policy " + policy in c.ids else []
    body = {"AccessorID": accessor(secret), "SecretID": secret, "Policies": links}
    return c.ask(agent, "PUT", "acl/token", body)


def delete_token(c, agent, _, secret):
    return c.ask(agent, "DELETE", "acl/token/" + accessor(secret))


def set_agent_token(c, agent, _, kind, secret):
    token = secret if kind == "default" else "agent-" + secret
    return c.ask(agent, "PUT", "agent/token/" + kind, {"Token": token})


def change_keyring(c, agent, _, method, key):
    """Returns only the status, since an error lists the members in the order of their answers."""
    server = agent if agent.name in c.servers else c.agents[c.servers[0]]
    return c.ask(server, method, "operator/keyring", {"Key": key})[0], None


ENTRY_KINDS = ("service-defaults", "service-resolver", "proxy-defaults")
NODE_CHECKS = (["serfHealth"], ["serfHealth"], ["serfHealth", "disk"], [])
STATUSES = ("passing", "passing", "warning", "critical")

# A row has the call, its weight, and the values from which each argument is drawn.
CALLS = (
    (put_key, 3, {"key": KEYS}),
    (swap_key, 2, {"key": KEYS}),
    (delete_keys, 1, {"prefix": (*KEYS, "a/")}),
    (transact, 1, {"key": KEYS, "other": KEYS}),
    (
        create_session,
        3,
        {"session": SESSIONS, "behavior": ("release", "delete"), "checks": NODE_CHECKS},
    ),
    (change_session, 1, {"session": SESSIONS, "verb": ("renew", "destroy")}),
    (lock, 4, {"key": KEYS, "session": SESSIONS, "verb": ("acquire", "acquire", "release")}),
    (register_service, 4, {"service": SERVICES, "has_sidecar": YES_OR_NO}),
    (deregister_service, 2, {"service": SERVICES}),
    (add_to_file, 2, {"service": FILE_SERVICES, "has_sidecar": YES_OR_NO}),
    (remove_from_file, 1, {"service": FILE_SERVICES}),
    (register_check, 2, {}),
    (deregister_check, 1, {}),
    (update_checks, 4, {"status": STATUSES, "part": ("", "service", "disk", SIDECAR)}),
    (maintain, 3, {"service": ("", *SERVICES, *FILE_SERVICES), "enable": YES_OR_NO}),
    (register_external, 1, {"service": SERVICES}),
    (deregister_external, 1, {}),
    (fire_event, 1, {}),
    (create_query, 2, {"query": QUERIES, "service": SERVICES, "only_passing": YES_OR_NO}),
    (delete_query, 1, {"query": QUERIES}),
    (put_entry, 2, {"kind": ENTRY_KINDS, "service": SERVICES}),
    (delete_entry, 1, {"kind": ENTRY_KINDS, "service": (*SERVICES, "global")}),
    (create_intention, 2, {"source": (*SERVICES, "*"), "action": ("allow", "deny")}),
    (delete_intention, 1, {"source": (*SERVICES, "*")}),
    (put_policy, 2, {"policy": POLICIES, "prefix": ("", "a/", "b/")}),
    (delete_policy, 1, {"policy": POLICIES}),
    (create_token, 2, {"secret": SECRETS, "policy": POLICIES}),
    (delete_token, 1, {"secret": SECRETS}),
    (set_agent_token, 2, {"kind": ("default", "agent_master"), "secret": SECRETS}),
    (change_keyring, 3, {"method": ("POST", "POST", "PUT", "DELETE"), "key": GOSSIP_KEYS}),
)
