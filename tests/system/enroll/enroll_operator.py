"""An operator and machines that run `proconsul enroll` without systemd."""

import json
import re
import shlex
import shutil
import tempfile
from pathlib import Path

from harness import network
from harness.agents import Agent
from harness.programs import PROGRAM, ROOT, run
from harness.waits import wait_for


def lines_in(said):
    """Returns the flags of each line that was printed, as a shell reads them."""
    return [shlex.split(line) for line in re.findall(r"(?m)^    proconsul enroll join (.*)", said)]


def value_of(line, flag):
    return next(word.split("=", 1)[1] for word in line if word.startswith(flag + "="))


def without(line, *flags):
    return [word for word in line if word.split("=")[0] not in flags]


class Machine(Agent):
    """Has the package's sample. Only what the machines of one host cannot share is a flag."""

    def __init__(self, name, address, parent):
        super().__init__("ours", name, address, tempfile.mkdtemp(dir=parent), ())
        self.etc = Path(self.data + ".d")
        self.etc.mkdir()
        shutil.copy(Path(ROOT, "conf/proconsul.hcl"), self.etc)
        self.own = [f"-config-dir={self.etc}", "-data-dir=" + self.data, "-name=" + name]
        self.own.append("-bind=" + address)

    def command(self):
        settings = f"""
            addresses {{ http = "{self.address}", dns = "{self.address}"
                grpc = "{self.address}" }}
            retry_interval = "1s"
            """
        return [PROGRAM, "agent", f"-config-dir={self.etc}", "-hcl=" + settings, *self.flags]

    def words(self, verb, *flags):
        return [PROGRAM, "enroll", verb, *self.own, "-timeout=90s", *flags]

    def enroll(self, verb, *flags, **options):
        return run(*self.words(verb, *flags), **options)

    def refuses(self, text, verb, *flags):
        before = self.files()
        said = self.enroll(verb, *flags, status=1)
        assert text in said, f"{flags}: {said}"
        assert not re.search(r"\.[0-9a-f]{40}\b", said), f"a join token is shown: {said}"
        assert self.files() == before, f"{flags} has changed files"
        return said

    def files(self):
        return {str(p.relative_to(self.etc)): p.read_text() for p in self.etc.rglob("*.*")}

    def start_and_join(self):
        self.start()
        wait_for(f"{self.name} to join", lambda: self.get("/v1/status/leader"), every=0.2)


class Operator:
    """Runs commands with admin/env."""

    def __init__(self, parent):
        self.parent, self.net, self.machines = parent, network.Loopback(), []
        self.folder = Path(tempfile.mkdtemp(dir=parent), "cluster")

    def machine(self, name):
        address = self.net.address(len(self.machines) + 1)
        self.machines.append(Machine(name, address, self.parent))
        return self.machines[-1]

    def does(self, *words, **options):
        script = '. "$0/admin/env" && exec "$@"'
        return run("sh", "-c", script, self.folder, PROGRAM, *words, **options)

    def sees(self, pattern, *words):
        wait_for(pattern, lambda: re.search(pattern, self.does(*words, status=None)), every=0.3)

    def line(self, *flags):
        (line,) = lines_in(self.does("enroll", "token", "create", *flags))
        return line

    def enrolled(self):
        return {m["Name"]: m for m in json.loads(self.does("enroll", "list", "-format=json"))}

    def end(self):
        for machine in self.machines:
            machine.kill()
