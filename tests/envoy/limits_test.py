#!/usr/bin/env python3
"""Limits, timeouts and access logs in real Envoys. All arrive by entries, while the Envoys run."""

import json
import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

from harness.acls import manage
from harness.envoys import (
    CLUSTERS,
    NEWEST,
    OLDEST,
    PORTS,
    ROUTES,
    Backend,
    Envoy,
    Instance,
    answers,
    applied,
    fetch,
    main,
)
from harness.waits import wait_for


class Slow(Backend):
    """Answers only while its gate is open."""

    def __init__(self, name):
        self.gate, self.has_request = threading.Event(), threading.Event()
        self.gate.set()
        super().__init__(name)

    @property
    def status(self):
        self.has_request.set()
        self.gate.wait()
        return 200

    @status.setter
    def status(self, _):
        pass

    @contextmanager
    def closed(self):
        self.has_request.clear()
        self.gate.clear()
        try:
            yield
        finally:
            self.gate.set()


def prepare(stage):
    slow = Slow("slow")
    stage.entry("service-defaults", "api", Protocol="http")
    stage.allow("*", "*")
    mesh = SimpleNamespace(
        web=Instance(stage, "web", ["db", "api", "mute"]).start(OLDEST),
        db=Instance(stage, "db", Port=slow.port).start(OLDEST),
        api=Instance(stage, "api", Port=slow.port).start(NEWEST),
        slow=slow,
    )
    for name in ("db", "api"):
        answers(mesh.web.to[name], (200, "slow"))
    return mesh


def second_request(mesh, name):
    """Returns the status of a request, while the service keeps another one waiting."""
    with ThreadPoolExecutor(1) as pool:
        with mesh.slow.closed():
            first = pool.submit(fetch, mesh.web.to[name])
            assert mesh.slow.has_request.wait(60), first.result()
            status = fetch(mesh.web.to[name])[0]
        assert first.result() == (200, "slow"), first.result()
    return status


def upstreams(stage, **config):
    stage.entry("service-defaults", "web", UpstreamConfig=config)


def limit(stage, mesh):
    """a request over the limit of an upstream gets 503"""
    upstreams(
        stage,
        Defaults={"Limits": {"MaxConcurrentRequests": 50}},
        Overrides=[{"Name": "api", "Limits": {"MaxConcurrentRequests": 1, "MaxConnections": 77}}],
    )
    applied(mesh.web, CLUSTERS, '"max_connections": 77')
    assert second_request(mesh, "api") == 503


def connect_timeout(stage, mesh):
    """a connection to a silent instance ends with ConnectTimeoutMs"""
    upstreams(stage, Overrides=[{"Name": "mute", "ConnectTimeoutMs": 50}])
    applied(mesh.web, CLUSTERS, '"connect_timeout": "0.050s"')

    def has_timed_out():
        assert fetch(mesh.web.to["mute"])[0] == 0
        return any(mesh.web.envoy.stats("mute.*upstream_cx_connect_timeout").values())

    with socket.create_server(("127.0.0.1", Instance(stage, "mute").public)):
        wait_for("a connection times out", has_timed_out)


def inbound(stage, mesh):
    """a connection over MaxInboundConnections is closed"""
    stage.entry("service-defaults", "db", MaxInboundConnections=1, LocalConnectTimeoutMs=45000)
    applied(mesh.db, CLUSTERS, '"connect_timeout": "45s"')
    assert second_request(mesh, "db") == 0
    stage.entry("service-defaults", "db")


def ejection(stage, mesh):
    """an instance that fails twice is ejected"""
    envoy, port = mesh.web.envoy, mesh.web.to["api"]
    dead = Instance(stage, "api", ID="dead")
    check = {"MaxFailures": 2, "BaseEjectionTime": "1h", "EnforcingConsecutive5xx": 100}
    wait_for("web knows it", lambda: f":{dead.public}:" in fetch(envoy.admin, "/clusters")[1])
    upstreams(stage, Defaults={"PassiveHealthCheck": check})
    applied(mesh.web, CLUSTERS, '"base_ejection_time": "3600s"')
    for _ in range(2):
        wait_for("a request fails", lambda: fetch(port)[0] == 503)
    wait_for("it is ejected", lambda: any(envoy.stats("ejections_active").values()))
    wait_for("all requests pass", lambda: all(fetch(port)[0] == 200 for _ in range(6)))
    dead.set_health("fail")
    wait_for("it is out", lambda: "failed_eds_health" in fetch(envoy.admin, "/clusters")[1])
    upstreams(stage)


