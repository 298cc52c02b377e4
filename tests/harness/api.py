"""Reads and writes through an agent's HTTP API, by default with the management token."""

import contextlib
import os
import re
import socket
lazy import base64
lazy import http.client
lazy import json
lazy from concurrent.futures import ThreadPoolExecutor

from harness.acls import AGENT_MASTER, MASTER, manage, with_token
from harness.agents import Answer, Http
from harness.comparisons import same
from harness.waits import Unanswered

WRITERS = 50


def get(agent, path, secret=MASTER):
    return agent.ask_once_up("GET", "/v1/" + with_token(path, secret), None)


def index_of(answer):
    return int(answer.headers["X-Consul-Index"])


def age_of(answer):
    """Return the age of an answer in seconds."""
    return int(answer.headers["X-Consul-LastContact"]) / 1000


def has_leader(answer):
    return answer.headers["X-Consul-KnownLeader"] == "true"


def value(agent, key, mode="stale", secret=MASTER):
    """Return the value of a key, or the status if that is not 200."""
    answer = get(agent, f"kv/{key}?raw&{mode}", secret)
    return answer.body.decode() if answer.status == 200 else answer.status


def put(agent, key, text):
    same(manage(agent, "PUT", "kv/" + key, text), True)


def key_set(key, data):
    """Return an operation of a transaction."""
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(data).decode()}}


def register(agent, service, address, node=None, **fields):
    """Register an instance, by default on a node that only this service has."""
    instance = {"Service": service, "Address": address, **fields}
    body = {"Node": node or "of-" + service, "Address": "192.0.2.1", "Service": instance}
    manage(agent, "PUT", "catalog/register", body)


def metric(agent, name):
    text = get(agent, "agent/metrics?format=prometheus", AGENT_MASTER).body.decode()
    found = re.findall(rf"(?m)^\w*{name}(?:{{.*}})? (\S+)$", text)
    return sum(map(float, found))


def block(pool, agent, path, secret=MASTER):
    """Begin a blocking read at the present index. Returns its future."""
    index = index_of(get(agent, path, secret))
    link = http.client.HTTPConnection(agent.address, 8500, timeout=120)
    link.request("GET", "/v1/" + with_token(f"{path}&index={index}&wait=5m", secret))
    # It has arrived when later calls have been to a server and back.
    for _ in range(3):
        get(agent, "status/peers")

    def finish():
        with contextlib.closing(link):
            answer = link.getresponse()
            return Answer(answer.status, answer.headers, answer.read())

    return pool.submit(finish)


def status_within(agent, path, seconds, secret=MASTER):
    """Return the status of a read that may hang, or None."""
    try:
        return agent.ask("GET", "/v1/" + with_token(path, secret), timeout=seconds).status
    except Unanswered:
        return None


def write_many(server, keys, size):
    def some(first):
        http = Http(server.address, 90)
        for key in keys[first::WRITERS]:
            answer = http.ask("PUT", f"/v1/kv/{key}", os.urandom(size))
            assert answer.status == 200, f"{answer.status} {answer.body}"
        http.close()

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(some, range(WRITERS)))


def attempt(agent, method, path, body=None):
    with contextlib.suppress(Unanswered):
        agent.ask(method, "/v1/" + path, body, timeout=6)


def status_and_text(agent, method, path, body=None, secret=MASTER):
    got = agent.ask_once_up(method, "/v1/" + with_token(path, secret), body and json.dumps(body))
    return f"{got.status} {got.body.decode()}"


def request(agent, method, path, body=None, token=MASTER, status=200, timeout=120):
    """Send a request once, and return its answer, which must have this status."""
    text = json.dumps(body) if isinstance(body, dict | list) else body
    target = path if token is None else with_token(path, token)
    answer = agent.ask(method, "/v1/" + target, text, timeout)
    what = f"{agent.name}: {method} {path}"
    assert answer.status == status, f"{what}: {answer.status} {answer.body[:300]}"
    return answer


def begins_http2(link: socket.socket) -> bool:
    """Returns whether the server begins HTTP/2 on a new connection, instead of closing it."""
    try:
        link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
        return link.recv(1) != b""
    except ConnectionError:
        return False
