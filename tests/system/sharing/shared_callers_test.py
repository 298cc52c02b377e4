#!/usr/bin/env python3
"""A program on a server's machine has that server as its agent, and others get one result at all.

Each server has a machine of its own, with a second address and a bridge. The test's own namespace
is another machine, and so is each address in X-Forwarded-For."""

import ctypes
import json
import signal
import socket
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import acls, network, sharing
from harness.acls import MASTER
from harness.cases import CasePool, logs_on_failure
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.processes import restart_daemon
from harness.sharing import (
    DIRECT,
    ELSEWHERE,
    NODE,
    OWN_NODE,
    beating,
    get,
    node_of,
    places,
    statuses,
)
from harness.tap import Tap
from harness.waits import soon, wait_for

MACHINES = 3  # of each case
CLONE_NEWNET = 0x40000000
IS_V6 = network.FAMILY == "ipv6"
BRIDGE, CONTAINER = ("fd17::1/64", "fd17::2") if IS_V6 else ("172.17.0.1/16", "172.17.0.2")
OTHER, THIRD = "192.0.2.2", "192.0.2.3"
HOSTS = f"127.0.0.1 localhost\n{CONTAINER} box.test\n{ELSEWHERE} one.test\n{OTHER} two.test\n"
TTL = {"TTL": "1h"}
REGISTER = "service/register"


class Caller:
    """Sends requests below /v1/agent/ to a server from an address, or from its own machine."""

    def __init__(self, server, address=DIRECT, token=MASTER, is_local=False):
        self.server, self.address, self.token, self.is_local = server, address, token, is_local

    def send(self, method, path, body=None):
        def inside():
            if self.is_local:
                holder = network.MACHINES[network.NUMBERS[self.server.address]]
                with open(f"/proc/{holder.pid}/ns/net") as space:
                    same(ctypes.CDLL(None).setns(space.fileno(), CLONE_NEWNET), 0)
            return sharing.ask(self.server, method, path, body, self.token, self.address)

        # Only that thread enters the namespace.
        with ThreadPoolExecutor(1) as pool:
            return pool.submit(inside).result()

    def ask(self, method, path, body=None):
        return self.send(method, "agent/" + path, body)

    def status(self, path, body=None):
        return self.ask("PUT", path, body).status

    def put(self, path, body=None):
        answer = self.ask("PUT", path, body)
        same((path, answer.status, answer.body), (path, 200, b""))

    def get(self, path):
        answer = self.ask("GET", path)
        same((path, answer.status), (path, 200))
        return answer.json()

    def register(self, definition, query=""):
        self.put(REGISTER + query, definition)

    def clean_up(self):
        for name in self.get("services"):
            self.put("service/deregister/" + name)


def local(server, token=MASTER):
    return Caller(server, token=token, is_local=True)


def second_address(server):
    return ("fd99::" if IS_V6 else "10.99.0.") + server.name[1]


def address_seen_by(server):
    """Returns the address from which the test's own namespace calls a server."""
    with socket.create_connection((server.address, 8500)) as link:
        return link.getsockname()[0]


def start(f, count, **settings):
    servers = sharing.start(f, count, **settings)
    for server in servers:
        network.run(*server.prefix, "ip", "link", "add", "name", "docker0", "type", "bridge")
        network.run(*server.prefix, "ip", "link", "set", "docker0", "up")
        network.address_add(BRIDGE, "docker0", server.prefix)
        network.address_add(second_address(server), "eth0", server.prefix)
    return servers


def health(server, service):
    """Returns the status of each check of a service, by the name of its node."""
    return {row["Node"]: row["Status"] for row in get(server, "health/checks/" + service)}