def timeouts(stage, mesh):
    """a slow answer ends with LocalRequestTimeoutMs, or with local_idle_timeout_ms"""
    stage.entry("service-defaults", "api", Protocol="http", LocalRequestTimeoutMs=100)
    applied(mesh.api, ROUTES, '"timeout": "0.100s"')
    with mesh.slow.closed():
        answers(mesh.web.to["api"], (504, "upstream request timeout"))
        assert any(mesh.api.envoy.stats("local_app.upstream_rq_timeout").values())
        stage.entry("service-defaults", "api", Protocol="http")
        stage.entry("proxy-defaults", "global", Config={"local_idle_timeout_ms": 100})
        applied(mesh.api, ROUTES, '"idle_timeout": "0.100s"')
        wait_for("it is idle", lambda: fetch(mesh.web.to["api"])[1] == "stream timeout")
    stage.entry("proxy-defaults", "global")
    answers(mesh.web.to["api"], (200, "slow"))


def listeners(stage, mesh):
    """an upstream gets a protocol, a limit for headers, and balanced threads"""
    config = {"Name": "db", "Protocol": "HTTP", "BalanceOutboundConnections": "exact_balance"}
    fields = {"MaxRequestHeadersKB": 1, "BalanceInboundConnections": "exact_balance"}
    stage.entry("service-defaults", "web", UpstreamConfig={"Overrides": [config]}, **fields)
    large = {"X-Large": "x" * 2000}
    wait_for("431", lambda: fetch(mesh.web.to["db"], headers=large)[0] == 431)
    answers(mesh.web.to["db"], (200, "slow"))

    def balanced():
        return fetch(
            mesh.web.envoy.admin, "/config_dump?mask=active_state&resource=dynamic_listeners"
        )

    wait_for("two listeners are balanced", lambda: balanced()[1].count("exact_balance") == 2)
    stage.entry("service-defaults", "web")


def logged(envoy, file, port, pattern):
    """Send requests until a line of the file matches, and return it."""

    def find():
        fetch(port, "/noted")
        fetch(envoy.admin, "/reopen_logs", "POST")  # flushes them
        return re.search(f"(?m)^.*{pattern}.*(?=\n)", file.read_text())

    return wait_for(f"{envoy.name} logs {pattern}", find, every=0.1)[0]


def access_logs(stage, mesh):
    """sidecars and gateways log as JSON or text, to stdout, stderr or a file"""
    web, port, file = mesh.web.envoy, next(PORTS), Path(stage.f.folder, "access.log")
    file.touch()
    file.chmod(0o666)
    stage.entry("proxy-defaults", "global", AccessLogs={"Enabled": True})
    stage.entry("ingress-gateway", "in", Listeners=[{"Port": port, "Services": [{"Name": "db"}]}])
    own = {"Enabled": True, "Type": "file", "Path": str(file), "TextFormat": "to %UPSTREAM_HOST%"}
    gateway = {"Kind": "ingress-gateway", "Name": "in", "Address": "127.0.0.1"}
    manage(stage.agent, "PUT", "agent/service/register", {**gateway, "Proxy": {"AccessLogs": own}})
    ingress = Envoy(stage, stage.agent, "in", NEWEST, stage.identity("in"), "-proxy-id=in")
    line = json.loads(logged(web, web.log, mesh.web.to["api"], '"upstream_cluster":"api.*'))
    assert (line["method"], line["path"]) == ("GET", "/noted"), line
    logged(ingress, file, port, f"to 127.0.0.1:{mesh.db.public}")
    own = {"Enabled": True, "Type": "stderr", "JSONFormat": '{"a.b": "%UPSTREAM_CLUSTER%"}'}
    stage.entry("proxy-defaults", "global", AccessLogs=own)
    logged(mesh.db.envoy, mesh.db.envoy.log, mesh.web.to["db"], '{"a.b":"local_app"}')


def unmatched(stage, mesh):
    """a mesh gateway logs a connection for which it has no cluster"""
    port, own = next(PORTS), {"Enabled": True, "TextFormat": "from %DOWNSTREAM_LOCAL_ADDRESS%"}
    stage.entry("proxy-defaults", "global", AccessLogs=own)
    gateway = {"Kind": "mesh-gateway", "Name": "gate", "Address": "127.0.0.1", "Port": port}
    manage(stage.agent, "PUT", "agent/service/register", gateway)
    envoy = Envoy(stage, stage.agent, "gate", OLDEST, stage.identity("gate"), "-proxy-id=gate")
    logged(envoy, envoy.log, port, f"from 127.0.0.1:{port}")


def warnings(stage, mesh):
    """a key that is not built, or is out of range, is named in the log"""
    config = {"envoy_hcp_metrics_bind_socket_dir": "/run", "max_request_headers_kb": 9000}
    stage.entry("proxy-defaults", "global", Config=config)
    stage.agent.wait_for_log("envoy_hcp_metrics_bind_socket_dir is ignored: proconsul does not")
    stage.agent.wait_for_log("max_request_headers_kb is ignored: it must be a number from 0 to")
    answers(mesh.web.to["api"], (200, "slow"))


if __name__ == "__main__":
    cases = limit, connect_timeout, inbound, ejection, timeouts, listeners
    main((*cases, access_logs, unmatched, warnings), prepare)
