#!/usr/bin/env python3
"""A part of a configuration that fails stays as it was, is reported, and holds back no other."""

import os
import signal
from types import SimpleNamespace

from rejections import DENIED, TOO_LONG, limit_patterns, run, shows, why

from harness import acls, api
from harness.acls import manage
from harness.comparisons import same
from harness.envoys import NEWEST, OLDEST, Backend, Instance, answers, fetch, main
from harness.waits import soon

OWN_RIGHTS = """
service "api" { policy = "write" }
service "api-sidecar-proxy" { policy = "write" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
"""


def prepare(stage):
    limit_patterns(stage, 250)
    for name in "api", "db", "cache":
        stage.entry("service-defaults", name, Protocol="http")
    mesh = SimpleNamespace(policy=acls.policy(stage.agent, "api", OWN_RIGHTS))
    mesh.token = acls.token(stage.agent, mesh.policy)
    stage.secrets["api"] = mesh.token["SecretID"]
    stage.settle()
    mesh.db, mesh.cache = (Instance(stage, name).start(OLDEST) for name in ("db", "cache"))
    mesh.api = Instance(stage, "api", ["db", "cache"]).start(NEWEST)
    mesh.web = Instance(stage, "web", ["api"]).start(OLDEST)
    mesh.proxy = mesh.api.definition["Connect"]["SidecarService"]["Proxy"]
    for source, destination in ("web", "api"), ("api", "db"), ("api", "cache"):
        stage.allow(source, destination)
    all_passes(mesh)
    return mesh


def all_passes(mesh):
    answers(mesh.web.to["api"], (200, "api"))
    for name in "db", "cache":
        answers(mesh.api.to[name], (200, name))


def others_go_on(stage, mesh):
    """A denial acts, the upstream cache follows its health, and db stays as it was."""
    stage.allow("web", "api", "deny")
    answers(mesh.web.to["api"], DENIED)
    mesh.cache.set_health("fail")
    answers(mesh.api.to["cache"], (503, "no healthy upstream"))
    same(fetch(mesh.api.to["db"]), (200, "db"))
    mesh.cache.set_health("pass")
    stage.allow("web", "api")
    all_passes(mesh)


def grant(stage, mesh, rules):
    body = {"Name": "api", "Rules": rules}
    manage(stage.agent, "PUT", "acl/policy/" + mesh.policy["ID"], body)


def kill_httpd(stage):
    os.kill(stage.agent.daemon("httpd"), signal.SIGKILL)
    soon(lambda: isinstance(stage.agent.get("/v1/status/leader"), str), True)


def lost_right(stage, mesh):
    """an upstream that the token may no longer read stays, also for a new httpd"""
    grant(stage, mesh, OWN_RIGHTS + 'service "db" { policy = "deny" }')
    cause = "the upstream db is not updated: cannot get the discovery chain for the service db"
    shows(stage, "proxy-rejects", cause)
    same(run(stage, "status")[1], 1)
    assert "proxy-rejects" in why(stage, "api") & why(stage, "db")
    kill_httpd(stage)
    shows(stage, "proxy-rejects", cause)
    stage.allow("web", "api", "deny")
    answers(mesh.web.to["api"], DENIED)
    assert f":{mesh.api.to['db']}\n" in fetch(mesh.api.envoy.admin, "/listeners")[1]
    grant(stage, mesh, OWN_RIGHTS)
    stage.allow("web", "api")
    all_passes(mesh)
    shows(stage, "proxy-rejects")


def faulty_keys(stage, mesh):
    """a part with a faulty key stays as it was, and the others go on"""
    for owner, key, part in (
        (mesh.proxy["Upstreams"][0], "envoy_cluster_json", "the upstream db"),
        (mesh.proxy["Upstreams"][0], "envoy_listener_json", "the upstream db"),
        (mesh.proxy, "envoy_local_cluster_json", "the cluster of the local service"),
        (mesh.proxy, "envoy_public_listener_json", "the public listener"),
    ):
        owner["Config"] = {key: "{"}
        mesh.api.register()
        shows(stage, "proxy-rejects", f"{part} is not updated: {key}")
        others_go_on(stage, mesh)
        del owner["Config"]
    mesh.api.register()
    shows(stage, "proxy-rejects")


