#!/usr/bin/env python3
"""No call fails while `proconsul deploy` restarts five instances from all machines at once.

usage: deploy_load_test.py [ROUNDS] [WORDS]

ROUNDS is 20 by default, and Spring Cloud gets a tenth of them. The failures of plain restarts
and the times are printed as comments."""

import contextlib
import http.client
import json
import random
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

from harness import network
from harness.background import Loop
from harness.cases import run_cases
from harness.deployments import DEPLOYED, PORT, SERVICE, Machine, in_traffic
from harness.lookups import kind_of, lookup
from harness.programs import OURS, ROOT, consul_template, tool
from harness.settling import settle
from harness.spring import QUICK, classpath
from harness.waits import soon, wait_for

MACHINES, PLAIN_ROUNDS = 5, 2
DNS_TTL, START_TIME = 2, 1  # seconds; the second is how long the application is down
PROXY_PORT = 8000
PAGE = Path(ROOT, "docs/use/consul-template.md").read_text()


def fetch(address, port, path="/"):
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=30)) as link:
        link.request("GET", path)
        answer = link.getresponse()
        body = answer.read()
    assert answer.status == 200, f"{address}: {answer.status}"
    return body.decode()


def by_catalog(agent):
    """Returns a caller that asks before each call, and trusts only the second check of a row."""

    def call():
        rows = json.loads(fetch(agent.address, 8500, f"/v1/catalog/service/{SERVICE}"))
        path = f"/v1/health/service/{SERVICE}?dc={rows[0]['Datacenter']}&token="
        rows = json.loads(fetch(agent.address, 8500, path))
        found = [row["Service"] for row in rows if row["Checks"][1]["Status"] == "passing"]
        one = random.choice(found)
        fetch(one["Address"], one["Port"])

    return call


def by_dns(agent):
    """Returns a caller that keeps each answer for its TTL."""
    kept = {"until": 0.0}

    def call():
        if (now := time.monotonic()) >= kept["until"]:
            addresses = lookup(agent, SERVICE, kind_of(agent.address))[1]
            kept.update(addresses=addresses, until=now + DNS_TTL)
        fetch(random.choice(kept["addresses"]), PORT)

    return call


def launch(stack, folder, name, words):
    log = stack.enter_context((folder / f"{name}.out").open("w"))
    process = stack.enter_context(subprocess.Popen(words, cwd=folder, stdout=log, stderr=log))
    stack.callback(process.terminate)


def by_nginx(stack, folder, agent):
    """Start the manual's nginx. It repeats no request, since that would hide failures."""
    template, settings = re.findall(r"(?s)```nginx\n(.*?)```", PAGE)
    (folder / "web.ctmpl").write_text(template.replace('service "web"', f'service "{SERVICE}"'))
    settings = settings.replace("127.0.0.1:8000;", f"{agent.host}:8000; proxy_next_upstream off;")
    (folder / "nginx.conf").write_text("daemon off;\n" + settings)
    nginx = [f"{NGINX}/usr/sbin/nginx", "-p", ".", "-c", "nginx.conf", "-e", "nginx.log"]
    render = [TEMPLATE, f"-consul-addr={agent.host}:8500", "-kill-signal=SIGTERM", "-template"]
    subprocess.run([*render, "web.ctmpl:web.conf", "-once"], cwd=folder, check=True)
    launch(stack, folder, "nginx", nginx)
    wait_for("nginx", lambda: fetch(agent.address, PROXY_PORT))
    launch(stack, folder, "template", [*render, f"web.ctmpl:web.conf:{' '.join(nginx)} -s reload"])
    return lambda: fetch(agent.address, PROXY_PORT)


