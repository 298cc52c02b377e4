"""The server on which the sweep runs: its configuration, its data, and the files of its commands.

All sizes follow from the number of machines. A machine is a member of the gossip pool with a
coordinate, a session, a token, 20 keys, 20 instances of different services, and one of `wide`.
For five machines there is one of each rarer thing, such as a policy or a service of the agent.
"""

import base64
import json
import random
import secrets
import time
from pathlib import Path
from typing import Any

import members
from acl import MASTER, SECRET
from bench_cluster import DNS, BenchCluster
from site_stage import EACH, Catalog, Write, passing

from harness.identity_provider import Key
from harness.waits import wait_for

TOKEN = SECRET % (4 * 10**9)
RARER = 5
PATIENCE = 60
COORDINATE_SECONDS = 5  # Servers store coordinates at this interval, and drop all beyond 640.
UNKNOWN_KEYS = 38  # for each machine
SETTINGS = {"connect": {"enabled": True}, "disable_remote_exec": False}
SETTINGS |= {"acl": {"tokens": {"default": DNS}}}
SETTINGS |= {"telemetry": {"prometheus_retention_time": "1h"}}
# The steps use no management token, since that would spare both systems the filtering of lists.
RULES = 'acl = "write"\noperator = "write"\nkeyring = "write"\n' + "".join(
    f'{what}_prefix "" {{ policy = "write" }}\n'
    for what in "agent event key node query session".split()
)
RULES += 'service_prefix "" { policy = "write", intentions = "write" }\n'


def value_of(number: int) -> str:
    return base64.b64encode(random.Random(number).randbytes(50).hex().encode()).decode()


def sidecar(name: str, upstream: str) -> dict[str, Any]:
    upstreams = [{"DestinationName": upstream, "LocalBindPort": 9000}]
    proxy = {"DestinationServiceName": name, "Upstreams": upstreams}
    return {"Service": name + "-proxy", "Kind": "connect-proxy", "Port": 21000, "Proxy": proxy}


def machine_writes(number: int, machines: int) -> list[Write]:
    """Returns the writes that fill a node. The node must exist before they are sent."""
    node = members.node(number)["Node"]
    steps = [
        {"Service": {"Verb": "set", "Node": node, "Service": service}}
        for service in ({"Service": "wide", "Port": 80}, sidecar("wide", "svc1"))
    ]
    steps += [{"Check": {"Verb": "set", "Check": passing(node, "wide") | {"ServiceID": "wide"}}}]
    for key in range(number * EACH, (number + 1) * EACH):
        name = f"app/{key % machines}/{key}"
        steps += [{"KV": {"Verb": "set", "Key": name, "Value": value_of(key)}}]
    identities = [{"NodeName": node, "Datacenter": "dc1"}]
    return [
        ("/v1/txn", steps),
        ("/v1/session/create", {"Node": node, "Name": f"lock{number}"}),
        ("/v1/acl/token", {"NodeIdentities": identities}),
    ]


def rarer_writes(number: int) -> list[Write]:
    name = f"svc{number}"
    rules = (
        f'service "{name}" {{ policy = "write" }}\nkey_prefix "app/{number}/" {{ policy = "read" }}'
    )
    sources = [{"Name": "wide", "Action": "allow"}]
    return [
        ("/v1/acl/policy", {"Name": name, "Rules": rules}),
        ("/v1/acl/role", {"Name": name, "ServiceIdentities": [{"ServiceName": name}]}),
        ("/v1/acl/binding-rule", {"AuthMethod": "other", "BindType": "role", "BindName": name}),
        ("/v1/config", {"Kind": "service-defaults", "Name": name, "Protocol": "http"}),
        ("/v1/config", {"Kind": "service-intentions", "Name": name, "Sources": sources}),
    ]


def coordinate(number: int) -> Write:
    chance = random.Random(number)
    place = {"Vec": [chance.gauss(0, 0.002) for _ in range(8)], "Error": chance.random()}
    place |= {"Adjustment": chance.gauss(0, 1e-4), "Height": chance.uniform(1e-5, 1e-3)}
    return "/v1/coordinate/update", {"Node": members.node(number)["Node"], "Coord": place}


