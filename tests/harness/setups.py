"""The installations in which today's programs judge us, and what their tests share.

A program talks to one open server, or to a client of a server with default deny, where
every port demands TLS and a certificate. Either may have consul_version = "1.22".
"""

import contextlib
import json
import os
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from harness import network, waits
from harness.agents import Cluster
from harness.programs import PROGRAM, ROOT, tool
from harness.tap import Tap, skip_all

OURS = Path(PROGRAM).resolve()
ROOT_TOKEN = "5e1f0c2a-7b1d-4c58-9a36-0d4e8f6b2c17"
# Seconds that anything may take on a busy machine.
PATIENCE = 120
# Whether each installation is secured, and whether it takes today's side.
OPEN, OPEN_TODAY = (False, False), (False, True)
SECURED, SECURED_TODAY = (True, False), (True, True)


def tool_or_skip(name):
    """Returns the folder of a program. Call it before judge(), which leaves the network."""
    said = str(tool(name))
    return skip_all(said) if said.startswith("needs ") else Path(said)


def need_namespaces():
    """Keeps a program that may call its maker from running where it has a network."""
    if not network.is_private() and (why := network.can_unshare()):
        skip_all(why)


def wait_for(what, test):
    return waits.wait_for(what, test, PATIENCE, 0.1)


def fetch(request, context=None):
    """Returns the status and text of an answer, or 0 and the reason why there is none."""
    handlers = urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
    try:
        with urllib.request.build_opener(*handlers).open(request, timeout=PATIENCE) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


class Setup:
    def __init__(self, is_secured, is_today):
        self.is_secured, self.is_today = is_secured, is_today
        self.name = ("secured" if is_secured else "open") + ", as 1.22" * is_today
        settings = {"connect": {"enabled": True}, "performance": {"raft_multiplier": 1}}
        settings |= {"consul_version": "1.22"} if is_today else {}
        net = network.Loopback()
        self.cluster = Cluster("ours", net, 1, int(is_secured), settings=settings)
        self.folder, self.agent = Path(self.cluster.folder), self.cluster.agents[-1]
        self.scheme, self.port = ("https", 8501) if is_secured else ("http", 8500)
        self.host = self.agent.address
        self.address = f"{self.host}:{self.port}"
        self.ca, self.cert, self.key = self.files_of("client")
        self.context, self.programs = None, {}

    def files_of(self, role):
        return [str(self.folder / name) for name in ("ca.pem", f"{role}.pem", f"{role}-key.pem")]

    def security_of(self, role):
        """Returns an agent's settings, in the words of the version that it announces."""
        tls = dict(zip(("ca_file", "cert_file", "key_file"), self.files_of(role), strict=True))
        tls |= {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
        tokens = {"agent": ROOT_TOKEN}
        if role == "server":
            tokens["initial_management" if self.is_today else "master"] = ROOT_TOKEN
        return ({"tls": {"defaults": tls}} if self.is_today else tls) | {
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "ports": {"http": -1, "https": self.port},
            "primary_datacenter": "dc1",
        }

    def start(self):
        if self.is_secured:
            subprocess.run(
                [Path(ROOT, "tests/lib/certificates"), self.folder, self.host], check=True
            )
            self.context = ssl.create_default_context(cafile=self.ca)
            self.context.load_cert_chain(self.cert, self.key)
            for agent, role in zip(self.cluster.agents, ("server", "client"), strict=True):
                path = self.folder / f"{role}.json"
                path.write_text(json.dumps(self.security_of(role)))
                agent.flags.append(f"-config-file={path}")
        self.cluster.start()
        wait_for("the agent is in the catalog, and the CA has a root", self.is_ready)

    def is_ready(self):
        assert all(agent.running() for agent in self.cluster.agents), "an agent has ended"
        checks = self.ask("GET", f"health/node/{self.agent.name}")[1]
        return '"passing"' in checks and "RootCert" in self.ask("GET", "connect/ca/roots")[1]

    def ask(self, method, path, body=None):
        text = body if isinstance(body, str | None) else json.dumps(body)
        url, headers = f"{self.scheme}://{self.address}/v1/{path}", {"X-Consul-Token": ROOT_TOKEN}
        request = urllib.request.Request(url, text and text.encode(), headers, method=method)
        return fetch(request, self.context)

    def call(self, method, path, body=None):
        """Returns the decoded answer to a request that must succeed."""
        status, text = self.ask(method, path, body)
        assert status == 200, f"{method} {path}: {status} {text}"
        return json.loads(text or "null")

    def token(self, rules):
        """Returns a token that has only these rules; in the open, none."""
        if not self.is_secured:
            return ""
        policy = self.call("PUT", "acl/policy", {"Name": os.urandom(4).hex(), "Rules": rules})
        return self.call("PUT", "acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]

    def environment(self, token):
        """Returns all that a program inherits, with the variables of Consul's Go client."""
        variables = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "TMPDIR": str(self.folder),
            "AWS_EC2_METADATA_DISABLED": "true",
            "CHECKPOINT_DISABLE": "1",
            "CONSUL_HTTP_ADDR": f"{self.scheme}://{self.address}",
            "CONSUL_HTTP_TOKEN": token,
        }
        if self.is_secured:
            variables |= {"CONSUL_CACERT": self.ca, "CONSUL_CLIENT_CERT": self.cert}
            variables |= {"CONSUL_CLIENT_KEY": self.key}
        return variables

    def launch(self, name, command, token=""):
        """Starts a program, which ends with the installation at the latest."""
        with open(self.folder / f"{name}.log", "w") as log:
            self.programs[name] = subprocess.Popen(
                command,
                cwd=self.folder,
                env=self.environment(token),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        return self.programs[name]

    def tails(self):
        yield from self.cluster.tails()
        for name in self.programs:
            lines = (self.folder / f"{name}.log").read_text(errors="replace").splitlines()
            yield from (f"{name}: {line}" for line in lines[-40:])

    def close(self):
        for program in self.programs.values():
            program.kill()
            program.wait()
        self.cluster.end()


def judge(cases, setups):
    """Calls cases(tap, setup) for each installation, in a network with only a loopback."""
    network.private()
    with Tap() as tap:
        for choices in setups:
            with contextlib.closing(Setup(*choices)) as setup:
                tap.prefix, bad_before = f"{setup.name}: ", tap.bad
                if tap.test("the agents start", setup.start):
                    cases(tap, setup)
                if tap.bad > bad_before:
                    tap.note("\n".join(setup.tails()))
