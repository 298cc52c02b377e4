"""The four ways to run an agent. Each takes the place of a fleet's client, and has a volume."""

import json
import os
import random
import subprocess
from pathlib import Path

from fleet import PROCESSES_MAX, USERS, VOLUME_MIB, Machine

from harness import docker_engine
from harness.agents import Agent
from harness.processes import tree
from harness.programs import BUILD
from harness.supervisors import PROGRAMS, Launcher, Supervisord, Systemd, run
from harness.tap import Skip
from harness.volumes import Volume

DOCKER_MIB = 4096
# Makes the folder $0 the agent's /tmp, and gives it an empty /dev/shm.
MOUNTS = 'mount --bind "$0" /tmp && mount -t tmpfs shm /dev/shm && exec "$@"'


def settings_of(agent: Agent, server: Agent) -> dict:
    return {
        "node_name": agent.name,
        "bind_addr": agent.address,
        "client_addr": agent.address,
        "retry_join": [server.address],
        "enable_script_checks": True,
        "disable_update_check": True,
    }


class Way:
    """`user` is the agent's only user, if it has one. `place` lends its name and its network."""

    user = None

    def __init__(self, place: Machine, folder: Path) -> None:
        super().__init__(place.name, place.address, folder)
        self.prefix, self.volume = place.prefix, Volume(folder / "volume", VOLUME_MIB)
        del self.environment["PROCONSUL_WATCHDOG"]

    def settings_write(self, server: Agent) -> None:
        place = self.root / self.config.relative_to("/")
        place.mkdir(exist_ok=True)
        settings = {"data_dir": self.data, **settings_of(self, server)}
        (place / "settings.json").write_text(json.dumps(settings))


class Units(Way, Systemd):
    """The volume is /var/lib/proconsul."""

    def set_up(self, server: Agent) -> None:
        network = f"--network-namespace-path=/proc/{self.prefix[-1]}/ns/net"
        self.data, self.config = "/var/lib/proconsul", Path("/etc/proconsul.d")
        self.boot(MACHINE_NETWORK=f"{network} --bind={self.volume.folder}:{self.data}")
        self.root = Path(f"/proc/{self.first}/root")
        (self.root / "etc/proconsul.d/proconsul.hcl").unlink()
        self.settings_write(server)
        self.start()


class SixPrograms(Way, Supervisord):
    """The volume has the data and supervisord's logs. The run directory is in memory."""

    def set_up(self, server: Agent) -> None:
        self.run_dir = self.home.parent / "disks/run"  # on the fleet's tmpfs
        own_log, self.log = self.log, self.volume.folder / "supervisord.log"
        self.data = str(self.volume.folder / "data")
        self.prepare()
        self.log = own_log
        self.settings_write(server)
        self.start()

    def command(self) -> list:
        return [*self.prefix, *super().command()]


class OrdinaryUser(Way, Launcher):
    """The volume is /tmp, and has the programs, the configuration and the data."""

    def set_up(self, server: Agent) -> None:
        self.prepare()
        self.settings_write(server)
        self.launch()

    def prepare(self) -> None:
        self.user, self.environment = random.choice(USERS), {}
        self.programs, self.config = self.volume.folder / "programs", self.volume.folder / "config"
        self.data = "/tmp/data"
        self.volume.folder.chmod(0o1777)
        self.programs.mkdir()
        for name in PROGRAMS:
            self.install(BUILD / name)

    def as_user(self, *words: str) -> list[str]:
        return [
            *("prlimit", f"--nproc={PROCESSES_MAX}"),
            *("setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups"),
            *("env", "-i", "PATH=/tmp/programs:/usr/bin:/bin"),
            f"CONSUL_HTTP_ADDR={self.host}:8500",
            *words,
        ]

    def command(self) -> list:
        """Commands look for agents among all processes, so this one has a pid namespace."""
        apart = "unshare", "--pid", "--fork", "--mount-proc"
        agent = self.as_user("proconsul", "agent", "-config-dir=/tmp/config")
        return [*self.prefix, *apart, "sh", "-c", MOUNTS, self.volume.folder, *agent]

    def shell(self, script: str, check: bool = True) -> subprocess.CompletedProcess:
        """Run a script as the agent's user, on its machine."""
        inside = "nsenter", "--net", "--mount", "--pid", "-t", self.daemon("proconsul")
        return run(*inside, *self.as_user("sh", "-ec", script), check=check)


class Image(Agent):
    """A container with Docker's defaults. The volume is all of Docker's data folder."""

    user, first = None, None

    def __init__(self, place: Machine, folder: Path) -> None:
        super().__init__("ours", place.name, "172.17.0.2", folder, ())
        self.tools = json.loads(os.environ[docker_engine.GIVEN])
        self.volume = docker_engine.volume_make(self.tools, folder / "volume", DOCKER_MIB)
        if not self.volume:
            raise Skip("needs a loop device")

    def set_up(self, server: Agent) -> None:
        flags = f"--data-root={self.volume.folder}", "--ip-masq=false"
        docker_engine.docker_start(self.tools, *flags)
        docker_engine.image_assemble(self.tools)
        settings = "--env=CONSUL_LOCAL_CONFIG=" + json.dumps(settings_of(self, server))
        docker_engine.run("docker", "run", "-d", "--name=ailing", settings, "proconsul", "agent")
        self.first = int(docker_engine.run("docker", "inspect", "-f{{.State.Pid}}", "ailing"))
        self.prefix = ["nsenter", "--net", "-t", str(self.first)]

    def pids(self) -> list[int]:
        return tree(self.first)

    def kill(self) -> None:
        if self.first:
            Path(self.log).write_text(docker_engine.run("sh", "-c", "docker logs ailing 2>&1"))


WAYS = {"units": Units, "supervisord": SixPrograms, "user": OrdinaryUser, "image": Image}
