"""The calls of shared_oracle_test.py for which the manual promises another result than Consul's.

Each call is made on both sides. What the manual describes is then done by hand on one side, so
the comparison stays exact.
"""

import collections
import itertools
import time
from pathlib import Path

from harness.sharing import NODE
from harness.waits import wait_for

MANUAL = Path(__file__).resolve().parents[3] / "docs/use/shared-services.md"
# Each difference has a row in the manual's table, which begins with these words.
ROWS = {
    "stranger": "A machine sends a request with an ID that it has never registered.",
    "not put back": "A new machine deregisters an ID, and then registers it.",
    "replaced": "A machine registers the ID of a replica that has no check.",
    "check kept": "Two instances on one machine have a probe with the same check ID.",
    "moved": "A pod moves, and another service takes its address and port.",
}
STEADY = "steady"  # the notes of a TTL check that keeps its status without heartbeats
UNDO_S = 60


def missing_rows():
    text = MANUAL.read_text()
    return [words for words in ROWS.values() if f"\n| {words} |" not in text]


def steady(status="passing"):
    return {"TTL": "1h", "Status": status, "Notes": STEADY}


def probe(application):
    """Its long timeout keeps it passing on a busy machine."""
    url = f"http://{application.target}/"
    return {"HTTP": url, "Interval": "1s", "Timeout": "1m", "Notes": application.target}


