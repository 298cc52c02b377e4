#!/usr/bin/env python3
"""This build opens the data directories and restores the backup of every release (README.md)."""

import copy
import json
import time
from collections.abc import Iterator
from pathlib import Path

import mistakes
import sets
from sets import CLIENT, COMPACTED, SERVER, WHOLE_LOG, Answers

from harness import acls, sharing
from harness.agents import Clock
from harness.cases import need_root, run_named_cases
from harness.comparisons import contains, same
from harness.federation import Federation, Member
from harness.programs import OURS, run
from harness.settling import settle
from harness.waits import NotYet, wait_for

DOWNTIME = 600  # seconds between the recording and the start, by the agents' clock
# A write changes these members even if it changes nothing else.
SET_BY_A_WRITE = ("ModifyIndex", "UpdatedAt")


def differences(got: object, wanted: object, place: str, ignored: tuple = ()) -> Iterator[str]:
    """Yields where an answer differs from the recorded one. An object may have new members."""
    if isinstance(got, dict) and isinstance(wanted, dict):
        for name in wanted.keys() - ignored:
            if name in got:
                yield from differences(got[name], wanted[name], f"{place}.{name}", ignored)
            else:
                yield f"{place} lacks {name}"
    elif isinstance(got, list) and isinstance(wanted, list) and len(got) == len(wanted):
        for number, pair in enumerate(zip(got, wanted, strict=True)):
            yield from differences(*pair, f"{place}[{number}]", ignored)
    elif got != wanted:
        yield f"{place} is {got!r:.300}, and was {wanted!r:.300}"


class OpenedSet:
    """The files of one release, and agents of this build that use them.

    The agents' clock stands shortly after the recording. So no certificate, token, TTL or past
    value has expired, however old the set is."""

    def __init__(self, f: Federation, version: str) -> None:
        self.f, self.version, self.recording = f, version, sets.read(version)
        self.folder, self.token = Path(f.folder), self.recording.token
        sets.unpack(version, self.folder)

    def clock_give(self, agent: Member) -> None:
        clock = Clock(agent, self.folder, agent.name + ".clock")
        clock.set(self.recording.time + DOWNTIME - int(time.time()))

    def start(self, name: str) -> Member:
        settings = json.loads((self.folder / f"{name}.json").read_text())
        agent = sets.agent_add(self.f, "ours", self.recording.commit, name, settings)
        self.clock_give(agent)
        agent.start()
        return agent

    def server_start(self, data: str) -> Member:
        (self.folder / data).rename(self.folder / SERVER)
        return self.start(SERVER)

    def put(self, agent: Member, path: str, body: object) -> object:
        return sharing.put(agent, path, body, token=self.token, caller=sharing.DIRECT)

    def check(self, what: str, agent: Member, answers: Answers, ignored: tuple = ()) -> None:
        def is_as_recorded() -> bool:
            found = [
                line
                for path, wanted in answers.items()
                for line in differences(sets.ask(agent, path, self.token), wanted, path, ignored)
            ]
            if found:
                raise NotYet("\n".join(found))
            return True

        wait_for(f"the recorded answers {what}", is_as_recorded)


def with_shared_node(state: Answers, node: dict) -> Answers:
    """Returns the answers with the indexes of `node` for the node of shared services."""
    state = copy.deepcopy(state)
    for instance in state.get("health/service/shop") or ():
        if instance["Node"]["Node"] == sharing.NODE:
            instance["Node"] |= {name: node[name] for name in ("CreateIndex", "ModifyIndex")}
    return state


