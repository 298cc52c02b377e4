"""The ways to break or limit one part of a mesh of denial_mesh.py. BREAKS lists them.

No denial may overtake a break. So a function waits until its break has shown itself, or sets
`is_broken` of the mesh to a test for it.
"""

import contextlib
import itertools
import json
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from denial_mesh import GATEWAY, SIDECAR

from harness import acls, api
from harness.acls import MASTER, manage
from harness.background import Repeater
from harness.envoys import PORTS, fetch
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.waits import Unanswered, soon, wait_for

CLUSTER = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
FAULTY_JSON = ("{", "[]", "7", '{"@type": 1')
AGENT_RESTARTS = (None, None, ("agent", "httpd"), ("agent", "catalogd"))
FLOODERS = 12  # a limit delays each refusal by half a second


@contextlib.contextmanager
def reported(mesh, *texts):
    """Afterwards, wait until the agent or Envoy has logged one of the texts anew."""
    logs = Path(mesh.agent.log), mesh.envoy.log
    sizes = [log.stat().st_size for log in logs]
    yield

    def is_logged():
        new = b"".join(log.read_bytes()[size:] for log, size in zip(logs, sizes, strict=True))
        return any(text.encode() in new for text in texts)

    wait_for(f"a log tells of the break by {texts}", is_logged)


def restart(mesh, agent, daemon):
    restart_daemon(agent, daemon)
    path = "agent/service/" + mesh.proxy["ID"]
    acls.expect("ok", mesh.server, MASTER, "kv/up?cas=1", "DELETE")
    acls.expect("ok", mesh.agent, MASTER, path)


def nothing(mesh):
    pass


# --- Rights. ---


def has_neighbour(mesh):
    return mesh.neighbour in fetch(mesh.envoy.admin, "/clusters")[1]


def lose_upstream(mesh):
    soon(lambda: has_neighbour(mesh), True)
    with reported(mesh, mesh.neighbour):
        mesh.hide(mesh.neighbour)


def lose_link(mesh):
    soon(lambda: has_neighbour(mesh), True)
    mesh.hide(mesh.neighbour)
    soon(lambda: has_neighbour(mesh), False)


def upstream_add(mesh, name, **fields):
    with reported(mesh, name):
        mesh.upstream_add(name, **fields)
        mesh.register()


def hidden_upstream(mesh):
    mesh.hide(f"secret{mesh.tag}")
    path = f"discovery-chain/secret{mesh.tag}"
    soon(lambda: api.get(mesh.agent, path, mesh.token["SecretID"]).status, 403)
    upstream_add(mesh, f"secret{mesh.tag}")


def missing_query(mesh):
    upstream_add(mesh, f"missing{mesh.tag}", DestinationType="prepared_query")


# --- Settings. ---


def faulty_json(mesh, key):
    is_of_upstream = key in ("envoy_cluster_json", "envoy_listener_json")
    config = mesh.upstream["Config"] if is_of_upstream else mesh.config
    with reported(mesh, key):
        config[key] = mesh.random.choice(FAULTY_JSON)
        mesh.register()


def taken_port(mesh):
    port = next(PORTS)
    mesh.mends.enter_context(socket.create_server(("127.0.0.1", port)))
    if mesh.kind == GATEWAY:
        binds = {"taken": {"address": "127.0.0.1", "port": port}}
        mesh.config["envoy_gateway_bind_addresses"] = binds
    else:
        mesh.upstream["LocalBindPort"] = port
    with reported(mesh, "Address already in use"):
        mesh.register()


def rejected_cluster(mesh):
    with reported(mesh, "rejected"):
        if mesh.kind == GATEWAY:
            mesh.links["Services"][1]["CAFile"] = "/nonexistent/ca.pem"
            mesh.write(mesh.links)
        else:
            cluster = {"@type": CLUSTER, "name": "own", "type": "LOGICAL_DNS"}
            mesh.upstream["Config"]["envoy_cluster_json"] = json.dumps(cluster)
            mesh.register()


def rejected_listeners(mesh):
    logs = {"Enabled": True, "Type": "file", "Path": "/nonexistent/access.log"}
    with reported(mesh, logs["Path"]):
        mesh.proxy["Proxy"]["AccessLogs"] = logs
        mesh.register()


