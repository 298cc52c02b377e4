"""Runs the episodes of one seed on one cluster, and waits for the recovery after each."""

import time
from concurrent.futures import ThreadPoolExecutor
from itertools import takewhile

from actions import do_chore
from apps import Apps
from observer import Observer
from steps import PLACES
from writes import Writes

from harness.agents import crashes_tell
from harness.probe_ledger import Ledger

# docs/operate/recovery.md gives agents two minutes to bring the catalog up to date.
RECOVERY_S = 120
CONTENT_S = 70  # status looks back on a minute, and gossip must then spread the news
LOG_LINES = 40
# The life of enrolled agents' certificates, for even and odd seeds. The long one is the default,
# with which a clock may be wrong by a day.
LIVES_S = 30, 30 * 86400


class Abort(Exception):
    """The cluster is not well, so further episodes would show nothing."""


class FaultRun:
    def __init__(self, site, seed, out):
        self.seed, self.out, self.begun = seed, out, time.monotonic()
        self.site, self.ledger = site, Ledger(self.say)

    def say(self, text):
        self.out(f"{time.strftime('%T')} {time.monotonic() - self.begun:5.1f} s {text}")

    def start(self):
        self.say(f"seed {self.seed} runs in {self.site.folder}")
        self.say(f"certificates of enrollment last {self.site.certificate_life} s")
        self.site.start()
        self.apps = Apps(self.site)
        self.apps.start()
        self.observer = Observer(self.site, self.apps, self.ledger)
        self.writes = Writes(self.site, self.apps.expiring, self.seed)
        self.observer.start()
        self.writes.start()
        self.settle()

    def choose(self, step):
        """Returns machines for a step, among those that no other step has."""
        site, (servers, clients) = self.site, PLACES[step.row.place]
        order = step.rng.sample(site.machines, len(site.machines))
        if step.row.place in ("leader", "callee"):
            first = site.leader() if servers else self.apps.api.machine
            order.sort(key=lambda machine: machine is not first)
        free = [one for one in order if not one.is_hit and one.is_server == bool(servers)]
        for machine in free[: servers + clients]:
            machine.is_hit = True
        return free[: servers + clients]

    def excuse(self, step, machines):
        harms = step.row.harms.split()
        for name in [machine.name for machine in machines] or [""]:
            self.ledger.excuse(harms, name)
        if harms:
            signs = [word for one in machines for word in (one.name, one.address)]
            self.ledger.signs |= {*signs, step.row.sign} - {""}
        if "voters" in harms:
            self.ledger.excuse(["voters"])
        # Without a majority only the order of answers is promised.
        if sum(server.is_hit for server in self.site.servers) > 1:
            self.ledger.excuse(["*"])

    def take(self, step, machines, end):
        time.sleep(step.delay)
        self.say(" ".join([step.name, *(machine.name for machine in machines)]))
        finish = step.row.begin(self, step.rng, *machines)
        if finish:
            time.sleep(max(0, end + step.delay - time.monotonic()))
            self.ledger.signs = frozenset()
            finish()
            self.say(f"end of {step.name}")

    def play(self, episode):
        steps = sorted(episode.steps, key=lambda step: step.row.place not in ("leader", "callee"))
        chosen = [(step, self.choose(step)) for step in steps]
        for step, machines in chosen:
            self.excuse(step, machines)
        end = time.monotonic() + episode.seconds
        with ThreadPoolExecutor() as pool:
            futures = [pool.submit(self.take, *pair, end) for pair in chosen]
        self.ledger.signs = frozenset()
        try:
            for future in futures:
                future.result()
        except AssertionError as error:
            self.abort(3, f"a step did not succeed: {error}")
        for machine in self.site.machines:
            machine.is_hit = False
        self.settle()

    def abort(self, promise, text):
        self.ledger.violate(promise, text)
        for machine in self.site.machines:
            self.say(f"status at {machine.name}:\n{self.observer.status(machine).text}")
        raise Abort

    def settle(self):
        ended = time.monotonic()
        while lacking := self.observer.lacking(ended):
            if time.monotonic() - ended > RECOVERY_S:
                self.abort(3, f"no recovery within {RECOVERY_S} s: {lacking}")
            time.sleep(0.3)
        recovered = time.monotonic()
        self.ledger.end_excuses()
        for machine in self.site.machines:
            self.await_content(machine, recovered)
        took = f"{recovered - ended:.0f} s, and content {time.monotonic() - recovered:.0f} s later"
        self.say(f"recovered after {took}")

    def await_content(self, machine, since):
        while not (status := self.observer.status(machine)).is_content():
            if chore := do_chore(self, status.text):
                self.say("  the operator " + chore)
                since = time.monotonic()
            elif status.begun - since > CONTENT_S:
                self.abort(4, f"{machine.name} is not content {CONTENT_S} s after the recovery")
            time.sleep(2)

    def run(self, episodes, seconds):
        """Begin episodes for so many seconds. Returns the violations."""
        try:
            self.start()
            end = time.monotonic() + seconds
            for episode in takewhile(lambda _: time.monotonic() < end, episodes):
                self.play(episode)
            self.writes.stop()
            self.say(self.writes.check(self.ledger))
        except Abort:
            pass
        self.observer.stop()
        for machine in self.site.machines + self.site.former:
            if crashes_tell(machine.log):
                self.ledger.violate(3, f"a daemon of {machine.name} has crashed")
        return self.ledger.violations

    def tails(self):
        for path in sorted(self.site.folder.glob("*.log")):
            for line in path.read_text(errors="replace").splitlines()[-LOG_LINES:]:
                yield f"{path.stem}: {line}"
