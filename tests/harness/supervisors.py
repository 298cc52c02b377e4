"""A secured cluster whose agents run under the launcher, supervisord or systemd."""

import base64
import ctypes
import json
import os
import shutil
import signal
import ssl
import subprocess
import tempfile
from pathlib import Path

from harness import acls, network
from harness.acls import ANONYMOUS
from harness.agents import Agent
from harness.processes import DAEMONS
from harness.programs import BUILD, ROOT
from harness.tap import Skip
from harness.waits import wait_for
from harness.workload import Connection, Failed

PROGRAMS = (
    *DAEMONS,
    "gossipd-finder",
    "healthd-prober",
    "proconsul-parent",
    "proconsul-relay",
    "proconsul",
)
WATCHDOG = 8  # seconds; more than a hanging leader may keep its lead
GRACE = 4  # missing_daemon_grace
RULES = """
key_prefix "" { policy = "write" }
session_prefix "" { policy = "write" }
service "web" { policy = "write" }
node_prefix "" { policy = "read" }
"""
DNS_RULES = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'


def run(*words, check=True, **options):
    words = [str(word) for word in words]
    done = subprocess.run(words, capture_output=True, text=True, timeout=60, **options)
    assert not (check and done.returncode), f"{' '.join(words)}: {done.stdout}{done.stderr}"
    return done


class Launcher(Agent):
    """An agent under `proconsul agent`. It has copies of the programs, which may be replaced."""

    def __init__(self, name, address, folder):
        environment = {"PROCONSUL_WATCHDOG": str(WATCHDOG)}
        super().__init__("ours", name, address, folder, (), environment=environment)
        self.home = Path(folder, name + ".d")
        self.programs, self.run_dir = self.home / "programs", self.home / "run"
        self.root, self.config = Path("/"), self.home / "config"  # as seen from its root
        self.environment["PROCONSUL_RUN_DIR"] = str(self.run_dir)

    def command(self):
        return [self.programs / "proconsul", "agent", f"-config-dir={self.config}"]

    def prepare(self):
        """Do what must be done before any agent is configured."""
        self.programs.mkdir(parents=True)
        self.run_dir.mkdir()
        for name in PROGRAMS:
            self.install(BUILD / name)

    def install(self, program):
        shutil.copy(program, self.programs / "new")
        (self.programs / "new").rename(self.programs / program.name)

    def configure(self, files, settings):
        place = self.root / self.config.relative_to("/")
        shutil.copytree(files, place, dirs_exist_ok=True)
        (place / "settings.json").write_text(json.dumps({"data_dir": self.data, **settings}))

    def cli(self, *words, check=True):
        """Run a command as the operator of this agent's machine would."""
        variables = {
            "CONSUL_HTTP_ADDR": self.host + ":8500",
            "CONSUL_HTTP_TOKEN": acls.MASTER,
            **self.environment,
        }
        return run(*self.operator(), *words, check=check, env={**os.environ, **variables})

    def operator(self):
        return [self.programs / "proconsul"]

    def local(self, command, *words, check=True):
        """Run a command that works on the run directory."""
        return self.cli(command, f"-run-dir={self.find_run_dir()}", *words, check=check)

    def find_run_dir(self):
        return next(self.run_dir.iterdir())

    def is_blamed(self, daemon):
        """Whether `proconsul status` fails, with a fault of this daemon."""
        done = self.local("status", "-format=json", check=False)
        assert done.stdout, "status: " + done.stderr
        faults = json.loads(done.stdout)["Faults"]
        return done.returncode != 0 and any(fault["Subject"] == daemon for fault in faults)

    def is_well(self):
        """Whether `proconsul status` has no fault but that the cases keep killing a daemon."""
        done = self.local("status", "-format=json", check=False)
        if done.returncode != 1:
            return done.returncode == 0
        return all(
            fault["Kind"] == "daemon-restarts" or fault["Text"].endswith(": daemon-restarts")
            for fault in json.loads(done.stdout)["Faults"]
        )

    def wait_until_well(self):
        try:
            wait_for("", self.is_well, every=0.25)
        except AssertionError:
            self.local("status")  # fails with what is wrong

    def terminate(self, daemon):
        os.kill(self.daemon(daemon), signal.SIGTERM)

    def keep_away(self, daemon):
        """The launcher always restarts a daemon, so take its program away."""
        (self.programs / daemon).unlink()
        os.kill(self.daemon(daemon), signal.SIGKILL)

    def let_back(self, daemon):
        self.install(BUILD / daemon)


