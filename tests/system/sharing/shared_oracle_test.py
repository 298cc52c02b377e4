#!/usr/bin/env python3
"""Compares shared services behind one address with a Consul agent on each machine.

Machines (shared_oracle.py) make random calls with repeated IDs, both at their real agents and at
our servers. Applications die, addresses are used again, and servers are killed. After each round,
both sides must come to list the same instances, each with the same machine, ID and health.

shared_differences.py has the cases in which docs/use/shared-services.md promises another result
than Consul's. A seed makes the same calls each time, unless the timing of a probe decides whether
an instance is held.
"""

import argparse
import collections
import functools
import itertools
import json
import random

import shared_differences
import shared_oracle

from harness import balancer, network
from harness.comparisons import same
from harness.programs import NO_REAL, have
from harness.settling import settle
from harness.tap import Tap
from harness.waits import NotYet, soon, wait_for

SERVICES = ("web", "pay")
SERVICE_IDS = ("app", *SERVICES, *(name + "-8080" for name in SERVICES))
CHECK_ID = "health"  # that of all checks which have no default ID
CHECK_IDS = (CHECK_ID, *("service:" + one for one in SERVICE_IDS))
TTL = "5s"
CALLS_A_ROUND = 11
# A server is killed before the first of these rounds, and started before the second.
OUTAGE, ROUNDS_A_CYCLE = (3, 4), 6


def instances(rows, machines):
    """Returns the machine, the ID, the address, the port and the health of each of these rows."""
    names = {node: one.name for one in machines for node in one.nodes}
    return sorted(
        (
            names.get(row["Node"]["Node"], row["Node"]["Node"]),
            row["Service"]["ID"],
            row["Service"]["Address"] or row["Node"]["Address"],
            row["Service"]["Port"],
            all(check["Status"] == "passing" for check in row["Checks"]),
        )
        for row in rows
    )


def plain_ids(machine):
    """Returns the IDs that a machine sees as its own at any server, since nginx takes turns."""
    names = {name for _ in range(3) for name in machine.get("ours", "agent/services")}
    return sorted(name for name in names if "@" not in name)


