#!/usr/bin/env python3
"""Upgrades a cluster that the previous release has enrolled, by the checklist, under load."""

import json
import re
import shlex
from pathlib import Path

from harness import sharing
from harness.agents import Agent
from harness.cases import run_cases
from harness.comparisons import same
from harness.programs import BUILD, previous_commit, release, run
from harness.rolling_upgrades import OWN_LEVEL, InstanceSampler, TokenWriter, check_writes, levels
from harness.settling import settle
from harness.upgrade_checklist import Checklist, install
from harness.users import TolerantWriter
from harness.waits import soon, wait_for


class Machine(Agent):
    """Has its own copy of a release's programs, and the configuration that `enroll` writes."""

    def __init__(self, f, name, source):
        self.programs, self.config = Path(f.folder, name + ".bin"), Path(f.folder, name + ".d")
        address = f.network.address(f.first + len(f.agents))
        super().__init__(str(self.programs / "proconsul"), name, address, f.folder, ())
        install(source, self.programs)
        f.agents.append(self)

    def command(self):
        settings = f"""
            addresses {{ http = "{self.address}", dns = "{self.address}", grpc = "{self.address}" }}
            retry_interval = "1s"
            performance {{ leave_drain_time = "1s" }}"""
        return [self.kind, "agent", f"-config-dir={self.config}", "-hcl=" + settings]

    def enroll(self, *words, status=0):
        own = f"-config-dir={self.config}", "-data-dir=" + self.data, "-name=" + self.name
        return run(self.kind, "enroll", *words, *own, "-bind=" + self.address, status=status)

    def join(self, flags):
        self.enroll("join", *shlex.split(flags), "-no-start")
        self.start()
        wait_for(f"{self.name} joins", lambda: self.get("/v1/status/leader"))
        return self


def enrolled(f):
    """no write, token, instance or lock is lost, and the earlier join commands keep working"""
    earlier, folder = Path(release(previous_commit())).parent, Path(f.folder, "cluster")
    first = Machine(f, "s1", earlier)

    def as_operator(command):
        return run("sh", "-c", f". {folder}/admin/env && {command}").strip()

    def call(agent, method, path, body=None):
        return sharing.call(agent, method, path, body, token=secret, caller=sharing.DIRECT)

    first.enroll("create", f"-dir={folder}", status=2)
    first.start()
    said = first.enroll("create", f"-dir={folder}")
    for_servers, for_clients = re.findall(r"enroll join (-.*)", said)
    secret = as_operator("printenv CONSUL_HTTP_TOKEN")
    servers = [first, *(Machine(f, name, earlier).join(for_servers) for name in ("s2", "s3"))]
    clients = [Machine(f, name, earlier).join(for_clients) for name in ("c1", "c2")]
    settle(*f.agents, token=secret)

    for agent in f.agents:
        call(agent, "PUT", "agent/service/register", sharing.beating(agent.name))
    sampler = InstanceSampler(f.agents, "service/web", {a.name for a in f.agents}, secret)
    session = call(clients[0], "PUT", "session/create")["ID"]
    same(call(clients[0], "PUT", "kv/lock?acquire=" + session), True)
    writers = [TolerantWriter(client, 0.02, "w", "dc1", secret) for client in clients]
    tokens = TokenWriter(clients[1], secret)

    checklist, order = Checklist(f.folder, secret, writers), (clients[0], *servers, clients[1])
    checklist.prepare(order)
    for agent in order:
        checklist.upgrade(agent, is_enrolled=True)
        if agent is servers[1]:
            Machine(f, "during", BUILD).join(for_clients)
    soon(lambda: levels(first, secret), {OWN_LEVEL})
    same([writer.refused for writer in writers], [0, 0])
    for agent in order:
        checklist.restart_whole(agent)
    checklist.refresh(first)

    Machine(f, "after", earlier).join(for_clients)
    servers.append(Machine(f, "s4", BUILD).join(for_servers))
    machines = json.loads(as_operator(first.kind + " enroll list -format=json"))
    same({machine["Name"] for machine in machines}, {agent.name for agent in f.agents})
    same(call(first, "GET", "kv/lock")[0].get("Session"), session)
    sampler.finish()
    tokens.check_kept(servers)
    for writer in writers:
        check_writes(writer, servers, secret)


run_cases(enrolled)
