"""Starts the clusters of interruptions_test.py, and reads them so that two can be compared."""

import base64
import collections
import json
import re
from pathlib import Path

from harness import acls, lookups
from harness.acls import MASTER, with_token
from harness.federation import QUICK_ELECTIONS
from harness.settling import settle
from harness.waits import NotYet, wait_for

# The names of the agents in each kind of cluster.
KINDS = {"client": ("s1", "c1"), "servers": ("s1", "s2", "s3"), "dev": ("dev",)}
GOSSIP_KEYS = [base64.b64encode(bytes([n]) * 16).decode() for n in (1, 2, 3)]
SECRETS = [f"5ec7e700-0000-4000-8000-00000000000{n}" for n in (1, 2)]
SERVICES, FILE_SERVICES, QUERIES = ("web", "pay"), ("db", "mq"), ("near", "far")
NO_ID = "00000000-0000-4000-8000-000000000000"
SIDECAR = "-sidecar-proxy"

# Two clusters differ in these fields without any interruption.
UNEQUAL_FIELDS = set(
    "Index CreateIndex ModifyIndex CreateTime CreatedAt UpdatedAt Hash LastContact".split()
)
READS = (
    "agent/services",
    "agent/checks",
    "kv/?recurse&stale",
    "session/list?stale",
    "catalog/nodes?stale",
    "catalog/services?stale",
    "health/state/any?stale",
    "query?stale",
    "config/service-defaults?stale",
    "config/service-resolver?stale",
    "config/proxy-defaults?stale",
    "connect/intentions?stale",
    "acl/tokens?stale",
    "acl/policies?stale",
    *(f"health/service/{name}?stale" for name in SERVICES + FILE_SERVICES),
    *(f"query/{name}/execute?stale" for name in QUERIES),
)


def handler_file(agent):
    return Path(agent.file).with_suffix(".events")


def payloads(events):
    return [base64.b64decode(event["Payload"]).decode() for event in events]


def handled(agent):
    """Returns the payloads of all events that the agent's handler has got, in their order."""
    found = re.findall(r'"Payload": ?"(.*?)"', handler_file(agent).read_text())
    return [base64.b64decode(payload).decode() for payload in found]


def prepare(agent):
    handler_file(agent).touch()
    handler_file(agent).chmod(0o666)  # the handler runs as another user
    handler = ["/bin/sh", "-c", f"cat >>{handler_file(agent)}"]
    agent.settings["watches"] = [{"type": "event", "token": MASTER, "args": handler}]
    if agent.name == "dev":
        agent.flags += ["-dev", "-data-dir="]


def settings(keeps_tokens):
    return {
        **acls.settings(enable_token_persistence=keeps_tokens),
        "encrypt": GOSSIP_KEYS[0],
        "connect": {"enabled": True},
        "log_level": "info",
        "check_update_interval": "0s",
        # An interrupted agent neither leaves nor counts as failed, however slowly it returns.
        "leave_on_terminate": False,
        "gossip_lan": {"suspicion_mult": 100, "gossip_interval": "50ms"},
        "gossip_wan": {"suspicion_mult": 100, "gossip_interval": "50ms"},
        "autopilot": {"cleanup_dead_servers": False},
        "performance": QUICK_ELECTIONS,
    }


