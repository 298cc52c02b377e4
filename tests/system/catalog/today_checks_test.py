#!/usr/bin/env python3
"""The fields of services, checks and the catalog that came after Consul 1.8.7."""

import json
import os
import socket
import ssl
import subprocess
import tempfile
import threading
from contextlib import suppress

from harness.agents import Agent, Cluster
from harness.clusters import started
from harness.https_client import PREFACE, certificates, frame
from harness.network import Loopback, family_of, host, udp_socket
from harness.programs import OURS, need_real
from harness.tap import Tap
from harness.waits import wait_for

NETWORK = Loopback()
ADDRESS = NETWORK.address(9)
HOST = host(ADDRESS)
SETTINGS, PING, GOAWAY = 4, 6, 7
LOCALITY = {"Region": "north", "Zone": "a"}
PORTS = [
    {"Name": "http", "Port": 80, "Default": True},
    {"Name": "admin", "Port": 81, "Default": False},
]
NEWER = {"SocketPath": "/run/web", "Locality": LOCALITY, "Ports": PORTS}


def running(kind, clients=0, **more):
    cluster = Cluster(kind, NETWORK, 1, clients, client_kind="ours", **more)
    return started(cluster)


def put(agent, path, body=None, status=200):
    answer = agent.ask("PUT", "/v1/" + path, json.dumps(body).encode())
    assert answer.status == status, (path, answer.status, answer.body)
    return answer.body.decode()


def serve(talk, context=None):
    """Returns the address of a server that calls talk() for each connection."""
    listener = socket.create_server((ADDRESS, 0), family=family_of(ADDRESS))

    def one(connection):
        with suppress(OSError):
            if context:
                connection = context.wrap_socket(connection, server_side=True)
            with connection:
                talk(connection)
                while connection.recv(4096):
                    pass

    def loop():
        while True:
            threading.Thread(target=one, args=listener.accept()[:1], daemon=True).start()

    threading.Thread(target=loop, daemon=True).start()
    return f"{HOST}:{listener.getsockname()[1]}"


def pong(connection):
    if isinstance(connection, ssl.SSLSocket) and connection.selected_alpn_protocol() != "h2":
        return
    with connection.makefile("rb") as file:
        asked = file.read(len(PREFACE) + 9 + 17)
    if asked.startswith(PREFACE + frame(SETTINGS, 0, 0)):
        connection.sendall(frame(SETTINGS, 0, 0) + frame(PING, 1, 0, asked[-8:]))


def answer_with(data):
    return lambda connection: connection.recv(4096) and connection.sendall(data)


def udp_server(answers):
    server = udp_socket(ADDRESS)
    server.bind((ADDRESS, 0))

    def loop():
        while True:
            sender = server.recvfrom(9)[1]
            if answers:
                server.sendto(b"yes", sender)

    threading.Thread(target=loop, daemon=True).start()
    return f"{HOST}:{server.getsockname()[1]}"


def tls_context(folder, names):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{folder}/server.pem", f"{folder}/server-key.pem")
    context.set_alpn_protocols(["h2"])
    context.sni_callback = lambda _, name, __: names.add(name)
    return context


def wait_for_check(agent, name, status, words):
    def check():
        return (agent.get("/v1/agent/checks") or {}).get(name, {})

    def is_so():
        seen = check()
        return seen.get("Status") == status and words in seen["Output"]

    try:
        wait_for(name, is_so)
    except AssertionError:
        raise AssertionError(f"not {status} with {words!r}: {check()}") from None


