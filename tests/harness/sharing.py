"""Servers with shared_services, and the applications that register at them.

Addresses of 127/8 are never shared. An instance that only sends heartbeats may name any other
address, such as ELSEWHERE. One that the servers connect to needs new_address().

By default ELSEWHERE is both the caller and the address, so an instance registers itself and lies
on OWN_NODE. With the caller NAT it lies on NODE.
"""

import contextlib
import http.client
import http.server
import itertools
import json
import threading

from harness import acls, network
from harness.acls import MASTER
from harness.agents import Answer
from harness.http_handlers import QuietHandler
from harness.settling import settle
from harness.tap import Skip
from harness.waits import NotYet, Unanswered, soon, wait_for

NODE = "shared-services"
ELSEWHERE = "192.0.2.1"
OWN_NODE = f"{NODE}.{ELSEWHERE}"
NAT = "192.0.2.254"  # a caller that is never the address of its instances
DIRECT = None  # a local caller, unless the agent has a network namespace of its own
# The IDs of the checks that the servers add begin with these texts, and end with the instance's ID.
HOLD_CHECK, PORT_CHECK = "_port_taken:", "_replica_port:"
NUMBERS = itertools.count(1)


def node_of(address):
    """Returns the node of the instances that have registered themselves with this Address."""
    return f"{NODE}.{address.replace(':', '-')}"


def ask(agent, method, path, body=None, token=MASTER, caller=ELSEWHERE):
    """Send a request as a load balancer would for this caller. Returns the Answer.

    With the caller DIRECT, the request has no X-Forwarded-For."""
    headers = {"X-Consul-Token": token, **({"X-Forwarded-For": caller} if caller else {})}
    text = json.dumps(body) if isinstance(body, (dict, list)) else body
    place = agent.address, 8500
    try:
        with contextlib.closing(http.client.HTTPConnection(*place, timeout=60)) as link:
            link.request(method, "/v1/" + path, text, headers)
            answer = link.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
    except (OSError, http.client.HTTPException) as error:
        raise Unanswered(f"{agent.name}: {path}: {error!r}", True) from None


def call(agent, method, path, body=None, **sender):
    """Like ask(), but returns the decoded answer of a request that must succeed."""
    answer = ask(agent, method, path, body, **sender)
    if answer.status != 200:
        raise NotYet(f"{agent.name}: {path}: {answer.status} {answer.body!r}")
    return answer.json() if answer.headers["Content-Type"] == "application/json" else answer.body


def get(agent, path, **sender):
    return call(agent, "GET", path, **sender)


def put(agent, path, body=None, **sender):
    return call(agent, "PUT", path, body, **sender)


def beating(name, service="web", **fields):
    """Returns the definition of an instance with the passing TTL check `service:NAME`."""
    check = {"TTL": "1h", "Status": "passing"}
    return {"ID": name, "Name": service, "Address": ELSEWHERE, "Check": check, **fields}


def register(agent, definition, **sender):
    put(agent, "agent/service/register", definition, **sender)


def places(agent, service="web"):
    """Returns the sorted pairs of ID and node that the catalog has for a service."""
    rows = get(agent, "catalog/service/" + service)
    return sorted((row["ServiceID"], row["Node"]) for row in rows)


def statuses(agent, service="web"):
    """Returns the status in the catalog of each check of a service, by the check's ID."""
    return {row["CheckID"]: row["Status"] for row in get(agent, "health/checks/" + service)}


def nodes(agent):
    return sorted(row["Node"] for row in get(agent, "catalog/nodes"))


def wait_until_shared(*servers):
    """Wait until sharing is on, and each of these servers shows a shared instance."""
    wait_for("the node of shared services", lambda: NODE in nodes(servers[0]))
    register(servers[0], beating("trial", "trial"), caller=NAT)
    soon(lambda: places(servers[0], "trial"), [("trial", NODE)])
    for server in servers:
        wait_for(f"{server.name} shares", lambda s=server: get(s, "agent/service/trial"))
    put(servers[0], "agent/service/deregister/trial")
    soon(lambda: places(servers[0], "trial"), [])


def start(f, count=3, shared=True, **settings):
    """Start the servers s1, s2 and so on, and return them once they are ready."""
    if shared:
        settings["shared_services"] = True
    servers = [f.server("ours", f"s{n + 1}", "dc1", count, **settings) for n in range(count)]
    settle(*servers, token=MASTER)
    if shared:
        wait_until_shared(*servers)
    return servers


def token_with(servers, name, rules, **fields):
    """Returns a new token with a policy of these rules, once all servers know it."""
    token = acls.token(servers[0], acls.policy(servers[0], name, rules), **fields)
    settle(*servers, token=MASTER)
    return token


def switch(server, shared, restart=False):
    """Set or remove the key at one server, and reload or restart that server."""
    server.settings.pop("shared_services", None)
    if shared:
        server.settings["shared_services"] = True
    if restart:
        server.stop()
        server.start()
    else:
        with open(server.file, "w") as file:
            json.dump(server.settings, file)
        put(server, "agent/reload")


def new_address():
    """Returns a new address in the test's own namespace, which all agents can reach.

    The case is skipped if the test has no such namespace."""
    if not network.is_private():
        raise Skip(network.can_unshare())
    number = next(NUMBERS)
    address = f"fd88::{number}" if network.FAMILY == "ipv6" else f"10.88.0.{number}"
    network.address_add(address, "lo")
    return address


class Application:
    """An HTTP server at a new address. It answers with `status`, and keeps all headers.

    If `path` is set, it answers all other paths with 404."""

    PORT = 8080

    def __init__(self):
        self.address, self.status, self.requests = new_address(), 200, []
        self.target = f"{network.host(self.address)}:{self.PORT}"
        self.url = f"http://{self.target}/health"
        self.server = self.path = None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        application = self

        class Handler(QuietHandler):
            def do_GET(self):
                application.requests.append(self.headers)
                is_known = application.path in (None, self.path)
                self.send_response(application.status if is_known else 404)
                self.send_header("Content-Length", "0")
                self.end_headers()

        kind = http.server.ThreadingHTTPServer
        self.server = network.server_at(kind, self.address, self.PORT, Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.1,), daemon=True).start()

    def stop(self):
        if self.server:
            self.server.shutdown()
            self.server.server_close()
        self.server = None

    def definition(self, name, service="web", **check):
        """Returns the definition of an instance with the HTTP check `service:NAME`."""
        check = {"HTTP": self.url, "Interval": "1s", **check}
        return beating(name, service, Address=self.address, Port=self.PORT, Check=check)
