"""Ends, kills, hangs or keeps away each daemon of a leader, a follower and a client.

Meanwhile users that never retry (harness/workload.py) work at the client agent and at one server
of a secured cluster (harness/supervisors.py). MAY_FAIL says what they may notice.

Without arguments a part of the cases runs, which the variable SEED chooses.
"""

import argparse
import collections
import datetime
import itertools
import os
import random
import re
import signal
import statistics
import time

from harness import network
from harness.processes import DAEMONS
from harness.programs import BUILD
from harness.supervisors import GRACE, Launcher, SupervisedCluster, Supervisord, Systemd
from harness.tap import Tap
from harness.waits import wait_for
from harness.workload import Load

FAULTS = TERM, KILL, HANG, AWAY = "SIGTERM", "kill -9", "hangs", "stays away"
ROLES = "leader", "follower", "client"
SUPERVISORS = {"launcher": Launcher, "supervisord": Supervisord, "systemd": Systemd}
# Kinds of requests. NODE is the node's failure: its lock is lost, and its instance is unhealthy.
WRITES = {"write", "session"}
HTTP = WRITES | {"read", "blocking read", "stream", "TTL check", "members", "Connect"}
DNS = {"DNS"}
NODE = {"lock", "health"}
NONE = set()
# What may fail. Nothing else may, and so nothing at SIGTERM. "Once" is the one request of each
# user that was under way, and none that is TURNED_AWAY. The other agent counts only if a server
# is hit: a client's faults are its own.
# fmt: off
MAY_FAIL = {
    # daemon, fault     once     for as long as it lasts    once at the other agent
    ("httpd", KILL):    (HTTP,   NONE,                      NONE),
    ("httpd", HANG):    (HTTP,   NONE,                      NONE),
    ("httpd", AWAY):    (NONE,   HTTP,                      NONE),
    ("dnsd", KILL):     (DNS,    NONE,                      NONE),
    ("dnsd", HANG):     (DNS,    NONE,                      NONE),
    ("dnsd", AWAY):     (NONE,   DNS,                       NONE),
    ("catalogd", KILL): (WRITES, NONE,                      WRITES),
    ("catalogd", HANG): (NONE,   HTTP | DNS | NODE,         WRITES),
    ("catalogd", AWAY): (NONE,   HTTP | DNS | NODE,         WRITES),
    ("raftd", KILL):    (WRITES, NONE,                      WRITES),
    ("raftd", HANG):    (NONE,   HTTP | DNS | NODE,         WRITES),
    ("raftd", AWAY):    (NONE,   HTTP | DNS | NODE,         WRITES),
    ("healthd", HANG):  (NONE,   NODE,                      NONE),
    ("healthd", AWAY):  (NONE,   NODE | {"TTL check"},      NONE),
    ("gossipd", HANG):  (NONE,   NODE,                      NONE),
    ("gossipd", AWAY):  (NONE,   NODE | {"members"},        NONE),
}
# fmt: on
TURNED_AWAY = "Connection refused|No known Consul servers|No cluster leader"
# Seconds until another server leads, when the leader's catalogd is gone.
HANDOVER = {AWAY: 1, HANG: 5}
# The number of cases of each fault in the part of each supervisor.
PARTS = {
    "launcher": {TERM: 6, KILL: 4, HANG: 1, AWAY: 1},
    "supervisord": {TERM: 2, KILL: 1, HANG: 1, AWAY: 1},
    "systemd": {TERM: 2, KILL: 1, HANG: 1, AWAY: 1},
}
Case = collections.namedtuple("Case", "daemon fault role")
# The daemons take turns, since one that is killed again and again counts as missing.
CASES = [Case(daemon, fault, role) for role in ROLES for fault in FAULTS for daemon in DAEMONS]
TURNS = list(itertools.product(ROLES, DAEMONS))


def row(cells):
    return "| " + " | ".join(cells) + " |"


def head(names):
    """Returns the first two rows of a Markdown table."""
    return row(names.split(", ")) + "\n" + row("---" for _ in names.split(", "))


def pause(samples):
    return max((s.ended - s.begun for s in samples if not s.user.waits), default=0)


