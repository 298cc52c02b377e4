"""The two cases in which the manual promises shared_oracle_test.py another result than Consul's.

The servers cannot see that a machine is gone, so they add a check in each case. The comparison
leaves such a check out, but only at an instance that the manual's rule describes.
"""

import collections
from pathlib import Path

from harness.sharing import HOLD_CHECK, PORT_CHECK, node_of
from harness.waits import NotYet, wait_for

MANUAL = Path(__file__).resolve().parents[3] / "docs/use/shared-services.md"
# Each difference has a row in the manual's table, which begins with these words.
ROWS = (
    "A machine registers the ID of a replica that has no check.",
    "Another service takes the address and port of a silent instance.",
)


def missing_rows():
    text = MANUAL.read_text()
    return [words for words in ROWS if f"\n| {words} |" not in text]


def probe(application):
    """Its long timeout keeps it passing on a busy machine."""
    url = f"http://{application.target}/"
    return {"HTTP": url, "Interval": "1s", "Timeout": "1m", "Notes": application.target}


def application_of(machine, port):
    return next(one for one in machine.applications.values() if one.port == port)


class Differences:
    def __init__(self, run):
        self.run, self.counts = run, collections.Counter()
        self.remote = [one for one in run.machines if not one.is_local]
        self.by_node = {node: one for one in self.remote for node in one.nodes}
        # Pairs of a machine and a service ID.
        self.followed = set()  # another machine has registered their service and ID since
        self.crowded = set()  # another ID has been registered with their port since
        self.silenced = set()  # may have had a probe of a dead application

    def note_registration(self, machine, body):
        if machine.is_local:
            return
        service_id = body.get("ID", body["Name"])
        for other in self.remote:
            for other_id, service in other.services().items():
                if other is machine:
                    if other_id != service_id and service["Port"] == body["Port"]:
                        self.crowded.add((other, other_id))
                elif (other_id, service["Service"]) == (service_id, body["Name"]):
                    self.followed.add((other, other_id))

    def note_silences(self, machine):
        """Call this after each change of one of a machine's instances, checks or applications."""
        if machine.is_local:
            return
        services, checks = machine.services(), machine.checks().values()
        for service_id, service in services.items():
            own = [one for one in checks if one["ServiceID"] == service_id]
            probed = [machine.applications[one["Notes"]] for one in own if one["Type"] != "ttl"]
            if not own:
                probed = [application_of(machine, service["Port"])]
            if not all(one.is_alive for one in probed):
                self.silenced.add((machine, service_id))
        for pairs in self.followed, self.crowded, self.silenced:
            pairs -= {pair for pair in pairs if pair[0] is machine and pair[1] not in services}

    def without_added_checks(self, row):
        """Returns a row of our health/service with only the checks that Consul has too.

        A TCP check may take 10 seconds to notice a death, which shared_moved_test.py waits for."""
        machine, service = self.by_node.get(row["Node"]["Node"]), row["Service"]
        pair, checks = (machine, service["ID"]), []
        for check in row["Checks"]:
            if check["CheckID"].startswith(HOLD_CHECK):
                self.end_hold(pair)
                raise NotYet(f"{check['Node']} has {check['CheckID']}")
            if not check["CheckID"].startswith(PORT_CHECK):
                checks.append(check)
            elif pair not in self.followed or machine.has_check_of(service["ID"]):
                raise NotYet(f"{check['Node']} has {check['CheckID']} without a cause")
            elif check["Status"] != "passing" and application_of(machine, service["Port"]).is_alive:
                raise NotYet(f"{check['CheckID']} on {check['Node']} is still {check['Status']}")
        return row | {"Checks": checks}

    def end_hold(self, pair):
        """Register a held instance again, as the manual advises.

        Whether an instance is held depends on when its probe has run."""
        machine, service_id = pair
        if pair in self.crowded & self.silenced:
            self.counts["held"] += 1
            own = machine.services()[service_id]
            body = {"ID": service_id, "Name": own["Service"], "Port": own["Port"]}
            self.run.send_registration(machine, body | {"Address": own["Address"]})

    # --- A story in which the hold is certain. ---

    def term(self):
        """An election makes the leader forget what it has seen."""
        running = [one for one in self.run.servers if one.running()]
        return max(int(one.call("GET", "agent/self")["Stats"]["raft"]["term"]) for one in running)

    def move_pod(self, machine, service_id):
        """A pod's agent ends with it. We must notice that another service has its address."""

        def statuses():
            checks = machine.get("ours", "health/node/" + node_of(machine.address))
            return sorted(one["Status"] for one in checks if one["ServiceID"] == service_id)

        def arrive(name, new_id):
            body = {"ID": new_id, "Name": name, "Address": machine.address}
            body |= {"Port": application.port, "Check": probe(application)}
            self.run.send_registration(machine, body)

        application, term = next(iter(machine.applications.values())), self.term()
        self.run.set_alive(machine, application, True)
        arrive("web", service_id)
        wait_for("the old pod passes", lambda: statuses() == ["passing"])
        self.run.set_alive(machine, application, False)
        wait_for("the old pod is critical", lambda: statuses() == ["critical"])
        self.run.set_alive(machine, application, True)
        wait_for("the next pod answers", lambda: statuses() == ["passing"])
        arrive("pay", "after-" + service_id)
        wait_for("the hold", lambda: "critical" in statuses() or self.term() != term)
        self.counts["moved"] += 1
        for one in service_id, "after-" + service_id:
            self.run.send(machine, "service/deregister/" + one)