def machines_keep_their_instances(servers):
    s1, s2, _ = servers
    Caller(s1, ELSEWHERE).register(beating("remote"))
    Caller(s1, ELSEWHERE).register(beating("stray", "stray", Address="127.0.0.1"))
    local(s1).register(beating("hosted", "db", Address="192.0.2.9"))
    for server in servers:
        local(server).register(beating("exporter", "exporter", Address=second_address(server)))
        local(server).register(beating("box", "box", Address=CONTAINER))
        local(server).register(beating("named", "named", Address=server.name + ".example.com"))
    for name in "exporter", "box", "named":
        soon(lambda name=name: places(s1, name), [(name, server.name) for server in servers])
    same(places(s1, "db"), [("hosted", NODE)])

    local(s2).put("check/fail/service:box")
    soon(lambda: health(s1, "box"), {"s1": "passing", "s2": "critical", "s3": "passing"})
    local(s2).put("maintenance?enable=true")
    soon(lambda: len(get(s1, "health/service/exporter?passing")), 2)
    local(s2).put("maintenance?enable=false")

    same(sorted(local(s1).get("services")), ["box", "exporter", "hosted", "named"])
    same(sorted(Caller(s2, OTHER).get("services")), ["hosted", "remote@" + ELSEWHERE])
    same(sorted(Caller(s2, OTHER).get("checks")), ["service:hosted", "service:remote@" + ELSEWHERE])
    same(sorted(local(s2).get("checks")), ["service:box", "service:exporter", "service:named"])
    same(local(s2).ask("GET", "health/service/name/web").status, 404)
    same(
        [local(s2).ask("GET", "service/" + name).status for name in ("remote", "hosted")], [404] * 2
    )
    same(local(s2).get("service/remote@" + ELSEWHERE)["Address"], ELSEWHERE)
    for server in servers:
        local(server).clean_up()
    soon(lambda: [places(s1, name) for name in ("box", "exporter", "db")], [[], [], []])
    same((places(s1), places(s1, "stray")), ([("remote", OWN_NODE)], [("stray", "s1")]))

    # On a server's machine, an operator needs the address to reach a shared instance.
    note = (
        f"Note: this command acts on the agent at {s2.host}:8500, which is not on this machine.\n"
    )
    same(s2.cli("maint", "-enable", "-service=remote@" + ELSEWHERE).stderr, note)
    same(statuses(s1)["_service_maintenance:remote"], "critical")
    same(local(s2).status("service/deregister/remote"), 200)
    same(places(s1), [("remote", OWN_NODE)])
    local(s2).put("service/deregister/remote@" + ELSEWHERE)
    same(places(s1), [])


def a_balancer_gives_one_result(servers):
    s1, s2, _ = servers
    callers = [Caller(server, s1.address) for server in servers]
    for caller in callers:
        caller.register(beating("near", "near", Address=s1.address))
        caller.put("check/pass/service:near")
        same(places(s2, "near"), [("near", node_of(s1.address))])
    callers[1].put("service/deregister/near")
    same(places(s2, "near"), [])

    for server, header in zip(servers, (OTHER, OTHER + ", 10.0.0.1", OTHER + ":4711"), strict=True):
        Caller(server, header).register(beating("bare", "bare", Address=""))
        rows = get(s1, "catalog/service/bare")
        same([(row["Node"], row["ServiceAddress"]) for row in rows], [(node_of(OTHER), OTHER)])
    for caller in Caller(s1), Caller(s1, "unknown"):
        caller.register(beating("blank", "blank", Address=""))
        same(caller.get("service/blank")["Address"], "")


def one_id_in_both_tables(servers):
    s1, s2, _ = servers
    own = beating("app", "app", Address=CONTAINER)
    local(s1).register(own)
    for remote, address in (Caller(s1, OTHER), OTHER), (Caller(s1), address_seen_by(s1)):
        remote.register(beating("app", "app", Address=address))
        remote.put("check/warn/service:app")
        soon(lambda: health(s2, "app"), {"s1": "passing", node_of(address): "warning"})
        same(remote.get("service/app")["Address"], address)
        same(remote.get("services")["app"]["Address"], address)
        same(remote.get("checks")["service:app"]["Status"], "warning")
        same(local(s1).get("services")["app"]["Address"], CONTAINER)
        remote.put("service/deregister/app")
        soon(lambda: health(s2, "app"), {"s1": "passing"})
    forwarded = Caller(s1, OTHER)
    forwarded.put("service/deregister/app")
    same(forwarded.status("check/fail/service:app"), 500)
    same(health(s2, "app"), {"s1": "passing"})

    refusal = Caller(s1, OTHER).ask("PUT", REGISTER, {**own, "Address": "127.0.0.1"})
    same(refusal.status, 409)
    contains(refusal.body.decode(), "Choose another ID")

    # The web UI names the node that it means.
    Caller(s2, OTHER).register(beating("app", "app", Address=OTHER))
    for caller, name, named, node in (
        (Caller(s1, ELSEWHERE), "app", "s1", "s1"),
        (local(s1), "app@" + OTHER, NODE, node_of(OTHER)),
    ):
        caller.put(f"service/maintenance/{name}?enable=true&if-node={named}")
        path = "health/checks/app?filter=Type==maintenance"
        soon(lambda path=path: [row["Node"] for row in get(s2, path)], [node])
        caller.put(f"service/maintenance/{name}?enable=false&if-node={named}")

    for _ in range(2):
        same(local(s1).status("service/deregister/app"), 200)
    same(local(s1).status("check/fail/service:app"), 500)
    same(local(s1).ask("GET", "service/app").status, 404)
    soon(lambda: health(s2, "app"), {node_of(OTHER): "passing"})
    Caller(s2, OTHER).put("service/deregister/app")

    local(s1).register(beating("app", "app", Address="192.0.2.9"))
    local(s1).put("check/warn/service:app")
    same(health(s2, "app"), {NODE: "warning"})


