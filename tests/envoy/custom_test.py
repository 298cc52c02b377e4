#!/usr/bin/env python3
"""Exposed paths and users' own JSON, in sidecars with both Envoys."""

import json
from types import SimpleNamespace

from harness.acls import manage
from harness.comparisons import same
from harness.envoys import (
    NEWEST,
    OLDEST,
    PORTS,
    Backend,
    Instance,
    answers,
    fetch,
    main,
    no_complaints,
    proxy_of,
)
from harness.waits import soon, wait_for

TYPE = "type.googleapis.com/envoy."
NETWORK = TYPE + "extensions.filters.network."
ANSWER = """function envoy_on_request(h)
    if h:headers():get(":path") == "/lua" then h:respond({[":status"] = "200"}, "%s") end
end"""
PLAIN = {
    "name": "plain",
    "typed_config": {"@type": TYPE + "extensions.transport_sockets.raw_buffer.v3.RawBuffer"},
}


def address(port):
    return {"socket_address": {"address": "127.0.0.1", "port_value": port}}


def endpoint(name, port):
    group = {"lb_endpoints": [{"endpoint": {"address": address(port)}}]}
    return {"type": "STATIC", "load_assignment": {"cluster_name": name, "endpoints": [group]}}


def cluster(name, **fields):
    head = {"@type": TYPE + "config.cluster.v3.Cluster", "name": name, "connect_timeout": "5s"}
    return json.dumps({**head, **fields})


def discovered(name):
    return cluster(name, type="EDS", eds_cluster_config={"eds_config": {"ads": {}}})


def listener(name, port, **fields):
    head = {"@type": TYPE + "config.listener.v3.Listener", "name": name, "address": address(port)}
    return json.dumps({**head, **fields})


def tcp_chain(target):
    config = {"@type": NETWORK + "tcp_proxy.v3.TcpProxy", "stat_prefix": "own", "cluster": target}
    return {"filters": [{"name": "envoy.filters.network.tcp_proxy", "typed_config": config}]}


def lua_chain(target, word, **fields):
    """As in Consul's manual, the router has only a name."""
    lua = {
        "@type": TYPE + "extensions.filters.http.lua.v3.Lua",
        "default_source_code": {"inline_string": ANSWER % word},
        **fields,
    }
    route = {"match": {"prefix": "/"}, "route": {"cluster": target, "timeout": "90s"}}
    config = {
        "@type": NETWORK + "http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "own",
        "http_filters": [
            {"name": "lua", "typedConfig": lua},
            {"name": "envoy.filters.http.router"},
        ],
        "route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": [route]}]},
    }
    name = "envoy.filters.network.http_connection_manager"
    return {"filters": [{"name": name, "typedConfig": config}]}


def configure(instance, **config):
    proxy_of(instance)["Config"] = config
    instance.register()


def configure_upstream(instance, **config):
    proxy_of(instance)["Upstreams"][0]["Config"] = config
    instance.register()


def prepare(stage):
    """Each of two services is the other's upstream."""
    old, new = Instance(stage, "old", ["new"]), Instance(stage, "new", ["old"])
    old.start(OLDEST)
    new.start(NEWEST)
    for one, other in (old, new), (new, old):
        one.envoy.wait_until_ready()
        one.port = one.to[other.name]
        stage.allow(one.name, other.name)
    return SimpleNamespace(both=(old, new), pairs=((old, new), (new, old)))


def only_passes(port, path, name):
    answers(port, (200, name), path)
    same(fetch(port, path + "?full=1"), (200, name))
    tails = ("x", "/", "/../secret", "/..%2fsecret", "/%2e%2e/secret", "//../secret", ";/../secret")
    others = ("/", "/secret", "/" + path, "/secret/.." + path, "/secret//.." + path, path.upper())
    for odd in *(path + tail for tail in tails), *others:
        status = fetch(port, odd)[0]
        assert status in (400, 404), (odd, status)


def exposed_paths(stage, mesh):
    """an exposed path passes without TLS, and no other"""
    for one in mesh.both:
        backend, port = Backend("metrics"), next(PORTS)
        path = {"Path": "/metrics", "ListenerPort": port, "LocalPathPort": backend.port}
        proxy_of(one)["Expose"] = {"Paths": [path]}
        one.register()
        only_passes(port, "/metrics", "metrics")


def exposed_checks(stage, mesh):
    """the agent's HTTP check goes through Envoy, also if the proxy speaks HTTP/2 on that port"""
    for one in mesh.both:
        url = f"http://127.0.0.1:{one.backend.port}/health"
        one.definition["Check"] = {"CheckID": "http-" + one.id, "HTTP": url, "Interval": "1s"}
        proxy_of(one)["Expose"] = {"Checks": True}
        configure(one, protocol="http2")
    for one in mesh.both:

        def check(one=one):
            return manage(stage.agent, "GET", "agent/checks")["http-" + one.id]

        def has_passed_envoy(last=lambda one=one: one.backend.last):
            return (got := last()) and "x-forwarded-proto" in got[2] and got[2]["Host"]

        port = int(wait_for("a check through Envoy", has_passed_envoy).split(":")[1])
        soon(lambda check=check: check()["Status"], "passing")
        only_passes(port, "/health", one.id)
        configure(one)


