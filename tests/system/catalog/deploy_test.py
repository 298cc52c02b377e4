#!/usr/bin/env python3
"""`proconsul deploy`: docs/use/deploy.md."""

import contextlib
import functools
import re
import shlex
import signal
import subprocess
import threading
from pathlib import Path

from harness import acls, conditions, sharing
from harness.acls import MASTER, manage
from harness.background import Loop
from harness.cases import need_one_machine, run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.deployments import (
    BLOCKED,
    CHECKS_FAILED,
    COMMAND_FAILED,
    DEPLOYED,
    ERROR,
    NO_TURN,
    QUICK,
    UNFINISHED,
    Machine,
    in_traffic,
    marks,
)
from harness.programs import OURS, ROOT, need_real, run
from harness.settling import settle
from harness.waits import soon, wait_for

GUIDE = Path(ROOT, "docs/use/deploy.md").read_text()
LEFT_OUT = "deployment-left-out"
ALONE = *QUICK, "-min-instances=0"
BEATS = {"TTL": "1h", "Status": "passing"}


def register(agent, name, service="orders", **fields):
    body = {"ID": name, "Name": service, "Port": 80, "Check": BEATS, **fields}
    agent.call("PUT", "agent/service/register", body)


def beat(agent, name, word="pass"):
    agent.call("PUT", f"agent/check/{word}/service:{name}?note=said-{word}")


@contextlib.contextmanager
def lone_machine(f, **settings):
    """Yields a server, and a machine whose command does nothing."""
    need_one_machine()
    server = lone_server(f, **settings)
    with Machine(server) as machine:
        machine.restart = lambda: True
        yield server, machine


def all_deploy(machines, *flags, token):
    runs = [machine.deploy(*QUICK, *flags, token=token) for machine in machines]
    return sorted(runs, key=lambda one: one.wait())


def takes_one_machine(server, machines, token):
    for machine in machines:
        machine.restart = functools.partial(machine.stop_and_start, is_broken=True)
    *blocked, failed = all_deploy(machines, "-timeout=6s", token=token)
    (broken,) = (machine for machine in machines if machine.is_broken)
    cure = f"maint -disable -node={broken.agent.name} -service={broken.id}"
    same(failed.ends(CHECKS_FAILED, cure)["Result"], "checks-failed")
    for one in blocked:
        same(one.ends(BLOCKED, cure)["Result"], "blocked")
    same(marks(server), {broken.id: f"(deploy) on {broken.agent.name}"})
    text = f"A deployment has left .*: {broken.id} of the service orders on node .*"
    conditions.until(server, LEFT_OUT, text, token=MASTER)
    told = server.cli("why", f"-token={MASTER}", "orders").stdout
    contains(" ".join(told.split()), "a deployment has taken it out of traffic")
    contains(told, cure)


def takes_turns(f):
    """three machines take turns under the guide's policy, and a bad version takes one"""
    need_one_machine()
    settings = acls.settings()
    server = f.server("ours", "s1", "dc1", **settings)
    agents = [server, *(f.client("ours", name, "dc1", **settings) for name in ("c1", "c2"))]
    settle(*agents, token=MASTER)
    (rules,) = re.findall(r"(?s)```hcl\n(.*?)```", GUIDE)
    token = acls.token_with_rules(server, "deploy", rules)["SecretID"]
    reader = acls.token_with_rules(server, "reader", rules.replace("write", "read"))["SecretID"]

    def two_serve():
        assert len(in_traffic(server)) >= 2

    with contextlib.ExitStack() as stack:
        machines = [stack.enter_context(Machine(agent)) for agent in agents]
        for machine in machines:
            machine.start()
        soon(lambda: len(in_traffic(server)), 3)
        machines[1].deploy(token=reader).ends(ERROR, "403")
        with Loop("the count", two_serve, rest=0.2):
            for one in all_deploy(machines, token=token):
                same(one.ends(DEPLOYED)["Result"], "deployed")
            same([machine.restarts for machine in machines], [1, 1, 1])
            takes_one_machine(server, machines, token)
            (broken,) = (machine for machine in machines if machine.is_broken)
            broken.restart = broken.stop_and_start
            broken.deploy(*QUICK, token=token).ends(DEPLOYED)
        same(len(in_traffic(server)), 3)
    conditions.until(server, LEFT_OUT, token=MASTER)
    same([marks(server), manage(server, "GET", "session/list")], [{}, []])
    same(server.get("/v1/" + acls.with_token("kv/?keys", MASTER)), [])


