"""Plays the requests and commands in steps/ against an agent. README.md explains their form."""

import contextlib
import http.client
import json
import os
import re
import shlex
import subprocess
from pathlib import Path
from string import Template
from typing import NamedTuple

import shapes
from recording import Offer

from harness import acls
from harness.enrollment import GOSSIP_KEY, MASTER, EnrolledCluster
from harness.federation import Federation, Member
from harness.programs import OURS
from harness.waits import wait_for

FOLDER = Path(__file__).resolve().parent / "steps"
SCRIPTS = ("server", "scraped", "enrolled", "shared", "transparent")
STEP = re.compile(r"(?:(\w+)=(\w+) )?(fails )?(.*?)(?: < (.*))?")
STREAM_END = b'"ready"'


class Step(NamedTuple):
    variable: str | None  # gets the value of `member` in the answer
    member: str | None
    fails: str | None
    subject: str
    body: str | None


class Result(NamedTuple):
    is_as_meant: bool  # the step has succeeded, or has failed as it should
    text: str
    offers: set[Offer]


def steps(script: str) -> list[Step]:
    text = re.sub(r"\n +", " ", (FOLDER / f"{script}.txt").read_text())
    return [Step(*STEP.fullmatch(line).groups()) for line in re.findall(r"(?m)^[^#\n].*", text)]


def agent_start(f: Federation, script: str, side: str) -> Member:
    settings = {"consul_version": side, "connect": {"enabled": True}, "encrypt": GOSSIP_KEY}
    if script == "enrolled":
        return EnrolledCluster(f, shared=settings).servers[0]
    if script == "scraped":
        settings["telemetry"] = {"prometheus_retention_time": "1h"}
    if script == "shared":
        settings["shared_services"] = True
    tokens = {"master": MASTER, "agent": MASTER, "dns": MASTER}
    agent = f.server("ours", "s1", "dc1", **settings, **acls.settings(tokens))
    wait_for("a CA", lambda: (agent.get("/v1/connect/ca/roots") or {}).get("Roots"))
    wait_for("the node", lambda: agent.get("/v1/health/node/s1?token=" + MASTER))
    if script == "shared":
        wait_for("sharing", lambda: agent.get("/v1/health/node/shared-services?token=" + MASTER))
    return agent


class Player:
    """The agent of one script, and the variables that its steps have set."""

    def __init__(self, f: Federation, script: str, side: str) -> None:
        self.agent = agent_start(f, script, side)
        self.folder = f.folder
        self.variables = {"ADDRESS": self.agent.host}
        self.environment = os.environ | {
            "CONSUL_HTTP_ADDR": self.agent.host + ":8500",
            "CONSUL_HTTP_TOKEN": MASTER,
            "PROCONSUL_CONSUL_VERSION": side,
        }

    def request(self, method: str, target: str, body: str) -> tuple[bool, str, list]:
        connection = http.client.HTTPConnection(self.agent.address, 8500, timeout=120)
        with contextlib.closing(connection):
            connection.request(method, target, body or None, {"X-Consul-Token": MASTER})
            answer = connection.getresponse()
            data = stream_read(answer) if target.startswith("/v1/changes") else answer.read()
        found = [("answer", "status", str(answer.status))]
        for header in answer.headers:
            if header.startswith("X-Consul-"):
                found.append(("answer", "X-Consul", header.removeprefix("X-Consul-").lower()))
        return answer.status == 200, data.decode(errors="replace"), found

    def command(self, words: list[str], body: str) -> tuple[bool, str, list]:
        done = subprocess.run(
            [OURS, *words],
            input=body,
            capture_output=True,
            text=True,
            cwd=self.folder,
            env=self.environment,
        )
        found = [("answer", "exit code", str(done.returncode))]
        return done.returncode == 0, done.stdout or done.stderr, found

    def play(self, step: Step) -> Result:
        line = Template(step.subject).safe_substitute(self.variables)
        body = Template(step.body or "").safe_substitute(self.variables)
        first, *words = shlex.split(line, comments=True)
        if first == "proconsul":
            is_success, text, found = self.command(words, body)
        else:
            is_success, text, found = self.request(first, words[0], body)
        if is_success and step.variable:
            self.variables[step.variable] = json.loads(text)[step.member]
        offers = {Offer(step.subject, *one) for one in [*found, *shapes.of_text(text)]}
        return Result(is_success != bool(step.fails), text, offers)


def stream_read(answer: http.client.HTTPResponse) -> bytes:
    """Returns the changes of a stream, until it has caught up, as a list in JSON."""
    lines = []
    for line in filter(bytes.strip, answer):
        lines.append(line)
        if STREAM_END in line:
            break
    return b"[" + b",".join(lines) + b"]"
