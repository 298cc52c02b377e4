#!/usr/bin/env python3
"""TLS between agents and in checks, by the real Consul and by ours.

Compares sections 1 to 4, 6, 8 and 10 of docs/consul/tls.md. Each client agent
calls the server of the other kind; without the real Consul ours calls ours. Prints TAP.
"""

import http.server
import itertools
import os
import re
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))
from alike import PATIENCE, Alike, consuls_part  # noqa: E402  (beside this file)
from pair import Agent, Pair, until  # noqa: E402
from record import hide              # noqa: E402

FOLDER = tempfile.TemporaryDirectory(prefix="compat-certificates.")
PING = b"\x82\xa3Seq\x01\xadServiceMethod\xabStatus.Ping\x80"
BASE = {"ports": {"grpc": -1}, "leave_on_terminate": False,
        "performance": {"rpc_hold_timeout": "50ms", "leave_drain_time": "1ms"}}
NUMBERS = itertools.count(10)
V12, V13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


def pem(name):
    return os.path.join(FOLDER.name, name + ".pem")


def own(name):
    return {"cert_file": pem(name), "key_file": pem(name + "-key")}


CA = {"ca_file": pem("ca")}
FULL = CA | own("server")
STRICT = FULL | {"verify_incoming": True}
OUTGOING = {"verify_outgoing": True}
HOSTNAME = {"verify_server_hostname": True}
REFUSED = {
    "missing ca_file": {"ca_file": pem("none")},
    "folder as ca_file": {"ca_file": FOLDER.name},
    "missing ca_path": {"ca_path": pem("none")},
    "empty ca_path": {"ca_path": os.path.join(FOLDER.name, "empty")},
    "missing pair": own("none"),
    "foreign key": FULL | {"key_file": pem("client-key")},
    "empty key": FULL | {"key_file": os.devnull},
    "empty certificate": FULL | {"cert_file": os.devnull},
    "certificate as key": FULL | {"key_file": pem("server")},
    "incoming without CA": own("server") | {"verify_incoming_rpc": True},
    "incoming without pair": CA | {"verify_incoming_https": True},
    "outgoing without CA": OUTGOING,
    "hostname without CA": HOSTNAME,
    "version": {"tls_min_version": "TLS12"},
}
CALLED = {
    "nothing": {}, "CA": CA, "pair": own("server"), "all": FULL, "incoming": STRICT,
    "rpc": FULL | {"verify_incoming_rpc": True},
    "https": FULL | {"verify_incoming_https": True},
    "hostname": FULL | HOSTNAME,
    "tls13": FULL | {"tls_min_version": "tls13"},
    "RSA ciphers": FULL | {"tls_cipher_suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"},
}
CALLERS = (None, "client", "stranger", "self-signed", "expired", "future", "server-only",
           "client-only", "no-usage")


class TlsAgent(Agent):
    FIRST = FULL | HOSTNAME | {
        "enable_agent_tls_for_checks": True,
        "tls_cipher_suites": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,"
                             "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA"}

    def __init__(self, *arguments, keys=None):
        self.keys = self.FIRST if keys is None else keys
        super().__init__(*arguments)

    def config(self):
        return BASE | self.keys

    def reload(self, keys):
        self.configure(BASE | keys)
        status, text = self.call("PUT", "/v1/agent/reload")
        self.get("/v1/agent/self")  # our raftd answers this after its reload
        return status, consuls_part(text + "\n")[:-1]

    def logged(self):
        with open(self.log, encoding="utf-8") as log:
            return consuls_part(log.read())

    def client(self, pair, keys):
        number = str(next(NUMBERS))
        return TlsAgent("c" + number, self.program, pair.network + number, pair.folder,
                        ["-dev", "-server=false", "-node=c" + number,
                         "-data-dir=" + os.path.join(pair.folder, "data" + number)], keys=keys)


def timeless(text):
    return re.sub(r"current time \S+|\d{4}-\d\d-\d\dT\S+Z| or temporarily enable.*", "", text)


