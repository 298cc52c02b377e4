#!/usr/bin/env python3
"""An application of Spring Cloud Consul registers, beats, discovers and reads its settings."""

import json

from harness.comparisons import same
from harness.setups import OPEN, OURS, PATIENCE, SECURED_TODAY, fetch, judge, tool_or_skip, wait_for
from harness.spring import PORT, QUICK, RULES, classpath, stores

CLASSES = OURS.parent / "today/spring"


def shows(setup, path):
    return fetch(f"http://{setup.host}:{PORT}/{path}")[1]


def passing(setup):
    found = setup.call("GET", "health/service/shop?passing")
    return [(one["Service"]["Address"], one["Service"]["Port"]) for one in found]


def starts(setup):
    token = setup.token(RULES)
    heartbeat = {"enabled": True, "ttl": "3s"}
    consul = {
        "scheme": setup.scheme,
        "host": setup.host,
        "port": setup.port,
        # Spring waits for each prefix in turn.
        "config": {"acl-token": token, "watch": {"delay": 100, "wait-time": 1}},
        "discovery": {
            "acl-token": token,
            "hostname": setup.host,
            "instance-id": "shop-1",
            "query-passing": True,
            "heartbeat": heartbeat,
        },
    } | ({"tls": stores(setup)} if setup.is_secured else {})
    settings = {
        "server": {"address": setup.host, "port": PORT},
        "spring.application.name": "shop",
        "spring.config.import": "consul:",
        "spring.cloud.consul": consul,
    }
    (setup.folder / "application.yml").write_text(json.dumps(settings))
    setup.call("PUT", "kv/config/application/colour", "grey")
    setup.call("PUT", "kv/config/application/greeting", "hello")
    setup.call("PUT", "kv/config/shop/greeting", "welcome")
    # Spring takes no notice of a prefix that has lost its last key.
    setup.call("PUT", "kv/config/shop/owner", "me")
    flags = [*QUICK, f"-Djava.io.tmpdir={setup.folder}", "-cp", classpath(JARS, CLASSES)]
    shop = setup.launch("shop", ["java", *flags, "shop.Shop"])
    wait_for("its first heartbeat", lambda: shop.poll() is not None or passing(setup))
    same(shop.poll(), None)


def reads_settings(setup):
    same([shows(setup, f"property/{name}") for name in ("colour", "greeting")], ["grey", "welcome"])


def refreshes(setup):
    setup.call("PUT", "kv/config/shop/greeting", "good day")
    wait_for("the new value", lambda: shows(setup, "property/greeting") == "good day")
    setup.call("DELETE", "kv/config/shop/greeting")
    wait_for("the shared value", lambda: shows(setup, "property/greeting") == "hello")


def beats(setup):
    setup.call("PUT", "agent/check/fail/service:shop-1?note=by-hand")
    wait_for("a beat", lambda: "by-hand" not in setup.ask("GET", "agent/checks")[1])
    wait_for("it passes", lambda: passing(setup) == [(setup.host, PORT)])


def discovers(setup):
    for port, status in ((1, "passing"), (2, "critical")):
        service = {"ID": f"stock-{port}", "Service": "stock", "Port": port}
        check = {"Name": service["ID"], "ServiceID": service["ID"], "Status": status}
        node = {"Node": "far", "Address": "127.0.0.9", "Service": service, "Check": check}
        setup.call("PUT", "catalog/register", node)
    same(json.loads(shows(setup, "instances/stock")), ["http://127.0.0.9:1"])
    same(sorted(json.loads(shows(setup, "services"))), ["consul", "shop", "stock"])


def deregisters(setup):
    setup.programs["shop"].terminate()
    setup.programs["shop"].wait(PATIENCE)
    wait_for("it has left", lambda: not setup.call("GET", "catalog/service/shop"))


def cases(tap, setup):
    if tap.test("it starts and registers", starts, setup):
        tap.test("its own keys go before the shared ones", reads_settings, setup)
        tap.test("a changed and a deleted key refresh it", refreshes, setup)
        tap.test("its heartbeat makes the check pass", beats, setup)
        tap.test("it finds services, and their passing instances", discovers, setup)
        tap.test("it deregisters when it ends", deregisters, setup)


if __name__ == "__main__":
    JARS = tool_or_skip("spring")
    judge(cases, [OPEN, SECURED_TODAY])
