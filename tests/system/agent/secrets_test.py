#!/usr/bin/env python3
"""Puts a marker into every secret key, and looks for it in every process of an agent.

The keys come from the rows of the configuration, by `build/pages secrets`. A new secret needs an
entry in value_of() only if the agent refuses a UUID as its value.
"""

import base64
import collections
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

from harness import network
from harness.process_memory import memory
from harness.processes import DAEMONS, FORKER, PARSER, table, tree
from harness.programs import BUILD
from harness.supervisors import Launcher, Supervisord, Systemd, run
from harness.tap import Skip, Tap
from harness.waits import wait_for

Row = collections.namedtuple("Row", "path type kind holder relays members")
ROWS = [Row(*line.split("\t")) for line in run(BUILD / "pages", "secrets").stdout.splitlines()]
RUNNER, PROBER, FINDER = "healthd-runner", "healthd-prober", "gossipd-finder"
PROCESSES = {*DAEMONS, RUNNER, PROBER, FORKER, PARSER}
PREFIX = "5ec2e700"  # of the markers that are UUIDs, so that one pass finds them all
# Their newer names are set too, and replace them before any daemon keeps them.
REPLACED = ("acl.tokens.agent_master", "acl.tokens.master")
# healthd sends the token with the queries of watches that have none. The finder reads a cloud's
# variables before it clears its environment.
VARIABLES = {
    "CONSUL_HTTP_TOKEN": {"healthd", "catalogd", "raftd", FINDER},
    "CONSUL_LOCAL_CONFIG": {FINDER},
    "AWS_SECRET_ACCESS_KEY": {FINDER},
}


class Marks:
    """A configuration with a new marker in every secret key, and who may have each marker."""

    def __init__(self, agent):
        self.address, self.folder = agent.address, Path(tempfile.mkdtemp(dir=agent.home))
        self.settings, self.marks = {}, []
        for row in ROWS:
            mark, value = self.value_of(row)
            self.marks.append((row, mark))
            self.put(row.path, value)

    def new_ca(self):
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        run(BUILD / "proconsul", "tls", "ca", "create", cwd=folder)
        return [(folder / f"consul-agent-ca{end}.pem").read_text() for end in ("", "-key")]

    def value_of(self, row):
        """Returns a marker, and a valid value that holds it."""
        mark, nowhere = PREFIX + str(uuid.uuid4())[len(PREFIX) :], f"{self.address}:1"
        if row.kind == "gossip_key":
            return (base64.b64encode(os.urandom(32)).decode(),) * 2
        if row.path == "enroll.secret":
            return (os.urandom(32).hex(),) * 2
        if row.path == "enroll.ca_key":
            self.ca, key = self.new_ca()
            self.put("enroll.ca_cert", self.ca)
            return key.splitlines()[1], key
        if row.kind == "ca_config":
            key = self.new_ca()[1]
            return key.splitlines()[1], {"private_key": key}
        if row.kind == "entry_key":
            certificate, key = self.new_ca()
            pem = {"Certificate": certificate, "PrivateKey": key}
            return key.splitlines()[1], {"Kind": "inline-certificate", "Name": "a", **pem}
        if row.path == "acl.tokens.initial[]":
            ids = {"accessor_id": str(uuid.uuid4()), "secret_id": mark}
            return mark, {"policy": "global-management", **ids}
        if row.path.endswith(".tagged_addresses"):
            return mark, {"token": {"address": mark, "port": 1}}
        handler = {"path": f"http://{nowhere}/", "header": {"X-Mark": [mark, "and more"]}}
        cloud = f"provider=aws region=r endpoint=http://{nowhere} tag_key=k tag_value=v "
        by_kind = {
            "check_url": f"http://user:{mark}@{nowhere}/",
            "check_header": {"Authorization": [mark]},
            "check_command": ["/bin/true", mark],
            "watch": {"type": "nodes", "handler_type": "http", "http_handler_config": handler},
            "cloud": [cloud + "access_key_id=id secret_access_key=" + mark],
        }
        by_type = {"text": mark, "list of texts": [mark], "list of stanzas": {"secret_id": mark}}
        member = (row.members.split() or ["any"])[0]
        return mark, by_kind.get(row.kind, by_type.get(row.type, {member: mark}))

    def put(self, path, value):
        """Set a key. Each list has one element, and each service and check is made valid."""
        *stanzas, last = path.split(".")
        at = self.settings
        for i, name in enumerate(stanzas):
            first = self.stanza(name.removesuffix("[]"), "-".join(stanzas[: i + 1]))
            if name.endswith("[]"):
                at = at.setdefault(name[:-2], [first])[0]
            else:
                at = at.setdefault(name, first)
        at[last.removesuffix("[]")] = [value] if last.endswith("[]") else value

    @staticmethod
    def stanza(name, path):
        label = re.sub(r"\W|_", "", path.replace("[]", "list"))
        if name in ("check", "checks"):
            return {"id": label, "name": label, "interval": "1s"}
        if name in ("service", "services"):
            return {"name": label, "port": 1}
        return {"destination_name": "other", "local_bind_port": 2} if name == "upstreams" else {}

    def parts(self):
        """Returns the settings without the gossip key, and what must override them.

        The agent refuses some keys that it does not use, so these are set and then emptied."""
        settings = json.loads(json.dumps(self.settings))
        key = settings.pop("encrypt")
        emptied = {}
        for row in ROWS:
            if row.kind == "unused" and row.type == "text":
                stanza, name = row.path.split(".")
                emptied.setdefault(stanza, {})[name] = ""
        return key, settings, emptied


