#!/usr/bin/env python3
"""Upgrades, restarts, stops and removes agents under supervisord, with the manual's commands."""

import json
import os
import re
from pathlib import Path

from harness import network, sharing
from harness.acls import MASTER
from harness.comparisons import same
from harness.processes import DAEMONS
from harness.programs import ROOT, previous_commit, release
from harness.rolling_upgrades import OWN_LEVEL, InstanceSampler, TokenWriter, check_writes, levels
from harness.supervisors import SupervisedCluster, Supervisord, run
from harness.tap import Tap
from harness.upgrade_checklist import Checklist, install
from harness.users import TolerantWriter
from harness.waits import soon, wait_for
from harness.workload import Connection

EARLIER = Path(release(previous_commit())).parent
ALIVE, LEFT, FAILED = 1, 3, 4


class EarlierSupervisord(Supervisord):
    """It begins with the daemons of the previous release."""

    def prepare(self):
        super().prepare()
        install(EARLIER, self.programs)
        own, mark, programs = self.conf.read_text().partition("[program:")
        self.file = self.home / "conf.d/proconsul.conf"
        self.file.parent.mkdir()
        self.file.write_text(mark + programs)
        self.conf.write_text(f"{own}\n[include]\nfiles={self.file.parent}/*.conf\n")

    def configure(self, files, settings):
        """Only a flag of the daemons makes it a server, and proconsul-leave does not have that."""
        if settings.pop("server", False):
            daemons, mark, rest = self.file.read_text().partition("[program:proconsul-leave]")
            daemons = daemons.replace(" -config-dir", " -server -config-dir")
            self.file.write_text(daemons + mark + rest)
        super().configure(files, settings)

    def type(self, line):
        line = line.replace("/run/proconsul", str(self.run_dir))
        line = line.replace("/etc/supervisor", str(self.home))
        line = line.replace("supervisorctl", f"supervisorctl -c {self.conf}")
        path = f"{self.programs}:{self.environment['PATH']}"
        return run("sh", "-ec", line, env={**os.environ, **self.environment, "PATH": path})

    def follow(self, verb):
        """Run what operating.md gives in place of this command of systemctl."""
        page = Path(ROOT, "docs/operate/operating.md").read_text()
        self.type(re.search(rf"(?m)^\| `systemctl {verb}` \|[^`|]*`(.*?)`", page)[1])

    def shut_down(self):
        self.process.terminate()
        self.process.wait(60)

    def wait_until_stopped(self):
        wait_for("the daemons' end", lambda: not any(map(self.daemon, DAEMONS)))


def seen_as(stage, agent, status):
    def has_status(members):
        return [one["Status"] for one in members if one["Name"] == agent.name] == [status]

    stage.until(
        f"the status {status} of {agent.name}", stage.servers[1], "agent/members", has_status
    )


def leaves(stage, agent):
    return stage.servers[1].logged().count(f"EventMemberLeave: {agent.name}")


def upgrade(stage):
    """the checklist's upgrade under load loses no write, token or instance, and nobody leaves"""
    agents, client = stage.agents, stage.client
    for agent in agents:
        sharing.register(agent, sharing.beating(agent.name, "shop"), caller=sharing.DIRECT)
    sampler = InstanceSampler(agents, "service/shop", {agent.name for agent in agents}, MASTER)
    writers = [TolerantWriter(agent, 0.05, "w", "dc1") for agent in (stage.server, client)]
    tokens = TokenWriter(client, MASTER)
    checklist = Checklist(stage.folder, MASTER, writers)
    checklist.prepare(agents, lambda agent: {"server": agent in stage.servers})
    for agent in agents:
        checklist.upgrade(agent)
    soon(lambda: levels(client, MASTER), {OWN_LEVEL})
    stage.wait_until_whole()
    sampler.finish()
    tokens.check_kept(stage.servers)
    for writer in writers:
        check_writes(writer, stage.servers, MASTER)
    same([agent.name for agent in agents if "EventMemberLeave" in agent.logged()], [])


def restarts(stage):
    """a client stays through each kind of restart"""
    agent = stage.client
    agent.follow("restart")
    stage.wait_until_whole()
    # After a restart that was not announced, a TTL check passes only if it has had a heartbeat.
    for one in agent, stage.server:
        Connection(one.address, stage.token).call("PUT", "agent/check/pass/service:web")
    for name in "proconsul:gossipd", "'proconsul:*'", "proconsul-leave", "all":
        agent.type("supervisorctl restart " + name)
        stage.wait_until_whole()
    agent.type("supervisorctl signal HUP proconsul-leave; supervisorctl status proconsul-leave")
    agent.local("restart", "-in-turn")
    stage.wait_until_whole()
    same(leaves(stage, agent), 0)


def stops(stage):
    """the manual's stop and a shutdown make a client leave, but not a server"""
    for agent, status in (stage.client, LEFT), (stage.server, FAILED):
        agent.follow("stop")
        agent.wait_until_stopped()
        seen_as(stage, agent, status)
        agent.follow("start")
        stage.wait_until_whole()
        before = agent.logged().count("exit status 64")
        agent.shut_down()
        seen_as(stage, agent, status)
        same(agent.logged().count("exit status 64") > before, status == LEFT)
        agent.start()
        stage.wait_until_whole()


def reloads(stage):
    """a client leaves and returns when supervisord reloads itself"""
    before = leaves(stage, stage.client)
    stage.client.type("supervisorctl reload")
    wait_for("the leave", lambda: leaves(stage, stage.client) > before)
    stage.wait_until_whole()


def has_grace(stage):
    """with restart_grace, a shutdown keeps the client's service"""
    agent, file = stage.client, stage.client.config / "grace.json"
    file.write_text(json.dumps({"restart_grace": "5m"}))
    agent.cli("reload")
    agent.shut_down()
    seen_as(stage, agent, FAILED)

    def is_awaited(checks):
        return any("restart" in one["Output"] and one["Status"] == "passing" for one in checks)

    stage.until("the grace", stage.servers[1], "health/node/" + agent.name, is_awaited)
    file.unlink()
    agent.start()
    stage.wait_until_whole()


def removal(stage):
    """a removed client has left, and supervisord no longer knows its programs"""
    agent = stage.client
    agent.follow("stop")
    agent.follow("disable --now")
    seen_as(stage, agent, LEFT)
    agent.wait_until_stopped()
    same(agent.type("supervisorctl avail").stdout, "")


def main():
    network.private()
    os.umask(0o022)
    stage = SupervisedCluster(dict.fromkeys(("s1", "s2", "s3", "c1"), EarlierSupervisord))
    with Tap() as tap:
        try:
            if tap.test("a secured cluster starts", stage.start):
                for case in upgrade, restarts, stops, reloads, has_grace, removal:
                    if not tap.test(case.__doc__, case, stage):
                        tap.note(stage.client.logged()[-3000:])
                        break
        finally:
            stage.end(None)


if __name__ == "__main__":
    main()