class Run:
    def __init__(self, seed, machines, servers):
        self.random, self.machines, self.servers = random.Random(seed), machines, servers
        self.history, self.counts = [], collections.Counter()
        self.numbers = itertools.count(1)
        self.differences = shared_differences.Differences(self)

    def running(self):
        return [one for one in self.machines if one.real.running()]

    def send(self, machine, path, body=None):
        """Send a request to both sides. Ours is repeated until it gets Consul's status."""
        path = "agent/" + path
        wanted = machine.ask("real", "PUT", path, body).status
        self.history.append(f"{machine.name}: {path} {json.dumps(body) if body else ''} {wanted}")

        def has_that_status():
            answer = machine.ask("ours", "PUT", path, body)
            if answer.status != wanted:
                raise NotYet(f"{answer.status} {answer.body!r}")
            return True

        wait_for(f"status {wanted} for the last call", has_that_status)
        self.differences.note_silences(machine)

    def send_registration(self, machine, body, query=""):
        self.differences.note_registration(machine, body)
        self.send(machine, "service/register" + query, body)

    def set_alive(self, machine, application, is_alive):
        if is_alive != application.is_alive:
            application.set_alive(is_alive)
            event = "returns" if is_alive else "dies"
            self.history.append(f"{machine.name}: {application.target} {event}")
            self.differences.note_silences(machine)

    # --- The calls. Each returns false if it cannot be made now. ---

    def check_of(self, machine, check_id, application):
        """Returns a random definition. Its notes tell the test which application it is about.

        A check keeps its kind, because Consul 1.8.7 would go on running the former one too."""
        kinds = {
            "ttl": {"TTL": TTL},
            "http": {"HTTP": f"http://{application.target}/", "Interval": "1s"},
            "tcp": {"TCP": application.target, "Interval": "1s"},
        }
        kind = self.random.choice(["ttl", *kinds])
        former = machine.checks().get(check_id)
        return kinds[former["Type"] if former else kind] | {"Notes": application.target}

    def register(self, machine, is_cautious=False):
        """A cautious program first deregisters its ID, or that of its check, or both."""
        choose = self.random.choice
        name, application = choose(SERVICES), choose(list(machine.applications.values()))
        service_id = choose((name, f"{name}-8080", f"{name}-8080", "app"))
        addresses = [application.address]
        if application.address == machine.address:
            addresses += [machine.address, machine.host_name, ""]
        body = {"Name": name, "Address": choose(addresses), "Port": application.port}
        if service_id != name:
            body["ID"] = service_id
        check_id = choose((None, CHECK_ID, CHECK_ID, *["service:" + service_id] * 5))
        check = self.check_of(machine, check_id, application)
        if check_id:
            body["Check"] = check | ({"CheckID": check_id} if check_id == CHECK_ID else {})
        if is_cautious:
            paths = ["check/deregister/service:" + service_id, "service/deregister/" + service_id]
            for path in choose((paths, paths[:1], paths[1:])):
                self.send(machine, path)
        self.send_registration(machine, body, choose(("", "?replace-existing-checks")))
        return True

    def add_check(self, machine):
        if not (services := sorted(machine.services())):
            return False
        service_id = self.random.choice(services)
        application = self.random.choice(list(machine.applications.values()))
        check = self.check_of(machine, CHECK_ID, application)
        self.send(machine, "check/register", {"Name": CHECK_ID, "ServiceID": service_id, **check})
        return True

    def send_with_id(self, machine, path, own_ids, all_ids):
        """The ID may be one that only other machines have, or that this one has removed."""
        ids = self.random.choice((sorted(own_ids) or all_ids, all_ids))
        self.send(machine, path.format(self.random.choice(ids)))
        return True

    def deregister(self, machine):
        return self.send_with_id(machine, "service/deregister/{}", machine.services(), SERVICE_IDS)

    def remove_check(self, machine):
        return self.send_with_id(machine, "check/deregister/{}", machine.checks(), CHECK_IDS)

    def report_failure(self, machine):
        return self.send_with_id(machine, "check/fail/{}", machine.checks(), CHECK_IDS)

    def maintain(self, machine):
        path = "service/maintenance/{}?enable=" + self.random.choice(("true", "false"))
        return self.send_with_id(machine, path, machine.services(), SERVICE_IDS)

    def clean_up(self, machine):
        """A script on a server's machine deregisters all that its agent lists."""
        if not machine.is_local:
            return False
        wanted = sorted(machine.services())
        self.history.append(f"{machine.name}: agent/services has {wanted}")
        wait_for("that list", lambda: sorted(machine.get("ours", "agent/services")) == wanted)
        for service_id in wanted:
            self.send(machine, "service/deregister/" + service_id)
        return True

    def die_or_return(self, machine):
        application = self.random.choice(list(machine.applications.values()))
        self.set_alive(machine, application, not application.is_alive)
        return True

    def deregister_then_register(self, machine):
        return self.register(machine, is_cautious=True)

    def move_pod(self, machine):
        if not machine.is_local:
            self.differences.move_pod(machine, f"pod-{next(self.numbers)}")
        return not machine.is_local

    WEIGHTS = {
        register: 12,
        add_check: 2,
        deregister: 5,
        remove_check: 1,
        report_failure: 1,
        maintain: 2,
        clean_up: 1,
        die_or_return: 3,
        deregister_then_register: 5,
        move_pod: 0.3,
    }

    def call(self):
        (call,) = self.random.choices(list(self.WEIGHTS), list(self.WEIGHTS.values()))
        self.counts["calls"] += call(self, self.random.choice(self.running()))

    # --- The comparison. ---

    def beat(self):
        """Send the heartbeats of the living applications."""
        for machine in self.running():
            for name, check in machine.checks().items():
                if check["Type"] == "ttl" and machine.applications[check["Notes"]].is_alive:
                    for side in machine.places:
                        machine.ask(side, "PUT", "agent/check/pass/" + name)

    def final_instances(self):
        """Returns the instances that Consul will list once its checks have run, by service.

        Without this, both sides could be equal only because neither has noticed a death yet."""
        found = {name: [] for name in SERVICES}
        for machine in self.running():
            alive = {target for target, one in machine.applications.items() if one.is_alive}
            checks = machine.get("real", "agent/checks").values()
            failing = {one["ServiceID"] for one in checks if one["Notes"] not in alive}
            for one in machine.services().values():
                place = machine.name, one["ID"], one["Address"] or machine.address, one["Port"]
                found[one["Service"]].append((*place, one["ID"] not in failing))
        return found

    def compare(self):
        final = self.final_instances()
        running = {one.name for one in self.running()}

        def is_equal():
            self.beat()
            for name in SERVICES:
                rows = self.machines[-1].get("real", "health/service/" + name)
                real = instances(rows, self.machines)
                stopped = [(*row[:-1], False) for row in real if row[0] not in running]
                if real != sorted(final[name] + stopped):
                    raise NotYet(f"Consul lists {real} for {name}, and its agents {final[name]}")
                for server in filter(lambda one: one.running(), self.servers):
                    rows = server.call("GET", f"health/service/{name}?stale")
                    rows = map(self.differences.without_added_checks, rows)
                    ours = instances(rows, self.machines)
                    if ours != real:
                        ours, real = collections.Counter(ours), collections.Counter(real)
                        lists = f"only Consul has {[*real - ours]}, and only we {[*ours - real]}"
                        raise NotYet(f"{name} at {server.name}: {lists}")
            return True

        wait_for("the same instances on both sides", is_equal)
        for machine in self.running():
            soon(functools.partial(plain_ids, machine), sorted(machine.services()))
        self.history.append("both sides are equal")
        self.counts["instances"] += sum(map(len, final.values()))

    # --- The rounds. ---

    def agents_of(self, number):
        """Returns a server, and the real agent if that server is the agent of its machine."""
        machine = self.machines[number]
        return [self.servers[number], *[machine.real] * machine.is_local]

    def kill(self, number):
        self.history.append(f"{self.servers[number].name}: the server is killed")
        for agent in self.agents_of(number):
            agent.kill()

    def restart(self, number):
        self.history.append(f"{self.servers[number].name}: the server starts")
        for agent in self.agents_of(number):
            agent.start()
        settle(*self.servers)
        machine = self.machines[number]
        wait_for("the real agent", lambda: machine.get("real", "status/leader"))

    def play(self, rounds):
        self.move_pod(self.machines[-1])
        victim = None
        for number in range(rounds):
            if number % ROUNDS_A_CYCLE == OUTAGE[0]:
                self.kill(victim := self.random.randrange(len(self.servers)))
            elif number % ROUNDS_A_CYCLE == OUTAGE[1]:
                self.restart(victim)
            for _ in range(CALLS_A_ROUND):
                self.call()
            self.compare()

    def report(self):
        """Yields all calls, and the rows of both catalogs."""
        yield from self.history
        for side in "real", "ours":
            for name in SERVICES:
                answer = self.machines[-1].ask(side, "GET", f"health/service/{name}?stale")
                for row in answer.json() if answer.status == 200 else ():
                    checks = {one["CheckID"]: one["Status"] for one in row["Checks"]}
                    yield f"{side}: {instances([row], self.machines)[0]} {checks}"


