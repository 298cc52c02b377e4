"""A cluster from `proconsul init`, on machines that each have a network, a disk and a clock.

The agents run with the files that init has written, so HTTP, DNS and xDS listen on each
machine's own loopback. A thread reaches them by entering that machine's network for a moment.
Enrollment is switched on, and some of the agents use it.
"""

import contextlib
import ctypes
import http.client
import json
import os
import re
import secrets
import shutil
import subprocess
import threading
from collections import Counter
from pathlib import Path

from harness import disks, network
from harness.agents import Agent, Clock, Http
from harness.processes import table, tree
from harness.programs import OURS
from harness.waits import Unanswered, wait_for

LIBC = ctypes.CDLL(None)
DISK_MIB = 96
QUOTA_BYTES = 3_000_000
LIMITS = {
    "state_max_bytes": QUOTA_BYTES,
    "request_limits": {"mode": "enforcing", "read_rate": 500, "write_rate": 500},
}
# An operator's command may have to outlast a fault, and then the recovery.
INSIST_S = 180
# Where the certificate of each slot comes from. With BOTH, an enrolled agent keeps its files.
ENROLLED, BOTH, FILES = "enrolled", "both", "files"
SLOTS = {"s1": ENROLLED, "s2": BOTH, "s3": FILES, "c1": ENROLLED, "c2": FILES}


def command(*words, env=None, cwd=None):
    """Returns the exit status and all output of a program; the status is None if it hung."""
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    try:
        done = subprocess.run(
            words, env={**os.environ, **(env or {})}, cwd=cwd, timeout=70, **options
        )
    except subprocess.TimeoutExpired:
        return None, "no end within 70 s"
    return done.returncode, done.stdout


def insist(what, attempt):
    """Repeat attempt(), which returns whether it has worked and a result, as an operator would."""
    results = []

    def has_worked():
        is_done, result = attempt()
        results.append(result)
        return is_done

    try:
        wait_for(what, has_worked, INSIST_S, every=1)
    except AssertionError as error:
        raise AssertionError(f"{error}: {results[-1]}") from None
    return results[-1]


class Connection(http.client.HTTPConnection):
    secret = ""

    def request(self, method, path, body, headers):
        super().request(method, path, body, {**headers, "X-Consul-Token": self.secret})


class Link(Http):
    """A lasting connection to the machine that find() returns, with the token of secret()."""

    def __init__(self, find, secret, timeout=10):
        super().__init__(find().name, timeout)
        self.find, self.secret = find, secret

    def ask(self, method, path, body=None):
        if self.connection is None:
            machine, connection = self.find(), Connection("127.0.0.1", 8500, self.timeout)
            try:
                with machine.inside():
                    connection.connect()
            except OSError as error:
                raise Unanswered(repr(error), False) from None
            self.address, self.connection = machine.name, connection
        self.connection.secret = self.secret()
        return super().ask(method, path, json.dumps(body) if isinstance(body, dict) else body)