class Supervisord(Launcher):
    """The shipped programs of supervisord, one for each daemon. Root gives each its user."""

    def prepare(self):
        super().prepare()
        tool = Path(run(Path(ROOT, "tests/lib/tool"), "supervisor").stdout.strip())
        self.tools, self.conf = tool / "usr/bin", self.home / "supervisord.conf"
        self.environment["PYTHONPATH"] = str(tool / "usr/lib/python3/dist-packages")
        self.environment["PATH"] = f"{self.tools}:{os.environ['PATH']}"
        shipped = Path(ROOT, "conf/supervisord")
        self.install(shipped / "proconsul-ended")
        self.install(shipped / "proconsul-leave")
        lines = (shipped / "proconsul-daemons.conf").read_text().splitlines()
        lines = [line for line in lines if not line.startswith("stdout_logfile=")]
        if network.is_private():
            self.add_users()
        else:
            lines = [line for line in lines if not line.startswith("user=")]
        text = "\n".join(lines)
        for old, new in (
            ("/usr/libexec/proconsul", self.programs),
            ("/usr/bin", self.programs),
            ("/run/proconsul", self.run_dir),
            ("/etc/proconsul.d", self.config),
            ("redirect_stderr=true", f"redirect_stderr=true\nstdout_logfile={self.log}"),
        ):
            text = text.replace(old, str(new))
        self.conf.write_text(
            f"[supervisord]\nlogfile={self.log}\npidfile={self.home}/pid\n"
            f"childlogdir={self.home}\nsilent=true\n"
            f"[unix_http_server]\nfile={self.home}/socket\n"
            "[rpcinterface:supervisor]\n"
            "supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n"
            f"[supervisorctl]\nserverurl=unix://{self.home}/socket\n{text}\n"
        )

    def add_users(self):
        """Add the package's users, in the test's own mount namespace."""
        if "\n_runner:" in Path("/etc/passwd").read_text():
            return
        etc = self.home / "etc"
        etc.mkdir()
        for name in "passwd", "group":
            shutil.copy(Path("/etc", name), etc)
        users = Path(ROOT, "systemd/sysusers.d/proconsul.conf")
        run("systemd-sysusers", f"--root={self.home}", "-", input=users.read_text())
        for name in "passwd", "group":
            run("mount", "--bind", etc / name, Path("/etc", name))

    def command(self):
        return [self.tools / "supervisord", "-n", "-c", self.conf]

    def find_run_dir(self):
        return self.run_dir

    def control(self, verb, daemon):
        words = [self.tools / "supervisorctl", "-c", self.conf, verb, "proconsul:" + daemon]
        run(*words, env={**os.environ, **self.environment})

    def terminate(self, daemon):
        self.control("restart", daemon)

    def keep_away(self, daemon):
        self.control("stop", daemon)

    def let_back(self, daemon):
        self.control("start", daemon)