def refuses(f):
    """it refuses at once what cannot work, and changes nothing"""
    with lone_machine(f) as (server, machine):
        machine.deploy().ends(ERROR, "has no instance of the service orders on this machine")
        register(server, "a")
        same(machine.deploy().ends(NO_TURN, "would have 0 instances")["Result"], "no-turn")
        machine.deploy("-id=").ends(ERROR, "-id needs a value")
        machine.deploy("-id=b").ends(ERROR, "has no instance b of")
        machine.deploy(*ALONE, command=["/none"]).ends(ERROR, "Could not run /none")
        register(server, "b", Check=None)
        machine.deploy("-id=b").ends(ERROR, "has no check of its own", "-fixed-wait")
        same([machine.restarts, marks(server)], [0, {}])
        done = machine.deploy(*QUICK, "-id=b", "-fixed-wait=1s").ends(DEPLOYED)
        same([one["ID"] for one in done["Instances"]], ["b"])
    contains(run(OURS, "help", "deploy"), "# Deploy a service")
    contains(run(OURS, "help", "proconsul-deploy"), "EXIT STATUS")


def counts_again(f):
    """if the others fail while it waits for callers, it gives the turn back and waits again"""
    with lone_machine(f) as (server, machine):
        register(server, "a")
        register(server, "b", Port=81)
        url = f"http://{server.host}:8500/v1/health/service/orders"
        read = functools.partial(run, "curl", "-sfg", "--noproxy", "*", "-A", "poller", url)
        read()
        waiting = machine.deploy("-id=a", "-drain=1h", "-grace=0s")
        waiting.wait_for("(poller)")
        beat(server, "b", "fail")
        soon(lambda: in_traffic(server), [])
        with Loop("both readers", lambda: [read(), in_traffic(server)], 0.2):
            waiting.wait_for("Waiting: The service orders would have 0 instances")
            same([machine.restarts, marks(server)], [0, {}])
            same(server.call("GET", "session/list"), [])
            with Loop("heartbeats", lambda: [beat(server, name) for name in "ab"], 0.2):
                waiting.ends(DEPLOYED, "the turn is given back")
        same([machine.restarts, marks(server)], [1, {}])


def keeps_promises(f):
    """an operator's mark passes to a new ID, and a lost output is no exit status 1"""
    with lone_machine(f) as (server, machine):
        register(server, "old")
        server.cli("maint", "-enable", "-node=" + server.name, "-service=old", "-reason=leaks")

        def restart():
            server.call("PUT", "agent/service/deregister/old")
            register(server, "new", Check=None)

        machine.restart = restart
        done = machine.deploy(*QUICK, "-fixed-wait=0s").ends(DEPLOYED, "new replaces old")
        same([(one["ID"], one["OutOfTraffic"]) for one in done["Instances"]], [("new", True)])
        same([marks(server)["new"], in_traffic(server)], ["leaks", []])

        words = [OURS, "deploy", f"-http-addr={server.host}:8500", "-service=orders", *QUICK]
        with open("/dev/full", "w") as full:
            for form in "pretty", "json":
                flags = f"-format={form}", "-fixed-wait=0s"
                command = [*words, *flags, "--", "true"]
                done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, check=True)
                contains(done.stderr.decode(), "Warning: write error")


