#!/usr/bin/env python3
"""`connect envoy` becomes real Envoys, with all that a bootstrap can hold."""

import json
import os
import socket
import ssl
import subprocess
import urllib.request

from executed import Executed, prepare, strict_flags

from harness.acls import MASTER, manage
from harness.envoys import NEWEST, OLDEST, PORTS, Backend, Instance, answers, fetch, main
from harness.programs import OURS
from harness.waits import soon, wait_for

ALONE = ["-bootstrap", "-proxy-id=p", "-no-central-config", "-grpc-addr=127.0.0.1:1"]
TRACING = (
    "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3."
    "HttpConnectionManager.Tracing"
)
ZIPKIN = {
    "@type": "type.googleapis.com/envoy.config.trace.v3.ZipkinConfig",
    "collector_cluster": "zipkin",
    "collector_endpoint": "/spans",
    "collector_endpoint_version": "HTTP_JSON",
}


def connect_envoy(*flags, path="/nonexistent"):
    words = [OURS, "connect", "envoy", *flags]
    return subprocess.run(words, env={"PATH": path}, capture_output=True, text=True, check=False)


def api_of(*flags, **options):
    done = connect_envoy(*ALONE, *flags, **options)
    assert done.returncode == 0, done.stderr
    made = json.loads(done.stdout)
    kind = made["dynamic_resources"]["ads_config"]["api_type"]
    return made["node"]["metadata"]["envoy_version"], kind


def versions(stage, world):
    """the bootstrap fits the Envoy at hand, or else the first of agent/self"""
    listed = manage(stage.agent, "GET", "agent/self")["xDS"]["SupportedProxies"]["envoy"]
    assert listed[:3] == ["1.40.2", "1.36.2", "1.14.5"], listed
    assert api_of() == (listed[0], "DELTA_GRPC")
    for said, flags, wanted in (
        ("x/1.13.6/Clean", [], ("1.14.5", "GRPC")),
        ("x/1.16.5/Clean", [], ("1.14.5", "GRPC")),
        ("x/1.28.0-dev/Clean", [], ("1.28.0-dev", "DELTA_GRPC")),
        ("x/1.27.7/Clean", ["-ignore-envoy-compatibility"], ("1.27.7", "DELTA_GRPC")),
        ("x/1.36.2/Clean", ["-envoy-version=1.12.7"], ("1.12.7", "GRPC")),
        ("unknown", [], (listed[0], "DELTA_GRPC")),
    ):
        (world.folder / "envoy").write_text(f"#!/bin/sh\necho; echo envoy  version: {said}\n")
        (world.folder / "envoy").chmod(0o755)
        got = api_of(*flags, path=str(world.folder))
        assert got == wanted, (said, got)


def flawed(*_):
    """an Envoy with CVE-2024-23326 gets a warning that names the release with the fix"""
    for version, fix in (("1.28.3", "1.28.4"), ("v1.29", "1.29.5"), ("1.30.1-dev", "1.30.2")):
        done = connect_envoy(*ALONE, "-envoy-version=" + version)
        assert f"(CVE-2024-23326). Envoy {fix} has" in done.stderr and json.loads(done.stdout), done
    for version in "1.14.5", "1.28.4", "1.29.12", "1.30.2", "1.31.0":
        assert connect_envoy(*ALONE, "-envoy-version=" + version).stderr == "", version


def draining(_, world):
    """Envoy keeps its own drain time, unless the user gives one"""
    short = "--drain-time-s 3 --drain-strategy immediate --disable-hot-restart"
    echo = world.folder / "echo"
    echo.write_text('#!/bin/sh\ncat "$2" >/dev/null; shift 2; echo "$@"\n')
    echo.chmod(0o755)
    for flags, wanted in (
        ("", "--disable-hot-restart"),
        ("-gateway=terminating", "--disable-hot-restart"),
        ("-envoy-version=1.14.5", "--disable-hot-restart --max-obj-name-len 256"),
        ("-- --drain-time-s 60", "--drain-time-s 60"),
        ("-- " + short, short),
    ):
        words = [*ALONE[1:], f"-envoy-binary={echo}", "-envoy-version=1.36.2", *flags.split()]
        done = connect_envoy(*words, path=os.environ["PATH"])
        assert done.stdout == wanted + "\n", done


def refusals(_, world):
    """wrong flags are refused by name"""
    for flags, error in (
        ("-envoy-version=1.17.0", "Envoy 1.17.0 is not supported"),
        ("-envoy-version=1.27.7", "use Envoy 1.28 or later"),
        ("-envoy-version=latest", '"latest"'),
        ("-grpc-addr=https://127.0.0.1:1", "has no CA"),
        ("-grpc-key-file=k", "-grpc-cert-file and -grpc-key-file must be given together"),
        ("-prometheus-cert-file=c", "-prometheus-key-file must be given together"),
        (f"-prometheus-ca-file={world.ca_file}", "need -prometheus-cert-file"),
        ("-prometheus-backend-port=x", "Invalid -prometheus-backend-port"),
        ("-prometheus-scrape-path=x", "must begin with a slash"),
        ("-envoy-ready-bind-address=127.0.0.1", "-envoy-ready-bind-port must be"),
        ("-envoy-ready-bind-port=1 -envoy-version=1.14.5", "speaks version 3"),
        ("-gateway=api -envoy-version=1.14.5", "API gateway needs an Envoy that speaks version 3"),
    ):
        done = connect_envoy(*ALONE, *flags.split())
        assert (done.returncode, done.stdout) == (1, "") and error in done.stderr, done