def backup_restore(opened: OpenedSet) -> None:
    """A restore keeps the new server's node of shared services. Its index varies, since a new
    leader makes its first writes in any order."""
    settings = {"connect": {"enabled": True}, "shared_services": True}
    if opened.token:
        settings |= acls.settings({"master": opened.token, "agent": opened.token})
    server = opened.f.server("ours", "new", "dc1", prepare=opened.clock_give, **settings)
    settle(server, token=opened.token)
    wait_for("sharing", lambda: sets.ask(server, "health/node/" + sharing.NODE, opened.token))
    node = sets.ask(server, "catalog/node/" + sharing.NODE, opened.token)["Node"]
    opened.put(server, "snapshot", (sets.FOLDER / opened.version / sets.BACKUP).read_bytes())
    opened.check("after a restore", server, with_shared_node(opened.recording.state, node))
    server.kill()


def log_replay(opened: OpenedSet) -> None:
    server = opened.server_start(WHOLE_LOG)
    settle(server, token=opened.token)
    opened.check("from the log", server, opened.recording.state | opened.recording.server)
    server.kill()
    Path(server.data).rename(opened.folder / WHOLE_LOG)


def cluster_open(opened: OpenedSet) -> Member:
    """Returns the server. An enrolled client gets no answer from it without a new certificate."""
    server, client = opened.server_start(COMPACTED), opened.start(CLIENT)
    settle(server, client, token=opened.token)
    opened.check("from the snapshot", server, opened.recording.state | opened.recording.server)
    opened.check("of the client", client, opened.recording.client)
    same(opened.put(client, "kv/app/color", "new"), True)
    if (env := opened.folder / "cluster/admin/env").exists():
        variables = [f"{name}={value}" for name, value in server.environment.items()]
        script = '. "$0" && exec "$@"'
        contains(run("sh", "-c", script, env, "env", *variables, OURS, "enroll", "list"), CLIENT)
    return server


def write_back(opened: OpenedSet, server: Member) -> None:
    """Writes each entry, policy, intention and binding rule as it is read."""
    kinds = "config/", "acl/policy/", "acl/binding-rule/", "connect/intentions/"
    answers = {path: one for path, one in opened.recording.state.items() if path.startswith(kinds)}
    for path in answers:
        target = "config" if path.startswith("config/") else path
        stored = sets.ask(server, path, opened.token)
        assert opened.put(server, target, stored) is not False, path
    opened.check("after writing them back", server, answers, SET_BY_A_WRITE)


def write_back_by_command(opened: OpenedSet, server: Member) -> None:
    """The commands judge their input too."""

    def command(*words: str, given: str) -> None:
        flags = f"-http-addr={server.host}:8500", f"-token={opened.token}"
        run(OURS, *words[:-1], *flags, words[-1], input=given)

    for path, stored in opened.recording.state.items():
        if path.startswith("config/"):
            command("config", "write", "-", given=json.dumps(sets.ask(server, path, opened.token)))
        elif path.startswith("acl/policy/"):
            command(
                "acl", "policy", "update", "-id", stored["ID"], "-rules=-", given=stored["Rules"]
            )


def opens(f: Federation, version: str) -> None:
    need_root()
    opened = OpenedSet(f, version)
    backup_restore(opened)
    log_replay(opened)
    server = cluster_open(opened)
    write_back(opened, server)
    if version == mistakes.RELEASE:
        write_back_by_command(opened, server)


def complete(_: Federation) -> None:
    commits = {version: sets.read(version).commit for version in sets.recorded()}
    same(sets.released().items() - commits.items(), set())


def comparison(_: Federation) -> None:
    def found(got: object) -> list[str]:
        return sorted(differences(got, [{"A": 1, "B": ["x"]}], "a"))

    same(found([{"A": 1, "B": ["x"], "New": 2}]), [])
    same(found([{"A": 2, "B": ["x"]}]), ["a[0].A is 2, and was 1"])
    same(found([{"B": ["x", "y"]}]), ["a[0] lacks A", "a[0].B is ['x', 'y'], and was ['x']"])
    same(len(found(None)), 1)


if __name__ == "__main__":
    run_named_cases(
        {
            "a lost or changed member is noticed, and a new one is not": (comparison,),
            "each release in the manual has a set": (complete,),
            **{
                f"the data of {version} opens whole": (opens, version)
                for version in sets.recorded()
            },
        }
    )
