#!/usr/bin/env python3
"""One team's routes on an API gateway harm neither other hosts nor other services."""

import collections
import contextlib
import http.client
import signal
from types import SimpleNamespace

from api_setup import GATEWAY, gateway_token, listener, parent, rule, small_cluster, start_gateway
from rejections import run, shows

from harness.acls import manage
from harness.comparisons import contains, same
from harness.envoys import NEWEST, OLDEST, PORTS, Envoy, Instance, answers, fetch, main
from harness.processes import restart_daemon, stopped

PORT = next(PORTS)
WITNESS = "127.0.1.2"  # a second gateway, which shows what a stopped one has been sent
FAILED = 500, ""


def prepare(stage):
    """Envoy never stops waiting for endpoints, so a change that is held back never arrives."""
    stage.entry("proxy-defaults", "global", Config={"protocol": "http", "xds_fetch_timeout_ms": 0})
    stage.entry("api-gateway", GATEWAY, Listeners=[listener("http", PORT)])
    stage.allow("*", "*")
    mesh = SimpleNamespace()
    mesh.old, mesh.new = (Instance(stage, name, ["shop"]) for name in ("old", "new"))
    redirect(stage, "new")
    mesh.old.start(OLDEST)
    mesh.new.start(NEWEST)
    mesh.gateway = start_gateway(stage, NEWEST, "-address=127.0.0.1")
    return mesh


def redirect(stage, service):
    stage.entry("service-resolver", "shop", Redirect={"Service": service})


def route(stage, name, rules, hostnames=()):
    stage.entry("http-route", name, Parents=[parent()], Hostnames=hostnames, Rules=rules)


def remove(stage, *names):
    for name in names:
        manage(stage.agent, "DELETE", "config/http-route/" + name)


def prefixes(count, *services):
    """Returns rules for the paths /000, /001 and so on."""
    matches = [{"Path": {"Match": "prefix", "Value": f"/{i:03}"}} for i in range(count)]
    shares = [{"Name": name} for name in services]
    return [{"Matches": matches[i : i + 50], "Services": shares} for i in range(0, count, 50)]


def gets(hostname, path, wanted):
    answers(PORT, wanted, path, headers={"Host": hostname})


def tally(requests):
    """Counts the answers to pairs of a hostname and a path."""
    seen = collections.Counter()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT, timeout=60)) as link:
        for hostname, path in requests:
            link.request("GET", path, headers={"Host": hostname})
            answer = link.getresponse()
            seen[answer.status, answer.read().decode()] += 1
    return seen


def canary(stage, _):
    """an invalid service fails only its own share, wherever it stands, and is named"""
    stage.entry("service-defaults", "plain", Protocol="tcp")
    valid, invalid = {"Name": "old", "Weight": 3}, {"Name": "plain", "Weight": 1}
    too_long = {"Headers": [{"Set": {"a": "%" * 9001}}]}
    unfit = {"Name": "new", "Weight": 1, "Filters": too_long}
    shares = {"/first": [invalid, valid], "/last": [valid, invalid], "/unfit": [unfit, valid]}
    rules = [rule(path, "") | {"Services": services} for path, services in shares.items()]
    route(stage, "shop", [*rules, rule("/", "new")])
    gets("a.test", "/", (200, "new"))
    for path in shares:
        gets("a.test", path, (200, "old"))
        seen = tally([("a.test", path)] * 200)
        same(set(seen), {(200, "old"), FAILED})
        assert seen[FAILED] < 100, seen  # 50 are expected, and 100 once in 10^13 times
    shows(
        stage,
        "proxy-omits",
        *(f"Rules[{i}] of the http-route shop and fall to the service plain" for i in (0, 1)),
        "Rules[2] of the http-route shop and fall to the service new",
    )
    status = manage(stage.agent, "GET", "config/http-route/shop")["Status"]["Conditions"][0]
    same((status["Status"], status["Reason"]), ("False", "InvalidDiscoveryChain"))
    contains(status["Message"], 'for a share of its requests: service "plain" needs the protocol')
    for service, verdict in ("old", "allowed"), ("plain", "refused"):
        report = run(stage, "why", "-from=" + GATEWAY, service)[0]
        same(report["Verdict"], verdict)
        contains(str(report["Findings"]), "for a share of its requests")