def to_http(mesh):
    mesh.protocol = "http"
    mesh.write({"Kind": "service-defaults", "Name": mesh.service, "Protocol": "http"})
    wait_for("rules for HTTP", lambda: "intentions:http:" in dump(mesh, "dynamic_listeners"))


def dump(mesh, resource):
    return fetch(mesh.envoy.admin, "/config_dump?resource=" + resource)[1]


# --- Other datacenters. ---


def far_start(stage):
    """Start the server of the datacenter `far`, and wait until ours knows it."""
    if stage.far:
        stage.far.start()
    else:
        words = ["tls", "init", "-dir=" + stage.certificates, "-server=far/s"]
        subprocess.run([OURS, *words], check=True, capture_output=True)
        settings = json.loads(json.dumps(stage.settings("s")).replace("/dc1/", "/far/"))
        stage.far = stage.f.server("ours", "far", "far", wan=stage.server, **settings)
    acls.expect("ok", stage.server, MASTER, "status/leader?dc=far")


def datacenter(mesh, state):
    """Returns the name of a datacenter that is "missing", "dead" or "silent"."""
    if state == "missing":
        return "nowhere"
    far_start(mesh.stage)
    mesh.mends.callback(mesh.stage.far.kill)
    if state == "dead":
        mesh.stage.far.kill()
    else:
        mesh.stage.far.pause()
    return "far"


def far_upstream(mesh, state):
    """Nothing is logged while a call to a silent server waits, so the registration must do."""
    name = f"remote{mesh.tag}"
    mesh.upstream_add(name, Datacenter=datacenter(mesh, state))
    with contextlib.nullcontext() if state == "silent" else reported(mesh, name):
        mesh.register()


def far_redirect(mesh, state):
    redirect = {"Service": f"remote{mesh.tag}", "Datacenter": datacenter(mesh, state)}
    with contextlib.nullcontext() if state == "silent" else reported(mesh, redirect["Service"]):
        mesh.write({"Kind": "service-resolver", "Name": mesh.neighbour, "Redirect": redirect})


# --- Certificates. ---


def no_leaf(mesh):
    """The CA has used up its rate. A new link needs a leaf, and so does a new httpd.

    A restart of the server's catalogd would allow one more signature."""
    ca = manage(mesh.server, "GET", "connect/ca/configuration")
    slow = {**ca, "Config": {**ca["Config"], "CSRMaxPerSecond": 0.001}}
    manage(mesh.server, "PUT", "connect/ca/configuration", slow)
    mesh.mends.callback(manage, mesh.server, "PUT", "connect/ca/configuration", ca)
    with reported(mesh, "Rate limit reached"):
        if mesh.kind == GATEWAY:
            mesh.links["Services"].append({"Name": f"late{mesh.tag}"})
            mesh.write(mesh.links)
        else:
            restart(mesh, mesh.agent, "httpd")


# --- Limits. ---


def flood(mesh, rate):
    """Read with Envoy's token at its agent until the mend. A rate of 0 needs no flood."""
    readers, numbers = Repeater(), itertools.count()

    def is_refused():
        number = next(numbers)
        path = f"/v1/catalog/service/s{number}?token={mesh.token['SecretID']}"
        with contextlib.suppress(Unanswered):
            return mesh.agent.ask("GET", path + "&stale" * (number % 2)).status == 429

    for _ in range(FLOODERS if rate > 0 else 0):
        readers.repeat(0.05, is_refused)
    mesh.mends.callback(readers.stop)
    mesh.is_broken = is_refused


def limit(mesh, whom, rate):
    def run(*flags):
        done = mesh.server.cli("limit", "-token=" + MASTER, target, *flags)
        assert done.returncode == 0, done.stderr

    target = "-accessor=" + mesh.token["AccessorID"] if whom == "token" else "-node=c1"
    run(f"-read={rate}", f"-write={rate}", "-for=10m")
    mesh.mends.callback(run, "-remove")
    flood(mesh, rate)


