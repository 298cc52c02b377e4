#!/usr/bin/env python3
"""healthd goes on while its volume is frozen. Only the requests that need a file wait."""

import contextlib
import hashlib
import json
import select
import signal
import socket
import subprocess
import time
from http.client import HTTPConnection
from pathlib import Path

from harness import api, sharing
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import until, wait_until_cleared
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.loop_trace import LoopTrace
from harness.processes import restart_daemon
from harness.settling import settle
from harness.volumes import Volume
from harness.waits import soon, wait_for

FOUND, NOT_FOUND = (NOERROR, ["192.0.2.1"]), (NXDOMAIN, [])
REGISTER = "agent/service/register"
TTL_S = 6


@contextlib.contextmanager
def client_on_volume(f, **settings):
    server = lone_server(f, **{key: settings[key] for key in settings.keys() & {"acl"}})
    with Volume(Path(f.folder, "c1")) as volume:
        client = f.client("ours", "c1", "dc1", retry_join=[server.address], **settings)
        settle(server, client)
        yield server, client, volume


def service(name, port=1, **check):
    return {"Name": name, "Address": "192.0.2.1", "Port": port, "Check": check or None}


SIDECAR = {"Connect": {"SidecarService": {"Check": {"TTL": "1h"}}}}
WEB = service("web", TTL="1h", Status="passing") | SIDECAR
OWN = {"Name": "own", "TTL": "1h", "Status": "passing"}
REMOVALS = ["agent/service/deregister/web", "agent/check/deregister/own"]


def put(agent, path, body=None):
    api.request(agent, "PUT", path, body, token=None)


def put_fails(agent, path):
    contains(
        api.request(agent, "PUT", path, status=500).body.decode(), "cannot remove the registration"
    )


@contextlib.contextmanager
def immutable(agent):
    """Let no file of a service or check be deleted. A volume with open files can't be remounted."""
    folders = [Path(agent.data, name) for name in ("services", "checks", "checks/state")]
    subprocess.run(["chattr", "+i", *folders], check=True)
    try:
        yield
    finally:
        subprocess.run(["chattr", "-i", *folders], check=True)


def send(agent, path, body=None):
    """Send a request, and return its connection once healthd has answered a later one."""
    link = HTTPConnection(agent.host, 8500, timeout=60)
    link.request("PUT", "/v1/" + path, body and json.dumps(body))
    agent.get("/v1/agent/checks")
    return link


def answer_of(link):
    with contextlib.closing(link):
        answer = link.getresponse()
        return answer.status, answer.read().decode()


def ports(agent):
    return {name: s["Port"] for name, s in agent.get("/v1/agent/services").items()}


def after_crash(agent):
    restart_daemon(agent, "healthd", signal.SIGKILL)
    return wait_for("healthd", lambda: [ports(agent)])[0]


def health_goes_on(f):
    """a dead instance leaves DNS, a beating one stays, and maintenance begins"""
    with client_on_volume(f) as (server, client, volume), socket.socket() as listener:
        listener.bind((client.host, 0))
        listener.listen(1000)
        target = f"{client.host}:{listener.getsockname()[1]}"
        put(client, REGISTER, service("dies", TCP=target, Interval="1s"))
        put(client, REGISTER, service("rests"))
        put(client, "agent/service/maintenance/rests?enable=true")
        soon(lambda: lookup(server, "dies"), FOUND)
        put(client, "agent/check/register", {"Name": "warns", "ServiceID": "rests", "TTL": "3s"})
        for name in "beats", "silent":
            put(client, REGISTER, service(name, TTL=f"{TTL_S}s", Status="passing"))
        with volume.frozen():
            began = time.monotonic()
            waiting = [send(client, REGISTER, service("new"))]
            waiting += [send(client, "agent/service/maintenance/rests?enable=false")]
            waiting += [send(client, "agent/service/maintenance/rests?enable=true")]
            waiting += [send(client, "agent/service/maintenance/dies?enable=false")]
            waiting += [send(client, "agent/check/warn/warns")]
            listener.close()
            while time.monotonic() < began + 1.5 * TTL_S:
                put(client, "agent/check/pass/service:beats")
                same(lookup(server, "beats"), FOUND)
            soon(lambda: [lookup(server, name) for name in ("dies", "silent")], [NOT_FOUND] * 2)
            waiting += [send(client, "agent/service/maintenance/beats?enable=true")]
            soon(lambda: "_service_maintenance:beats" in sharing.statuses(server, "beats"), True)
            put(client, "agent/reload")
            api.request(client, "PUT", REGISTER, {"Port": 1}, status=400)
            until(client, "duty-fails", ".*accessing the data directory.*")
            assert "new" not in ports(client)
            same(select.select([waiting[4].sock], [], [], 0)[0], [])
        same([answer_of(link)[0] for link in waiting], [200] * len(waiting))
        contains(after_crash(client), "new")
        for name in "rests", "beats":
            contains(client.get("/v1/agent/checks"), "_service_maintenance:" + name)


def order_is_kept(f):
    """changes of one ID keep their order, also abandoned ones, and survive kill -9"""
    with client_on_volume(f) as (_, client, volume):
        put(client, REGISTER, service("web", CheckID="old", TTL="1h"))
        with volume.frozen():
            waiting = [send(client, REGISTER, service("db", 1))]
            send(client, "agent/service/deregister/web").close()
            waiting += [send(client, REGISTER, service("web", 2, CheckID="new", TTL="1h"))]
            waiting += [send(client, REGISTER, service("web", 3, CheckID="new", TTL="1h"))]
            waiting += [send(client, "agent/service/deregister/db")]
            same(ports(client), {})
        same([answer_of(link)[0] for link in waiting], [200] * len(waiting))
        same(after_crash(client), {"web": 3})
        same(list(client.get("/v1/agent/checks")), ["new"])


