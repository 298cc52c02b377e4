"""The cluster of large_site.py and shapes.py: secured servers, a client agent, and many machines.

Each machine is a member of the gossip pool (members.py) with a node and 20 instances, each of
which has an address and a check. There are as many services as machines.
"""

import asyncio
import base64
import collections
import contextlib
import json
import random
import re
import time
from collections.abc import Awaitable, Callable, Iterable
from pathlib import Path
from typing import Any

import members
from acl import MASTER, SECRET
from bench_cluster import BenchCluster
from results import NAMES, Unable
from site_calls import PATIENCE, Connection, Resolver

from harness.agents import Agent
from harness.identity_provider import Key
from harness.processes import memory_mib, table, tree
from harness.waits import wait_for

EACH = 20  # instances of a machine, and of a service
FILLERS = 8
PROGRESS_SECONDS = 10
PHASE_SECONDS = 1200
FREE_MIB_MIN = 1024
PROMETHEUS, TRAEFIK, WRITER = (SECRET % (2 * 10**9 + n) for n in range(3))
WRITER_RULES = "".join(
    f'{what}_prefix "" {{ policy = "write" }}\n' for what in ("node", "service", "session", "key")
)
CONFIG, CONFIG_BYTES = "config/", 1020  # the folder that all tasks read, and the size of its values
TASK_RULES = "".join(
    f'{what} {{ policy = "read" }}\n'
    for what in (f'key_prefix "{CONFIG}"', 'node_prefix ""', 'service_prefix ""')
)

Write = tuple[str, object]


def address_of(instance: int) -> str:
    return f"10.{64 + instance // 62500}.{instance // 250 % 250}.{instance % 250 + 1}"


def task_token(number: int) -> str:
    return SECRET % (3 * 10**9 + number)


def private_mib(agent: Agent) -> float:
    return memory_mib(agent.pids())[1]


def passing(node: str, name: str) -> dict[str, str]:
    output = "HTTP GET http://localhost:8000/health: 200 OK Output: ok"
    return {"Node": node, "CheckID": name, "Name": "alive", "Status": "passing", "Output": output}