def seed_play(tap, stage, seed, rounds):
    with shared_oracle.clusters(*stage) as ours:
        run = Run(seed, stage[1], ours.agents)
        try:
            run.play(rounds)
            ours.check_no_crash()
        except AssertionError:
            tap.note("\n".join(run.report()))
            raise
        counts = run.counts
        tap.note(f"figure: {counts['calls']} calls; {counts['instances']} instances compared")
        cases = sorted(run.differences.counts.items())
        tap.note("figure: " + "; ".join(f"{case}: {count}" for case, count in cases))


def the_manual_has_each_difference():
    same(shared_differences.missing_rows(), [])


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds")
    parser.add_argument("--rounds", type=int, default=ROUNDS_A_CYCLE, help="rounds of each seed")
    options = parser.parse_args()
    balancer.program()
    network.private()
    with Tap() as tap:
        tap.test("the manual has each difference", the_manual_has_each_difference)
        if not network.is_private() or not have("real"):
            tap.skip("both sides list the same instances", network.can_unshare() or NO_REAL)
            return
        stage = shared_oracle.machines_make()
        for seed in range(options.seed, options.seed + options.seeds):
            name = f"both sides list the same instances with seed {seed}"
            tap.test(name, seed_play, tap, stage, seed, options.rounds)


if __name__ == "__main__":
    main()