def leaves_while_frozen(f):
    """a deregistration takes effect at once, and earlier registrations do not undo it"""
    acl = {"enabled": True, "default_policy": "allow"}
    with client_on_volume(f, acl=acl) as (server, client, volume):
        put(client, REGISTER, WEB)
        put(client, "agent/check/register", OWN)
        soon(lambda: lookup(server, "web"), FOUND)
        with volume.frozen():
            waiting = [send(client, REGISTER, service("db"))]
            waiting += [send(client, REGISTER, WEB), send(client, "agent/check/register", OWN)]
            waiting += [send(client, "agent/service/maintenance/web?enable=true")]
            waiting += [send(client, path) for path in REMOVALS]
            soon(lambda: list(server.get("/v1/catalog/services")), ["consul"])
            soon(lambda: client.get("/v1/agent/checks"), {})
            same(select.select([link.sock for link in waiting], [], [], 0)[0], [])
        same([answer_of(link)[0] for link in waiting], [200] * len(waiting))
        same(ports(client), {"db": 1})
        same(after_crash(client), {"db": 1})
        same(client.get("/v1/agent/checks"), {})


def leaves_while_read_only(f):
    """it does so if no file can be deleted, and fails until the files are gone"""
    with client_on_volume(f, consul_version="1.22") as (server, client, _):
        put(client, REGISTER, WEB)
        put(client, "agent/check/register", OWN)
        with immutable(client):
            put_fails(client, REMOVALS[0])
            same(after_crash(client), {"web": 1, "web-sidecar-proxy": 21000})
            soon(lambda: lookup(server, "web"), FOUND)
            for path in REMOVALS * 2:
                put_fails(client, path)
            soon(lambda: lookup(server, "web"), NOT_FOUND)
            same([ports(client), client.get("/v1/agent/checks")], [{}, {}])
        put(client, REMOVALS[0])
        api.request(client, "PUT", REMOVALS[0], status=404)
        same([after_crash(client), client.get("/v1/agent/checks")], [{}, {}])

        put(client, REGISTER, service("db"))
        with immutable(client):
            put_fails(client, "agent/service/deregister/db")
        saved = Path(client.data, "services", hashlib.md5(b"db").hexdigest())
        wait_for("the deletion without a further call", lambda: not saved.exists())


def queue_is_bounded(f):
    """changes beyond the limit are refused by name, and a stop answers those before it"""
    with client_on_volume(f, limits={"http_request_memory": 1 << 30}) as (_, client, volume):
        large = {"ID": "none", "Name": "none", "ServiceID": "none", "TTL": "1h"}
        large["Notes"] = "x" * 4_000_000
        with volume.frozen():
            first = send(client, REGISTER, service("web"))
            waiting = [send(client, "agent/check/register", large) for _ in range(17)]
            links = {link.sock: link for link in waiting}
            refused = links[select.select(list(links), [], [], 60)[0][0]]
            waiting.remove(refused)
            status, text = answer_of(refused)
            same(status, 429)
            contains(text, "CHANGES_WAITING_BYTES_MAX")
            old = client.daemon("healthd")
            client.send_signal(signal.SIGTERM, [old])
        same(answer_of(first)[0], 200)
        for link in waiting:
            contains(answer_of(link)[1], "does not exist")
        wait_for("a new healthd", lambda: client.daemon("healthd") not in {None, old})
        soon(lambda: ports(client), {"web": 1})


def loop_uses_no_file(f):
    """no event loop makes a call in the data directory"""
    agent = lone_server(f, enable_central_service_config=True)
    sharing.switch(agent, False)
    put(agent, REGISTER, service("hurt", TTL="1h"))
    path = Path(agent.data, "services", hashlib.md5(b"hurt").hexdigest())
    sound = path.read_bytes()
    path.write_bytes(sound[:9])
    after_crash(agent)
    until(agent, "saved-file-damaged", ".*")
    with LoopTrace(agent):
        path.write_bytes(sound)
        put(agent, "agent/reload")
        wait_until_cleared(agent, "saved-file-damaged")
        put(agent, "config", {"Kind": "service-defaults", "Name": "web", "Protocol": "http"})
        sidecar = {"Connect": {"SidecarService": {}}}
        put(agent, REGISTER, service("web", TTL="1h", Status="passing") | sidecar)
        wait_for("the defaults", lambda: list(Path(agent.data, "services/configs").iterdir()))
        put(agent, "agent/check/register", {"Name": "own", "TTL": "1h"})
        put(agent, "agent/check/pass/own")
        for subject in "agent/maintenance", "agent/service/maintenance/web":
            put(agent, subject + "?enable=true")
            put(agent, subject + "?enable=false")
        put(agent, "agent/check/deregister/own")
        put(agent, "agent/service/deregister/web")
        sharing.register(agent, sharing.beating("moves"))
        sharing.switch(agent, True)
        soon(lambda: sharing.places(agent), [("moves", sharing.OWN_NODE)])
        sharing.switch(agent, False)
        soon(lambda: sharing.places(agent), [("moves", agent.name)])
        restart_daemon(agent, "healthd")


run_cases(
    health_goes_on,
    order_is_kept,
    leaves_while_frozen,
    leaves_while_read_only,
    queue_is_bounded,
    loop_uses_no_file,
)