def ping(agent, way, name=None, version=V13):
    """Call Status.Ping on port 8300. Returns "served", "refused", or an alert of TLS 1.2."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(pem("ca"))
    context.maximum_version = version
    if name:
        context.load_cert_chain(pem(name), pem(name + "-key"))
    conn = socket.create_connection((agent.address, 8300), 20)
    conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    try:
        if way == "native":
            context.set_alpn_protocols(["consul/rpc-single"])
        elif way == "byte 3":
            conn.sendall(b"\x03")
        if way != "plain":
            conn = context.wrap_socket(conn)
        conn.sendall(PING if way == "native" else b"\x00" + PING)
        return "served" if b"Status.Ping" in conn.recv(999) else "refused"
    except ssl.SSLError as error:
        # In TLS 1.3 the alert races with a reset.
        return error.reason if version == V12 and way == "byte 3" else "refused"
    except ConnectionError:
        return "refused"
    finally:
        conn.close()


def shown(agent):
    self = agent.json("/v1/agent/self")
    return ({key: value for key, value in self["DebugConfig"].items()
             if re.search("TLS|^Verify|^CA|^(Cert|Key)File|ServerName", key)},
            self["Member"]["Tags"].get("use_tls"), re.findall("Encrypt: .*", agent.logged()))


def refusals(alike, pair):
    for name, keys in REFUSED.items():
        agents = [agent.client(pair, keys) for agent in pair]
        try:
            alike.same("tls start: " + name,
                       [(one.process.wait(PATIENCE), one.logged()) for one in agents], group="start")
        finally:
            for one in agents:
                one.stop()
    for name, keys in REFUSED.items():
        alike.same("tls reload: " + name, [(agent.reload(keys), ping(agent, "byte 3"))
                                           for agent in pair], group="reload")


def called(alike, pair):
    for row, keys in CALLED.items():
        group = "called with " + row
        alike.same(group, [(agent.reload(keys), ping(agent, "plain")) for agent in pair],
                   group=group)
        for way, name, version in itertools.product(
                ("byte 3", "native"), CALLERS if keys is STRICT else CALLERS[:3], (V12, V13)):
            alike.same("tls %s, %s, %s, %s" % (row, way, name, version.name),
                       [ping(agent, way, name, version) for agent in pair], group=group)
    alike.same("tls log", [{timeless(text) for text in re.findall(
        r'failed to read byte: .* error="(.*certificate.*)"', agent.logged())} for agent in pair])


def write(client):
    text = client.call("PUT", "/v1/kv/a", "1")[1]
    return not re.search("No known Consul servers|lead thread", text) and timeless(text)


def dial(pair, keys):
    """Returns what new clients of both kinds say to a write."""
    clients = [agent.client(pair, keys | {"start_join": [server.address]})
               for agent, server in zip(pair, reversed(pair.agents))]
    try:
        texts = [until("an answer to a write", lambda one=one: write(one)) for one in clients]
        # How a caller learns that the server has closed the connection is a race.
        return ["closed" if text.startswith("rpc error") and "get conn" not in text else text
                for text in texts]
    finally:
        for one in clients:
            one.stop()


def dialling(alike, pair):
    modes = {"outgoing": CA | OUTGOING, "hostname": CA | HOSTNAME}
    kinds = {"plain": {}, "certificate": CA | own("client") | OUTGOING,
             "no certificate": CA | OUTGOING}
    rows = [(name, CA | own(name), modes) for name in (
        "server", "server-dc2", "common-name", "stranger", "expired", "client-only",
        "server-only", "no-usage")]
    rows += [(name, CALLED[name], kinds) for name in ("nothing", "all", "incoming")]
    for name, keys, clients in rows:
        for agent in pair:
            agent.reload(keys)
        for mode, client in clients.items():
            alike.same("tls %s dials %s" % (mode, name), dial(pair, client))


class Checked(http.server.BaseHTTPRequestHandler):
    """Answers with the name that the client has asked for."""

    def do_GET(self):
        name = self.connection.asked.encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(name), name))


def check(agent, keys, url, skips):
    name = "check%d" % next(NUMBERS)
    agent.reload(keys | {"enable_agent_tls_for_checks": True})
    agent.call("PUT", "/v1/agent/check/register",
               {"Name": name, "HTTP": url, "Interval": "1s", "TLSSkipVerify": skips})
    return until("a result", lambda: agent.json("/v1/agent/checks")[name]["Output"])


def checks(alike, pair):
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=pem("ca"))
    context.load_cert_chain(pem("server"), pem("server-key"))
    context.verify_mode = ssl.CERT_REQUIRED
    context.maximum_version = V12
    context.sni_callback = lambda conn, name, _: setattr(conn, "asked", str(name))
    server = http.server.ThreadingHTTPServer((pair.network + "3", 0), Checked)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = "https://%s:%d/" % server.server_address
    hide(url, "url")
    named = {"server_name": "server.dc1.consul"}
    for name, keys, skips in (
            ("server_name", FULL | named, False), ("node name", FULL, False),
            ("skipped", FULL, True), ("no certificate", CA | named, False),
            ("other CA", FULL | named | {"ca_file": pem("other-ca")}, False),
            ("tls13", FULL | named | {"tls_min_version": "tls13"}, False)):
        alike.same("tls check: " + name, [check(agent, keys, url, skips) for agent in pair])


def main():
    alike = Alike("config")
    subprocess.run([os.path.join(HERE, "../lib/certificates"), FOLDER.name], check=True)
    os.mkdir(os.path.join(FOLDER.name, "empty"))
    with Pair("tls", ["-dev"], TlsAgent) as pair:
        alike.same("tls settings shown", map(shown, pair))
        for part in (refusals, called, dialling, checks):
            part(alike, pair)
    return alike.done()


if __name__ == "__main__":
    with FOLDER:
        sys.exit(main())
