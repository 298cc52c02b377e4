#!/usr/bin/env python3
"""Traefik takes its routes from the catalog and from keys, and calls services of the mesh."""

import json
import threading
from http.server import ThreadingHTTPServer

from harness.http_handlers import QuietHandler
from harness.setups import (
    OPEN,
    OURS,
    SECURED,
    fetch,
    judge,
    need_namespaces,
    tool_or_skip,
    wait_for,
)

FRONT, BACK, SIDECAR = 8080, 8081, 8082
RULES = """
agent_prefix "" { policy = "read" }
key_prefix "traefik" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
service "traefik" { policy = "write" }
"""


class Backend(QuietHandler):
    """Closes each connection, so that each request is judged by the intentions anew."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"hello")


def start(setup):
    agent = {"token": setup.token(RULES)}
    if setup.is_secured:
        agent["tls"] = {"ca": setup.ca, "cert": setup.cert, "key": setup.key}
    settings = {
        "global": {"checkNewVersion": False, "sendAnonymousUsage": False},
        "entryPoints": {"web": {"address": f"{setup.host}:{FRONT}"}},
        "providers": {
            "providersThrottleDuration": "10ms",
            "consul": {"endpoints": [setup.address], **agent},
            "consulCatalog": {
                "endpoint": {"address": setup.address, "scheme": setup.scheme, **agent},
                "exposedByDefault": False,
                "connectAware": True,
                # Only the watch can tell it of a change.
                "watch": True,
                "refreshInterval": "1h",
            },
        },
    }
    setup.call("PUT", "kv/traefik/http/routers/keys/rule", "Path(`/keys`)")
    setup.call("PUT", "kv/traefik/http/routers/keys/service", "keys")
    url = f"http://{setup.host}:{BACK}"
    setup.call("PUT", "kv/traefik/http/services/keys/loadbalancer/servers/0/url", url)
    (setup.folder / "traefik.yml").write_text(json.dumps(settings))
    setup.launch("traefik", [PROGRAM, "--configFile=traefik.yml"])
    answers(setup, "keys", 200)


def answers(setup, path, status):
    url = f"http://{setup.host}:{FRONT}/{path}"
    wait_for(f"/{path} gives {status}", lambda: fetch(url)[0] == status)


def register(setup, name, *tags, **fields):
    tags = ["traefik.enable=true", f"traefik.http.routers.{name}.rule=Path(`/{name}`)", *tags]
    service = {"Name": name, "Address": setup.host, "Port": BACK, "Tags": tags, **fields}
    setup.call("PUT", "agent/service/register", service)


def follows_keys(setup):
    setup.call("PUT", "kv/traefik/http/routers/keys/rule", "Path(`/moved`)")
    answers(setup, "moved", 200)
    answers(setup, "keys", 404)


def follows_catalog(setup):
    register(setup, "web", Check={"TTL": "1h", "Status": "passing"})
    answers(setup, "web", 200)
    for path, status in (
        ("check/fail/service:web", 404),
        ("check/pass/service:web", 200),
        ("service/maintenance/web?enable=true", 404),
        ("service/maintenance/web?enable=false", 200),
        ("service/deregister/web", 404),
    ):
        setup.call("PUT", f"agent/{path}")
        answers(setup, "web", status)


def obeys_intentions(setup):
    proxy = {"LocalServiceAddress": setup.host}
    sidecar = {"Port": SIDECAR, "Proxy": proxy, "Check": {"TTL": "1h", "Status": "passing"}}
    register(setup, "db", "traefik.consulcatalog.connect=true", Connect={"SidecarService": sidecar})
    token = setup.token(RULES.replace('service "traefik"', 'service_prefix "db"'))
    setup.launch("sidecar", [OURS, "connect", "proxy", "-sidecar-for=db"], token)
    answers(setup, "db", 502 if setup.is_secured else 200)
    for action, status in (("allow", 200), ("deny", 502)):
        sources = [{"Name": "traefik", "Action": action}]
        setup.call(
            "PUT", "config", {"Kind": "service-intentions", "Name": "db", "Sources": sources}
        )
        answers(setup, "db", status)
    setup.call("PUT", "connect/intentions/exact?source=traefik&destination=db", {"Action": "allow"})
    answers(setup, "db", 200)


def cases(tap, setup):
    with ThreadingHTTPServer((setup.host, BACK), Backend) as backend:
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        if tap.test("it starts with a route from keys", start, setup):
            tap.test("a changed key moves the route", follows_keys, setup)
            tap.test("a route follows health, maintenance and removal", follows_catalog, setup)
            tap.test("a call into the mesh obeys intentions", obeys_intentions, setup)
        backend.shutdown()


if __name__ == "__main__":
    need_namespaces()
    PROGRAM = tool_or_skip("traefik") / "bin/traefik"
    judge(cases, [OPEN, SECURED])