def still_memory(pid):
    """Stops the process meanwhile, because reading fails where it unmaps memory."""

    def is_stopped():
        stats = (path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/stat"))
        return all(stat.rpartition(")")[2].split()[0] in "TZ" for stat in stats)

    os.kill(pid, signal.SIGSTOP)
    try:
        wait_for("the stop", is_stopped, every=0.01)
        return memory(pid)
    finally:
        os.kill(pid, signal.SIGCONT)


def memories_of(agent):
    """The name and bytes of each daemon and helper. Supervisors and readers have all secrets."""
    processes = table()
    for pid in tree(agent.process.pid, processes):
        name = processes[pid][1]
        if not name.startswith(DAEMONS):
            continue
        try:
            shown = (Path(f"/proc/{pid}/{file}").read_bytes() for file in ("cmdline", "environ"))
            yield name, b"".join(shown), still_memory(pid)
        except OSError:
            if name in DAEMONS:  # a helper may have ended
                raise


def faults_of(agent, current, *earlier):
    faults, seen = [], list(memories_of(agent))
    assert {name for name, _, _ in seen} >= PROCESSES, [name for name, _, _ in seen]
    whole = [(name, data) for name, _, data in seen]
    pattern = re.compile(PREFIX.encode() + b"[-0-9a-f]{28}")
    uuids = [(name, set(pattern.findall(data))) for name, data in whole]

    def search(what, forms, allowed):
        places = uuids if pattern.match(forms[0]) else whole
        having = {name for name, data in places if any(form in data for form in forms)}
        showing = {name for name, shown, _ in seen if forms[0] in shown} - {FINDER}
        faults.extend(f"{what} is in the memory of {name}" for name in sorted(having - allowed))
        faults.extend(f"{what} is shown by /proc for {name}" for name in sorted(showing))
        return having

    for marks in (current, *earlier):
        for row, mark in marks.marks:
            forms = [mark.encode()]
            if row.kind == "gossip_key":
                forms.append(base64.b64decode(mark))
            having = search(row.path, forms, {row.holder, *row.relays.split()})
            is_held = marks is current and row.holder != "nobody" and row.path not in REPLACED
            if is_held and row.holder not in having:
                faults.append(f"{row.path} is not in the memory of {row.holder}")
    for name, allowed in VARIABLES.items():
        search(name, [agent.variables[name].encode()], allowed)
    return faults


def check(agent, *marks):
    faults = faults_of(agent, *marks)
    assert not faults, "\n".join(faults)


def write(agent, marks, as_flags):
    """Write the configuration. Returns the flags that have the secrets, if the files do not."""
    key, settings, emptied = marks.parts()
    files = {"emptied.json": emptied, "a.json": {"encrypt": key, **settings}, "ca.pem": marks.ca}
    if as_flags:
        files["a.json"] = {}
    for name, content in files.items():
        (marks.folder / name).write_text(content if name == "ca.pem" else json.dumps(content))
    common = {
        "server": True,
        "bootstrap_expect": 1,
        "node_name": agent.name,
        "bind_addr": agent.address,
        "client_addr": agent.address,
        "consul_version": "1.22",  # which goes on if start_join finds nobody
        "performance": {"raft_multiplier": 1},
        "enable_local_script_checks": True,
        "acl": {"enabled": True},
        "connect": {"enabled": True},
        "ca_file": f"{agent.config}/ca.pem",
        **dict.fromkeys(("verify_incoming_rpc", "verify_outgoing", "verify_server_hostname"), True),
    }
    marks.folder.chmod(0o755)
    agent.configure(marks.folder, common)
    return ["-encrypt", key, *("-hcl=" + json.dumps(part) for part in (settings, emptied))]


def start(agent, flags):
    """Give all daemons these flags and the variables, as a user of this supervisor would."""
    if isinstance(agent, Systemd):
        words = " ".join(re.sub(r"""([\\"' ])""", r"\\\1", flag) for flag in flags)
        lines = (
            f"{k}={json.dumps(v)}\n"
            for k, v in {**agent.variables, "PROCONSUL_FLAGS": words}.items()
        )
        (agent.root / "etc/default/proconsul").write_text("".join(lines))
    elif isinstance(agent, Supervisord):
        last = f"-config-dir={agent.config}"
        agent.conf.write_text(agent.conf.read_text().replace(last, shlex.join([last, *flags])))
    else:
        agent.command = lambda: Launcher.command(agent) + flags
    agent.environment |= agent.variables
    agent.start()
    wait_for("a leader", lambda: agent.get("/v1/status/leader"))
    wait_for("all processes", lambda: all(map(agent.daemon, PROCESSES)), every=0.2)


def stop(agent):
    if isinstance(agent, Systemd):
        run(*agent.inside(), "systemctl", "stop", "proconsul.target", "proconsul*")
    else:
        agent.kill()
    data = agent.root / Path(agent.data).relative_to("/")
    for entry in data.iterdir():
        shutil.rmtree(entry) if entry.is_dir() else entry.unlink()


def reload(agent):
    run(*agent.operator(), "daemon", "reload", f"-run-dir={agent.find_run_dir()}")


def from_files(agent):
    first, second = Marks(agent), Marks(agent)
    write(agent, first, as_flags=False)
    start(agent, [])
    check(agent, first)
    write(agent, second, as_flags=False)
    reload(agent)
    check(agent, second, first)


def from_flags(agent):
    stop(agent)
    marks = Marks(agent)
    start(agent, write(agent, marks, as_flags=True))
    check(agent, marks)
    reload(agent)
    check(agent, marks)


def said_as(agent, user):
    """Returns what a gossipd with a reader says as this user. It ends, as it has no folders."""
    flags, path = [f"-config-dir={agent.config}"], agent.home / user / "configuration"
    path.parent.mkdir()
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(str(path))
        path.chmod(0o666)
        listener.listen()
        listener.settimeout(60)
        words = [agent.programs / "gossipd", "-run-dir", path.parent, *flags]
        with subprocess.Popen(
            words, user=user, stdout=subprocess.PIPE, text=True, stderr=subprocess.STDOUT
        ) as daemon:
            with listener.accept()[0] as connection:
                run(*agent.operator(), "daemon", "reader", *flags, stdin=connection)
            return daemon.stdout.read()


def mistaken(agent):
    if not network.is_private():
        raise Skip(network.can_unshare())
    agent.prepare()
    write(agent, Marks(agent), as_flags=False)
    warning = "is not allowed to receive its secrets: run gossipd as _gossipd"
    assert warning in said_as(agent, "_dnsd")
    assert warning not in said_as(agent, "_gossipd")


def sidecar(address):
    if os.getuid() != 0:
        raise Skip("needs root")
    key, token, own, variable = (
        base64.b64encode(os.urandom(32)).decode(),
        *(str(uuid.uuid4()) for _ in range(3)),
    )
    service = {"name": "web", "port": 1, "token": own, "connect": {"sidecar_service": {}}}
    settings = {"acl": {"tokens": {"agent": token}}, "service": service}
    flags = ["-dev", f"-client={address}", "-encrypt", key, "-hcl=" + json.dumps(settings)]
    variables = dict.fromkeys(
        ("PROCONSUL_FLAGS", *VARIABLES.keys() - {"CONSUL_HTTP_TOKEN"}), variable
    )
    command = [BUILD / "proconsul", "daemon", "sidecar", "-for=web", *flags]
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(command, env=os.environ | variables, **streams) as proxy:
        try:
            assert b"proxy starting" in proxy.stdout.readline()
            data = still_memory(proxy.pid)
        finally:
            proxy.kill()
    assert [text for text in (key, token, own, variable) if text.encode() in data] == [own]


def story(agent):
    if os.getuid() != 0:
        raise Skip("needs root")
    agent.prepare()
    from_files(agent)
    from_flags(agent)


def main():
    network.private()
    os.umask(0o022)
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="proconsul-secrets-") as folder:
        Path(folder).chmod(0o755)
        loopback = network.Loopback()
        if not sys.argv[1:]:
            agent = Supervisord("s4", loopback.address(4), folder)
            tap.test("a gossipd that is taken for dnsd reads the files itself", mistaken, agent)
            tap.test("a sidecar keeps only its own token", sidecar, loopback.address(5))
        # The test moves into the network of systemd's machine, so that comes last.
        for n, supervisor in enumerate((Launcher, Supervisord, Systemd), 1):
            name = supervisor.__name__.lower()
            if not name.startswith("".join(sys.argv[1:])):
                continue
            title = f"{name}: only its holder has a secret of files or flags"
            if supervisor is Systemd and network.FAMILY in ("ipv6", "both"):
                tap.skip(title, "needs the addresses of loopback")
                continue
            agent = supervisor(f"s{n}", loopback.address(n), folder)
            agent.variables = {variable: str(uuid.uuid4()) for variable in VARIABLES}
            try:
                tap.test(title, story, agent)
            finally:
                agent.kill()


if __name__ == "__main__":
    main()