class Differences:
    def __init__(self, run):
        self.run, self.random, self.counts = run, run.random, collections.Counter()
        self.remote = [one for one in run.machines if not one.is_local]
        self.numbers = itertools.count(1)
        # Pairs of a machine and a service ID.
        self.guests = []  # were registered by the stories below, and stay for one round
        self.crowded = set()  # another ID has been registered with their port since
        self.silenced = set()  # have had a probe of a dead application

    # --- Reading our side. ---

    def read(self, path):
        return wait_for(path, lambda: [self.remote[0].get("ours", path)])[0]

    def row_of(self, machine, service_id):
        """Returns the catalog's row of a shared instance, or None."""
        for row in self.read("catalog/node-services/" + NODE)["Services"] or ():
            is_there = row["Address"] in (machine.address, machine.host_name)
            if is_there and row["ID"].split("@")[0] == service_id:
                return row
        return None

    def has_plain_id(self, machine, service_id):
        return (self.row_of(machine, service_id) or {}).get("ID") == service_id

    def checks_of(self, machine, service_id):
        row = self.row_of(machine, service_id)
        return [c for c in self.read("health/node/" + NODE) if row and c["ServiceID"] == row["ID"]]

    def wait_for_status(self, machine, service_id, status):
        def has_it():
            return [one["Status"] for one in self.checks_of(machine, service_id)] == [status]

        wait_for(f"{service_id} of {machine.name} is {status}", has_it)

    def term(self):
        """An election makes the leader forget what it has seen."""
        running = [one for one in self.run.servers if one.running()]
        return max(int(one.call("GET", "agent/self")["Stats"]["raft"]["term"]) for one in running)

    # --- What follows from the random calls. ---

    def replaced_by(self, machine, service_id, name):
        """Returns the machine whose instance a registration will replace, or None."""
        if machine.is_local or service_id in machine.services():
            return None
        for other in self.remote:
            if (
                other.services().get(service_id, {}).get("Service") == name
                and all(one["ServiceID"] != service_id for one in other.checks().values())
                and self.has_plain_id(other, service_id)
            ):
                return other
        return None

    def replace(self, old, new, service_id, is_in_maintenance):
        """As at one agent, maintenance mode stays with the ID."""
        self.counts["replaced"] += 1
        if is_in_maintenance:
            self.run.tell(new, "real", f"agent/service/maintenance/{service_id}?enable=true")
        self.run.tell(old, "real", "agent/service/deregister/" + service_id)

    def keeper_of(self, machine, service_id, check_id):
        """Returns the ID of the instance from which only Consul will take a check, or None."""
        other = machine.checks().get(check_id)
        if machine.is_local or not other or other["ServiceID"] == service_id:
            return None
        return other["ServiceID"] if other["Type"] != "ttl" else None

    def take_check(self, machine, keeper, check_id):
        """We must have kept the check. Remove it, as Consul has done."""
        if keeper in machine.services():
            self.counts["check kept"] += 1
            ids = [one["CheckID"] for one in self.checks_of(machine, keeper)]
            kept = [one for one in ids if one.split("@")[0] == check_id]
            assert len(kept) == 1, f"{keeper} of {machine.name} has the checks {ids}"
            self.run.tell(machine, "ours", "catalog/deregister", {"Node": NODE, "CheckID": kept[0]})

    def note_arrival(self, machine, service_id, port):
        for other_id, other in machine.services().items():
            if not machine.is_local and other_id != service_id and other["Port"] == port:
                self.crowded.add((machine, other_id))

    def drop_ambiguous(self):
        """Remove the renamed instances that may look like moved pods, on both sides.

        Whether we remove one by ourselves depends on when its probe has run."""
        present = {(one, service_id) for one in self.remote for service_id in one.services()}
        for machine in self.remote:
            for check in machine.checks().values():
                if check["Type"] != "ttl" and not machine.applications[check["Notes"]].is_alive:
                    self.silenced.add((machine, check["ServiceID"]))
        self.crowded &= present
        self.silenced &= present
        for machine, service_id in self.crowded & self.silenced:
            has_rivals = self.run.registrars[service_id] != {machine}
            if has_rivals and not self.has_plain_id(machine, service_id):
                self.counts["perhaps moved"] += 1
                self.run.send(machine, "service/deregister/" + service_id)

    # --- Stories. Each has a new ID, so the manual tells which replica that ID reaches. ---

    def new_id(self, name):
        return f"{name}-{next(self.numbers)}"

    def arrive(self, machine, service_id, check, application=None):
        application = application or next(iter(machine.applications.values()))
        body = {"ID": service_id, "Name": service_id.split("-")[0], "Check": check}
        body |= {"Address": application.address, "Port": application.port}
        self.run.send_registration(machine, body)
        self.guests.append((machine, service_id))

    def leave(self):
        """Remove the instances of the stories."""
        for machine, service_id in self.guests:
            if not machine.is_local or service_id in machine.services():
                self.run.send(machine, "service/deregister/" + service_id)
        self.guests = []

    def living_application(self, machine):
        application = self.random.choice(list(machine.applications.values()))
        self.run.set_alive(machine, application, True)
        return application

    def cast(self, caller):
        """Returns a new ID, and the machine that is to register it after one or no other."""
        service_id = self.new_id("web")
        others = [one for one in self.remote if one is not caller]
        *earlier, latest = self.random.sample(others, self.random.choice((1, 2)))
        for machine in earlier:
            self.arrive(machine, service_id, steady())
        return service_id, latest

    def send_as_stranger(self, caller):
        """An ID alone reaches the latest replica."""
        service_id, latest = self.cast(caller)
        self.arrive(latest, service_id, steady())
        paths = "service/deregister/{}", "service/maintenance/{}?enable=true"
        paths += "check/deregister/service:{}", "check/fail/service:{}"
        path = "agent/" + self.random.choice(paths).format(service_id)
        self.counts["stranger"] += 1
        self.run.tell(caller, "ours", path)
        self.run.tell(latest, "real", path)

    def deregister_then_register(self, caller, kind=None):
        """The latest replica returns if it was passing, and the caller is remote."""
        service_id, latest = self.cast(caller)
        kind = kind or self.random.choice(("ttl", "ttl", "probe", "probe", "critical", "none"))
        application = self.living_application(latest)
        checks = {"ttl": steady(), "probe": probe(application), "critical": steady("critical")}
        self.arrive(latest, service_id, checks.get(kind), application)
        if kind == "probe":
            self.wait_for_status(latest, service_id, "passing")
        paths = ["agent/service/deregister/" + service_id]
        if kind != "none":
            check = "agent/check/deregister/service:" + service_id
            paths = self.random.choice([paths, [check, *paths], *[[check]] * (not caller.is_local)])

        term, begun = self.term(), time.monotonic()
        for path in paths:
            caller.ask("real", "PUT", path)
            self.run.tell(caller, "ours", path)
        self.arrive(caller, service_id, steady())
        if self.term() != term or time.monotonic() - begun >= UNDO_S:
            self.leave()
        elif caller.is_local or kind in ("critical", "none"):
            self.counts["not put back"] += 1
            self.run.tell(latest, "real", "agent/service/deregister/" + service_id)
        else:
            self.counts["put back"] += 1

    def move_pod(self):
        """A pod's agent ends with it. We must notice that another service has its address."""
        (old, new), service_id = self.random.sample(self.remote, 2), self.new_id("web")
        application, term = self.living_application(old), self.term()
        self.arrive(old, service_id, probe(application), application)
        self.wait_for_status(old, service_id, "passing")
        self.run.tell(old, "real", "agent/service/deregister/" + service_id)
        self.run.set_alive(old, application, False)
        self.arrive(new, service_id, steady())
        self.wait_for_status(old, service_id, "critical")
        self.run.set_alive(old, application, True)
        self.wait_for_status(old, service_id, "passing")
        self.arrive(old, self.new_id("pay"), probe(application), application)

        def is_decided():
            return not self.row_of(old, service_id) or self.term() != term

        wait_for("the end of the old pod", is_decided)
        if self.term() != term:
            self.leave()
        else:
            self.counts["moved"] += 1