class SweptServer(BenchCluster):
    """One secured server. `variables` are those that all steps may use."""

    def __init__(self, kind: str, machines: int) -> None:
        super().__init__(kind, 1, 0, True)
        self.machines, self.agent = machines, self.servers[0]
        self.files = Path(self.folder)
        self.rarer = range(machines // RARER)
        self.variables = {"ADDRESS": self.agent.address, "TOKEN": TOKEN, "MASTER": MASTER}
        self.configuration_write()
        self.inputs_write()

    def configuration_write(self) -> None:
        folder = self.files / "conf"
        folder.mkdir()
        (folder / "agent.json").write_text(json.dumps(SETTINGS))
        for number in self.rarer:
            service = {"name": f"local{number}", "port": 8000, "tags": ["prod"], "token": MASTER}
            service["check"] = {"ttl": "1h", "status": "passing"}
            (folder / f"local{number}.json").write_text(json.dumps({"service": service}))
        self.agent.flags.append(f"-config-dir={folder}")
        if self.kind in ("ours", "earlier"):
            self.enrollment_turn_on()

    def enrollment_turn_on(self) -> None:
        """An enrolled server makes its own certificate."""
        path = self.files / "server.json"
        settings = json.loads(path.read_text())
        del settings["cert_file"], settings["key_file"]
        settings["enroll"] = {
            "secret": secrets.token_hex(32),
            "ca_cert": (self.files / "ca.pem").read_text(),
            "ca_key": (self.files / "ca-key.pem").read_text(),
        }
        path.write_text(json.dumps(settings))

    def inputs_write(self) -> None:
        numbers = range(self.machines * RARER)
        keys = [{"key": f"import/{n}", "flags": 0, "value": value_of(n)} for n in numbers]
        (self.files / "keys.json").write_text(json.dumps(keys, indent="\t"))
        unknown = {f"k{number}": 1 for number in range(self.machines * UNKNOWN_KEYS)}
        (self.files / "unknown.json").write_text(json.dumps(unknown, separators=(",", ":")))
        (self.files / "tree").mkdir()
        for number in range(self.machines):
            (self.files / f"tree/{number}").write_text(value_of(number))
        (self.files / "data.json").write_text(
            json.dumps(
                {"server": True, "data_dir": self.agent.data, "bind_addr": self.agent.address}
            )
        )
        service = {"name": "filed", "port": 80, "check": {"ttl": "1h"}}
        (self.files / "service.json").write_text(json.dumps({"service": service}))
        ca = {
            "Provider": "consul",
            "Config": {"LeafCertTTL": "48h", "IntermediateCertTTL": "8760h"},
        }
        (self.files / "ca.json").write_text(json.dumps(ca))

    def read(self, path: str) -> Any:
        return self.agent.get(self.path("/v1/" + path, MASTER), PATIENCE) or []

    def logins_allow(self) -> None:
        key, now = Key(self.folder, "P-256"), int(time.time())
        self.variables["BEARER"] = key.sign("ES256", {"iat": now - 60, "exp": now + 86400})
        (self.files / "bearer").write_text(self.variables["BEARER"])
        config = {"JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"]}
        self.variables["JWT_CONFIG"] = json.dumps(config)
        (self.files / "jwt.json").write_text(self.variables["JWT_CONFIG"])
        for name in "tasks", "other":
            self.fill([("/v1/acl/auth-method", {"Name": name, "Type": "jwt", "Config": config})])
        rule = {"AuthMethod": "tasks", "BindType": "service", "BindName": "wide"}
        self.fill([("/v1/acl/binding-rule", rule)])

    def begin(self) -> None:
        """Starts the server, which is alone in its gossip pool until grow()."""
        self.set_up([("/v1/acl/policy", {"Name": "sweep", "Rules": RULES})])
        self.fill([("/v1/acl/token", {"SecretID": TOKEN, "Policies": [{"Name": "sweep"}]})])
        self.logins_allow()
        wait_for("a CA", lambda: self.read("connect/ca/roots")["Roots"], PATIENCE)
        wait_for("the agent's services", lambda: self.read("health/checks/local0"), PATIENCE)
        if self.kind in ("ours", "earlier"):
            self.variables["RUN"] = self.agent.find_run_dir()

    def coordinates_complete(self) -> bool:
        known = {one["Node"] for one in self.read("coordinate/nodes")}
        missing = [n for n in range(self.machines) if members.node(n)["Node"] not in known]
        self.fill(list(map(coordinate, missing[:600])))
        return not missing

    def gateways_add(self) -> None:
        linked = [{"Name": f"svc{number}"} for number in self.rarer]
        listeners = [{"Port": 80, "Protocol": "http", "Services": linked}]
        self.fill(
            [("/v1/config", {"Kind": "ingress-gateway", "Name": "gate", "Listeners": listeners})]
        )
        gate = {"Service": "gate", "Kind": "ingress-gateway", "Port": 80}
        self.fill([("/v1/catalog/register", members.node(1) | {"Service": gate})])

    def queries_add(self) -> None:
        with self.connect() as http:
            for name in "wide", *(f"svc{number}" for number in self.rarer):
                body = json.dumps({"Name": name, "Service": {"Service": name}})
                answer = http.ask("POST", self.path("/v1/query", MASTER), body)
                assert answer.status == 200, answer.body

    def grow(self, crowd: members.Members) -> None:
        numbers = range(self.machines)
        crowd.join(self.agent.address)
        self.fill(list(map(Catalog(self.machines).machine, numbers)))
        self.coordinates_complete()
        self.fill([write for n in numbers for write in machine_writes(n, self.machines)])
        self.fill([write for number in self.rarer for write in rarer_writes(number)])
        self.gateways_add()
        self.queries_add()
        wait_for("all coordinates", self.coordinates_complete, PATIENCE, COORDINATE_SECONDS)
        wait_for("all members", lambda: len(self.read("agent/members")) > self.machines, PATIENCE)