def probes_work(agent, folder):
    names = set()
    context = tls_context(folder, names)
    plain, secure = serve(pong), serve(pong, context)
    web = tls_context(folder, names)
    web.set_alpn_protocols(["http/1.1"])
    page = serve(answer_with(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"), web)
    old = serve(answer_with(b"HTTP/1.1 400 Bad Request\r\n\r\n"))
    leaving = serve(answer_with(frame(SETTINGS, 0, 0) + frame(GOAWAY, 0, 0, bytes(8))))
    named, bare = {"TLSServerName": "localhost"}, {"H2PingUseTLS": False}
    tls = {"TCP": secure, "TCPUseTLS": True}
    rows = [
        ({"HTTP": f"https://{page}/", **named}, "passing", "200 OK"),
        ({"HTTP": f"https://{page}/"}, "critical", "x509"),
        ({**tls, **named}, "passing", "TCP+TLS connect"),
        ({**tls, "TLSServerName": "127.0.0.1"}, "passing", "Success"),
        ({**tls, "TLSServerName": "other.test"}, "critical", "other.test"),
        ({**tls, "TLSSkipVerify": True}, "passing", "Success"),
        ({**tls, "TCP": old}, "critical", "does not look like a TLS handshake"),
        ({"UDP": udp_server(True), "Timeout": "1h"}, "passing", "UDP connect"),
        ({"UDP": udp_server(False), "Timeout": "1s"}, "passing", "UDP connect"),
        ({"UDP": f"{HOST}:1"}, "critical", "connection refused"),
        ({"UDP": HOST}, "critical", "missing port"),
        ({"H2PING": secure, **named}, "passing", "HTTP2 ping was successful"),
        ({"H2PING": plain, **bare}, "passing", "HTTP2 ping was successful"),
        ({"H2PING": old, **bare}, "critical", "does not speak HTTP/2"),
        ({"H2PING": leaving, **bare}, "critical", "GOAWAY"),
        ({"H2PING": serve(id), **bare, "Timeout": "1s"}, "critical", "deadline exceeded"),
    ]
    for n, (fields, _, _) in enumerate(rows):
        put(agent, "agent/check/register", {"Name": f"p{n}", "Interval": "1s", **fields})
    for n, (_, status, words) in enumerate(rows):
        wait_for_check(agent, f"p{n}", status, words)
    assert names == {None, "localhost", "other.test"}, names
    agent.kill()
    agent.start()
    for n, (_, status, words) in enumerate(rows):
        wait_for_check(agent, f"p{n}", status, words)
        put(agent, f"agent/check/deregister/p{n}")


def bad_definitions_are_refused(agent):
    check = {"Name": "bad", "Interval": "1s", "TCP": f"{HOST}:1"}
    for fields, words in [
        ({"FailuresBeforeWarning": 2, "FailuresBeforeCritical": 1}, "can't be higher"),
        ({"H2PingUseTLS": "no"}, "true or false"),
        ({"OSService": "x"}, "OSService (Consul 1.14)"),
    ]:
        assert words in put(agent, "agent/check/register", {**check, **fields}, 400)
    for fields, words in [
        ({"Ports": PORTS[1:]}, "exactly one"),
        ({"Ports": PORTS + PORTS[1:]}, "unique"),
        ({"Ports": PORTS, "Port": 81}, "marked as the default in Ports"),
        ({"Proxy": {"Upstreams": [{"DestinationPeer": "p"}]}}, "peering"),
    ]:
        assert words in put(agent, "agent/service/register", {"Name": "bad", **fields}, 400)


def web_register(agent):
    check = {"TCP": f"{HOST}:1", "Interval": "90s", "Timeout": "2s"}
    put(agent, "agent/service/register", {"Name": "web", "Check": check, **NEWER})
    return wait_for("web", lambda: agent.get("/v1/health/service/web"))[0]


def fields_are_stored(agent):
    def verify(entry):
        for service in entry["Service"], agent.get("/v1/agent/service/web"):
            assert service.items() >= {**NEWER, "Port": 80}.items(), service
        check = next(c for c in entry["Checks"] if c["ServiceID"])
        assert (check["Interval"], check["Timeout"], check["ExposedPort"]) == ("1m30s", "2s", 0)

    verify(web_register(agent))
    assert agent.get("/v1/agent/services")["web"]["Datacenter"] == "dc1"
    assert agent.get("/v1/catalog/service/web")[0]["ServiceLocality"] == LOCALITY
    definition = {"UDP": "a:1", "TLSServerName": "a", "TCPUseTLS": True, "Interval": "1s"}
    check = {"Name": "c", "ExposedPort": 7, "Definition": definition}
    put(agent, "catalog/register", {"Node": "far", "Address": ADDRESS, "Check": check})
    put(agent, "txn", [{"Check": {"Verb": "set", "Check": {**check, "Node": "far", "Name": "t"}}}])
    assert agent.put("/v1/snapshot", agent.ask("GET", "/v1/snapshot").body)
    verify(wait_for("web", lambda: agent.get("/v1/health/service/web"))[0])
    stored = [(c["Definition"], c["ExposedPort"]) for c in agent.get("/v1/health/node/far")]
    assert stored == [(definition, 7)] * 2, stored


def files_have_them(agent, folder):
    path = os.path.join(folder, "conf", "db.hcl")
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"""service {{
            name = "db"
            socket_path = "/run/db"
            locality {{ zone = "b" }}
            ports = [{{ name = "sql", port = 5432, default = true }}]
            check {{
                h2ping = "{serve(pong)}"
                h2ping_use_tls = false
                interval = "1s"
            }}
        }}""")
    os.chmod(path, 0o644)
    command = [OURS, "services", "register", f"-http-addr={agent.host}:8500", path]
    subprocess.run(command, check=True, capture_output=True)
    for is_reloaded in False, True:
        if is_reloaded:
            put(agent, "agent/service/deregister/db")
            put(agent, "agent/reload")
        wait_for_check(agent, "service:db", "passing", "successful")
        db = agent.get("/v1/agent/service/db")
        assert (db["SocketPath"], db["Locality"], db["Port"]) == ("/run/db", {"Zone": "b"}, 5432)
    shown = agent.get("/v1/agent/self")["DebugConfig"]["Services"][0]
    assert shown["Checks"][0]["H2PingUseTLS"] is False, shown


def unknown_ids(agent, is_today):
    orphan = {"Name": "c", "TTL": "1m", "ServiceID": "x"}
    for path, body, was, words in [
        ("check/pass/x", None, 500, 'Unknown check ID "x". Ensure'),
        ("check/deregister/x", None, 200, 'Unknown check ID "x". Ensure'),
        ("service/deregister/x", None, 200, 'Unknown service ID "x". Ensure'),
        ("check/register", orphan, 500, 'ServiceID "x" does not exist'),
    ]:
        text = put(agent, "agent/" + path, body, 404 if is_today else was)
        assert not is_today or text.startswith(words), text
    version = agent.get("/v1/agent/self")["Meta"].get("consul-version")
    assert version == ("1.22.0" if is_today else None), version


def consul_as_a_server():
    need_real()
    with running("real", clients=1) as cluster:
        client = cluster.clients[0]
        service = web_register(client)["Service"]
        assert service["Port"] == 80 and "SocketPath" not in service, service
        node = {"Node": "far", "Address": ADDRESS}
        text = put(client, "catalog/register", {**node, "Service": {"Service": "a", **NEWER}}, 500)
        assert "upgrade s1" in text, text
        put(
            client, "catalog/register", {**node, "Check": {"Name": "c", "Definition": {"UDP": "a"}}}
        )


def consul_as_a_follower():
    need_real()
    with running("ours") as cluster:
        ours = cluster.servers[0]
        flags = ["-server", "-config-file=" + cluster.config, "-retry-join=" + ours.address]
        real = Agent("real", "s2", NETWORK.address(2), cluster.folder, flags)
        cluster.servers.append(real)
        real.start()
        wait_for("s2", lambda: real.get("/v1/health/node/s2?stale"))
        entry = web_register(ours)
        assert "SocketPath" not in entry["Service"], entry
        assert not any(check["Interval"] for check in entry["Checks"]), entry
        assert ours.get("/v1/agent/service/web")["SocketPath"] == NEWER["SocketPath"]


def main():
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        certificates(folder)
        os.mkdir(f"{folder}/conf")
        os.chmod(f"{folder}/conf", 0o755)
        flags, environment = [f"-config-dir={folder}/conf"], {"SSL_CERT_FILE": f"{folder}/ca.pem"}
        with running("ours", flags=flags, environment=environment) as cluster:
            agent = cluster.servers[0]
            tap.test("bad definitions are refused by name", bad_definitions_are_refused, agent)
            tap.test("newer fields are stored, also in snapshots", fields_are_stored, agent)
            tap.test("files and `services register` have them", files_have_them, agent, folder)
            tap.test("unknown IDs are answered as by 1.8.7", unknown_ids, agent, False)
            tap.test("TLS, UDP and HTTP/2 checks, also after a restart", probes_work, agent, folder)
        with running("ours", settings={"consul_version": "1.22"}) as cluster:
            tap.test("with consul_version they are not found", unknown_ids, *cluster.servers, True)
        tap.test("under Consul an agent's own service is not refused", consul_as_a_server)
        tap.test("a leader drops what a follower would drop", consul_as_a_follower)


if __name__ == "__main__":
    main()