def needs_new_results(f):
    """an old heartbeat does not count, a failure is printed, and the given line cures"""
    with lone_machine(f) as (server, machine):
        register(server, "a")
        beat(server, "a")
        machine.deploy(*ALONE, "-timeout=1s").ends(CHECKS_FAILED, "no heartbeat since the command")
        beat(server, "a", "fail")
        machine.restart = lambda: False
        failed = machine.deploy(*QUICK)
        same(failed.ends(COMMAND_FAILED, "exit status 22")["Instances"][0]["OutOfTraffic"], True)
        contains(failed.progress, "said-fail")

        machine.restart = lambda: server.call("PUT", "agent/service/deregister/a")
        failed = machine.deploy(*QUICK, "-timeout=1s")
        failed.ends(CHECKS_FAILED, "The instance a has not registered again")
        contains(server.cli("why", "orders").stdout, "it has not registered again")
        (line,) = re.findall(r"with: proconsul (.*)", failed.progress)
        same(server.cli(*shlex.split(line)).returncode, 0)
        same(marks(server), {})

        register(server, "a")
        server.call("PUT", "agent/service/maintenance/a?enable=true")
        soon(lambda: "_service_maintenance:a" in sharing.statuses(server, "orders"), True)
        contains(server.cli(*shlex.split(line)).stdout, "stays out of traffic, because it is in")


def sees_through_thresholds(f):
    """a failure that a threshold hides from the catalog keeps the instance out"""
    with lone_machine(f) as (server, machine):
        machine.deregister = machine.register = lambda: None
        machine.start()
        url = f"http://{server.host}:8080/"
        check = {"HTTP": url, "Interval": "1s", "FailuresBeforeCritical": 1000}
        register(server, machine.id, Check=check)
        soon(lambda: in_traffic(server), [machine.id])
        machine.restart = functools.partial(machine.stop_and_start, is_broken=True)
        failing = machine.deploy(*ALONE)
        failing.wait_for(f"The check service:{machine.id} is critical")
        failing.process.terminate()
        failing.ends(UNFINISHED, "stays out of traffic")
        same(sharing.statuses(server, "orders")[f"service:{machine.id}"], "passing")
        (result,) = server.call("GET", "internal/check-results?service=orders")["Results"]
        contains(result["Output"], "no database")


def follows_ids(f):
    """a new ID, two services, a sidecar and an operator's mark"""
    with lone_machine(f, connect={"enabled": True}) as (server, machine):
        register(server, "old")
        register(server, "held", Port=81)
        register(server, "m", "mail", Connect={"SidecarService": {"Check": BEATS}})
        server.cli("maint", "-enable", "-node=" + server.name, "-service=held", "-reason=leaks")

        def restart():
            same(server.call("GET", "health/connect/mail?passing"), [])
            server.call("PUT", "agent/service/deregister/old")
            register(server, "new", Port=82)
            beat(server, "m-sidecar-proxy", "fail")

        machine.restart = restart
        running = machine.deploy(*ALONE, "-service=mail")
        running.wait_for("service:m has had no heartbeat")
        beat(server, "m")
        running.wait_for("service:m-sidecar-proxy is critical")
        beat(server, "m-sidecar-proxy")
        with Loop("heartbeats", lambda: [beat(server, name) for name in ("new", "held")], 0.2):
            running.ends(DEPLOYED, '"old" on node', "is gone", "an operator has taken it out")
        same([marks(server), in_traffic(server)], [{"held": "leaks"}, ["new"]])
        same(len(server.call("GET", "health/connect/mail?passing")), 1)


def awaits_callers(f):
    """it waits for a reader, a watcher and DNS, and names those that are late"""
    with lone_machine(f, dns_config={"service_ttl": {"ord*": "1h"}}) as (server, machine):
        register(server, "a")

        def read(query=""):
            url = f"http://{server.host}:8500/v1/health/service/orders{query}"
            run("curl", "-sfg", "--noproxy", "*", "-A", "watcher" if query else "poller", url)

        read()
        read("?index=1")
        waiting = machine.deploy("-min-instances=0", "-drain=1h")
        for name in "(poller)", "(watcher)", "caches of DNS, with a TTL of 1h":
            waiting.wait_for(name)
        read()
        wait_for("the poller has let go", lambda: "poller" not in waiting.progress.splitlines()[-1])
        waiting.process.send_signal(signal.SIGINT)
        waiting.ends(ERROR, "is back in traffic")
        same([machine.restarts, marks(server)], [0, {}])

        with Loop("heartbeats", lambda: beat(server, "a"), 0.2):
            late = machine.deploy(*ALONE).ends(DEPLOYED, "may still call")["Late"]
        contains(late, "caches of DNS")