def public_listener(stage, mesh):
    """a user's public listener has TLS and the guard on each chain, and may have a Lua filter"""
    for caller, one in mesh.pairs:
        for word, field in ("listed", "filter_chains"), ("default", "default_filter_chain"):
            chain = lua_chain("local_app", word)
            fields = {field: [chain] if word == "listed" else chain}
            configure(one, envoy_public_listener_json=listener("own", one.public, **fields))
            answers(caller.port, (200, word), "/lua")
            same(fetch(caller.port), (200, one.id))
            same(fetch(one.public, "/lua")[0], 0)
            stage.allow(caller.name, one.name, "deny")
            answers(caller.port, (403, "RBAC: access denied"), "/lua")
            stage.allow(caller.name, one.name)
        own = listener("own", one.public, default_filter_chain=tcp_chain("local_app"))
        configure(one, envoy_public_listener_json=own)
        answers(caller.port, (200, one.id), "/lua")
        stage.allow(caller.name, one.name, "deny")
        soon(lambda caller=caller: fetch(caller.port)[0], 0)
        stage.allow(caller.name, one.name)


def local_cluster(stage, mesh):
    """a user's local cluster gets the traffic"""
    own = cluster("local_app", **endpoint("local_app", Backend("elsewhere").port))
    for caller, one in mesh.pairs:
        configure(one, envoy_local_cluster_json=own)
        answers(caller.port, (200, "elsewhere"))
        configure(one)
        answers(caller.port, (200, one.id))


def counts(one, name):
    """Send requests to the upstream until this counter rises."""
    wait_for(name, lambda: fetch(one.port) and any(one.envoy.stats(name).values()))


def upstream_cluster(stage, mesh):
    """a user's cluster may have any name, and verifies its peer whichever sockets it lists"""
    for one, other in mesh.pairs:
        for protocol in "tcp", "http":
            configure_upstream(one, envoy_cluster_json=discovered(protocol), protocol=protocol)
            counts(one, f"cluster.{protocol}.ssl.handshake")
            answers(one.port, (200, other.id))
        matches = [{"name": "all", "match": {}, "transport_socket": PLAIN}]
        for name, peer in ("wrong", one), ("right", other):
            own = cluster(name, **endpoint(name, peer.public), transport_socket_matches=matches)
            configure_upstream(one, envoy_cluster_json=own)
            counts(one, f"cluster.{name}.ssl." + ("handshake", "fail_verify_san")[peer is one])
        answers(one.port, (200, other.id))


def own_listener(one, word, port=None, **lua):
    own = listener("mine", port or one.port, filter_chains=[lua_chain("mine", word, **lua)])
    configure_upstream(one, envoy_cluster_json=discovered("mine"), envoy_listener_json=own)


def upstream_listener(stage, mesh):
    """a user's listener leads to the user's cluster"""
    for one, other in mesh.pairs:
        own_listener(one, "first")
        answers(one.port, (200, "first"), "/lua")
        same(fetch(one.port), (200, other.id))


def logs(stage, one, *parts, since=0):
    def has_line():
        lines = stage.agent.logged()[since:].splitlines()
        return any(all(p in line for p in (f"proxy={one.id}-sidecar", *parts)) for line in lines)

    wait_for(f"{parts} in the log", has_line)


def refused(stage, mesh):
    """JSON for version 2, or without a name, gets an error that says so"""
    one = mesh.both[0]
    untyped = {"filters": [{"name": "envoy.tcp_proxy", "config": {"cluster": "mine"}}]}
    old_lua = lua_chain("mine", "", **{"@type": TYPE + "config.filter.http.lua.v2.Lua"})
    for key, text, reason in (
        ("cluster", cluster("mine", **{"@type": TYPE + "api.v2.Cluster"}), "for version 2"),
        ("listener", json.dumps({"name": "mine", "filter_chains": [untyped]}), "for version 2"),
        ("listener", listener("mine", one.port, filter_chains=[old_lua]), "for version 2"),
        ("cluster", cluster(""), "with a name"),
    ):
        since = len(stage.agent.logged())
        configure_upstream(one, **{f"envoy_{key}_json": text})
        logs(stage, one, f"envoy_{key}_json: ", reason, since=since)
        own_listener(one, str(since))
        answers(one.port, (200, str(since)), "/lua")


def rejected(stage, mesh):
    """what Envoy rejects is logged with its reason; other updates arrive, and a correction"""
    for one, other in mesh.pairs:
        # Envoy finds the first fault in this listener alone, the second in the whole response.
        no_lua = {"default_source_code": {"inline_string": "not lua"}}
        for fault, reason in (no_lua, "script load error"), ({"port": 70000}, "65535"):
            own_listener(one, "wrong", **fault)
            logs(stage, one, "Envoy has rejected its configuration", reason)
            backend, port = Backend("news"), next(PORTS)
            path = {"Path": "/", "ListenerPort": port, "LocalPathPort": backend.port}
            proxy_of(one)["Expose"] = {"Paths": [path]}
            one.register()
            answers(port, (200, "news"))
            same(fetch(one.port), (200, other.id))
        own_listener(one, "corrected")
        answers(one.port, (200, "corrected"), "/lua")


def quiet(stage, mesh):
    """so far, no Envoy has rejected an update or found a deprecated field"""
    no_complaints(stage)


def restarted(stage, mesh):
    """new Envoys take the corrected configuration"""
    for one, which in zip(mesh.both, (OLDEST, NEWEST), strict=True):
        one.envoy.stop()
        one.start(which)
    for one, other in mesh.pairs:
        answers(one.port, (200, other.id))


if __name__ == "__main__":
    exposed = (exposed_paths, exposed_checks)
    own = (public_listener, local_cluster, upstream_cluster, upstream_listener)
    main((*exposed, *own, quiet, rejected, refused, restarted), prepare)