def template(stage, _):
    """a template has the variables of today's Consul"""
    text = '["{{.NodeName}} {{.Datacenter}} {{.ProxySourceService}} {{.PrometheusScrapePath}}"]'
    Instance(stage, "own", proxy={"Config": {"envoy_bootstrap_json_tpl": text}})
    address = f"-http-addr={stage.agent.address}:8500"
    flags = ["-bootstrap", "-sidecar-for=own", address, "-enable-config-gen-logging"]
    done = connect_envoy(*flags, "-token=" + MASTER, f"-ca-file={stage.agent.settings['ca_file']}")
    assert json.loads(done.stdout) == ["c1 dc1 own /metrics"], done
    assert "version 3" in done.stderr and "port 8503" in done.stderr, done


def wait_for_metric(sink, *parts):
    def has_come():
        while True:
            try:
                line = sink.recv(65536, socket.MSG_DONTWAIT).decode()
            except BlockingIOError:
                return False
            if all(part in line for part in parts):
                return True

    wait_for(f"a metric with {parts}", has_come, every=0.02)


def start_with_everything(stage, world, name, which, *flags):
    """Returns the port of the Prometheus listener, after checking the rest."""
    prometheus, stats, ready = next(PORTS), next(PORTS), next(PORTS)
    statsd, dog = (socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2))
    with statsd, dog:
        for sink in statsd, dog:
            sink.bind(("127.0.0.1", 0))
        config = {
            "envoy_statsd_url": f"udp://127.0.0.1:{statsd.getsockname()[1]}",
            "envoy_dogstatsd_url": f"udp://127.0.0.1:{dog.getsockname()[1]}",
            "envoy_stats_flush_interval": "0.5s",
            "envoy_stats_tags": ["team=blue"],
            "envoy_prometheus_bind_addr": f"127.0.0.1:{prometheus}",
            "envoy_stats_bind_addr": f"127.0.0.1:{stats}",
            "envoy_extra_static_clusters_json": '{"name": "extra"}',
        }
        instance = Instance(stage, name, ["db"], world.strict, {"Config": config})
        envoy = Executed(stage, world, instance, which, f"-envoy-ready-bind-port={ready}", *flags)
        envoy.wait_until_ready()
        answers(ready, (200, "LIVE\n"), "/ready")
        wait_for_metric(statsd, "envoy.")
        wait_for_metric(dog, "team:blue", "consul.source.service:" + name)
    assert "cluster.extra." in fetch(stats, "/stats?filter=extra")[1]
    assert fetch(stats, "/config_dump")[0] == fetch(ready, "/stats")[0] == 404
    assert envoy.log.read_text() == "", envoy.log.read_text()
    return prometheus


def oldest(stage, world):
    """the oldest Envoy starts without a warning, by a Unix socket; metrics by TLS"""
    flags = [f"-prometheus-{key}-file={world.folder}/{key}_file" for key in ("ca", "cert", "key")]
    flags.append(f"-grpc-addr=unix://{world.folder}/xds")
    port = start_with_everything(stage, world, "old", OLDEST, *flags)
    context = ssl.create_default_context(cafile=world.ca_file)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
    )

    def has_tags():
        with opener.open(f"https://127.0.0.1:{port}/metrics", timeout=60) as answer:
            text = answer.read().decode()
        return 'consul_destination_service="db"' in text and 'consul_service="db"' in text

    soon(has_tags, True)


def newest(stage, world):
    """so does the newest, by TLS 1.3 with its own certificate; metrics of another port"""
    backend = Backend("merged")
    flags = [f"-prometheus-backend-port={backend.port}", "-prometheus-scrape-path=/m"]
    port = start_with_everything(stage, world, "new", NEWEST, *flags, *strict_flags(world))
    assert fetch(port, "/m") == (200, "merged") and backend.last[1] == "/stats/prometheus"
    assert fetch(port, "/metrics")[0] == 404


def tracing(stage, world):
    """envoy_listener_tracing_json sends spans to a cluster of the bootstrap"""
    collector = Backend("")
    address = {"socket_address": {"address": "127.0.0.1", "port_value": collector.port}}
    endpoints = [{"lb_endpoints": [{"endpoint": {"address": address}}]}]
    cluster = {"name": "zipkin", "load_assignment": {"cluster_name": "z", "endpoints": endpoints}}
    own = {"@type": TRACING, "provider": {"name": "zipkin", "typed_config": ZIPKIN}}
    config = {
        "envoy_extra_static_clusters_json": json.dumps(cluster),
        "envoy_listener_tracing_json": json.dumps(own),
    }
    upstream = {"DestinationName": "db", "Config": {"protocol": "http"}}
    instance = Instance(stage, "traced", [upstream], world.strict, {"Config": config})
    Executed(stage, world, instance, NEWEST, *strict_flags(world)).wait_until_ready()
    wait_for("a span", lambda: fetch(instance.to["db"]) and collector.last, every=0.05)
    assert collector.last[:2] == ("POST", "/spans"), collector.last


def wrong_name(stage, world):
    """Envoy does not talk to an agent with another name"""
    instance = Instance(stage, "wary", agent=world.strict)
    flags = [*strict_flags(world), "-tls-server-name=server.dc1.consul"]
    envoy = Executed(stage, world, instance, NEWEST, *flags)
    try:
        soon(lambda: any(envoy.stats("local_agent.ssl.fail_verify_san").values()), True)
        assert fetch(envoy.admin, "/ready")[0] == 503
    finally:
        envoy.stop()


if __name__ == "__main__":
    COMMAND = versions, flawed, draining, refusals, template
    main((*COMMAND, oldest, newest, tracing, wrong_name), prepare)
