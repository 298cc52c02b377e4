"""Runs nginx or HAProxy with its recipe, and asks it and the servers behind it."""

import contextlib
import http.client
import os
import signal
import subprocess

from harness import balancer, network, sharing
from harness.settling import settle
from harness.waits import Unanswered, soon

HOME = network.Routed.GATE
CLAIM = "192.0.2.66"


def send(method, path, body=None):
    """Returns the status and the body of a request to the balancer."""
    try:
        with contextlib.closing(http.client.HTTPConnection(HOME, 8500, timeout=60)) as link:
            link.request(method, "/v1/" + path, body, {"X-Forwarded-For": CLAIM})
            answer = link.getresponse()
            return answer.status, answer.read()
    except (OSError, http.client.HTTPException) as error:
        raise Unanswered(f"{path}: {error!r}", True) from None


@contextlib.contextmanager
def running(kind, folder, servers):
    listen = f"{network.host(HOME)}:8500"
    if kind == "nginx":
        balancer.configure(folder, servers, f"listen {listen};")
        words = balancer.command(folder)
    else:
        words = balancer.haproxy_prepare(folder, servers, listen)
    with open(f"{folder}/{kind}.log", "a") as log:
        program = subprocess.Popen(words, stderr=log, start_new_session=True)
    try:
        soon(lambda: send("GET", "status/leader")[0], 200)
        yield
    finally:
        os.killpg(program.pid, signal.SIGKILL)
        program.wait()


def readiness(server):
    return sharing.ask(server, "GET", "status/ready").status


def all_ready(servers):
    soon(lambda: [readiness(one) for one in servers], [200] * 3)
    return settle(*servers)