def true_address(stage, mesh):
    """a service learns the caller's address whatever that claims, and a wrong variable is named"""
    values = {
        "x-real-ip": "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%",
        "x-whole": "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS%",
        "x-port": "%DOWNSTREAM_DIRECT_REMOTE_PORT%",
        "x-typo": "%DOWNSTREAM_DIRECT_ADDRESS%",
        "x-encoded": "%EF%BB%BF 5%",
    }
    route(stage, "shop", [rule("/who", "old") | {"Filters": {"Headers": [{"Set": values}]}}])
    gets("a.test", "/who", (200, "old"))
    link = http.client.HTTPConnection("127.0.0.1", PORT, 60, ("127.0.0.77", 0))
    with contextlib.closing(link):
        link.request("GET", "/who", headers={"X-Forwarded-For": "192.0.2.1", "X-Real-IP": "::2"})
        port = link.sock.getsockname()[1]
        same(link.getresponse().status, 200)
    got = {name: ",".join(mesh.old.backend.last[2].get_all(name)) for name in values}
    caller = {"x-real-ip": "127.0.0.77", "x-whole": f"127.0.0.77:{port}", "x-port": str(port)}
    same(got, values | caller)
    shows(stage, "proxy-omits", "the header x-typo as literal text")
    remove(stage, "shop")


def without_hostnames(stage, mesh):
    """a route without hostnames is not copied behind a match that takes all requests"""
    hosts = [f"site{i}.test" for i in range(300)]
    route(stage, "sites", [{"Services": [{"Name": "old"}]}], hosts)
    only_posts = {"Matches": [{"Method": "POST"}], "Services": [{"Name": "old"}]}
    route(stage, "posts", [only_posts], ["posts.test"])
    route(stage, "api", prefixes(300, "new"))
    gets("posts.test", "/299", (200, "new"))
    gets("other.test", "/299", (200, "new"))
    same(tally((host, "/299") for host in hosts), {(200, "old"): 300})
    table = fetch(mesh.gateway.admin, "/config_dump?resource=dynamic_route_configs")[1]
    same(table.count('"match"'), 300 + 1 + 2 * 300)
    shows(stage, "proxy-rejects")
    remove(stage, "sites", "posts", "api")


def too_many_routes(stage, _):
    """only the largest hosts and the last copies are cut off, and that is a fault"""
    large = [f"a{i:02}.test" for i in range(64)]
    wide = [f"b{i:02}.wide.test" for i in range(40)]
    route(stage, "api", [rule("/api", "new")])
    route(stage, "small", prefixes(100, "old"), ["z.test"])
    route(stage, "below", [rule("/own", "old")], wide)
    route(stage, "wide", prefixes(500, "new"), ["*.wide.test"])
    route(stage, "large", prefixes(250, *["old"] * 5), large)
    gets(large[0], "/000", (200, "old"))
    same(tally((host, "/190") for host in large), {(200, "old"): 64})
    same(tally((host, path) for host in large for path in ("/249", "/api")), {FAILED: 128})
    gets("z.test", "/099", (200, "old"))
    gets("z.test", "/api", (200, "new"))
    gets("z.test", "/100", (404, ""))
    # The 16,384 routes that are kept for copies suffice for 32 of these hosts.
    same(tally((host, "/own") for host in wide), {(200, "old"): 40})
    same(tally((host, "/api") for host in wide[:32]), {(200, "new"): 32})
    same(tally((host, "/api") for host in wide[32:]), {FAILED: 8})
    shows(stage, "proxy-rejects", "some requests for 72 of its hostnames, such as a00.test")
    assert run(stage, "status")[1] != 0
    remove(stage, "large", "wide", "below", "small", "api")
    shows(stage, "proxy-rejects")


def passing_cluster(stage, mesh):
    """a cluster that comes and goes holds back no route of a gateway, even on a new stream"""
    witness = {"Kind": "api-gateway", "Name": GATEWAY, "ID": "witness", "Address": WITNESS}
    manage(stage.agent, "PUT", "agent/service/register", witness)
    Envoy(stage, stage.agent, "witness", OLDEST, gateway_token(stage), "-proxy-id=witness")
    route(stage, "shop", [rule("/", "old")])
    gets("a.test", "/", (200, "old"))
    answers(PORT, (200, "old"), host=WITNESS)
    for passing, last, kills in ("brief", "new", False), ("short", "old", True):
        with stopped(mesh.gateway.process.pid):
            route(stage, "shop", [rule("/", passing)])
            answers(PORT, (503, "no healthy upstream"), host=WITNESS)
            if kills:
                restart_daemon(stage.agent, "httpd", signal.SIGKILL)
                stage.wait_for_writes(stage.agent)
            route(stage, "shop", [rule("/", last)])
            answers(PORT, (200, last), host=WITNESS)
        gets("a.test", "/", (200, last))


def passing_redirect(stage, mesh):
    """a cluster that comes and goes holds back no route of a sidecar"""
    answers(mesh.new.to["shop"], (200, "new"))
    with stopped(mesh.new.envoy.process.pid):
        redirect(stage, "fleeting")
        answers(mesh.old.to["shop"], (503, "no healthy upstream"))
        redirect(stage, "old")
        answers(mesh.old.to["shop"], (200, "old"))
    answers(mesh.new.to["shop"], (200, "old"))


if __name__ == "__main__":
    sizes = without_hostnames, too_many_routes
    main((canary, true_address, *sizes, passing_redirect, passing_cluster), prepare, small_cluster)