def configure(mesh, agent, **limits):
    def reload(settings):
        agent.settings = settings
        Path(agent.file).write_text(json.dumps(settings))
        agent.call("PUT", acls.with_token("agent/reload", acls.AGENT_MASTER))

    mesh.mends.callback(reload, agent.settings)
    reload({**agent.settings, "limits": limits})


def request_limits(mesh, rate):
    """Writes stay free, since the limit would else refuse the operator too."""
    configure(mesh, mesh.server, request_limits={"mode": "enforcing", "read_rate": rate})
    flood(mesh, rate)


def rpc_rate(mesh, rate):
    configure(mesh, mesh.agent, rpc_rate=rate, rpc_max_burst=1)
    flood(mesh, rate)


def quota(mesh):
    def is_refused(size):
        path = acls.with_token(f"/v1/kv/filling/{next(numbers)}", MASTER)
        return mesh.server.ask("PUT", path, b"x" * size, 60).status == 507

    numbers = itertools.count()
    configure(mesh, mesh.server, state_max_bytes=2_000_000)
    mesh.mends.callback(manage, mesh.server, "DELETE", "kv/filling?recurse")
    for size in 100_000, 3000, 1:
        wait_for("the quota is reached", lambda s=size: is_refused(s), every=0.001)
    mesh.is_broken = lambda: is_refused(1)


class Break(NamedTuple):
    name: str
    make: Callable
    arguments: tuple = ()
    kinds: tuple = (SIDECAR, GATEWAY)
    protocols: tuple = ("tcp", "http")
    restarts: tuple = (*AGENT_RESTARTS, None, ("server", "catalogd"))
    starves: bool = False  # a new httpd does not get all leaves and lookups
    may_allow: bool = True  # an intention that allows more can be written meanwhile


def of_limit(name, make, *arguments):
    return Break(name, make, arguments, starves=True)


def of_sidecar(name, make, *arguments):
    return Break(name, make, arguments, (SIDECAR,))


BREAKS = (
    of_sidecar("the token loses read on an upstream", lose_upstream),
    of_limit("the token may not read at all", limit, "token", 0),
    of_sidecar("a faulty envoy_local_cluster_json", faulty_json, "envoy_local_cluster_json"),
    Break("the quota is reached", quota, may_allow=False),
    of_sidecar("an upstream in a dead datacenter", far_upstream, "dead"),
    of_limit("the node floods its limit", limit, "node", 5),
    Break("no leaf can be signed", no_leaf, restarts=AGENT_RESTARTS, starves=True),
    of_sidecar("a new upstream that the token may not read", hidden_upstream),
    of_limit("the server's request_limits allow no read", request_limits, 0),
    of_sidecar("a faulty envoy_public_listener_json", faulty_json, "envoy_public_listener_json"),
    of_limit("a flood meets the client's rpc_rate", rpc_rate, 2),
    Break("Envoy rejects a cluster", rejected_cluster),
    Break("faulty tracing", faulty_json, ("envoy_listener_tracing_json",), protocols=("http",)),
    of_sidecar("a faulty envoy_cluster_json", faulty_json, "envoy_cluster_json"),
    of_sidecar("a faulty envoy_listener_json", faulty_json, "envoy_listener_json"),
    of_sidecar("an upstream in a missing datacenter", far_upstream, "missing"),
    of_sidecar("an upstream in a silent datacenter", far_upstream, "silent"),
    of_sidecar("a redirect to a missing datacenter", far_redirect, "missing"),
    of_sidecar("a redirect to a dead datacenter", far_redirect, "dead"),
    of_sidecar("a redirect to a silent datacenter", far_redirect, "silent"),
    of_sidecar("a missing prepared query", missing_query),
    Break("the token loses another linked service", lose_link, kinds=(GATEWAY,)),
    of_limit("the client's rpc_rate allows no call", rpc_rate, 0),
    Break("a port is taken", taken_port),
    Break("Envoy rejects all listeners", rejected_listeners),
    of_limit("the token floods its limit", limit, "token", 5),
    of_limit("the node may not read at all", limit, "node", 0),
    of_limit("a flood meets the server's request_limits", request_limits, 5),
    Break("tcp becomes http under open connections", to_http, protocols=("tcp",)),
    Break("nothing is broken", nothing),
)
