#!/usr/bin/env python3
"""Settings of the mesh that have no effect are stored, and their writer is warned."""

import json
import re
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import same

EVENT = "Setting has no effect"


def start(f):
    server = f.server("ours", "a", "dc1", connect={"enabled": True})
    server.settle()
    return server


def warnings(f, server, words, content):
    """Give a file to a command, which must succeed. Returns its warnings of ignored settings."""
    path = Path(f.folder, "given.json" if isinstance(content, dict) else "given.hcl")
    path.write_text(json.dumps(content) if isinstance(content, dict) else content)
    done = server.cli(*words.split(), str(path))
    same((done.returncode, done.stderr), (0, done.stderr))
    lines = re.findall(r"(?m)^Warning: (?:in the service \w+, )?(.*)", done.stderr)
    return sorted(line for line in lines if " is ignored: " in line)


def names(lines):
    return [line.partition(" is ignored: ")[0] for line in lines]


def entries(f):
    """an entry is stored, and both config write and the leader name what it sets in vain"""
    server = start(f)
    config = {
        "limits": {"max_connections": 1},
        "envoy_stats_tag": "a",
        "LocalConnectTimeoutMs": 1,
        "envoy_telemetry_collector_bind_socket_dir": "/run",
    }
    quiet = {"own": 1, "Protocol": "tcp", "envoy_gateway_no_default_bind": True, "telemetry": ""}
    defaults = {"Kind": "proxy-defaults", "Name": "global"}
    same(warnings(f, server, "config write", {**defaults, "Config": quiet}), [])
    found = warnings(f, server, "config write", {**defaults, "Config": config})
    same(names(found), sorted(config))
    same(
        found[0],
        "LocalConnectTimeoutMs is ignored: the key must be spelled local_connect_timeout_ms",
    )
    same(found[-1], "limits is ignored: it applies only to upstreams")
    server.wait_for_log(found[-1])
    same(server.call("GET", "config/proxy-defaults/global")["Config"], config)

    least = {"TLSMinVersion": "TLSv1_2"}
    listener = {"Port": 80, "Services": [{"Name": "db"}]}
    links = [{"Name": "db", "SNI": "db"}, {"Name": "api", "SNI": "api", "CAFile": "/ca"}]
    for kind, fields, wanted in (
        ("terminating-gateway", {"Services": links}, ["SNI of the service db"]),
        ("ingress-gateway", {"TLS": least, "Listeners": [listener]}, ["TLSMinVersion"]),
        (
            "ingress-gateway",
            {"Listeners": [{**listener, "TLS": least}]},
            ["TLSMinVersion of the port 80"],
        ),
        (
            "ingress-gateway",
            {"TLS": least, "Listeners": [{**listener, "TLS": {"Enabled": True}}]},
            [],
        ),
    ):
        entry = {"Kind": kind, "Name": kind, **fields}
        same(names(warnings(f, server, "config write", entry)), wanted)
    many = {f"envoy_{i}": 1 for i in range(100)}
    same(len(warnings(f, server, "config write", {**defaults, "Config": many})), 16)


SIDECAR = """service {
  name = "web"
  port = 80
  connect { sidecar_service { proxy {
    config { envoy_dns_discovery_type = "STRICT_DNS", bind_port = 20000 }
    upstreams = [
      { destination_name = "db", local_bind_port = 81
        config { limits { MaxConnections = 1, max_conns = 1 }, local_request_timeout_ms = 0 } },
      { destination_name = "near", local_bind_port = 82, destination_type = "prepared_query"
        mesh_gateway { mode = "local" } },
    ]
  } } }
}
"""


def registrations(f):
    """services register, validate and the agent name what a registration sets in vain"""
    server = start(f)
    found = warnings(f, server, "services register", SIDECAR)
    wanted = [
        "MeshGateway of the upstream near",
        "envoy_dns_discovery_type",
        "local_request_timeout_ms of the upstream db",
        "max_conns of the upstream db",
    ]
    same(names(found), wanted)
    for line in found:
        server.wait_for_log(line)
    agent = 'data_dir = "/d"\nbind_addr = "127.0.0.1"\n'
    same(warnings(f, server, "validate", agent + SIDECAR), found)

    proxy = {"expose": {"checks": True}, "config": {"bind_port": 1, "connect_timeout_ms": 1}}
    for kind, wanted in (
        ("mesh-gateway", ["Expose", "bind_port"]),
        ("ingress-gateway", ["Expose", "bind_port", "connect_timeout_ms"]),
        ("", ["Proxy"]),
    ):
        service = {"name": "gate", "kind": kind, "port": 90, "proxy": proxy}
        same(names(warnings(f, server, "services register", {"service": service})), wanted)

    config = {"max_inbound_connections": 1}
    service = {"Service": "far", "Kind": "mesh-gateway", "Port": 1, "Proxy": {"Config": config}}
    node = {"Node": "n", "Address": "192.0.2.1"}
    server.call("PUT", "catalog/register", {**node, "Service": service})
    server.wait_for_log("max_inbound_connections is ignored: it applies only to sidecars")


def validate_clusters(f):
    """ValidateClusters is read back as written, also from a snapshot, and gets no warning"""
    server = start(f)
    same(warnings(f, server, "config write", 'kind = "mesh"\nvalidate_clusters = true'), [])
    same(server.call("GET", "config/mesh/mesh")["ValidateClusters"], True)
    saved = str(Path(f.folder, "saved.snap"))
    same(server.cli("snapshot", "save", saved).returncode, 0)
    server.call("PUT", "config", {"Kind": "mesh", "ValidateClusters": False})
    same(server.call("GET", "config/mesh/mesh").get("ValidateClusters"), None)
    same(server.cli("snapshot", "restore", saved).returncode, 0)
    server.settle()
    same(server.call("GET", "config/mesh/mesh")["ValidateClusters"], True)
    same(server.logged().count(EVENT), 0)


if __name__ == "__main__":
    run_cases(entries, registrations, validate_clusters)