def survives_kills(f):
    """a kill leaves the instance out, and the command running"""
    with lone_machine(f) as (server, machine):
        register(server, "a")
        may_end, note = threading.Event(), Path(f.folder, "ended")
        machine.restart = may_end.wait
        script = f"curl -sg --noproxy '*' http://{server.host}:8081/; touch {note}"
        killed = machine.deploy(*ALONE, command=["sh", "-c", script])
        soon(lambda: machine.restarts, 1)
        machine.deploy("-wait=0s").ends(NO_TURN, "Another run is deploying orders on this machine")
        killed.process.kill()
        killed.wait()
        may_end.set()
        wait_for("the end of the command", note.exists)
        # The seeded test waits for the session to expire.
        for session in server.call("GET", "session/list"):
            server.call("PUT", "session/destroy/" + session["ID"])
        conditions.until(server, LEFT_OUT, ".*: a of the service orders on node .*")
        with Loop("heartbeats", lambda: beat(server, "a"), 0.2):
            machine.deploy(*QUICK).ends(DEPLOYED)
        same(in_traffic(server), ["a"])


def deploys_shared(f):
    """a shared instance is found by its address, beside a replica with its ID"""
    need_one_machine()
    (server,) = sharing.start(f, 1)
    client = f.client("ours", "c1", "dc1")
    settle(server, client)
    sharing.register(server, sharing.beating("orders-8080", "orders"))
    with Machine(server, address=sharing.new_address()) as machine:
        machine.id = "orders-8080"
        machine.put = functools.partial(sharing.put, server, caller=machine.address)
        machine.start()
        soon(lambda: len(in_traffic(server)), 2)
        machine.restart = functools.partial(machine.stop_and_start, is_broken=True)
        failing = machine.deploy(*QUICK)
        failing.wait_for("is critical")
        failing.process.terminate()
        failing.ends(UNFINISHED, f"orders-8080@{machine.address} stays out")
        same(list(marks(server).values()), [f"(deploy) on {machine.address}"])
        machine.restart = machine.stop
        machine.deploy(*QUICK, "-timeout=1s").ends(CHECKS_FAILED, "has not registered again")
        machine.restart, machine.agent = machine.start, client
        machine.deploy(*QUICK).ends(DEPLOYED)
        same([len(in_traffic(server)), marks(server)], [2, {}])

        machine.restart = lambda: True
        far = machine.deploy(*QUICK, f"-id=orders-8080@{sharing.ELSEWHERE}")
        far.wait_for("has had no heartbeat")
        sharing.put(server, "agent/check/pass/service:orders-8080")
        far.ends(DEPLOYED)


def uses_consul(f):
    """at an agent of Consul it needs a fixed wait, and uses maintenance mode"""
    need_real()
    need_one_machine()
    server = f.server("real", "s1", "dc1")
    server.settle()
    with Machine(server) as machine:
        machine.start()
        soon(lambda: in_traffic(server), [machine.id])
        machine.deploy(*ALONE).ends(ERROR, "runs Consul", "-fixed-wait")
        machine.restart = lambda: in_traffic(server) == []
        machine.deploy(*ALONE, "-fixed-wait=1s").ends(DEPLOYED, "unknown callers")
        same(in_traffic(server), [machine.id])


run_cases(
    takes_turns,
    refuses,
    counts_again,
    keeps_promises,
    needs_new_results,
    sees_through_thresholds,
    follows_ids,
    awaits_callers,
    survives_kills,
    deploys_shared,
    uses_consul,
)
