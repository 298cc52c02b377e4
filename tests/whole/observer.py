"""Probes the cluster through HTTP, DNS, Envoy and `proconsul status`, and tells the ledger.

The kinds of probes, which the tables of faults and actions name too:

write     a key is written through an agent
fresh     a stale read at an agent shows the recent writes
order     such a read is never older than the one before
expiry    an agent refuses a token that has expired
lock      a session at a client takes a lock
register  a client accepts a registration
dns       a client's DNS has the instances of a client if, and only if, they should get traffic
denial    no request passes Envoy while the intention denies it
traffic   requests pass while it allows them
voters    autopilot counts three healthy voters
store     a server's disk takes writes; the test knows that, since it has broken the disk

The truth changes whenever all probes have seen it, so what is stuck soon disagrees for good.
"""

import os
import time
from functools import partial

from harness.background import Repeater
from harness.lookups import NOERROR, NXDOMAIN, resolve
from harness.probe_ledger import Probe, Status, is_own
from harness.waits import Unanswered

FRESH_S = 10
LAST_SECOND_S = 3  # what a killed server may lack, with the time between two reads


def error_of(result):
    is_done, said = result
    return None if is_done else said


class Order:
    """The stale answers of one agent, as pairs of the time of an answer and its index."""

    def __init__(self):
        self.seen, self.catalogd = [], None
        self.is_restarted = False

    def follow_restarts(self, machine):
        if not os.path.exists(f"/proc/{self.catalogd}"):
            self.catalogd, self.is_restarted = machine.daemon("catalogd"), True

    def least(self, machine, has_leader):
        """Returns the lowest index that the manual's client-cache.md and faults.md allow now."""
        if not self.seen or (self.is_restarted and not machine.is_server):
            return 0
        last, index = self.seen[-1]
        if self.is_restarted and not has_leader:
            return max((old for at, old in self.seen if at < last - LAST_SECOND_S), default=0)
        return index

    def add(self, index):
        self.seen = [*self.seen[-20:], (time.monotonic(), index)]
        self.is_restarted = False


