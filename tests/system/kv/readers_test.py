#!/usr/bin/env python3
"""`proconsul readers` agrees with the logs of real programs, while some are frozen or killed.

Three secured servers stand behind nginx, as in docs/use/load-balancer.md. A Python application,
Spring and consul-template read through it, each from a machine of its own. Another Spring, which is
the canary, and another consul-template read through the client agents of their machines.
"""

import contextlib
import json
import os
import re
import signal
import subprocess

from harness import acls, network
from harness.balanced_cluster import (
    HOME,
    PORTS,
    BalancedCluster,
    prepare,
    python_start,
    servers_start,
    spring_start,
)
from harness.balancer import SPRING, blocks_of
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.programs import consul_template
from harness.settling import settle
from harness.setups import OURS, fetch, tool_or_skip, wait_for
from harness.tap import Tap
from harness.waits import soon

KEY = "config/shop/greeting"
MACHINES = {"canary": 4, "near-template": 5, "shop": 6, "far-template": 7, "myapp": 8}
SPRINGS, TEMPLATES = ("shop", "canary"), ("far-template", "near-template")
WATCHERS = (*SPRINGS, *TEMPLATES)
CLIENTS = {"c1": "canary", "c2": "near-template"}
SETTINGS = """
spring.cloud.consul.config.watch: {wait-time: 2, delay: 100}
logging.level.org.springframework.cloud.consul.config: TRACE
"""
TEMPLATE = f'{{{{ key "{KEY}" }}}}:{{{{ range service "myapp" }}}}{{{{ .Address }}}}{{{{ end }}}}'
# The lines in which a program logs an index that it was sent.
LOGGED = re.compile(rf"Context config/shop/ has new index (\d+)|GET /v1/kv/{KEY}\?index=(\d+)")


class ReadCluster(BalancedCluster):
    def __init__(self, net):
        super().__init__(net, 1, is_secured=True, is_shared=True)
        self.net, self.clients = net, {}

    def servers(self):
        return [one for one in super().servers() if one.name not in CLIENTS]

    def address(self, name):
        return self.net.address(MACHINES[name])

    def variables(self, host, token):
        files = {"CONSUL_CACERT": self.ca, "CONSUL_CLIENT_CERT": self.cert}
        files |= {"CONSUL_CLIENT_KEY": self.key}
        return files | {"CONSUL_HTTP_ADDR": f"https://{host}:8501", "CONSUL_HTTP_TOKEN": token}

    def run(self, script, status=(0,)):
        """Returns the output of commands, which call through nginx as a pipeline would."""
        variables = self.variables(HOME, acls.MASTER)
        variables["PATH"] = f"{OURS.parent}:{os.environ['PATH']}"
        command = ["sh", "-ec", script]
        done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        assert done.returncode in status, f"{script}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def write(self, value):
        """Change the key, and return its new index."""
        self.run(f"proconsul kv put {KEY} {value}")
        return acls.manage(self.servers()[0], "GET", "kv/" + KEY)[0]["ModifyIndex"]

    def rows(self, flags="-key=" + KEY, status=(0,), are_watchers=True):
        """Returns the sorted program, verdict and index of each row that is not the test's own."""
        found = json.loads(self.run("proconsul readers -format=json " + flags, status))
        names = {self.address(name): name for name in MACHINES} | CLIENTS
        return sorted(
            (names[row["Claimed"] or row["Agent"]], row["Verdict"], row["Index"])
            for row in found["Readers"]
            if row["Watcher"] == are_watchers and (row["Claimed"] or row["Address"]) != HOME
        )

    def logged(self, name):
        found = LOGGED.findall((self.folder / f"{name}.log").read_text(errors="replace"))
        return [int(spring or template) for spring, template in found]

    def uses(self, name):
        if name in TEMPLATES:
            path = self.folder / f"{name}.out"
            return path.read_text().split(":")[0] if path.exists() else None
        return fetch(f"http://{self.address(name)}:{PORTS['shop']}/property/greeting")[1]

    def signal(self, number, *names):
        for name in names:
            os.killpg(self.programs[name].pid, number)


def arrives(site, value, names=WATCHERS, flags=""):
    """Write a value. Once the wait is over, the table and the programs' logs must have it."""
    index = site.write(value)
    rows = site.rows(f"-key={KEY} -wait=3m -min-watchers={len(names)} {flags}")
    same(rows, sorted((name, "newest", index) for name in names))
    for name in names:
        soon(lambda name=name: (site.logged(name)[-1:], site.uses(name)), ([index], value))
    return index


