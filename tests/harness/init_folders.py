"""The folders that `proconsul init` writes, and agents that run on them."""

import os
import re
import shutil
import ssl
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace

from harness.agents import Agent, Clock
from harness.programs import PROGRAM, ROOT, binary, run


class Folder:
    """The -dir of some runs."""

    def __init__(self, parent):
        self.path = Path(tempfile.mkdtemp(dir=parent), "cluster")

    def init(self, *flags, **options):
        return run(PROGRAM, "init", f"-dir={self.path}", *flags, **options)

    def init_earlier(self, days, *flags):
        """Run with a clock that is so many days behind."""
        command = SimpleNamespace()
        Clock(command, self.path.parents[1]).set(-days * 86400)
        self.init(*flags, env={**os.environ, **command.environment})

    def refuses(self, text, *flags):
        before = self.files()
        said = self.init(*flags, status=1)
        assert text in said, f"{flags}: {said}"
        assert self.files() == before, f"{flags} has changed files"

    def files(self):
        paths = (path for path in self.path.rglob("*") if path.is_file())
        return {str(path.relative_to(self.path)): path.read_bytes() for path in paths}

    def changed(self, before):
        return {name for name, text in self.files().items() if text != before.get(name)}

    def days(self, name):
        """The days that a certificate has left."""
        end = run("openssl", "x509", "-noout", "-enddate", "-in", self.path / name)
        return round((ssl.cert_time_to_seconds(end.strip().split("=")[1]) - time.time()) / 86400)

    def gossip_keys(self):
        """All that the record and the machines' files have."""
        text = b"".join(self.files().values()).decode(errors="replace")
        return set(re.findall(r'(?:gossip-key |encrypt += ")([^"\s]+)', text))

    def tokens(self):
        """Accessor and secret, by use or by the machine's name."""
        pattern = r"(?m)^(?:server |client )?([\w.]+)(?:@\S+)? (\S{36}) (\S{36})"
        found = re.findall(pattern, (self.path / "admin/record").read_text())
        return {name: (accessor, secret) for name, accessor, secret in found}


# --- A cluster. ---


class Machine(Agent):
    """Runs on the package's file and a copy of its folder. Only paths, and the addresses that
    machines of one host cannot share, are given as flags."""

    def __init__(self, name, address, parent, folder, kind="ours"):
        super().__init__(kind, name, address, parent, ())
        self.etc = Path(parent, name + ".d")
        shutil.copytree(folder.path / name, self.etc)
        shutil.copy(Path(ROOT, "conf/proconsul.hcl"), self.etc)

    def command(self):
        settings = f"""
            ca_file = "{self.etc}/certs/agent-ca.pem", cert_file = "{self.etc}/certs/agent.pem"
            key_file = "{self.etc}/certs/agent-key.pem", retry_interval = "1s"
            addresses {{ http = "{self.address}", dns = "{self.address}"
                grpc = "{self.address}" }}"""
        flags = f"-config-dir={self.etc}", "-data-dir=" + self.data, "-hcl=" + settings
        return [binary(self.kind), "agent", *flags]