class Observer(Repeater):
    def __init__(self, site, apps, ledger):
        super().__init__(lambda trace: ledger.violate(0, "the observer has failed: " + trace))
        self.site, self.apps, self.ledger = site, apps, ledger
        self.written = 0  # the time in the last value that was acknowledged
        self.orders, self.broken_disks = {}, set()
        self.followed = {}  # by what changes: the time of its last change that all have seen
        self.asked = 0

    # --- Probes of one agent. Each returns an error, or None. ---

    def write(self, machine):
        now = time.monotonic()
        result = machine.attempt("PUT", "kv/beat", f"{now:020.3f}", self.apps.keys.secret)
        if result[0]:
            self.written = max(self.written, now)
        return error_of(result)

    def fresh(self, machine):
        order, written = self.orders.setdefault(machine, Order()), self.written
        try:
            answer = machine.ask("GET", "/v1/kv/beat?stale&raw", secret=self.apps.keys.secret)
        except Unanswered as error:
            return str(error)
        if answer.status not in (200, 404):
            return f"{answer.status} {answer.body[:200].decode()}"
        index = int(answer.headers["X-Consul-Index"]) if answer.status == 200 else 0
        order.follow_restarts(machine)
        least = order.least(machine, answer.headers["X-Consul-KnownLeader"] == "true")
        if index < least and not self.ledger.is_excused(Probe("order", machine.name)):
            text = f"a stale read at {machine.name} went back from index {least} to {index}"
            self.ledger.violate(1, f"{text}: {dict(answer.headers)}")
        order.add(index)
        age = written - float(answer.body or 0)
        return f"the value is {age:.0f} s old" if age > FRESH_S else None

    def expiry(self, machine):
        secret = self.apps.expiring.last_expired()
        is_read, _ = machine.attempt("GET", "kv/beat?stale", secret=secret)
        return "an expired token reads" if is_read else None

    def store(self, machine):
        return "its syncs fail or hang" if machine in self.broken_disks else None

    def lock(self, machine):
        attempt = partial(machine.attempt, "PUT", secret=self.apps.keys.secret)
        is_made, session = attempt("session/create", {"TTL": "10s", "Behavior": "delete"})
        if not is_made:
            return session
        result = attempt(f"kv/locks/{session['ID']}?acquire={session['ID']}")
        attempt("session/destroy/" + session["ID"])
        return "a free lock is refused" if result == (True, False) else error_of(result)

    def register(self, machine):
        job = {"Name": "job", "Meta": {"at": f"{time.monotonic():020.3f}"}}
        secret = self.apps.jobs[machine].secret
        return error_of(machine.attempt("PUT", "agent/service/register", job, secret))

    def dns(self, machine, owner):
        for name, is_wanted in self.apps.names_of(owner).items():
            with machine.inside():
                code, addresses = resolve("127.0.0.1", name + ".service.consul", 12)
            if code not in (NOERROR, NXDOMAIN):
                return f"{name} gets the code {code}"
            if (owner.address in addresses) != is_wanted:
                return f"{name} is {'healthy, but not' if is_wanted else 'down, but'} in DNS"
        return None

    def plan_of(self, machine):
        """Returns the probes of an agent, each with its function and the seconds between runs."""
        kinds = {self.write: 3, self.fresh: 1, self.expiry: 4}
        kinds |= {self.store: 1} if machine.is_server else {self.lock: 4, self.register: 4}
        plan = [
            (Probe(run.__name__, machine.name), partial(run, machine), pause)
            for run, pause in kinds.items()
        ]
        for owner in [] if machine.is_server else self.site.clients:
            probe = Probe("dns", machine.name, owner.name)
            plan.append((probe, partial(self.dns, machine, owner), 1))
        return plan

    def probe_slot(self, slot, number):
        machine, begun = self.site.machines[slot], time.monotonic()
        probe, run, _ = self.plan_of(machine)[number]
        if not machine.is_gone():
            self.ledger.record(probe, begun, run())
        if machine.is_gone():
            self.ledger.forget(probe)

    # --- Probes of the whole. ---

    def voters(self):
        begun = time.monotonic()
        is_well, said = self.site.any_server().attempt("GET", "operator/autopilot/health")
        if is_well:
            voters = sorted(one["Name"] for one in said["Servers"] if one["Voter"])
            is_well = voters == sorted(server.name for server in self.site.servers)
            said = f"the voters are {voters}"
        self.ledger.record(Probe("voters"), begun, error_of((is_well, said)))

    def mesh(self):
        apps, begun = self.apps, time.monotonic()
        code = apps.call()
        if (code == 200) != (apps.action == "allow"):
            apps.read_decision()
        caller, callee = apps.front.machine, apps.api.machine
        wanted = 200 if apps.action == "allow" else 403
        error = f"the intention says {apps.action}, and a request gets {code}"
        results = {
            Probe("denial", callee.name): error if (wanted, code) == (403, 200) else None,
            Probe("traffic", caller.name, callee.name): None if code in (200, wanted) else error,
        }
        for probe, result in results.items():
            if callee.is_gone() or (caller.is_gone() and probe.kind == "traffic"):
                self.ledger.forget(probe)
            else:
                self.ledger.record(probe, begun, result)
        if code == wanted and begun > apps.decided:
            self.followed["intention"] = apps.decided
            apps.decide("deny" if apps.action == "allow" else "allow")

    def change_health(self):
        askers = [client for client in self.site.clients if not client.is_gone()]
        for owner in askers:
            web = self.apps.web[owner]
            probes = [Probe("dns", asker.name, owner.name) for asker in askers]
            if self.ledger.have_passed(probes, web.changed):
                self.followed[owner.name] = web.changed
                web.set_health(not web.is_healthy())

    def status(self, machine):
        """Ask by HTTP, and if that fails as root on the machine, as the command advises."""
        begun, signs = time.monotonic(), self.ledger.signs
        text = machine.cli("status")[1]
        if "Could not get the agent's status" in text and machine.daemon("gossipd"):
            text = machine.cli("status", "-run-dir=" + machine.find_run_dir())[1]
        signs &= self.ledger.signs  # a fault may have ended meanwhile
        status = Status(begun, time.monotonic(), machine.name, machine.is_server, text, signs)
        self.ledger.hear(status)
        return status

    def watch_status(self):
        """Ask the running agents in turn, whenever they should tell of a broken probe."""
        broken = self.ledger.broken()
        obliged = [
            one
            for one in self.site.machines
            if one.process and not one.paused
            if any(one.is_server or is_own(probe, one.name) for probe in broken)
        ]
        if obliged:
            self.asked += 1
            self.status(obliged[self.asked % len(obliged)])

    # --- All together. ---

    def lacking(self, moment):
        """Describe what has not been seen to work since this moment; empty if all has."""
        caller, callee = (client.name for client in self.site.clients)
        probes = [probe for one in self.site.machines for probe, _, _ in self.plan_of(one)]
        probes += [Probe("voters"), Probe("denial", callee), Probe("traffic", caller, callee)]
        if late := [probe for probe in probes if not self.ledger.have_passed([probe], moment)]:
            return self.ledger.describe(late)
        stuck = [one for one in (caller, callee, "intention") if self.followed.get(one, 0) < moment]
        failing = self.ledger.describe(self.ledger.failing)
        return f"no new change of {', '.join(stuck)} was followed; {failing}" if stuck else ""

    def start(self):
        self.site.api("PUT", "kv/beat", "0")
        for slot, machine in enumerate(self.site.machines):
            for number, (_, _, pause) in enumerate(self.plan_of(machine)):
                self.repeat(pause, self.probe_slot, slot, number)
        self.repeat(2, self.voters)
        self.repeat(1.5, self.mesh)
        self.repeat(0.5, self.change_health)
        self.repeat(1, self.watch_status)
        self.repeat(15, self.apps.expiring.renew)