class Systemd(Supervisord):
    """The units, in the container of e2e/machine.sh. The test moves into its network."""

    first = None  # the pid of its process 1

    def boot(self, **variables):
        if not network.is_private():
            raise Skip(network.can_unshare())
        self.home.mkdir()
        self.groups = self.add_cgroups()
        self.environment = {"MACHINE_BUILD": os.path.relpath(BUILD, ROOT), **variables}
        self.launch()
        self.first = wait_for("the machine's process 1", self.find_first, every=0.2)
        wait_for("the machine's boot", self.has_booted, every=0.2)

    def prepare(self):
        self.boot()
        self.root, self.config = Path(f"/proc/{self.first}/root"), Path("/etc/proconsul.d")
        self.programs, self.data = self.root / "usr/libexec/proconsul", "/var/lib/proconsul"
        self.run_dir = "/run/proconsul"
        (self.root / "etc/proconsul.d/proconsul.hcl").unlink()
        for daemon in DAEMONS:
            folder = self.root / f"etc/systemd/system/proconsul-{daemon}.service.d"
            folder.mkdir()
            (folder / "watchdog.conf").write_text(f"[Service]\nWatchdogSec={WATCHDOG}s\n")
        with open(f"/proc/{self.first}/ns/net") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "cannot enter its network"

    def add_cgroups(self):
        """Two machines in one cgroup would stop each other's units."""
        own = dict(line.split(":")[1:3] for line in Path("/proc/self/cgroup").read_text().split())
        mounts = {"systemd": "name=systemd", "unified": "", "": ""}
        return [
            Path(f"/sys/fs/cgroup/{mount}{own[name]}", f"{self.home.parent.name}-{self.name}")
            for mount, name in mounts.items()
            if Path("/sys/fs/cgroup", mount, "cgroup.procs").exists()
        ]

    def command(self):
        enter = "".join(f"mkdir {one} && echo 0 >{one}/cgroup.procs && " for one in self.groups)
        # The shell stays, because setsid forks in a leader of a process group.
        return ["sh", "-c", enter + '"$@"; exit', "sh", f"{ROOT}/tests/e2e/machine.sh", self.home]

    def find_first(self):
        assert self.running(), "the machine does not boot: " + Path(self.log).read_text()
        return self.daemon("systemd")

    def has_booted(self):
        state = run(*self.inside(), "systemctl", "is-system-running", check=False).stdout
        return state.strip() in ("running", "degraded")

    def inside(self):
        return ["nsenter", "-t", self.first, "-m", "-u", "-i", "-n", "-p", "-C"]

    def operator(self):
        return [*self.inside(), "proconsul"]

    def start(self):
        run(*self.inside(), "systemctl", "daemon-reload")
        run(*self.inside(), "systemctl", "start", "proconsul.target")

    def control(self, verb, daemon):
        run(*self.inside(), "systemctl", verb, "proconsul-" + daemon)

    def kill(self):
        if not self.process:
            return
        if self.first:
            journal = run(*self.inside(), "journalctl", "-o", "short-precise", check=False)
            Path(self.log).write_text(journal.stdout)
        super().kill()
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)


