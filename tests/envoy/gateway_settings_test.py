#!/usr/bin/env python3
"""Limits, hostnames, keepalives and certificate files of gateways, in real Envoys."""

import contextlib
import json
import re
import shutil
import socket
import ssl
import subprocess
import threading
from pathlib import Path
from types import SimpleNamespace

from gateway_setup import gateway
from rejections import shows

from harness import api
from harness.acls import MASTER, manage
from harness.comparisons import same
from harness.conditions import found as conditions
from harness.envoys import CLUSTERS, NEWEST, OLDEST, PORTS, Backend, Instance, answers, fetch, main
from harness.waits import soon, wait_for

KEEPALIVE = "envoy_gateway_remote_tcp_"


def certificate(folder, name):
    """Returns a new certificate for secure.test that is its own CA, and its key."""
    files = Path(folder, name + ".pem"), Path(folder, name + ".key")
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    names = ("-subj", "/CN=" + name, "-addext", "subjectAltName=DNS:secure.test")
    command = [*words.split(), *names, "-out", files[0], "-keyout", files[1]]
    subprocess.run(command, check=True, capture_output=True)
    for file in files:
        file.chmod(0o644)
    return files


class MutualBackend:
    """Demands a certificate, and answers with its name."""

    def __init__(self):
        self.port, self.context = next(PORTS), None
        self.socket = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.serve, daemon=True).start()

    def renew(self, folder, name):
        """Replace the certificates of both ends, and rename the gateway's files into place."""
        own, client = certificate(folder, "server-" + name), certificate(folder, name)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*own)
        context.load_verify_locations(client[0])
        context.verify_mode = ssl.CERT_REQUIRED
        self.context = context
        for file, target in (own[0], "ca"), (client[0], "cert"), (client[1], "key"):
            file.rename(Path(folder, target))

    def serve(self):
        while True:
            link = self.socket.accept()[0]
            with contextlib.suppress(OSError), self.context.wrap_socket(link, True) as link:
                name = link.getpeercert()["subject"][0][0][1].encode()
                link.recv(4096)
                link.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(name), name))
                link.recv(4096)


def link(stage, mesh, *more, named=(), **changes):
    files = {name + "File": str(mesh.files / name.lower()) for name in ("CA", "Cert", "Key")}
    services = [*more, {"Name": "secure", "SNI": "secure.test", **files, **changes}]
    services.append(dict(named, Name="named"))
    stage.entry("terminating-gateway", "terminating", Services=services)


def prepare(stage):
    mesh = SimpleNamespace(secure=MutualBackend(), files=Path(stage.f.folder, "files"))
    mesh.files.mkdir()
    mesh.files.chmod(0o755)
    mesh.secure.renew(mesh.files, "first")
    api.register(stage.agent, "secure", "127.0.0.1", Port=mesh.secure.port)
    for name in "a", "b":
        check = {"CheckID": name, "TTL": "1h", "Status": "passing"}
        service = {"Name": "named", "ID": name, "Address": "localhost", "Port": Backend(name).port}
        manage(stage.agent, "PUT", "agent/service/register", {**service, "Check": check})
    for name in "secure", "named":
        stage.allow("web", name)
    link(stage, mesh)
    mesh.exit = gateway(stage, "terminating", OLDEST, linked=("secure", "named"))
    mesh.border = gateway(stage, "mesh", NEWEST)
    mesh.web = Instance(stage, "web", ["secure", "named"]).start(OLDEST)
    for envoy in stage.envoys:
        envoy.wait_until_ready()
    return mesh


def cluster(envoy, service):
    dump = json.loads(fetch(envoy.admin, "/config_dump?resource=" + CLUSTERS)[1])
    found = [one["cluster"] for one in dump.get("configs", ())]
    return next((one for one in found if one["name"].startswith(service + ".")), {})


def reloaded(stage, mesh):
    """a terminating gateway takes a new CA, certificate and key while it runs"""
    answers(mesh.web.to["secure"], (200, "first"))
    mesh.secure.renew(mesh.files, "second")
    answers(mesh.web.to["secure"], (200, "second"))


def renamed(stage, mesh):
    """while a new file is missing, a service keeps its old files, but not plain text"""
    absent = str(mesh.files / "absent")
    link(stage, mesh, CAFile=absent, named={"CAFile": absent})
    soon(lambda: fetch(mesh.web.to["named"])[0], 0)
    shows(stage, "proxy-rejects", "ca-file:" + absent, "secure.default")
    answers(mesh.web.to["secure"], (200, "second"))
    shutil.copy(mesh.files / "ca", mesh.files / "new")
    link(stage, mesh, CAFile=str(mesh.files / "new"))
    secret = f"ca-file:{mesh.files}/new"
    wait_for("the new secret", lambda: secret in str(cluster(mesh.exit, "secure")))
    answers(mesh.web.to["secure"], (200, "second"))


def restart(stage, mesh):
    """Replace the gateway's Envoy by the newest, which has no earlier configuration."""
    stage.settle()
    mesh.exit.stop()
    mesh.exit.run(stage, NEWEST, json.loads(mesh.exit.log.with_suffix(".json").read_text()))
    mesh.exit.wait_until_ready()


