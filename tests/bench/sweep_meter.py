"""Runs one step of the sweep, and measures the CPU time that it costs the agent and the command."""

import contextlib
import json
import os
import resource
import shlex
import subprocess
import tempfile
import time
from pathlib import Path
from string import Template
from typing import NamedTuple

import go_client
from bench_cluster import Processes
from sweep_state import PATIENCE, TOKEN, SweptServer
from sweep_table import Step

from harness.agents import Http
from harness.processes import TICKS
from harness.programs import binary
from harness.waits import Unanswered

# The work of a step is over once the agent has used under a tenth of such a time.
REST_SECONDS = 0.003
REST_SECONDS_MAX = 5


class Outcome(NamedTuple):
    is_success: bool
    output: bytes
    seconds: float = 0  # of the command's own CPU time


class Cost(NamedTuple):
    seconds: float
    # The agent's processes that have ended meanwhile. The kernel gives their time in whole ticks.
    ended_seconds: float
    size: int  # of the answer


class Meter:
    def __init__(self, server: SweptServer) -> None:
        self.server, self.variables = server, dict(server.variables)
        self.processes = Processes([server.agent])
        self.http = Http(server.agent.address, PATIENCE)
        self.environment = os.environ | {
            "CONSUL_HTTP_ADDR": server.agent.host + ":8500",
            "CONSUL_HTTP_TOKEN": TOKEN,
            "CHECKPOINT_DISABLE": "1",
        }

    def close(self) -> None:
        self.http.close()

    def rest(self) -> float:
        """Waits until the agent is idle, and returns its CPU time."""
        before, until = self.processes.cpu_seconds(), time.monotonic() + REST_SECONDS_MAX
        while True:
            time.sleep(REST_SECONDS)
            now = self.processes.cpu_seconds()
            if now - before < REST_SECONDS / 10 or time.monotonic() > until:
                return now
            before = now

    def ended_seconds(self) -> float:
        ticks = 0
        for pid in self.processes.pids:
            with contextlib.suppress(OSError):
                fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
                ticks += int(fields[13]) + int(fields[14])
        return ticks / TICKS

    def request(self, method: str, target: str, body: bytes) -> Outcome:
        headers = {"X-Consul-Token": TOKEN, **go_client.HEADERS}
        try:
            answer = self.http.ask(method, target, body or None, headers)
        except Unanswered as error:
            raise AssertionError(str(error)) from None
        data = go_client.body_of(answer)
        return Outcome(answer.status == 200 and data.strip() != b"false", data)

    def command(self, words: list[str], body: bytes) -> Outcome:
        with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as printed:
            given.write(body)
            given.seek(0)
            before = children_seconds()
            done = subprocess.run(
                [binary(self.server.kind), *words],
                stdin=given,
                stdout=printed,
                stderr=printed,
                cwd=self.server.files,
                env=self.environment,
                timeout=PATIENCE,
            )
            seconds = children_seconds() - before
            printed.seek(0)
            return Outcome(done.returncode == 0, printed.read(), seconds)

    def cost(self, step: Step, serial: int) -> Cost:
        """Raises an AssertionError if the step does not end as it should."""
        line, text = (
            Template(part).safe_substitute(self.variables, N=serial)
            for part in (step.line, step.body)
        )
        body = (self.server.files / text[1:]).read_bytes() if text[:1] == "@" else text.encode()
        first, *words = shlex.split(line)
        ended, before = self.ended_seconds(), self.rest()
        if first == "proconsul":
            outcome = self.command(words, body)
        else:
            outcome = self.request(first, words[0], body)
        seconds = self.rest() - before + outcome.seconds
        assert outcome.is_success != ("fails" in step.marks), repr(outcome.output[:300])
        if step.variable:
            answer = json.loads(outcome.output)
            members = answer[0] if isinstance(answer, list) else answer
            self.variables[step.variable] = members[step.member]
        return Cost(seconds, self.ended_seconds() - ended, len(outcome.output))


def children_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime
