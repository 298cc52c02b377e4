#!/usr/bin/env python3
"""Compares shared services behind one address with a Consul agent on each machine.

Machines (shared_oracle.py) make random calls with repeated IDs, both at their real agents and at
our servers. Applications die, addresses are used again, and servers are killed. After each round,
both sides must come to list the same instances, and the same of them as healthy.

The run also makes the calls for which docs/use/shared-services.md promises another result than
Consul's (shared_differences.py). A seed makes the same calls each time, unless the timing of a
probe decides which replica has a plain ID.
"""

import argparse
import collections
import json
import random

import shared_differences
import shared_oracle

from harness import balancer, network
from harness.comparisons import same
from harness.programs import NO_REAL, have
from harness.settling import settle
from harness.tap import Tap
from harness.waits import NotYet, wait_for

SERVICES = ("web", "pay")
CHECK_ID = "health"  # that of all checks which have no default ID
TTL = "5s"
CALLS_A_ROUND = 12
# A server is killed before the first of these rounds, and started before the second.
OUTAGE, ROUNDS_A_CYCLE = (3, 4), 6


def will_pass(check, living_targets):
    if check["Notes"] == shared_differences.STEADY:
        return check["Status"] == "passing"
    return check["Notes"] in living_targets


def instances(rows):
    """Returns the address, the port and the health of each row of health/service."""
    return sorted(
        (
            row["Service"]["Address"] or row["Node"]["Address"],
            row["Service"]["Port"],
            all(check["Status"] == "passing" for check in row["Checks"]),
        )
        for row in rows
    )