def an_instance_changes_sides(server):
    caller, box = local(server), beating("side", "side", Address=CONTAINER, Check=TTL)
    caller.register(box, "?shared=true")
    caller.put("check/pass/service:side")
    caller.put("service/maintenance/side?enable=true&reason=work")
    same(places(server, "side"), [("side", node_of(CONTAINER))])
    caller.register(box, "")
    soon(lambda: places(server, "side"), [("side", server.name)])
    wanted = {"service:side": "passing", "_service_maintenance:side": "critical"}
    soon(lambda: statuses(server, "side"), wanted)
    caller.register(box, "?shared=true")
    soon(lambda: places(server, "side"), [("side", node_of(CONTAINER))])
    caller.register(box)
    caller.put("service/deregister/side")
    soon(lambda: places(server, "side"), [])

    remote = Caller(server, ELSEWHERE)
    for query, node in (
        ("?shared=false", server.name),
        ("", OWN_NODE),
        ("?shared=false", server.name),
    ):
        remote.register(beating("side", "side"), query)
        soon(lambda: places(server, "side"), [("side", node)])
    remote.register(beating("side", "side", Address="127.0.0.1"), "?shared=true")
    remote.put("check/warn/service:side")
    soon(lambda: health(server, "side"), {server.name: "warning"})


def names_are_resolved(servers):
    s1, s2, _ = servers
    one, two = Caller(s1, ELSEWHERE), Caller(s2, OTHER)
    one.register(beating("pod", "pod", Address="one.test"))
    two.register(beating("pod", "pod", Address="two.test"))
    same(places(s1, "pod"), [("pod", node_of(name)) for name in ("one.test", "two.test")])
    one.put("service/deregister/pod")
    same([row["ServiceAddress"] for row in get(s1, "catalog/service/pod")], ["two.test"])

    for name in "box", "one":
        local(s1).register(beating(name, "names", Address=name + ".test"))
    soon(lambda: places(s1, "names"), [("box", "s1"), ("one", NODE)])


def a_pod_keeps_its_name(servers):
    """The pod gets new addresses. The last two register before the name leads to them."""
    s1, s2, s3 = servers
    for address, resolved in (ELSEWHERE, ELSEWHERE), (OTHER, OTHER), (THIRD, OTHER), (OTHER, None):
        Path("/etc/hosts").write_text(HOSTS + (f"{resolved} orders-0.test\n" if resolved else ""))
        Caller(s1, address).register(beating("orders", "orders", Address="orders-0.test"))
        for verb, status in ("fail", "critical"), ("pass", "passing"):
            Caller(s2, address).put(f"check/{verb}/service:orders")
            same(list(health(s3, "orders").values()), [status])
        same(places(s3, "orders"), [("orders", node_of("orders-0.test"))])
    Caller(s3, OTHER).put("service/deregister/orders")
    same(places(s1, "orders"), [])


def sessions_follow_the_caller(server):
    def node_for(caller):
        session = caller.send("PUT", "session/create", TTL).json()["ID"]
        return get(server, "session/info/" + session)[0]["Node"]

    callers = local(server), Caller(server), Caller(server, server.address)
    same([node_for(caller) for caller in callers], [server.name, NODE, NODE])


def three_machines(f):
    """each server is the agent of its own machine, and all serve other machines alike"""
    servers = start(f, 3)
    machines_keep_their_instances(servers)
    a_balancer_gives_one_result(servers)
    one_id_in_both_tables(servers)
    an_instance_changes_sides(servers[1])
    names_are_resolved(servers)
    a_pod_keeps_its_name(servers)
    sessions_follow_the_caller(servers[0])


def all_calls_work(caller, definition):
    name = definition["ID"]
    caller.register(definition)
    caller.put("check/warn/service:" + name)
    caller.put("check/register", {**TTL, "Name": "extra", "ServiceID": name})
    caller.put("check/deregister/extra")
    for value in "true", "false":
        caller.put(f"service/maintenance/{name}?enable={value}")