def removal(stage, mesh):
    """while one upstream fails, another is still removed"""
    db, cache = upstreams = mesh.proxy["Upstreams"]
    mesh.proxy["Upstreams"] = [{**db, "Config": {"envoy_cluster_json": "{"}}]
    mesh.api.register()
    soon(
        lambda: f":{cache['LocalBindPort']}\n" in fetch(mesh.api.envoy.admin, "/listeners")[1],
        False,
    )
    same(fetch(mesh.api.to["db"]), (200, "db"))
    mesh.proxy["Upstreams"] = upstreams
    mesh.api.register()
    all_passes(mesh)


def dead_datacenter(stage, mesh):
    """a redirect to a datacenter that does not answer holds back no other cluster"""
    stage.entry("service-resolver", "db", Redirect={"Datacenter": "nowhere"})
    outside = Backend("outside")
    mesh.proxy["LocalServicePort"] = outside.port
    answers(mesh.api.to["db"], (503, "no healthy upstream"))
    mesh.api.register()
    answers(mesh.web.to["api"], (200, "outside"))
    same(set(mesh.api.envoy.stats("init_fetch_timeout").values()), {0})
    shows(stage, "proxy-omits", "cannot get the instances of the service db.default.nowhere")
    manage(stage.agent, "DELETE", "config/service-resolver/db")
    del mesh.proxy["LocalServicePort"]
    mesh.api.register()
    all_passes(mesh)
    shows(stage, "proxy-omits")


def broken_fallback(stage, mesh):
    """rules that Envoy has rejected on a stream that then broke get their fallback"""
    deny = {"Action": "deny", "HTTP": {"PathRegex": TOO_LONG}}
    allow = {"Action": "allow", "HTTP": {"PathPrefix": "/"}}
    sources = [{"Name": "web", "Permissions": [deny, allow]}]
    sent = api.metric(stage.agent, "xds_responses")
    mesh.api.envoy.process.send_signal(signal.SIGSTOP)
    stage.entry("service-intentions", "api", Sources=sources)
    soon(lambda: api.metric(stage.agent, "xds_responses") > sent, True)
    kill_httpd(stage)
    mesh.api.envoy.process.send_signal(signal.SIGCONT)
    answers(mesh.web.to["api"], DENIED)
    shows(stage, "proxy-rejects", "Envoy rejects intentions:http:api: ")
    stage.entry("service-intentions", "api", Sources=[{"Name": "web", "Action": "allow"}])
    all_passes(mesh)


def silent_envoy(stage, mesh):
    """an Envoy that does not confirm its new rules is a fault"""
    mesh.api.envoy.process.send_signal(signal.SIGSTOP)
    try:
        stage.allow("web", "api", "deny")
        shows(
            stage,
            "proxy-frozen",
            "not acknowledged its updated intention rules; this affects proxy api-sidecar-proxy",
        )
    finally:
        mesh.api.envoy.process.send_signal(signal.SIGCONT)
    answers(mesh.web.to["api"], DENIED)
    shows(stage, "proxy-frozen")


def lost_intentions(stage, mesh):
    """rules that cannot be read are a fault, and so is a deleted token, also for a new httpd"""
    grant(stage, mesh, OWN_RIGHTS.replace('"write" }', '"write" intentions = "deny" }', 1))
    shows(stage, "proxy-frozen", "cannot get the intentions for the service api")
    same(run(stage, "status")[1], 1)
    assert "proxy-rejects" in why(stage, "api")
    grant(stage, mesh, OWN_RIGHTS)
    shows(stage, "proxy-frozen")
    manage(stage.agent, "DELETE", "acl/token/" + mesh.token["AccessorID"])
    shows(stage, "proxy-frozen", "; this affects proxy api-sidecar-proxy of service api")
    # The client has the token in its cache for acl.token_ttl. In that time a new httpd
    # could still read the registration, and would know the service.
    secret = mesh.token["SecretID"]
    acls.expect(acls.NOT_FOUND, stage.agent, secret, "agent/service/api-sidecar-proxy")
    kill_httpd(stage)
    shows(stage, "proxy-frozen", "; this affects proxy api-sidecar-proxy of an unknown service")
    for envoy in stage.envoys:
        envoy.stop()


if __name__ == "__main__":
    parts = (lost_right, faulty_keys, removal, dead_datacenter)
    main((*parts, broken_fallback, silent_envoy, lost_intentions), prepare)
