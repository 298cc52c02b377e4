"""Upgrades one agent at a time, and checks that no write, token or instance is lost."""

import contextlib
import functools
import subprocess
import tempfile

from harness import sharing
from harness.acls import with_token
from harness.agents import Agent
from harness.background import Loop
from harness.programs import binary, run
from harness.sampling import AnswerSampler
from harness.settling import settle
from harness.waits import TRANSIENT, NotYet, soon, wait_for

OWN_LEVEL = "24"
WRITES_A_STEP = 20


class InstanceSampler(AnswerSampler):
    """Requires these IDs in each answer that the agents give for a path below /v1/health/."""

    def __init__(self, agents, path, wanted, secret):
        super().__init__(0.1)
        self.path, self.secret = f"health/{path}?passing", secret
        self.names = [agent.name for agent in agents]
        for agent in agents:
            read = functools.partial(self.passing, agent)
            soon(read, wanted)
            self.watch(agent.name, read, wanted)

    def passing(self, agent):
        rows = sharing.get(agent, self.path, token=self.secret, caller=sharing.DIRECT)
        return {row["Service"]["ID"] for row in rows}

    def finish(self):
        self.check(self.names)
        self.stop()
        print(f"# figure: {self.summary()}", flush=True)


class TokenWriter(Loop):
    """Creates tokens through an agent, where a request may fail."""

    def __init__(self, agent: Agent, secret: str) -> None:
        self.agent, self.secret = agent, secret
        self.acknowledged: list[dict[str, object]] = []
        super().__init__("the tokens at " + agent.name, self.create, 0.5)
        self.wait_for_token()

    def create(self) -> None:
        body = {"ServiceIdentities": [{"ServiceName": f"app-{self.count}"}]}
        with contextlib.suppress(*TRANSIENT):
            self.acknowledged.append(
                sharing.put(self.agent, "acl/token", body, token=self.secret, caller=sharing.DIRECT)
            )

    def wait_for_token(self) -> None:
        count = len(self.acknowledged)
        wait_for(f"a token through {self.agent.name}", lambda: len(self.acknowledged) > count)

    def check_kept(self, servers: list[Agent]) -> None:
        """End the writes. Each server must accept each token, and have it as it was created."""
        self.wait_for_token()
        self.finish()
        for server in servers:
            for token in self.acknowledged:
                path = with_token("/v1/acl/token/self?stale", token["SecretID"])
                soon(functools.partial(server.get, path), token)
        print(f"# figure: {len(self.acknowledged)} tokens are on each server", flush=True)


def check_writes(writer, servers, secret):
    """End the writes. Each of these servers must have all that were acknowledged."""
    writer.finish()
    path = with_token("/v1/kv/w/?keys&stale", secret)
    for server in servers:
        soon(lambda s=server: writer.acknowledged - set(s.get(path) or ()), set())
    counts = f"{len(writer.acknowledged)} writes are on each server, and {writer.refused} failed"
    print(f"# figure: through {writer.agent.name} to {writer.dc}, {counts}", flush=True)


def has_no_fault(agent, secret, kind="ours"):
    flags = f"-http-addr={agent.host}:8500", f"-token={secret}"
    done = subprocess.run([binary(kind), "status", *flags], capture_output=True, text=True)
    if done.returncode:
        raise NotYet(done.stdout + done.stderr)
    return True


def prepare_upgrade(program: str, agent: Agent, secret: str) -> None:
    """Do what the manual asks for first, with the earlier release's program."""
    wait_for("a status without faults", lambda: has_no_fault(agent, secret, program))
    flags = f"-http-addr={agent.host}:8500", f"-token={secret}"
    with tempfile.TemporaryDirectory() as folder:
        run(program, "snapshot", "save", *flags, "before.snap", cwd=folder)


def upgrade(agent, neighbours, writers, secret):
    """Restart an agent as this release. `neighbours` are all agents of its datacenter."""
    agent.stop()
    agent.kind = "ours"
    agent.start()
    wait_for_return(agent, neighbours, writers, secret)


def wait_for_return(agent, neighbours, writers, secret):
    settle(*neighbours, token=secret)
    wait_for(f"a status without faults at {agent.name}", lambda: has_no_fault(agent, secret))
    for writer in writers:
        writer.wait_for_writes(WRITES_A_STEP)


def levels(agent, secret, pool=""):
    members = agent.get(with_token("/v1/agent/members" + pool, secret)) or ()
    return {member["Tags"].get("level") for member in members}