def missing(stage, mesh):
    """a missing file is named, closes only its own service, and is used once it has come"""
    late = {"CAFile": str(mesh.files / "late-ca"), "KeyFile": str(mesh.files / "late-key")}
    link(stage, mesh, **late)
    shows(stage, "proxy-rejects", "secure.default")
    restart(stage, mesh)
    shows(stage, "proxy-rejects", "ca-file:", "key-files:")
    answers(mesh.web.to["named"], (200, "a"))
    same(fetch(mesh.web.to["secure"])[0], 0)
    for name in "ca", "key":
        shutil.copy(mesh.files / name, mesh.files / f"late-{name}")
    stage.allow("other", "secure")  # a change spares the wait for the next attempt
    answers(mesh.web.to["secure"], (200, "second"))


def removed(stage, mesh):
    """a missing file keeps no cluster from going"""
    gone = str(mesh.files / "gone")
    link(stage, mesh, named={"CAFile": gone})
    shows(stage, "proxy-rejects", "ca-file:" + gone)
    stage.entry("terminating-gateway", "terminating", Services=[{"Name": "secure"}])
    soon(lambda: "named.default" in fetch(mesh.exit.admin, "/clusters")[1], False)
    link(stage, mesh)
    secret = f"ca-file:{mesh.files}/ca"
    wait_for("the first secret", lambda: secret in str(cluster(mesh.exit, "secure")))
    restart(stage, mesh)  # the last case asks that no running Envoy has rejected anything
    answers(mesh.web.to["secure"], (200, "second"))
    mesh.secure.renew(mesh.files, "third")
    answers(mesh.web.to["secure"], (200, "third"))


def unwatched(stage, mesh):
    """files beyond those that a gateway watches are still used"""
    link(stage, mesh, *({"Name": f"a{i}", "CAFile": f"/unused/{i}"} for i in range(32)))
    stage.agent.wait_for_log("the TLS files of the service secure are not reloaded")
    wait_for("files in the cluster", lambda: "filename" in str(cluster(mesh.exit, "secure")))
    answers(mesh.web.to["secure"], (200, "third"))
    link(stage, mesh)


def strict_dns(stage, mesh):
    """with STRICT_DNS, each healthy hostname gets traffic"""

    def reached():
        return {fetch(mesh.web.to["named"])[1] for _ in range(6)}

    soon(reached, {"a"})
    stage.entry("proxy-defaults", "global", Config={"envoy_dns_discovery_type": "STRICT_DNS"})
    soon(reached, {"a", "b"})
    manage(stage.agent, "PUT", "agent/check/fail/a")
    soon(reached, {"b"})


def limits(stage, mesh):
    """gateways take the limits of their service-defaults, and name what they ignore there"""
    for envoy, name, service in (mesh.border, "mesh", "web"), (mesh.exit, "terminating", "named"):

        def in_force(envoy=envoy, service=service):
            pattern = rf"(?m)^{service}\..*::default_priority::max_connections::(\d+)"
            return re.findall(pattern, fetch(envoy.admin, "/clusters")[1])

        soon(in_force, ["1024"])
        defaults = {"Defaults": {"Limits": {"MaxConnections": 5000}}}
        stage.entry("service-defaults", name, UpstreamConfig=defaults, MaxInboundConnections=1)
        soon(in_force, ["5000"])
        stage.agent.wait_for_log(f"MaxInboundConnections of the service-defaults {name} is ignored")
        manage(stage.agent, "DELETE", "config/service-defaults/" + name)
        soon(in_force, ["1024"])


def keepalive(stage, mesh):
    """connections that leave the mesh get keepalives, and a count that Linux refuses is ignored"""
    config = {"enable_keepalive": True, "keepalive_time": 60, "keepalive_probes": 1000}
    stage.entry("proxy-defaults", "global", Config={KEEPALIVE + k: v for k, v in config.items()})
    wanted = {"tcp_keepalive": {"keepalive_time": 60}}
    soon(lambda: cluster(mesh.exit, "named").get("upstream_connection_options"), wanted)
    stage.agent.wait_for_log("keepalive_probes is ignored: it must be a number from 0 to 127")
    answers(mesh.web.to["named"], (200, "b"))


def stray_keys(stage, mesh):
    """keys that Consul ignores too are only logged, but a missing collector is a condition"""
    collector = "envoy_hcp_metrics_bind_socket_dir"
    stray = {"envoy_own": 1, "telemetry": {"a": 1}, "limits": {"max_connections": 1}}
    stage.entry("proxy-defaults", "global", Config={**stray, collector: "/run"})

    def omitted():
        texts = str(conditions(stage.agent, "proxy-omits", MASTER))
        return [key for key in (*stray, collector) if key in texts]

    soon(omitted, [collector])
    stage.entry("proxy-defaults", "global", Config=stray)
    soon(omitted, [])


def fetch_timeout(stage, mesh):
    """xds_fetch_timeout_ms applies to the endpoints and routes of sidecars and gateways"""
    config = {"xds_fetch_timeout_ms": 120000, "protocol": "http"}
    stage.entry("proxy-defaults", "global", Config=config)
    for envoy, service in (mesh.web.envoy, "named"), (mesh.border, "web"):

        def timeout(envoy=envoy, service=service):
            source = cluster(envoy, service).get("eds_cluster_config", {}).get("eds_config", {})
            return source.get("initial_fetch_timeout")

        soon(timeout, "120s")
    listeners = "/config_dump?resource=dynamic_listeners&mask=active_state"
    soon(lambda: fetch(mesh.web.envoy.admin, listeners)[1].count('timeout": "120s"'), 3)
    answers(mesh.web.to["named"], (200, "b"))


if __name__ == "__main__":
    files = reloaded, renamed, missing, removed, unwatched
    main((*files, strict_dns, limits, keepalive, stray_keys, fetch_timeout), prepare)