class Catalog:
    """The writes that fill the catalog of so many machines."""

    def __init__(self, machines: int) -> None:
        self.machines = machines

    def instance(self, number: int, version: str = "1") -> dict[str, Any]:
        """Returns the registration of an instance."""
        node, name = members.node(number // EACH), f"svc{number % self.machines}"
        service = {"ID": f"i{number}", "Service": name, "Tags": ["prod", "http"], "Port": 8000}
        service |= {"Address": address_of(number), "Meta": {"version": version}}
        check = passing(node["Node"], f"i{number}") | {"ServiceID": f"i{number}"}
        return node | {"SkipNodeUpdate": True, "Service": service, "Check": check}

    def machine(self, number: int, is_member: bool = True) -> Write:
        """Returns a machine's transaction. It spares the leader the registration of the member."""
        node = members.node(number)
        alive = passing(node["Node"], "serfHealth")
        alive |= {"Name": "Serf Health Status", "Output": "Agent alive and reachable"}
        steps = [{"Node": {"Verb": "set", "Node": node}}]
        steps += [{"Check": {"Verb": "set", "Check": alive}}] * is_member
        for one in map(self.instance, range(number * EACH, (number + 1) * EACH)):
            steps += [{"Service": {"Verb": "set", "Node": one["Node"], "Service": one["Service"]}}]
            steps += [{"Check": {"Verb": "set", "Check": one["Check"]}}]
        return "/v1/txn", steps


class LargeCluster(Catalog):
    def __init__(self, stage: BenchCluster, machines: int, title: str) -> None:
        super().__init__(machines)
        self.stage, self.title = stage, title
        self.client: Agent = stage.clients[0]
        self.connections: list[Connection] = []
        self.bearer = ""
        self.cpu: dict[Agent, dict[int, float]] = {agent: {} for agent in stage.agents}

    def say(self, text: str) -> None:
        print(f"# {self.title}: {text}", flush=True)

    def connect(self, token: str, agent: Agent | None = None) -> Connection:
        """Returns a connection, by default to the client. It is closed with the site."""
        self.connections.append(Connection((agent or self.client).address, token))
        return self.connections[-1]

    def resolver(self) -> contextlib.closing[Resolver]:
        return contextlib.closing(Resolver(self.client.address))

    def cpu_seconds(self) -> dict[Agent, float]:
        """Returns each agent's CPU time. A daemon that has ended counts as it was last seen."""
        processes = table()
        for agent, seen in self.cpu.items():
            for pid in tree(agent.process.pid, processes) if agent.process else ():
                with contextlib.suppress(OSError):
                    seen[pid] = time.clock_gettime(~pid << 3 | 2)
        return {agent: sum(seen.values()) for agent, seen in self.cpu.items()}

    async def phase[Result](
        self,
        name: str,
        work: Awaitable[Result],
        progress: Callable[[], str] = lambda: "goes on",
        limit: float = PHASE_SECONDS,
    ) -> Result:
        """Awaits the work and prints its progress. Gives up if time or memory runs out."""
        task, begun = asyncio.ensure_future(work), time.monotonic()
        try:
            while not (await asyncio.wait([task], timeout=PROGRESS_SECONDS))[0]:
                took = time.monotonic() - begun
                self.say(f"{name}, {took:.0f} s: {await asyncio.to_thread(progress)}")
                free = re.search(r"MemAvailable:\s+(\d+)", Path("/proc/meminfo").read_text())
                assert int(free[1]) > FREE_MIB_MIN * 1024, "the machine's memory is used up"
                assert took < limit, f"not done within {limit:.0f} s"
                for agent in self.stage.agents:
                    assert agent.process is None or agent.running(), f"{agent.name} has ended"
            result = task.result()
        except (AssertionError, OSError) as error:
            raise AssertionError(f"{name}: {error}") from None
        finally:
            task.cancel()
        self.say(f"{name} took {time.monotonic() - begun:.1f} s")
        return result

    def complaints_tell(self) -> None:
        """Prints the most frequent warnings and errors that followed the joining of the members."""
        for agent in (agent for agent in self.stage.agents if Path(agent.log).exists()):
            log = Path(agent.log).read_text(errors="replace").partition("node0")[2]
            found = re.findall(r"\[(?:WARN|ERROR)\] .{,160}", log)
            counts = collections.Counter(re.sub(r"\d+", "N", line) for line in found)
            for line, count in counts.most_common(3):
                self.say(f"{agent.name} logged {count:,} times: {line}")

    async def fill(self, name: str, writes: Iterable[Write]) -> None:
        """Sends the writes to the leader. One that fails is repeated, as after an election."""
        left, done = iter(writes), 0

        async def some() -> None:
            nonlocal done
            with contextlib.closing(Connection(self.stage.head.address, MASTER)) as connection:
                for write in left:
                    await persist(connection, "PUT", *write)
                    done += 1

        await self.phase(name, together(some() for _ in range(FILLERS)), lambda: f"{done:,} writes")

    async def logins_allow(self) -> None:
        """Makes the policy of tasks, and an auth method whose logins get it."""
        if self.bearer:
            return
        key, now = Key(self.stage.folder, "P-256"), int(time.time())
        self.bearer = key.sign("ES256", {"iat": now, "exp": now + 86400})
        config = {"JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"]}
        for kind, body in {
            "policy": {"Name": "task", "Rules": TASK_RULES},
            "role": {"Name": "task", "Policies": [{"Name": "task"}]},
            "auth-method": {"Name": "tasks", "Type": "jwt", "Config": config},
            "binding-rule": {"AuthMethod": "tasks", "BindType": "role", "BindName": "task"},
        }.items():
            await persist(self.connect(MASTER, self.stage.head), "PUT", "/v1/acl/" + kind, body)

    async def login(self, connection: Connection) -> str:
        """Returns the secret of a new token."""
        body = {"AuthMethod": "tasks", "BearerToken": self.bearer}
        return json.loads((await connection.ask("POST", "/v1/acl/login", body)).body)["SecretID"]

    async def tasks_make(self, count: int, keys: int) -> None:
        """Fills the folder of the tasks. Their tokens share a policy, and each has an identity."""

        def setting(number: int) -> dict[str, Any]:
            text = random.Random(number).randbytes(CONFIG_BYTES // 2).hex().encode()
            key = {"Key": f"{CONFIG}{number}", "Value": base64.b64encode(text).decode()}
            return {"KV": {"Verb": "set", **key}}

        def token(number: int) -> Write:
            identities = [{"NodeName": f"task{number}", "Datacenter": "dc1"}]
            links = {"Policies": [{"Name": "task"}], "NodeIdentities": identities}
            return "/v1/acl/token", {"SecretID": task_token(number), **links}

        await self.logins_allow()
        steps = list(map(setting, range(keys)))
        folder = [("/v1/txn", steps[first : first + 64]) for first in range(0, keys, 64)]
        await self.fill("making tasks", [*folder, *map(token, range(count))])

    def alive(self, agent: Agent) -> int:
        known = agent.get(self.stage.path("/v1/agent/members", MASTER), PATIENCE) or []
        return sum(member["Status"] == 1 for member in known)

    def wait_for_members(self, agent: Agent, count: int) -> None:
        what = f"{agent.name} knows {count:,} members"
        wait_for(what, lambda: self.alive(agent) >= count, 2 * PATIENCE, 0.05 + count / 10000)

    def start(self, crowd: members.Members) -> None:
        """The real agents meet first, since they hardly ever gossip with each other later."""
        stage = self.stage
        stage.set_up([])
        stage.fill([("/v1/acl/policy", {"Name": "writer", "Rules": WRITER_RULES})])
        for secret, policy in ((PROMETHEUS, "dns"), (TRAEFIK, "dns"), (WRITER, "writer")):
            stage.fill([("/v1/acl/token", {"SecretID": secret, "Policies": [{"Name": policy}]})])
        for agent in stage.agents:
            self.wait_for_members(agent, len(stage.agents))
        health = stage.path(f"/v1/health/node/{self.client.name}", MASTER)
        wait_for("the client in the catalog", lambda: stage.head.get(health), PATIENCE)
        for agent in stage.agents:
            crowd.join(agent.address)
            self.wait_for_members(agent, self.machines)


async def together(works: Iterable[Awaitable[object]]) -> None:
    """Awaits all, and cancels the others as soon as one fails."""
    tasks = [asyncio.ensure_future(work) for work in works]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


async def persist(connection: Connection, method: str, path: str, body: object = None) -> bytes:
    """Returns the body of the answer. Repeats a request that fails, for PATIENCE seconds."""
    until = time.monotonic() + PATIENCE
    while True:
        try:
            return (await connection.ask(method, path, body)).body
        except AssertionError:
            if time.monotonic() > until:
                raise
        await asyncio.sleep(1)


def on_site[Result](
    row: str,
    kind: str,
    servers: int,
    machines: int,
    work: Callable[[LargeCluster], Awaitable[Result]],
    flags: Iterable[str] = (),
) -> Result | str:
    """Returns what the work returns on a new site, or a text that says why it has failed."""

    async def run(crowd: members.Members) -> Result:
        try:
            await site.phase("starting and joining", asyncio.to_thread(site.start, crowd))
            await site.fill("filling the catalog", map(site.machine, range(machines)))
            return await work(site)
        finally:
            for connection in site.connections:
                connection.close()

    stage = BenchCluster(kind, servers, 1, True)
    site = LargeCluster(stage, machines, f"{row}, {NAMES[kind]}")
    for agent in stage.agents:
        agent.flags += ["-hcl=performance { raft_multiplier = 5 }", *flags]
    site.say(f"{machines:,} machines; the logs are in {stage.folder} while it runs")
    try:
        with members.played(machines) as crowd:
            return asyncio.run(run(crowd))
    except AssertionError as error:
        return str(error)
    finally:
        site.complaints_tell()
        stage.end()


def samples_of(of: dict[str, Any], title: str) -> dict[str, Any]:
    """Returns the samples for report(), from what on_site() has returned for each kind of system.

    A failure counts against the benchmark only if it is proconsul's.
    """
    samples = {}
    for kind, figures in of.items():
        got = figures if isinstance(figures, str) else figures[title]
        samples[NAMES[kind]] = Unable(got) if isinstance(got, str) and kind != "ours" else [got]
    return samples