def two_teams(f):
    """no token hides or blocks the ID of another, whichever has it first"""
    (server,) = servers = start(f, 1, **acls.settings())
    a, b = (
        sharing.token_with(servers, name, f'service "{name}" {{ policy = "write" }}')["SecretID"]
        for name in "ab"
    )
    pairs = {
        "apart": (Caller(server, ELSEWHERE, a), Caller(server, OTHER, b)),
        "nat": (Caller(server, DIRECT, a), Caller(server, DIRECT, b)),
        "beside": (local(server, a), Caller(server, OTHER, b)),
        "local": (local(server, a), local(server, b)),
    }
    for name, (team_a, team_b) in pairs.items():
        unshared = beating(name, "a", Address="127.0.0.1")
        shared = beating(name, "b", Address="192.0.2.7")
        for order in 1, -1:
            for caller, definition in [(team_a, unshared), (team_b, shared)][::order]:
                caller.register(definition)
            all_calls_work(team_b, shared)
            soon(lambda: health(server, "a"), {"s1": "passing"})
            all_calls_work(team_a, unshared)
            same(health(server, "b"), {NODE: "warning"})
            same(team_a.get("service/" + name)["Service"], "a")
            if not team_b.is_local:
                same(team_b.get("service/" + name)["Service"], "b")
                same(team_b.get("services")[name]["Service"], "b")

            team_a.put("service/deregister/" + name)
            team_b.put("check/pass/service:" + name)
            assert team_a.status("service/deregister/" + name) != 200
            team_b.put("service/deregister/" + name)
            soon(lambda: places(server, "a") + places(server, "b"), [])


def origin_forget(server, name):
    """Make the file of a service look like one of 19.1.0."""
    for file in Path(server.data).rglob("services/*"):
        saved = json.loads(file.read_text()) if file.is_file() else {}
        if saved and saved["Service"]["ID"] == name:
            file.write_text(json.dumps({key: saved[key] for key in ("Token", "Service", "Source")}))


def handover(f):
    """what local programs have registered for their machine never moves to the cluster"""
    (server,) = start(f, 1, shared=False)
    for name in "box", "old-box":
        local(server).register(beating(name, Address=CONTAINER))
    for name in "hosted", "old-hosted":
        local(server).register(beating(name, Address="192.0.2.9"))
    local(server).register(beating("second", Address=second_address(server)))
    local(server).register(beating("kept"), "?shared=false")
    local(server).register(beating("given", Address=CONTAINER), "?shared=true")
    Caller(server, server.address).register(beating("near", Address=server.address))
    for name in "old-box", "old-hosted":
        origin_forget(server, name)
    restart_daemon(server, "healthd", signal.SIGKILL)

    wait_for("the reload", lambda: sharing.switch(server, True) is None)
    wanted = [(name, "s1") for name in ("box", "old-box", "second", "kept")]
    wanted += [(name, NODE) for name in ("hosted", "old-hosted")]
    wanted += [("near", node_of(server.address)), ("given", node_of(CONTAINER))]
    soon(lambda: places(server), sorted(wanted))

    # A pass takes the services in the order of their IDs, so this one marks its end.
    def pass_through(name):
        sharing.put(server, "agent/" + REGISTER, beating(name, "mark", Check={"AliasService": "x"}))
        sharing.put(server, "agent/check/deregister/service:" + name)
        soon(lambda: (name, OWN_NODE) in places(server, "mark"), True)

    pass_through("z1")
    network.run(*server.prefix, "ip", "link", "delete", "docker0")
    restart_daemon(server, "healthd", signal.SIGKILL)
    wait_for("healthd", lambda: get(server, "agent/services"))
    pass_through("z2")
    same(places(server), sorted(wanted))


def run(case, net, first):
    with Federation(net, first) as f, logs_on_failure(f):
        case(f)


def main():
    cases = three_machines, two_teams, handover
    cases = [case for case in cases if " ".join(sys.argv[1:]) in case.__doc__]
    network.private()
    with Tap() as tap, tempfile.NamedTemporaryFile("w") as hosts, CasePool(len(cases)) as pool:
        if not network.is_private():
            tap.skip("the callers of shared services", network.can_unshare())
            return
        Path(hosts.name).write_text(HOSTS)
        Path(hosts.name).chmod(0o644)
        network.run("mount", "--bind", hosts.name, "/etc/hosts")
        net = network.Routed(MACHINES * len(cases))
        runs = [pool.submit(run, case, net, 1 + MACHINES * n) for n, case in enumerate(cases)]
        for case, one in zip(cases, runs, strict=True):
            tap.test(case.__doc__, one.result)


if __name__ == "__main__":
    main()