class Trial:
    """A cluster under load, which suffers one case after the other."""

    def __init__(self, supervisors, is_timed):
        self.stage, self.load, self.is_timed = SupervisedCluster(supervisors), None, is_timed
        self.is_whole = False
        self.begun, self.marks, self.samples, self.slow = 0, [], [], []

    def start(self):
        stage = self.stage
        stage.start()
        self.load = Load((stage.server, stage.client), stage.token, stage.context, stage.admin)
        self.mark("the start")
        self.load.start()
        self.recover(None)

    def end(self, logs):
        if self.load:
            self.load.is_going = False
        self.stage.end(logs)

    def hit(self, case):
        return self.stage.client if case.role == "client" else self.stage.server

    def give_role(self, case):
        """Make s1 the leader or a follower."""
        stage, role = self.stage, case.role
        leader = wait_for("a leader", stage.leader)
        if role != "client" and (leader is stage.server) != (role == "leader"):
            wanted = stage.server if role == "leader" else stage.servers[2]
            self.mark("transfer-leader to " + wanted.name)
            stage.transfer(wanted)
            wait_for(f"{wanted.name} leads", lambda: stage.leader() is wanted)
            self.load.wait(self.load.users)

    def replace(self, agent, daemon, end, event="the fault"):
        """Call end(), and wait until the daemon's successor serves."""
        old = wait_for(f"{daemon} runs", lambda: agent.daemon(daemon))
        self.mark(event)
        end(old)
        wait_for(f"{daemon} is back", lambda: agent.daemon(daemon) not in (None, old))
        self.load.wait(self.load.users)

    def terminate(self, case):
        """Restart into the same build, into one with another method table, and back."""
        agent = self.hit(case)
        for build in BUILD, BUILD / "next", BUILD:
            self.give_role(case)
            agent.install(build / case.daemon)
            event = "the restart into " + build.name
            self.replace(agent, case.daemon, lambda _: agent.terminate(case.daemon), event)

    def kill(self, case):
        self.replace(self.hit(case), case.daemon, lambda pid: os.kill(pid, signal.SIGKILL))

    def hang(self, case):
        """Stop the daemon, until its supervisor's watchdog kills it."""
        agent = self.hit(case)

        def stop(pid):
            os.kill(pid, signal.SIGSTOP)
            self.see_handover(case)
            while self.is_timed and not agent.is_blamed(case.daemon):
                if agent.daemon(case.daemon) != pid:
                    self.slow.append("the watchdog came before status named the daemon")
                    break
                time.sleep(0.25)
            self.see_others_go_on(case)

        self.replace(agent, case.daemon, stop)

    def stay_away(self, case):
        agent = self.hit(case)

        def keep(_):
            agent.keep_away(case.daemon)
            end = time.monotonic() + GRACE
            try:
                self.see_handover(case)
                self.see_others_go_on(case)
                self.see_it_named(case)
                time.sleep(max(0, end - time.monotonic()))
            finally:
                self.mark("its return")
                agent.let_back(case.daemon)

        self.replace(agent, case.daemon, keep)

    def see_handover(self, case):
        stage, agent = self.stage, self.hit(case)
        if case.daemon in ("catalogd", "raftd") and case.role == "leader":
            wait_for("another leader", lambda: stage.leader() not in (None, agent), every=0.01)
            seconds = time.monotonic() - self.begun
            if self.is_timed and case.daemon == "catalogd" and seconds > HANDOVER[case.fault]:
                self.slow.append(f"another server led after {seconds:.2f} s")

    def see_others_go_on(self, case):
        stage, agent = self.stage, self.hit(case)
        is_crippled = case.daemon in ("catalogd", "raftd") and agent is stage.server
        needy = MAY_FAIL[case.daemon, AWAY][1]
        users = [u for u in self.load.users if u.agent is not agent or u.kind not in needy]
        if needy & NODE:
            users = [u for u in users if u.agent is not agent or not u.needs_node]
        self.load.wait(users)
        if is_crippled and case.fault == AWAY:
            self.mark("transfer-leader to the crippled server")
            assert stage.transfer(agent, check=False).returncode, "the crippled server was chosen"
            self.mark("transfer-leader")
            stage.transfer()
            assert wait_for("a leader", stage.leader) is not agent, "the crippled server leads"
            self.load.wait(users)

    def see_it_named(self, case):
        agent = self.hit(case)

        # Without gossipd the node fails like one whose agent has ended.
        words = "not live" if case.daemon == "gossipd" else case.daemon

        def is_named(checks):
            return any(one["Status"] == "critical" and words in one["Output"] for one in checks)

        if MAY_FAIL[case.daemon, AWAY][1] >= NODE:
            what = f"a critical check of {agent.name} that says {words!r}"
            self.stage.until(what, self.stage.servers[1], "health/node/" + agent.name, is_named)
        wait_for("status names the daemon", lambda: agent.is_blamed(case.daemon), every=0.25)

    def recover(self, _):
        self.is_whole = False
        self.stage.wait_until_whole()
        for agent in self.stage.server, self.stage.client:
            agent.wait_until_well()
        self.load.wait(self.load.users)
        self.is_whole = True
        untold = self.load.untold()
        try:
            wait_for("", lambda: not untold())
        except AssertionError:
            raise AssertionError("acknowledged, but " + "; ".join(untold())) from None

    def has_outwaited_dnsd(self, case, sample):
        """dnsd waits 2 s for a catalogd that has died, and a busy machine may start it later."""
        is_late = not self.is_timed and sample.ended - self.begun >= 2
        return is_late and case[:2] == ("catalogd", KILL) and sample.failure.startswith("rcode 2")

    def forbidden(self, case):
        """Yield the requests that have failed though MAY_FAIL does not allow it."""
        once, lasting, other = MAY_FAIL.get(case[:2], (NONE, NONE, NONE))
        other = NONE if case.role == "client" else other
        failed = set()
        for sample in self.samples:
            is_here = sample.user.agent is self.hit(case)
            if not sample.failure or (is_here and sample.kind in lasting):
                continue
            if is_here and self.has_outwaited_dnsd(case, sample):
                continue
            is_first = sample.user not in failed and not re.search(TURNED_AWAY, sample.failure)
            failed.add(sample.user)
            if not (is_first and sample.kind in (once if is_here else other)):
                yield sample

    def mark(self, event):
        """Something is about to happen, from which the times of requests are counted."""
        self.load.rush()
        self.begun = time.monotonic()
        clock = datetime.datetime.now().time().isoformat("milliseconds")
        self.marks.append((self.begun, f"{event} at {clock}"))

    def describe(self, samples):
        """Returns a line for each user and text of a failure."""
        groups, lines = collections.defaultdict(list), []
        for sample in samples:
            groups[sample.user, sample.failure].append(sample)
        for first, *rest in groups.values():
            zero, event = max(mark for mark in self.marks if mark[0] <= first.ended)
            more = f", and {len(rest)} more until {rest[-1].ended - zero:+.3f} s" if rest else ""
            lines.append(
                f"{first.user.name}, {first.request}, {first.begun - zero:+.3f} to "
                f"{first.ended - zero:+.3f} s from {event}{more}: {first.failure or 'answered'}"
            )
        return lines

    def watch(self, case, *acts):
        """Call each act with the case, and return what has gone wrong since the last call."""
        wrong = []
        for act in acts:
            try:
                act(case)
            except AssertionError as error:
                wrong.append(str(error))
        self.samples = self.load.take()
        return wrong + self.describe(self.forbidden(case))

    def delayed(self, case):
        """Yield the requests that waited for another agent's catalogd beyond the handover."""
        if self.is_timed and case.daemon == "catalogd" and case.fault in HANDOVER:
            for sample in self.samples:
                is_here = sample.user.agent is self.hit(case)
                if not is_here and pause([sample]) > HANDOVER[case.fault] + 1:
                    yield sample

    def suffer(self, case):
        acts = {TERM: self.terminate, KILL: self.kill, HANG: self.hang, AWAY: self.stay_away}
        self.slow = []
        wrong = self.watch(case._replace(fault=TERM), self.give_role)
        wrong += self.watch(case, acts[case.fault], self.recover)
        self.slow += self.describe(self.delayed(case))
        assert not wrong, "\n".join(wrong)
        assert not self.slow, "too slow: " + "\n".join(self.slow)

    def summary(self, case):
        """Returns a row of a Markdown table about the last case."""
        cells = list(case)
        for is_here in True, False:
            samples = [s for s in self.samples if (s.user.agent is self.hit(case)) == is_here]
            counts = collections.Counter(s.kind for s in samples if s.failure)
            cells.append(", ".join(f"{kind} {n}" for kind, n in sorted(counts.items())) or "none")
            cells.append(f"{pause(samples):.2f} s")
        return row(cells)

    def renew(self, case):
        agent = self.hit(case)
        self.replace(agent, case.daemon, lambda _: agent.local("restart", case.daemon))

    def restart(self, count, out):
        """Restart the daemons in turn, and print what failed and the pauses."""
        pauses, wrong = collections.defaultdict(list), []
        requests = failed = locks = 0
        for role, daemon in itertools.islice(itertools.cycle(TURNS), count):
            case = Case(daemon, TERM, role)
            for act in self.give_role, self.renew:
                wrong += [f"{name(case)}: {line}" for line in self.watch(case, act)]
                requests += len(self.samples)
                failed += sum(bool(sample.failure) for sample in self.samples)
                locks += sum(sample.failure == "lost" for sample in self.samples)
            for key in (daemon, role), ("all", "all"):
                pauses[key].append(1000 * pause(self.samples))
        out(f"{count} restarts, {requests} requests, {failed} failed, {locks} locks lost\n")
        out(head("daemon, role, longest pause, 99th percentile, median"))
        for key, times in sorted(pauses.items()):
            figures = max(times), sorted(times)[len(times) * 99 // 100], statistics.median(times)
            out(row([*key, *(f"{ms:.0f} ms" for ms in figures)]))
        wrong += self.watch(case, self.recover)
        assert not wrong, "\n".join(wrong)


def part(supervisor, seed):
    """Choose some cases. Within a fault, no daemon comes twice."""
    chance = random.Random(f"{supervisor} {seed}")
    return [
        Case(daemon, fault, chance.choice(ROLES))
        for fault, count in PARTS[supervisor].items()
        for daemon in chance.sample(DAEMONS, count)
    ]


def casts(supervisor, cases, needs_client):
    """Yield the supervisors of a cluster's agents, and its cases. One machine has one agent."""
    kind = SUPERVISORS[supervisor]
    if kind is not Systemd:
        yield {"s1": kind, "c1": kind}, cases
        return
    for name in "s1", "c1":
        own = [case for case in cases if (case.role == "client") == (name == "c1")]
        if own or (needs_client and name == "c1"):
            yield {name: kind}, own


def arguments(words):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--supervisor", choices=SUPERVISORS, default="launcher")
    parser.add_argument("--all", action="store_true", help="run all cases, and print a table")
    parser.add_argument("--restarts", type=int, help="do so many planned restarts instead")
    parser.add_argument("--timed", action="store_true", help="also bound times, as --all does")
    parser.add_argument("--logs", help="a folder that gets the agents' logs")
    parser.add_argument("names", nargs="*", help="run the cases with one of these in their names")
    return parser.parse_intermixed_args(words)


def name(case):
    return f"{case.daemon} of a {case.role}: {case.fault}"


def main(words=None, at_client=None):
    """at_client(tap, stage) adds cases, once the load on the client's cluster has ended."""
    options, seed = arguments(words), os.environ.get("SEED", "1")
    network.private()
    os.umask(0o022)
    cases = CASES if options.all or options.restarts else part(options.supervisor, seed)
    if options.names:
        cases = [case for case in CASES if any(words in name(case) for words in options.names)]
    rows = {}
    with Tap() as tap:
        tap.prefix = options.supervisor + ": "
        for supervisors, own in casts(options.supervisor, cases, at_client):
            trial = Trial(supervisors, options.timed or options.all)
            try:
                if not tap.test("a secured cluster starts", trial.start) or not trial.is_whole:
                    continue
                if options.restarts:
                    tap.test(
                        "planned restarts fail nothing", trial.restart, options.restarts, tap.out
                    )
                    continue
                for case in own:
                    tap.test(name(case), trial.suffer, case)
                    rows[case] = trial.summary(case)
                    if not trial.is_whole:
                        tap.note("The cluster has not recovered, so its other cases are left out.")
                        break
                if at_client and "c1" in supervisors and trial.is_whole:
                    trial.load.is_going = False
                    at_client(tap, trial.stage)
            finally:
                trial.end(options.logs)
        if options.all or options.names:
            order = itertools.product(DAEMONS, FAULTS, ROLES)
            tap.out(head("daemon, fault, role, failed there, pause, at the other agent, pause"))
            tap.out("\n".join(rows[case] for case in order if case in rows))