def by_spring(stack, folder, agent):
    """Start an application that chooses instances with the load balancer of Spring Cloud."""
    discovery = {"register": False, "query-passing": True}
    settings = {
        "server": {"address": agent.address, "port": PROXY_PORT},
        "spring.application.name": "shop",
        "spring.config.import": "consul:",
        "spring.cloud.consul": {"host": agent.host, "discovery": discovery},
    }
    (folder / "application.yml").write_text(json.dumps(settings))
    classes = classpath(JARS, Path(OURS).parent / "today/spring")
    flags = [*QUICK, f"-Djava.io.tmpdir={folder}", "-cp", classes]
    launch(stack, folder, "shop", ["java", *flags, "shop.Shop"])

    def call():
        fetch(fetch(agent.address, PROXY_PORT, f"/choice/{SERVICE}"), PORT)
        return True

    wait_for("the first call", call, 300, 1)
    return call


def restart(machine):
    machine.stop()
    time.sleep(START_TIME)
    machine.start()


def machines_start(f, stack, server_count):
    """Returns the agent of the callers, and the machines."""
    settings = {"dns_config": {"service_ttl": {"*": f"{DNS_TTL}s"}}}
    names = [f"s{n + 1}" for n in range(server_count)]
    servers = [f.server("ours", name, "dc1", server_count, **settings) for name in names]
    clients = [f.client("ours", f"c{n}", "dc1", **settings) for n in range(MACHINES + 1)]
    settle(*servers, *clients)
    machines = [stack.enter_context(Machine(agent, "2s")) for agent in clients[1:]]
    for machine in machines:
        machine.restart = lambda machine=machine: restart(machine)
        machine.start()
    soon(lambda: len(in_traffic(servers[0])), MACHINES)
    return clients[0], machines


def under_calls(title, callers, work):
    """Do the work under steady calls, print their numbers, and return the failures."""
    loops = [Loop(name, call, rest=0.1) for name, call in callers.items()]
    try:
        work()
    finally:
        for loop in loops:
            loop.end()
    for loop in loops:
        print(f"# {title}: {len(loop.failures)} of {loop.count} calls {loop.name} failed")
    return [failure for loop in loops for failure in loop.failures]


def compare(agent, machines, callers, rounds):
    times = []

    def restart_plainly():
        for machine in machines * PLAIN_ROUNDS:
            restart(machine)
            soon(lambda: len(in_traffic(machine.agent)), MACHINES)  # noqa: B023

    def deploy():
        for _ in range(rounds):
            begun = time.monotonic()
            for one in [machine.deploy() for machine in machines]:
                if late := one.ends(DEPLOYED)["Late"]:
                    print(f"# late: {late}")
            times.append(time.monotonic() - begun)
            print(f"# round {len(times)} took {times[-1]:.0f} s", flush=True)

    def is_covered():
        return not agent.call("GET", "operator/readers?service=none")["Coverage"]["Uncovered"]

    under_calls(f"{PLAIN_ROUNDS} rounds of plain restarts", callers, restart_plainly)
    wait_for("agents that know their readers", is_covered, 400, 5)
    failures = under_calls(f"{rounds} rounds of deploy", callers, deploy)
    print(f"# the median round took {statistics.median(times):.0f} s", flush=True)
    assert not failures, "\n".join(failures[:10])
    assert [one.restarts for one in machines] == [rounds] * MACHINES


def three_callers(f):
    """callers that ask the catalog, DNS, and nginx with consul-template"""
    with contextlib.ExitStack() as stack:
        agent, machines = machines_start(f, stack, 3)
        callers = {
            "by the catalog": by_catalog(agent),
            "by DNS": by_dns(agent),
            "through nginx": by_nginx(stack, Path(f.folder), agent),
        }
        compare(agent, machines, callers, ROUNDS)


def spring(f):
    """a caller with Spring Cloud"""
    with contextlib.ExitStack() as stack:
        agent, machines = machines_start(f, stack, 1)
        callers = {"by Spring Cloud": by_spring(stack, Path(f.folder), agent)}
        compare(agent, machines, callers, max(ROUNDS // 10, 1))


NGINX, JARS = tool("nginx"), tool("spring")
TEMPLATE = consul_template(str(tool("consul-template")))
network.private()
sys.argv[1:] = " ".join(sys.argv[1:]).split()
ROUNDS = int(sys.argv.pop(1)) if sys.argv[1:] and sys.argv[1].isdigit() else 20
run_cases(three_callers, spring)
