#!/usr/bin/env python3
"""The Python library py-consul, with the calls that it has gained since Consul 1.8.7."""

import importlib
import os
import threading

from harness import use_library
from harness.comparisons import same
from harness.setups import (
    OPEN,
    OPEN_TODAY,
    ROOT_TOKEN,
    SECURED,
    SECURED_TODAY,
    judge,
    tool_or_skip,
    wait_for,
)


def client(setup, token):
    tls = {"verify": setup.ca, "cert": (setup.cert, setup.key)} if setup.is_secured else {}
    made = consul.Consul(setup.host, setup.port, token, setup.scheme, **tls)
    made.http.session.trust_env = False
    return made


def is_refused(error, call, *arguments):
    try:
        call(*arguments)
    except consul.ConsulException as refusal:
        return isinstance(refusal, error)
    return False


def keys_and_locks(setup, c):
    same(c.kv.put("shop/a", "1", cas=0), True)
    index, _ = c.kv.get("shop/a")
    threading.Timer(0.1, setup.call, ("PUT", "kv/shop/a", "2")).start()
    same(c.kv.get("shop/a", index=index)[1]["Value"], b"2")
    first, second = c.session.create(lock_delay=0), c.session.create(lock_delay=0)
    same([c.kv.put("shop/lock", "", acquire=one) for one in (first, second)], [True, False])


def services(_, c):
    for name, tag in (("web", "blue"), ("db", "green")):
        c.agent.service.register(name, port=80, tags=[tag], check=consul.Check.ttl("1h"))
    same(c.agent.services()["web"]["Datacenter"], "dc1")
    same(c.agent.check.ttl_pass("service:web"), True)
    wait_for("web passes", lambda: c.health.service("web", passing=True)[1])
    wait_for("db is listed", lambda: c.catalog.service("db")[1])
    same(c.catalog.services(filter_expr='"blue" in ServiceTags')[1], {"web": ["blue"]})
    same(c.operator.usage()["Usage"]["dc1"]["BillableServiceInstances"], 2)


def unknown_check(setup, c):
    if setup.is_today:
        same(c.agent.check.ttl_pass("absent"), False)
        same(c.agent.service.deregister("absent"), False)
    else:
        assert is_refused(consul.ConsulException, c.agent.check.ttl_pass, "absent")


def intentions(_, c):
    same(c.connect.intentions.upsert("web", "db", action="allow"), True)
    same(c.connect.intentions.check("web", "db"), True)
    same([one["Name"] for one in c.config.get("service-intentions", "db")["Sources"]], ["web"])
    c.config.set("service-intentions", "db", {"Sources": [{"Name": "web", "Action": "deny"}]})
    same(c.connect.intentions.read("web", "db")["Action"], "deny")
    same(c.connect.intentions.delete("web", "db"), True)
    same(c.connect.intentions.read("web", "db"), None)


def entries(_, c):
    for name, protocol in (("web", "http"), ("db", "tcp")):
        c.config.set("service-defaults", name, {"Protocol": protocol})
    (found,) = c.config.list("service-defaults", filter_expr='Name == "web"')
    same(c.config.delete("service-defaults", "web", cas=found["ModifyIndex"] - 1), False)
    same(c.config.delete("service-defaults", "web", cas=found["ModifyIndex"]), True)


def templated_policies(setup, c):
    assert "builtin/dns" in c.acl.templated_policy.list()
    rules = c.acl.templated_policy.preview("builtin/service", {"Name": "cart"})["Rules"]
    assert 'service "cart"' in rules, rules
    token = c.acl.token.create(templated_policies=[{"builtin/service": {"Name": "cart"}}])
    register = client(setup, token["SecretID"]).agent.service.register
    same(register("cart"), True)
    assert is_refused(consul.ACLPermissionDenied, register, "other")


def cases(tap, setup):
    c = client(setup, ROOT_TOKEN if setup.is_secured else None)
    tap.test("keys, a blocking read and locks", keys_and_locks, setup, c)
    tap.test("services, their filter and their count", services, setup, c)
    tap.test("an unknown check is answered as the version does", unknown_check, setup, c)
    tap.test("intentions by their names are an entry too", intentions, setup, c)
    tap.test("entries are filtered, and deleted by index", entries, setup, c)
    if setup.is_secured:
        tap.test("a templated policy grants one service", templated_policies, setup, c)


if __name__ == "__main__":
    # The library lets these overrule its arguments.
    for name in [name for name in os.environ if name.startswith("CONSUL_HTTP")]:
        del os.environ[name]
    use_library(tool_or_skip("py-consul"))
    consul = importlib.import_module("consul")
    judge(cases, [OPEN, OPEN_TODAY, SECURED, SECURED_TODAY])
