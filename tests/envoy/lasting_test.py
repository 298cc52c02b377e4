#!/usr/bin/env python3
"""Open connections outlast a change of settings, and clusters keep the names that users rely on."""

import http.client
import json
import signal

import executed
from rbac import TYPE, ask

from harness.acls import manage
from harness.comparisons import same
from harness.envoys import (
    CLUSTERS,
    NEWEST,
    OLDEST,
    PORTS,
    Instance,
    answers,
    applied,
    fetch,
    main,
    proxy_of,
)
from harness.processes import restart_daemon
from harness.waits import soon


def prepare(stage):
    stage.allow("*", "*")
    world = executed.prepare(stage)
    Instance(stage, "db").start(OLDEST)
    web = world.web = Instance(stage, "web", ["db"], agent=world.strict)
    flags = executed.strict_flags(world)
    web.envoy = executed.Executed(stage, world, web, NEWEST, *flags)
    answers(web.to["db"], (200, "db"))
    return world


def link_to(port):
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    same(ask(link), 200)
    link.auto_open = 0
    return link


def dump(instance, resource):
    text = fetch(instance.envoy.admin, "/config_dump?resource=" + resource)[1]
    return json.loads(text).get("configs", [])


def timeouts(instance):
    """Returns the connect timeout of each cluster of an upstream, by the cluster's name."""
    clusters = (one["cluster"] for one in dump(instance, CLUSTERS))
    return {one["name"]: one["connect_timeout"] for one in clusters if one["name"] != "local_app"}


def usual_name(stage, seconds):
    """Returns Consul's name for the cluster of db with this connect timeout."""
    body = {"OverrideConnectTimeout": f"{seconds}s"}
    chain = manage(stage.agent, "POST", "discovery-chain/db", body)["Chain"]
    (target,) = chain["Targets"].values()
    return "~".join(filter(None, (chain.get("CustomizationHash"), target["Name"])))


def tune(stage, seconds, **more):
    defaults = {"ConnectTimeoutMs": 1000 * seconds, **more}
    stage.entry("service-defaults", "web", UpstreamConfig={"Defaults": defaults})


def tuned(stage, world):
    """timeouts and limits change no listener, even if httpd is killed"""
    web, first = world.web, usual_name(stage, 0)
    link, listeners = link_to(web.to["db"]), dump(web, "dynamic_listeners")

    def holds(seconds):
        soon(lambda: list(timeouts(web).values()), [f"{seconds}s"])
        answers(web.to["db"], (200, "db"))
        assert dump(web, "dynamic_listeners") == listeners, "a listener has changed"
        same((ask(link), list(timeouts(web))), (200, [first]))

    tune(stage, 17)
    holds(17)
    assert web.envoy.stats(usual_name(stage, 17) + ".upstream_cx_total")
    restart_daemon(web.agent, "httpd", signal.SIGKILL)
    tune(stage, 18, Limits={"MaxConnections": 70}, PassiveHealthCheck={"MaxFailures": 9})
    holds(18)
    stage.entry("service-resolver", "db", ConnectTimeout="19s", LoadBalancer={"Policy": "random"})
    stage.entry("service-defaults", "web", LocalConnectTimeoutMs=9000, MaxInboundConnections=9)
    holds(19)
    manage(stage.agent, "DELETE", "config/service-resolver/db")
    holds(5)
    link.close()


def logged(stage, world):
    """access logs change the listener, whose connections get Envoy's own drain time"""
    web = world.web
    link = link_to(web.to["db"])
    stage.entry("proxy-defaults", "global", AccessLogs={"Enabled": True})
    applied(web, "dynamic_listeners", "access_log")
    options = json.loads(fetch(web.envoy.admin, "/server_info")[1])["command_line_options"]
    same((options["drain_time"], options["drain_strategy"], ask(link)), ("600s", "Gradual", 200))
    link.close()


def shared(stage, _):
    """a new Envoy gets Consul's names, and two upstreams of one service keep their own timeouts"""
    ports = next(PORTS), next(PORTS)
    configs = {"connect_timeout_ms": 11000}, {"connect_timeout_ms": 11000}
    upstreams = [
        {"DestinationName": "db", "LocalBindPort": port, "Config": config, "Datacenter": where}
        for port, config, where in zip(ports, configs, ("", "dc1"), strict=True)
    ]
    both = Instance(stage, "both", upstreams).start(OLDEST)
    first, second = usual_name(stage, 11), usual_name(stage, 13)
    answers(ports[0], (200, "db"))
    for seconds, wanted in (
        ((12, 12), {first: "12s"}),
        ((13, 11), {first: "11s", second: "13s"}),
        ((14, 11), {first: "11s", second: "14s"}),
    ):
        for config, one in zip(configs, seconds, strict=True):
            config["connect_timeout_ms"] = 1000 * one
        both.register()
        soon(lambda: timeouts(both), wanted)
        for port in ports:
            answers(port, (200, "db"))


def own_json(stage, world):
    """a listener of one's own finds the cluster under Consul's name"""
    web, name, port = world.web, usual_name(stage, 21), next(PORTS)
    tune(stage, 21)
    soon(lambda: list(timeouts(web).values()), ["21s"])
    tcp = {"@type": TYPE + "network.tcp_proxy.v3.TcpProxy", "stat_prefix": "own", "cluster": name}
    listener = {
        "name": "own",
        "address": {"socket_address": {"address": "127.0.0.1", "port_value": port}},
        "filter_chains": [{"filters": [{"name": "tcp", "typed_config": tcp}]}],
    }
    proxy_of(web)["Upstreams"][0]["Config"] = {"envoy_listener_json": json.dumps(listener)}
    web.register()
    answers(port, (200, "db"))
    soon(lambda: timeouts(web), {name: "21s"})


if __name__ == "__main__":
    main((tuned, logged, shared, own_json), prepare)
