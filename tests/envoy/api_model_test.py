#!/usr/bin/env python3
"""A real Envoy routes as api_model.py does, on seeded random gateways, routes and requests.

API_MODEL_SEEDS=FIRST-LAST chooses other seeds. The services speak mutual TLS themselves, so they
see exactly what the gateway sends.
"""

import collections
import contextlib
import http.client
import json
import os
import random
import socketserver
import ssl
import threading
from pathlib import Path

from api_model import Outcome, Request, candidates, outcomes
from api_setup import GATEWAY, listener, parent, rule, small_cluster, start_gateway

from harness.acls import manage
from harness.envoys import NEWEST, PORTS, answers, main
from harness.http_handlers import QuietHandler

FIRST_SEED, LAST_SEED = map(int, os.environ.get("API_MODEL_SEEDS", "1-8").split("-"))
REQUESTS = 100
# The least share of a service is 1/7, so it is missed by chance once in 10^20 times.
REPEATS = 300

SERVICES, NOT_HTTP = ["red", "green", "blue"], "plain"
ANSWER_HEADERS = {"t-one": "own", "t-three": "own"}
HOSTNAMES = ["*.test", "*.a.test", "*.b.a.test", "a.test", "b.a.test", "c.b.a.test", "c.test"]
HOSTS = [*(name.replace("*", "x") for name in HOSTNAMES), "y.x.a.test", "xa.test", "test", "other"]
PATHS = ["/", "/a", "/a/", "/a/b", "/ab", "/a.b", "/A"]
ENDINGS = ["", "", "", "/", "/b", "/b/c/", "b"]
PATTERNS = ["/a.*", "/[ab]+", "/a/[^/]+"]
REWRITES = ["/", "/new", "/new/", "/a/1"]
METHODS, VALUES = ["GET", "POST", "DELETE"], ["v1", "v12", "av1", "V1"]
HEADERS, PARAMETERS = ["t-one", "T-Two"], ["q", "Q", "r"]
# The order of filters is not specified, so a rule and its services change different headers.
SERVICE_HEADERS = ["t-three", "t-four"]
MARKER_HOST = "marker.invalid"


def some(rng, items, *counts):
    return rng.sample(items, rng.choice(counts))


def draw_condition(rng, name, kinds):
    kind = rng.choice(["exact", *kinds])
    value = {"present": "", "regex": "v[0-9]"}.get(kind, rng.choice(VALUES[:2]))
    return {"Match": kind, "Name": name, "Value": value}


def draw_match(rng):
    kinds = ["exact", "present", "regex"]
    match = {
        "Headers": [
            draw_condition(rng, name, [*kinds, "prefix", "suffix"])
            for name in some(rng, HEADERS, 0, 0, 0, 1, 2)
        ],
        "Query": [draw_condition(rng, name, kinds) for name in some(rng, PARAMETERS, 0, 0, 1, 2)],
    }
    if kind := rng.choice([None, "exact", "exact", "regex", *["prefix"] * 6]):
        match["Path"] = {"Match": kind, "Value": rng.choice(PATTERNS if kind == "regex" else PATHS)}
    if rng.random() < 0.3:
        match["Method"] = rng.choice(METHODS)
    return match


def draw_filters(rng, names):
    def change(name):
        value = rng.choice(["new", "50%", "1%2%"])
        return rng.choice([{"Add": {name: value}}, {"Set": {name: value}}, {"Remove": [name]}])

    return {
        key: {"Headers": [change(name) for name in some(rng, names, 0, 1, 2)]}
        for key in ("Filters", "ResponseFilters")
    }


def draw_rule(rng):
    names = some(rng, SERVICES + [NOT_HTTP] * (rng.random() < 0.3), 0, *[1] * 6, 2, 2, 3)
    made = {
        "Matches": [draw_match(rng) for _ in range(rng.choice([0, 1, 1, 1, 2, 2, 3]))],
        "Services": [
            {"Name": name, "Weight": rng.choice([0, 0, 1, 3]), **draw_filters(rng, SERVICE_HEADERS)}
            for name in names
        ],
        **draw_filters(rng, HEADERS),
    }
    # The specification has no rewrite of what a regular expression has matched.
    kinds = {match["Path"]["Match"] for match in made["Matches"] if "Path" in match}
    if rng.random() < 0.5 and "regex" not in kinds:
        made["Filters"]["URLRewrite"] = {"Path": rng.choice(REWRITES)}
    return made


def draw_gateway(rng, ports):
    """Returns listeners and routes."""
    listeners = [
        listener(f"l{port}-{number}", port, hostname)
        for port in ports
        for number, hostname in enumerate(
            some(rng, HOSTNAMES, 1, 1, 2, 3) + [""] * (rng.random() < 0.7)
        )
    ]
    sections = [one["Name"] for one in listeners] + ["absent"]
    routes = [
        {
            "Name": f"route-{number}",
            "Parents": [parent(name) for name in rng.choice([[""], some(rng, sections, 1, 2, 3)])],
            "Hostnames": some(rng, HOSTNAMES, 0, 0, 1, 1, 2),
            "Rules": [draw_rule(rng) for _ in range(rng.randint(1, 4))],
        }
        for number in some(rng, range(100), 4, 6, 8)
    ]
    return listeners, routes