def starts(site):
    """all programs start, and read the key"""
    servers_start(site)
    for name in CLIENTS:
        settings = site.security() | {"addresses": {"https": "127.0.0.1"}}
        site.clients[name] = site.f.client("ours", name, "dc1", **settings)
    settle(*site.f.agents, token=acls.MASTER)
    site.write("hello")
    prefixes = {name: site.net.prefix(number) for name, number in MACHINES.items()}
    python_start(site, prefix=prefixes["myapp"], address=site.address("myapp"))
    (site.folder / "greeting.ctmpl").write_text(TEMPLATE)
    for name, host in zip(TEMPLATES, (HOME, "127.0.0.1"), strict=True):
        words = ["-log-level=trace", f"-template=greeting.ctmpl:{name}.out"]
        site.launch(name, [*prefixes[name], PROGRAM, *words], **site.variables(host, site.token))
    canary = ["--spring.cloud.consul.host=127.0.0.1", "--spring.profiles.active=canary"]
    # Each start writes the files that both read, so one starts after the other.
    for name, arguments in zip(SPRINGS, ([], canary), strict=True):
        spring_start(site, name, prefixes[name], SPRING + SETTINGS, arguments)
        wait_for(name, lambda name=name: site.uses(name) == "hello")


def all_are_sent(site):
    """-wait ends when all four watchers were sent a change, whose index they log"""
    arrives(site, "one")


def single_read(site):
    """a program that reads once is listed with its index, and is not waited for"""
    index, value = site.get(f"http://{site.address('myapp')}:{PORTS['myapp']}/key/{KEY}")
    same(value, "one")
    assert ("myapp", "newest", index) in site.rows(are_watchers=False)
    arrives(site, "two")
    assert ("myapp", "behind", index) in site.rows(are_watchers=False)


def service(site):
    """the watchers of a service are sent the loss of its instance"""
    files = [site.folder / f"{name}.out" for name in TEMPLATES]
    soon(lambda: [file.read_text() for file in files], ["two:" + site.address("myapp")] * 2)
    site.programs["myapp"].terminate()
    site.programs["myapp"].wait()
    rows = site.rows("-service=myapp -wait=3m -min-watchers=2")
    same([row[:2] for row in rows], [(name, "newest") for name in TEMPLATES])
    soon(lambda: [file.read_text() for file in files], ["two:"] * 2)


def canary(site):
    """the recipe for a canary changes only the canary, and then all"""
    # A shorter wait does not outlast a row that is wrongly kept for a watcher.
    blocks = blocks_of("A canary for a setting")
    trial, promotion = (block.replace("-wait=5m", "-wait=1m") for block in blocks)
    site.run(trial)
    soon(lambda: site.uses("canary"), "good day")
    same([site.uses(name) for name in ("shop", *TEMPLATES)], ["two"] * 3)
    site.run(promotion)
    soon(lambda: [site.uses(name) for name in WATCHERS], ["good day"] * 4)
    arrives(site, "three")


def frozen_programs(site):
    """frozen programs fail the wait for one write, and are then behind with the index they log"""
    frozen = ("far-template", "shop", "canary")
    site.signal(signal.SIGSTOP, *frozen)
    site.write("four")  # may still fit into their sockets
    soon(lambda: site.uses("near-template"), "four")
    rows = site.rows(f"-key={KEY} -wait=4s", status=(2, 3))
    same([name for name, verdict, _ in rows if verdict == "newest"], ["near-template"])
    index = site.write("five")
    rows = site.rows(f"-key={KEY} -wait=20s", status=(2,))
    verdicts = [(name, "behind" if name in frozen else "newest") for name in sorted(WATCHERS)]
    same([row[:2] for row in rows], verdicts)
    site.signal(signal.SIGCONT, *frozen)
    for name, _, sent in rows:
        soon(lambda name=name: site.logged(name)[-1], index)
        before = [one for one in site.logged(name) if one < index]
        same((name, sent), (name, before[-1] if name in frozen else index))
    arrives(site, "six")


def frozen_agent(site):
    """a frozen client agent is named, and fails the wait unless that is accepted"""
    site.clients["c2"].pause()
    arrives(site, "seven", (*SPRINGS, "far-template"), "-max-uncovered=1")
    same(site.uses("near-template"), "six")
    shown = site.run(f"proconsul readers -key={KEY} -wait=5s", status=(3,))
    contains(shown.split("Not covered:")[1], ": c2\n")
    site.clients["c2"].resume()
    arrives(site, "eight")


def killed_server(site):
    """each watcher has one row after the leader is killed"""
    site.settle().kill()
    site.settle()
    arrives(site, "nine", flags="-max-uncovered=1")


def killed_programs(site):
    """killed programs are no longer waited for"""
    site.signal(signal.SIGKILL, "far-template", "near-template")
    arrives(site, "ten", SPRINGS, "-max-uncovered=1")


def deletion(site):
    """Spring confirms a deletion, although it ignores the index of a 404"""
    site.run("proconsul kv delete -recurse config/shop/")
    rows = site.rows(f"-key={KEY} -wait=1m -min-watchers=2 -max-uncovered=1")
    same([row[:2] for row in rows], [(name, "newest") for name in sorted(SPRINGS)])


def main():
    steps = [starts, all_are_sent, single_read, service, canary]
    steps += [frozen_programs, frozen_agent, killed_server, killed_programs, deletion]
    with Tap() as tap, contextlib.closing(ReadCluster(network.Routed(8))) as site:
        run_steps(tap, steps, site)
        tap.test("no daemon has crashed", site.f.check_no_crash)
        if tap.bad:
            tap.note("\n".join(site.tails()))


if __name__ == "__main__":
    PROGRAM = consul_template(str(tool_or_skip("consul-template")))
    prepare()
    main()