class Machine(Agent):
    """`is_cut_off` is true while no packet passes, and `is_hit` while a step has chosen it.

    `settings` are further keys for install(). `killed` counts by name the daemons that a step
    has killed."""

    def __init__(self, site, name, number, source):
        network.machine_make(number, network.addresses_of(number))
        address, prefix = site.net.address(number), site.net.prefix(number)
        super().__init__("ours", name, address, str(site.folder), (), prefix)
        self.site, self.number, self.is_server = site, number, name.startswith("s")
        self.source, self.own_secret = source, secrets.token_hex(32)
        self.is_cut_off = self.is_hit = self.is_wanted = False
        self.settings, self.killed = {}, Counter()
        self.copying = threading.Lock()
        self.etc = site.folder / f"{name}.etc"
        self.network = os.open(f"/proc/{network.MACHINES[number].pid}/ns/net", os.O_RDONLY)
        self.clock = Clock(self, site.folder, name + ".clock")
        self.sync = disks.Sync(site.folder, name)
        libraries = f"{self.environment['LD_PRELOAD']} {self.sync.environment['LD_PRELOAD']}"
        self.environment |= {**self.sync.environment, "LD_PRELOAD": libraries}
        os.mkdir(self.data)
        network.run("mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m,mode=755", "none", self.data)

    def command(self):
        return [*self.prefix, OURS, "agent", f"-config-dir={self.etc}", f"-data-dir={self.data}"]

    def install(self):
        """Copy the folder that init has written. Paths, limits and enrollment are our own."""
        shutil.copytree(self.site.folder / "cluster" / self.name, self.etc)
        files = {"ca_file": "agent-ca.pem", "cert_file": "agent.pem", "key_file": "agent-key.pem"}
        if self.source == ENROLLED:
            del files["cert_file"], files["key_file"]
            path = self.etc / "proconsul.machine.hcl"
            path.write_text(re.sub(r"(?m)^(cert|key)_file .*", "", path.read_text()))
        settings = {key: str(self.etc / "certs" / name) for key, name in files.items()}
        settings["enroll"] = {} if self.source == FILES else {"secret": self.own_secret}
        if self.is_server:
            admin = self.site.folder / "cluster/admin"
            settings["limits"] = LIMITS
            settings["enroll"] |= {
                "ca_cert": (admin / "ca.pem").read_text(),
                "ca_key": (admin / "ca-key.pem").read_text(),
                "cert_ttl": f"{self.site.certificate_life}s",
                "dns_token": self.token_of_init("dns"),
            }
        (self.etc / "test.json").write_text(json.dumps(settings | self.settings))

    def token_of_init(self, kind):
        text = (self.etc / "proconsul.machine.hcl").read_text()
        return re.search(kind + r' *= "(.*)"', text).group(1)

    def record(self):
        """Tell the servers this client's secret."""
        request = "GET", "acl/token/self", None, self.token_of_init("agent")
        token = insist("its token", lambda: self.site.any_server().attempt(*request))
        body = {"Role": "client", "Secret": self.own_secret, "AccessorID": token["AccessorID"]}
        self.site.api("PUT", "operator/enroll/machines/" + self.name, body)

    def start(self):
        with self.copying:
            super().start()
            self.is_wanted = True

    def stop(self):
        self.is_wanted = False
        return super().stop()

    def kill(self):
        """Stop all processes first, so that none logs the death of another."""
        self.is_wanted = False
        self.pause()
        super().kill()

    def unplanned_status(self):
        """Returns the exit status of an agent that has ended by itself, or else None."""
        process = self.process
        status = process.poll() if process else None
        return status if self.is_wanted and process is self.process else None

    def parent(self):
        """Returns the pid of the process that hands out the configuration, or None."""
        process = self.process
        return process and process.pid

    def copy_certificates(self):
        """An agent that starts amid the copy would refuse its half-written files, and exit."""

        def has_read_files():
            return self.is_gone() or self.daemon("gossipd")

        made = self.site.folder / "cluster" / self.name / "certs"
        with self.copying:
            wait_for(f"{self.name} has started", has_read_files, INSIST_S)
            shutil.copytree(made, self.etc / "certs", dirs_exist_ok=True, copy_function=shutil.copy)

    def daemon(self, name):
        """Returns the pid of a daemon, or None. Another thread may be killing the agent."""
        processes = table()
        return next((pid for pid in self.pids() if processes.get(pid, (0, ""))[1] == name), None)

    def pids(self):
        process = self.process
        return tree(process.pid) if process else []

    def is_gone(self):
        """Returns true if the rest of the cluster must take this machine for dead."""
        return self.process is None or bool(self.paused) or self.is_cut_off

    @contextlib.contextmanager
    def inside(self):
        """Sockets that this thread opens meanwhile belong to the machine."""
        assert LIBC.setns(self.network, 0) == 0
        try:
            yield
        finally:
            assert LIBC.setns(self.site.network, 0) == 0

    def ask(self, method, path, body=None, timeout=10.0, secret=None):
        link = Link(lambda: self, lambda: secret or self.site.secret, timeout)
        with contextlib.closing(link):
            return link.ask(method, path, body)

    def attempt(self, method, path, body=None, secret=None):
        """Returns true and the decoded answer, or false and the error."""
        try:
            answer = self.ask(method, "/v1/" + path, body, secret=secret)
        except Unanswered as error:
            return False, f"{self.name}: {error}"
        if answer.status != 200:
            return False, f"{self.name}: {answer.status} {answer.body[:200].decode()}"
        return True, answer.json() if answer.body else None

    def cli(self, *words, secret=None):
        """Run a command on this machine."""
        token = {"CONSUL_HTTP_TOKEN": secret or self.site.secret}
        return command(*self.prefix, OURS, *words, env=token)