def draw_request(rng, ports):
    port, host = rng.choice(ports), rng.choice(HOSTS)
    path = (rng.choice(PATHS) + rng.choice(ENDINGS)).replace("//", "/")

    def values(names):
        return {name: rng.choice(["v1", *VALUES]) for name in names if rng.random() < 0.7}

    host = rng.choice([host, host, host.upper(), f"{host}:{port}", f"{host}:1"])
    headers = values(name.lower() for name in HEADERS + SERVICE_HEADERS)
    return Request(port, host, rng.choice(METHODS), path, values(PARAMETERS), headers)


def own_headers(headers):
    """Returns the headers of this test, with repeated ones joined."""
    names = sorted({name.lower() for name in headers if name.lower().startswith("t-")})
    return tuple((name, ",".join(headers.get_all(name))) for name in names)


def serve(stage, name):
    """Start and register a service that answers with what it has been asked."""

    class Handler(QuietHandler):
        protocol_version, wbufsize = "HTTP/1.1", -1

        def answer(self):
            # `self.path` would hide a doubled slash at the beginning.
            target = self.requestline.split()[1]
            body = json.dumps([name, target, own_headers(self.headers)]).encode()
            self.send_response(200)
            for header in {**ANSWER_HEADERS, "content-length": len(body)}.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(body)

        def handle(self):
            with contextlib.suppress(OSError):  # Envoy is killed at the end
                super().handle()

        do_GET = do_POST = do_DELETE = answer

    leaf = manage(stage.agent, "GET", "agent/connect/ca/leaf/" + name)
    pem = Path(stage.f.folder, name + ".pem")
    pem.write_text(leaf["CertPEM"] + leaf["PrivateKeyPEM"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    server = socketserver.ThreadingTCPServer(("127.0.0.1", next(PORTS)), Handler)
    server.socket, server.daemon_threads = context.wrap_socket(server.socket, True), True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    service = {"Name": name, "Address": "127.0.0.1", "Port": server.server_address[1]}
    manage(stage.agent, "PUT", "agent/service/register", {**service, "Connect": {"Native": True}})
    stage.entry("service-defaults", name, Protocol="http")


def prepare(stage):
    for name in SERVICES:
        serve(stage, name)
    start_gateway(stage, NEWEST)
    return next(PORTS), next(PORTS)


def install(stage, ports, seed, listeners, routes):
    """Write the entries, and wait until Envoy has them all.

    The marker is the last write, so a port that shows it has all the others. It has listeners of
    its own, and uses every service, whose clusters therefore stay from round to round."""
    markers = [listener(f"marker-{port}", port, MARKER_HOST) for port in ports]
    for route in routes:
        stage.entry("http-route", route["Name"], **route)
    # A route keeps its age when it is changed.
    stage.entry("http-route", routes[0]["Name"], **routes[0], Meta={"written": "twice"})
    stage.entry("api-gateway", GATEWAY, Listeners=listeners + markers)
    stage.entry(
        "http-route",
        "marker",
        Parents=[parent(one["Name"]) for one in markers],
        Hostnames=[MARKER_HOST],
        Rules=[rule(f"/{seed}/{name}", name) for name in (*SERVICES, NOT_HTTP)],
    )
    for port in ports:
        for name in SERVICES:
            path = f"/{seed}/{name}"
            answers(port, (200, json.dumps([name, path, []])), path, headers={"Host": MARKER_HOST})


def ask(link, request):
    sent = {"Host": request.host, **request.headers}
    link.request(request.method, request.target(), headers=sent)
    answer = link.getresponse()
    body = answer.read()
    if answer.status != 200:
        return Outcome(answer.status)
    name, target, headers = json.loads(body)
    return Outcome(200, name, target, tuple(map(tuple, headers)), own_headers(answer.headers))


def observed(link, request, wanted):
    """Returns the outcomes of a request, which is repeated until it has had all or a wrong one."""
    seen = set()
    for _ in range(REPEATS):
        seen.add(ask(link, request))
        if not seen < wanted:
            break
    return seen


def play(stage, ports, seed, tally):
    rng = random.Random(seed)
    listeners, routes = draw_gateway(rng, ports)
    install(stage, ports, seed, listeners, routes)
    links = {port: http.client.HTTPConnection("127.0.0.1", port, timeout=60) for port in ports}
    for _ in range(REQUESTS):
        request = draw_request(rng, ports)
        wanted = outcomes(listeners, routes, dict.fromkeys(SERVICES, ANSWER_HEADERS), request)
        fitting = list(candidates(listeners, routes, request))
        seen = observed(links[request.port], request, wanted)
        assert seen == wanted, (
            f"seed {seed}: {request}\nwanted {wanted}\ngot {seen}\nlisteners {listeners}\n"
            + "\n".join(f"fits: {json.dumps(one)}" for one in fitting)
        )
        tally.update(str(one.status) for one in seen)
        tally.update(split=len(seen) > 1, contested=len(fitting) > 1)
        tally.update(rewritten=any(one.target not in ("", request.target()) for one in seen))
    for link in links.values():
        link.close()
    for route in routes:
        manage(stage.agent, "DELETE", "config/http-route/" + route["Name"])


def agrees(stage, ports):
    """each request gets the service, path, headers or error that the specification says"""
    tally = collections.Counter()
    for seed in range(FIRST_SEED, LAST_SEED + 1):
        play(stage, ports, seed, tally)
    print("#", dict(tally))
    kinds = "200", "404", "500", "split", "contested", "rewritten"
    assert all(tally[kind] > LAST_SEED - FIRST_SEED for kind in kinds), tally


if __name__ == "__main__":
    main([agrees], prepare, small_cluster)
