#!/usr/bin/env python3
"""Compares listeners, advertised addresses, checks and DNS with those of the real Consul.

A server runs on a machine with the addresses of PROCONSUL_TEST_FAMILY (network.py), bound to
0.0.0.0, to :: and to its own address. A client on a second machine joins it. The test asks
from outside, at each address. The release check runs this file in each family.
"""

import base64
import http.server
import json
import socket
import subprocess
import tempfile
import threading
from pathlib import Path

from harness import network
from harness.agents import Agent, Http
from harness.http_handlers import QuietHandler
from harness.https_client import certificates
from harness.network import host
from harness.programs import binary, need_real
from harness.tap import Tap
from harness.waits import wait_for

PORTS = {"RPC": 8300, "LAN": 8301, "WAN": 8302, "HTTP": 8500, "HTTPS": 8501, "gRPC": 8502}
PORTS |= {"DNS": 8600, "proxy": 21000}
SERVICE, UPSTREAM = 8080, 9191
GATES = network.addresses_of(254)


class Hello(QuietHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello")


class Program(Agent):
    """Runs on a machine, with only the given flags."""

    def __init__(self, kind, name, number, folder, words):
        address, prefix = network.addresses_of(number)[0], network.machine_prefix(number)
        super().__init__(kind, name, address, folder, words, prefix)

    def command(self):
        return [*self.prefix, binary(self.kind), *self.flags]


def agent(kind, name, number, folder, bind, **settings):
    addresses = network.addresses_of(number)
    settings |= {
        "node_name": name,
        "data_dir": f"{folder}/{name}",
        "disable_update_check": True,
        "bind_addr": bind or addresses[0],
        "client_addr": bind or " ".join(addresses),
        "advertise_addr": addresses[0],
        **{f"advertise_addr_ipv{6 if ':' in one else 4}": one for one in addresses},
    }
    with open(f"{folder}/{name}.json", "w") as file:
        json.dump(settings, file)
    return Program(kind, name, number, folder, ["agent", f"-config-file={file.name}"])


def server_settings(folder):
    checks = [{"name": "tcp " + one, "tcp": f"{host(one)}:{SERVICE}"} for one in GATES]
    checks += [{"name": "http " + one, "http": f"http://{host(one)}:{SERVICE}/"} for one in GATES]
    own = network.addresses_of(1)[0]
    proxy = {
        "local_service_address": GATES[-1],
        "upstreams": [
            {"destination_name": "web", "local_bind_address": own, "local_bind_port": UPSTREAM}
        ],
    }
    sidecar = {"proxy": proxy, "checks": [{"name": "up", "ttl": "1h", "status": "passing"}]}
    return {
        "server": True,
        "bootstrap": True,
        "performance": {"raft_multiplier": 1},
        "connect": {"enabled": True},
        "ports": {"https": PORTS["HTTPS"], "grpc": PORTS["gRPC"]},
        "cert_file": f"{folder}/server.pem",
        "key_file": f"{folder}/server-key.pem",
        "http_config": {"allow_write_http_from": ["fd77::/64" if ":" in own else "10.77.0.0/24"]},
        "checks": [{**check, "interval": "1s"} for check in checks],
        "service": {"name": "web", "port": SERVICE, "connect": {"sidecar_service": sidecar}},
    }


def is_open(address, port):
    try:
        socket.create_connection((address, port), 10).close()
    except ConnectionRefusedError:
        return False
    return True


def dig(address, *words):
    """Returns the records. dig takes no reply from another address than it has asked."""
    command = ["dig", "+noall", "+answer", "+additional", "-p", "8600", "@" + address, *words]
    return sorted(subprocess.check_output(command, text=True).splitlines())


def seen_at(address):
    seen = {name: is_open(address, port) for name, port in PORTS.items()}
    seen["write"] = Http(address).ask("PUT", "/v1/kv/a", b"1").status
    for name in "s.node", "c.node", "web.service":
        for kind in "A", "AAAA", "ANY", "SRV":
            for way in "+notcp", "+tcp":
                seen[f"{name} {kind} {way}"] = dig(address, way, name + ".consul", kind)
    for one in network.addresses_of(1):
        seen["PTR " + one] = dig(address, "-x", one, "+noadditional")
    return seen


def passes_the_mesh(address):
    command = ["curl", "-s", "-m", "5", "--noproxy", "*", f"http://{host(address)}:{UPSTREAM}/"]
    return subprocess.run(command, capture_output=True).stdout == b"hello"


def seen_of(server, client):
    def statuses():
        return {check["Status"] for check in server.get("/v1/health/node/s") or []}

    def members(query):
        rows = server.get("/v1/agent/members" + query)
        return sorted((row["Name"], row["Addr"], row["Port"], row["Status"]) for row in rows)

    wait_for("passing checks", lambda: statuses() == {"passing"})
    wait_for("a request through the proxy", lambda: passes_the_mesh(server.address), every=0.5)
    seen = {address: seen_at(address) for address in network.addresses_of(1)}
    value = wait_for("a read through the client", lambda: client.get("/v1/kv/a"))[0]["Value"]
    assert base64.b64decode(value) == b"1"
    nodes = server.get("/v1/catalog/nodes")
    return seen | {
        "leader": client.get("/v1/status/leader"),
        "members": members("") + members("?wan=1"),
        "nodes": [(node["Address"], node["TaggedAddresses"]) for node in nodes],
    }


def observe(kind, bind):
    # An agent that is bound to one address reaches only members of its family.
    other = 2 if bind else 3
    with tempfile.TemporaryDirectory(prefix="proconsul-addresses-") as folder:
        certificates(folder)
        server = agent(kind, "s", 1, folder, bind, **server_settings(folder))
        client = agent(
            kind, "c", other, folder, bind, retry_join=[server.address], retry_interval="1s"
        )
        words = ["connect", "proxy", f"-http-addr={server.host}:8500", "-sidecar-for=web"]
        proxy = Program(kind, "proxy", 1, folder, words)
        programs = proxy, client, server
        try:
            server.start()
            client.start()
            wait_for("the service", lambda: server.get("/v1/catalog/service/web"))
            proxy.start()
            wait_for(
                "the client's own registration",
                lambda: ((server.get("/v1/catalog/node/c") or {}).get("Node") or {}).get("Meta"),
            )
            return seen_of(server, client)
        except AssertionError as error:
            tails = [Path(one.log).read_text()[-1000:] for one in programs if one.process]
            raise AssertionError("\n".join([f"{kind}: {error}", *tails])) from None
        finally:
            for program in programs:
                program.kill()


def differences(real, ours, path=""):
    if isinstance(real, dict):
        return [line for key in real for line in differences(real[key], ours[key], f"{path} {key}")]
    return [] if real == ours else [f"{path}: real {real}, ours {ours}"]


def compare(bind):
    ours = observe("ours", bind)
    for address in network.addresses_of(1)[: None if bind else 1]:
        closed = [name for name in PORTS if not ours[address][name]]
        assert not closed, f"closed at {address}: {closed}"
    need_real()
    found = differences(observe("real", bind), ours)
    assert not found, "\n".join(found)


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("addresses", network.can_unshare())
            return
        network.Routed(3)
        for gate in GATES:
            service = network.server_at(http.server.ThreadingHTTPServer, gate, SERVICE, Hello)
            threading.Thread(target=service.serve_forever, daemon=True).start()
        for bind in "0.0.0.0", "::", "":
            tap.test(f"bound to {bind or 'its own address'}", compare, bind)


if __name__ == "__main__":
    main()