class ComparedCluster:
    """A cluster with ACLs and a gossip key. Each agent has a watch whose handler notes events."""

    def __init__(self, f, kind, keeps_tokens):
        self.f, self.agents = f, {}
        self.ids = collections.defaultdict(lambda: NO_ID)  # the last ID that was made for a name
        self.names = {}  # what comparisons show in place of an ID or an address
        self.indexes = {}  # the ModifyIndex of each key after its last plain write
        self.ports = {}  # of the sidecars that were registered through the API, by agent and ID
        self.old_events = collections.defaultdict(set)  # not compared in an agent's list
        self.repeats = collections.defaultdict(set)  # positions in handled() that are not compared
        self.servers = [name for name in KINDS[kind] if not name.startswith("c")]
        for name in KINDS[kind]:
            own = settings(keeps_tokens)
            if name.startswith("s"):
                own |= {"server": True, "bootstrap_expect": len(self.servers)}
            self.agents[name] = f.client("ours", name, "dc1", prepare, **own)

    def await_start(self):
        leader = self.settle()
        for agent in self.agents.values():
            agent.settings["retry_join"] = [a.address for a in self.f.agents if a is not agent]
            self.names[agent.address] = "address of " + agent.name
            self.remember("node " + agent.name, self.get(agent, "agent/self")["Config"]["NodeID"])
        self.remember("root", wait_for("a CA", lambda: self.root(leader)))
        self.remember("master", self.get(leader, "acl/token/self")["AccessorID"])

    def settle(self):
        return settle(*self.agents.values(), token=MASTER)

    def remember(self, name, identifier):
        self.ids[name] = identifier
        self.names[identifier] = f"{name} #{len(self.names)}"

    def get(self, agent, path):
        return acls.manage(agent, "GET", path)

    def root(self, agent):
        return self.get(agent, "connect/ca/roots?stale")["ActiveRootID"]

    def ask(self, agent, method, path, body=None, secret=MASTER):
        """Sends a request once. Returns its status, and its JSON or text."""
        text = json.dumps(body) if isinstance(body, dict | list) else body
        answer = agent.ask_once_up(method, "/v1/" + with_token(path, secret), text)
        if answer.body and answer.headers["Content-Type"] == "application/json":
            return answer.status, answer.json()
        # The prefix tells only whether the agent happens to lead.
        return answer.status, answer.body.decode().replace("rpc error making call: ", "")

    def comparable(self, value):
        """Returns a value without the IDs, addresses, indexes and times of this cluster."""
        if isinstance(value, dict):
            kept = {k: self.comparable(v) for k, v in value.items() if k not in UNEQUAL_FIELDS}
            if value.get("Kind") == "connect-proxy":
                del kept["Port"]  # sidecar_ports() has it
                for address in kept.get("TaggedAddresses", {}).values():
                    address["Port"] -= value["Port"]
            return kept
        if isinstance(value, list | tuple):
            items = [self.comparable(item) for item in value]
            # Rows are ordered by their IDs, or shuffled.
            are_rows = all(isinstance(item, dict) for item in items)
            return sorted(items, key=lambda r: json.dumps(r, sort_keys=True)) if are_rows else items
        if isinstance(value, str):
            return re.sub(r"[0-9a-f][0-9a-f.:-]{5,}", lambda m: self.names.get(m[0], m[0]), value)
        return value

    def await_catalog(self, agent):
        """Waits until the catalog has the agent's checks, on which sessions depend."""

        def is_synced():
            own, listed = (
                {row["CheckID"]: row["Status"] for row in rows if row["CheckID"] != "serfHealth"}
                for rows in (
                    self.get(agent, "agent/checks").values(),
                    self.get(agent, "health/node/" + agent.name),
                )
            )
            if own != listed:
                raise NotYet(f"the agent has {own}, and the catalog {listed}")
            return True

        wait_for(f"the catalog has the checks of {agent.name}", is_synced)

    def events(self, agent):
        return payloads(self.get(agent, "event/list"))

    def handled_once(self, agent):
        repeats = self.repeats[agent.name]
        return [payload for n, payload in enumerate(handled(agent)) if n not in repeats]

    def sidecar_ports(self, agent):
        """Returns the sidecars that share a port, and those of the API that have moved."""
        services = self.get(agent, "agent/services")
        ports = {key: row["Port"] for key, row in services.items() if key.endswith(SIDECAR)}
        users = collections.Counter(ports.values())
        return {
            "shared": sorted(key for key, port in ports.items() if users[port] > 1),
            "moved": sorted(k for k, p in ports.items() if self.ports.get((agent.name, k), p) != p),
        }

    def read_agent(self, agent):
        """Yields the name and the result of each read at one agent."""
        for path in READS:
            status, answer = self.ask(agent, "GET", path)
            if status not in (200, 404):  # two equal errors would prove nothing
                raise NotYet(f"{agent.name}: {path}: {status} {answer}")
            yield path, answer
        for secret in SECRETS:
            yield "keys for " + secret, self.ask(agent, "GET", "kv/?keys", secret=secret)
            master = self.ask(agent, "GET", "agent/metrics", secret="agent-" + secret)
            yield "the agent's master token is agent-" + secret, master[0] == 200
        yield "the default token", self.ask(agent, "GET", "acl/token/self", secret="")
        yield "the CA's root", self.root(agent)
        yield "sidecar ports", self.sidecar_ports(agent)
        yield "event/list", [e for e in self.events(agent) if e not in self.old_events[agent.name]]
        yield "the handler's events", self.handled_once(agent)
        for name in SERVICES + FILE_SERVICES:
            yield "DNS for " + name, lookups.lookup(agent, name)

    def read_all(self):
        found = {
            f"{name}: {read}": self.comparable(result)
            for name, agent in self.agents.items()
            for read, result in self.read_agent(agent)
        }
        found["the keyring"] = self.comparable(
            self.get(self.agents[self.servers[0]], "operator/keyring")
        )
        return found