class SupervisedCluster:
    """Three servers and a client with gossip key, TLS, ACLs that deny, and Connect.

    Faults hit s1 and c1. `supervisors` has the class of those that are not under the launcher."""

    def __init__(self, supervisors):
        self.folder = Path(tempfile.mkdtemp(prefix="proconsul-restarts-"))
        self.folder.chmod(0o755)
        self.net = network.Loopback()
        self.agents = [
            supervisors.get(name, Launcher)(name, self.net.address(n), self.folder)
            for n, name in enumerate(("s1", "s2", "s3", "c1"), 1)
        ]
        *self.servers, self.client = self.agents
        self.server = self.servers[0]
        self.admin = Connection(self.servers[1].address, acls.MASTER)

    def start(self):
        for agent in self.agents:
            agent.prepare()
        common = {
            **acls.settings(token_ttl="30s", policy_ttl="30s"),
            "encrypt": base64.b64encode(os.urandom(32)).decode(),
            "connect": {"enabled": True},
            "retry_join": [server.address for server in self.servers],
            "retry_interval": "1s",
            "missing_daemon_grace": f"{GRACE}s",
            "disable_update_check": True,
        }
        for agent in self.agents:
            self.configure(agent, common)
        for agent in self.agents:
            agent.start()
        self.context = ssl.create_default_context(cafile=self.folder / "tls/consul-agent-ca.pem")
        self.context.load_cert_chain(self.folder / "tls/cli.pem", self.folder / "tls/cli-key.pem")
        self.populate()

    def configure(self, agent, common):
        role = "server" if agent in self.servers else "client"
        flags = f"-{role}={agent.name}@{agent.address}", f"-config-dir={agent.config}"
        run(BUILD / "proconsul", "tls", "init", *flags, cwd=self.folder)
        own = {"node_name": agent.name, "bind_addr": agent.address, "client_addr": agent.address}
        if role == "server":
            own |= {"server": True, "bootstrap_expect": len(self.servers)}
        agent.configure(self.folder / "tls/dc1" / agent.name, common | own)

    def populate(self):
        """Make the users' token, and register the service `web` at each agent."""

        def have_acls(members):
            return [member["Tags"]["acls"] for member in members] == ["1"] * len(self.agents)

        self.until("the end of legacy ACLs", self.servers[1], "agent/members", have_acls)
        self.admin.call("PUT", "acl/policy", {"Name": "users", "Rules": RULES})
        self.admin.call("PUT", "acl/policy", {"Name": "dns", "Rules": DNS_RULES})
        self.admin.call("PUT", "acl/token/" + ANONYMOUS, {"Policies": [{"Name": "dns"}]})
        self.token = self.admin.call("PUT", "acl/token", {"Policies": [{"Name": "users"}]})[
            "SecretID"
        ]
        self.until("the CA", self.servers[1], "agent/connect/ca/leaf/web")
        allowed = {"SourceName": "web", "DestinationName": "web", "Action": "allow"}
        self.admin.call("POST", "connect/intentions", allowed)
        web = {"Name": "web", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}
        for agent in self.agents:
            self.until("the end of legacy ACLs", agent, "agent/members", have_acls)
            Connection(agent.address, self.token).call("PUT", "agent/service/register", web)
        self.wait_until_whole()

    def until(self, what, agent, path, is_good=bool):
        """Wait for a good answer to a read."""
        connection, last = Connection(agent.address, acls.MASTER), None

        def is_answered():
            nonlocal last
            try:
                return is_good(last := connection.call("GET", path))
            except (Failed, OSError) as error:
                last = error

        try:
            wait_for(f"{what}, at {agent.name}", is_answered, every=0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}; last answer: {str(last)[:2000]}") from None
        finally:
            connection.close()

    def wait_until_whole(self):
        """Wait until all agents are alive and pass their checks, and all servers vote."""

        def is_all(members):
            return [member["Status"] for member in members] == [1] * len(self.agents)

        def has_all(raft):
            return [server["Voter"] for server in raft["Servers"]] == [True] * len(self.servers)

        for agent in self.server, self.client:
            self.until("all members alive", agent, "agent/members", is_all)
        self.until("three voters", self.server, "operator/raft/configuration", has_all)
        for server in self.servers:
            path = "health/service/web?passing&stale"
            self.until("all checks pass", server, path, lambda web: len(web) == len(self.agents))

    def leader(self):
        """Returns the server that s2 takes for the leader, or None."""
        address = self.admin.call("GET", "status/leader").rpartition(":")[0]
        return next((server for server in self.servers if server.host == address), None)

    def transfer(self, target=None, check=True):
        flags = []
        if target:
            peers = self.admin.call("GET", "operator/raft/configuration?stale")["Servers"]
            flags = ["-id=" + peer["ID"] for peer in peers if peer["Node"] == target.name]
        return self.servers[1].cli("operator", "raft", "transfer-leader", *flags, check=check)

    def end(self, logs):
        """Remove all agents and their files, but copy the logs if `logs` names a folder."""
        for agent in self.agents:
            agent.kill()
        for log in self.folder.glob("*.log") if logs else ():
            shutil.copy(log, logs)
        shutil.rmtree(self.folder, ignore_errors=True)