class Installation:
    """The machines, and the operator's own. A new server takes the slot of the one it replaces."""

    def __init__(self, folder, certificate_life, classes=None):
        """`classes` has, by name, the class of each machine that is no plain Machine."""
        self.folder, self.net = Path(folder), network.Routed(0)
        self.certificate_life = certificate_life  # in seconds, for enrolled agents
        self.network = os.open("/proc/self/ns/net", os.O_RDONLY)
        self.machines = [
            (classes or {}).get(name, Machine)(self, name, n, SLOTS[name])
            for n, name in enumerate(SLOTS, 1)
        ]
        self.former, self.turn = [], 0
        self.init("-consul-version=1.22", *map(self.flag_of, self.machines))
        self.secret = (self.folder / "cluster/admin/management.token").read_text().strip()

    @property
    def servers(self):
        return self.machines[:3]

    @property
    def clients(self):
        return self.machines[3:]

    def flag_of(self, machine):
        return f"-{'server' if machine.is_server else 'client'}={machine.name}@{machine.address}"

    def start(self):
        for machine in self.machines:
            machine.install()
            if not machine.is_server and machine.source != FILES:
                machine.record()
            machine.start()

    def any_server(self):
        """Returns each server in turn, but one in trouble only if all are."""
        running = [server for server in self.servers if not server.is_gone()]
        choice = [server for server in running if not server.is_hit] or running or self.servers
        self.turn += 1
        return choice[self.turn % len(choice)]

    def leader(self):
        named = self.any_server().get("/v1/status/leader", timeout=2)
        return next((one for one in self.servers if named == one.host + ":8300"), None)

    def api(self, method, path, body=None):
        """Insist on a request with the management token. Returns the decoded answer."""
        return insist(f"{method} {path}", lambda: self.any_server().attempt(method, path, body))

    def cli(self, *words, or_error=None):
        """Insist on a command at the operator's machine, with the `env` of init.

        An error with the text `or_error` counts as a success."""
        script = '. cluster/admin/env; CONSUL_HTTP_ADDR=$1; shift; exec "$@"'

        def attempt():
            address = f"https://{self.any_server().host}:8501"
            code, text = command("sh", "-c", script, "sh", address, OURS, *words, cwd=self.folder)
            return code == 0 or (or_error is not None and or_error in text), text

        return insist(" ".join(words), attempt)

    def init(self, *flags):
        def attempt():
            code, text = command(OURS, "init", *flags, cwd=self.folder)
            return code == 0, text

        insist("init " + " ".join(flags), attempt)

    def next_number(self):
        return len(self.machines) + len(self.former) + 1

    def add_guest(self):
        """Returns a bare machine that takes no slot, and is no longer needed after its step."""
        number = self.next_number()
        self.former.append(Machine(self, f"guest{number}", number, ENROLLED))
        return self.former[-1]

    def replace(self, old):
        """Follow "Replace a dead server" in docs/operate/machines.md."""
        number = self.next_number()
        new = Machine(self, f"s{number - len(self.clients)}", number, old.source)
        self.init("-remove=" + old.name)
        self.init(self.flag_of(new))
        new.install()
        new.start()
        self.former.append(old)
        self.machines[self.machines.index(old)] = new

    def end(self):
        for machine in self.machines + self.former:
            machine.kill()
            network.run("umount", "-l", machine.data)