class Run:
    def __init__(self, seed, machines, servers):
        self.random, self.machines, self.servers = random.Random(seed), machines, servers
        self.history, self.counts = [], collections.Counter()
        # The IDs that each machine has ever registered.
        self.service_ids, self.check_ids = (collections.defaultdict(set) for _ in range(2))
        self.registrars = collections.defaultdict(set)  # the remote machines, by service ID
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

    def tell(self, machine, side, path, body=None):
        """Send a request to one side, until it succeeds."""
        self.history.append(f"{machine.name}: only {side}: {path} {body or ''}")
        wait_for("status 200", lambda: machine.ask(side, "PUT", path, body).status == 200)

    def send_registration(self, machine, body, query=""):
        service_id = body.get("ID", body["Name"])
        self.send(machine, "service/register" + query, body)
        if not machine.is_local:
            self.registrars[service_id].add(machine)
        self.differences.note_arrival(machine, service_id, body["Port"])
        self.differences.drop_ambiguous()

    def set_alive(self, machine, application, is_alive):
        if is_alive != application.is_alive:
            application.set_alive(is_alive)
            event = "returns" if is_alive else "dies"
            self.history.append(f"{machine.name}: {application.target} {event}")
            self.differences.drop_ambiguous()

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

    def register(self, machine):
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
        query = choose(("", "?replace-existing-checks"))
        replaced = self.differences.replaced_by(machine, service_id, name)
        keeper = self.differences.keeper_of(machine, service_id, check_id)
        is_kept_out = replaced and replaced.is_in_maintenance(service_id) and not query
        self.send_registration(machine, body, query)
        if replaced:
            self.differences.replace(replaced, machine, service_id, is_kept_out)
        if keeper:
            self.differences.take_check(machine, keeper, check_id)
        self.service_ids[machine].add(service_id)
        self.check_ids[machine] |= {check_id} - {None}
        return True

    def add_check(self, machine):
        if not (services := sorted(machine.services())):
            return False
        service_id = self.random.choice(services)
        application = self.random.choice(list(machine.applications.values()))
        check = self.check_of(machine, CHECK_ID, application)
        keeper = self.differences.keeper_of(machine, service_id, CHECK_ID)
        self.send(machine, "check/register", {"Name": CHECK_ID, "ServiceID": service_id, **check})
        self.differences.drop_ambiguous()
        if keeper:
            self.differences.take_check(machine, keeper, CHECK_ID)
        self.check_ids[machine].add(CHECK_ID)
        return True

    def send_with_id(self, machine, path, ids):
        """The ID may be one that the machine has removed already."""
        if ids:
            self.send(machine, path.format(self.random.choice(sorted(ids))))
        return bool(ids)

    def deregister(self, machine):
        return self.send_with_id(machine, "service/deregister/{}", self.service_ids[machine])

    def remove_check(self, machine):
        return self.send_with_id(machine, "check/deregister/{}", self.check_ids[machine])

    def report_failure(self, machine):
        return self.send_with_id(machine, "check/fail/{}", self.check_ids[machine])

    def maintain(self, machine):
        path = "service/maintenance/{}?enable=" + self.random.choice(("true", "false"))
        return self.send_with_id(machine, path, self.service_ids[machine])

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

    def send_as_stranger(self, machine):
        self.differences.send_as_stranger(machine)
        return True

    def deregister_then_register(self, machine):
        self.differences.deregister_then_register(machine)
        return True

    def move_pod(self, _):
        self.differences.move_pod()
        return True

    WEIGHTS = {
        register: 12,
        add_check: 1,
        deregister: 4,
        remove_check: 1,
        report_failure: 1,
        maintain: 2,
        clean_up: 1,
        die_or_return: 3,
        send_as_stranger: 2,
        deregister_then_register: 3,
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
            failing = {one["ServiceID"] for one in checks if not will_pass(one, alive)}
            for one in machine.services().values():
                row = one["Address"] or machine.address, one["Port"], one["ID"] not in failing
                found[one["Service"]].append(row)
        return found

    def compare(self):
        final = self.final_instances()
        running = {one.name for one in self.running()}

        def is_equal():
            self.beat()
            for name in SERVICES:
                rows = self.machines[-1].get("real", "health/service/" + name)
                real = instances(rows)
                stopped = instances(row for row in rows if row["Node"]["Node"] not in running)
                if real != sorted(final[name] + [(*row[:2], False) for row in stopped]):
                    raise NotYet(f"Consul lists {real} for {name}, and its agents {final[name]}")
                for server in filter(lambda one: one.running(), self.servers):
                    ours = instances(server.call("GET", f"health/service/{name}?stale"))
                    if ours != real:
                        ours, real = collections.Counter(ours), collections.Counter(real)
                        lists = f"only Consul has {[*real - ours]}, and only we {[*ours - real]}"
                        raise NotYet(f"{name} at {server.name}: {lists}")
            return True

        wait_for("the same instances on both sides", is_equal)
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
        if machine.is_local:  # the server has forgotten which IDs its machine has removed
            self.service_ids[machine] = set(machine.services())
            self.check_ids[machine] = set(machine.checks())

    def play(self, rounds):
        """Each run has the two stories that need the leader's memory."""
        self.differences.deregister_then_register(self.machines[-1], "probe")
        self.differences.move_pod()
        victim = None
        for number in range(rounds):
            if number % ROUNDS_A_CYCLE == OUTAGE[0]:
                self.kill(victim := self.random.randrange(len(self.servers)))
            elif number % ROUNDS_A_CYCLE == OUTAGE[1]:
                self.restart(victim)
            for _ in range(CALLS_A_ROUND):
                self.call()
            self.compare()
            self.differences.leave()

    def report(self):
        """Yields all calls, and the rows of both catalogs."""
        yield from self.history
        for side in "real", "ours":
            for name in SERVICES:
                answer = self.machines[-1].ask(side, "GET", f"health/service/{name}?stale")
                for row in answer.json() if answer.status == 200 else ():
                    checks = {one["CheckID"]: one["Status"] for one in row["Checks"]}
                    place = f"{row['Node']['Node']}/{row['Service']['ID']}"
                    yield f"{side}: {place} {instances([row])[0]} {checks}"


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
