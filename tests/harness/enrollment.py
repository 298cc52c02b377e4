"""Clusters with enrollment on, and the calls of a machine as they are on the wire.

Nothing here uses `proconsul enroll`, so these tests see what the servers do by themselves.
"""

import json
import os
import secrets
import socket
import ssl
import subprocess

from harness import wire
from harness.comparisons import contains
from harness.programs import OURS
from harness.settling import settle
from harness.waits import NotYet, wait_for

MASTER = "0e9a7c54-31b8-4f6d-8a20-5c7d1e93b4f6"
GOSSIP_KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
REFUSED = "Enrollment refused: "
# The generator of P-256, which is as good a public key as any.
POINT = bytes.fromhex(
    "046b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
    "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5"
)
TOKENS, MACHINES = "operator/enroll/tokens", "operator/enroll/machines"


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def new_secret():
    return secrets.token_hex(32)


def manage(agent, method, path, body=None):
    """Returns the answer to a request with the management token."""
    mark = "&" if "?" in path else "?"
    text = json.dumps(body) if isinstance(body, dict) else body
    return agent.ask_once_up(method, f"/v1/{path}{mark}token={MASTER}", text)


def managed(agent, method, path, body=None):
    answer = manage(agent, method, path, body)
    if answer.status != 200:
        raise NotYet(f"{path}: {answer.status} {answer.body!r}")
    return answer.json()


class EnrolledCluster:
    """Enrolled servers. `settings` go into their stanza `enroll`, and `shared` to all agents."""

    def __init__(self, f, count=1, prepare=None, shared=None, **settings):
        self.f, self.count, self.enroll, self.shared = f, count, settings, shared or {}
        subprocess.run([OURS, "tls", "ca", "create"], cwd=f.folder, check=True, capture_output=True)
        self.ca = os.path.join(f.folder, "consul-agent-ca.pem")
        self.key = read(os.path.join(f.folder, "consul-agent-ca-key.pem"))
        self.servers = [self.server(f"s{i + 1}", prepare=prepare) for i in range(count)]
        self.wait_for_write(self.servers[0])
        settle(*self.servers, token=MASTER)

    def common(self, **tokens):
        return {
            "encrypt": GOSSIP_KEY,
            "ca_file": self.ca,
            "verify_incoming_rpc": True,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "ports": {"https": 8501},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            **self.shared,
        }

    def server(self, name, secret=None, dc="dc1", **more):
        enroll = {
            "secret": secret or new_secret(),
            "ca_cert": read(self.ca),
            "ca_key": self.key,
            "dns_token": "for-dns",
            "backup_token": "for-backups",
            **self.enroll,
        }
        settings = self.common(master=MASTER, agent=MASTER) | more
        return self.f.server("ours", name, dc, self.count, enroll=enroll, **settings)

    def client(self, name, token=None, **more):
        """Enroll a client and start it. Returns once a write through it has succeeded."""
        secret = new_secret()
        reply = self.join(token or self.token(), name, secret)
        assert isinstance(reply, dict), reply
        settings = self.common(agent=reply["AgentToken"]) | more
        agent = self.f.client("ours", name, "dc1", enroll={"secret": secret}, **settings)
        self.wait_for_write(agent)
        return agent

    def wait_for_write(self, agent):
        wait_for(
            f"a write through {agent.name}",
            lambda: manage(agent, "PUT", "kv/ready", "1").status == 200,
        )

    def alive(self):
        return next(s for s in self.servers if s.running())

    def leader(self):
        def find():
            address = self.alive().get("/v1/status/leader")
            return [s for s in self.servers if s.running() and address == s.host + ":8300"]

        return wait_for("a leader", find)[0]

    def token(self, role="client", **more):
        body = {"Role": role, **more}
        return managed(self.alive(), "PUT", "operator/enroll/tokens", body)["JoinToken"]

    def machines(self):
        return {m["Name"]: m for m in managed(self.alive(), "GET", "operator/enroll/machines")}

    def call(self, method, server=None, source=None, **request):
        """Returns the reply, or the text of the error, of a call without a certificate."""
        context = ssl.create_default_context(cafile=self.ca)
        server = server or self.alive()
        with socket.create_connection((server.address, 8300), 30, source and (source, 0)) as plain:
            plain.sendall(b"\7")
            with context.wrap_socket(plain, server_hostname=f"server.{server.dc}.consul") as peer:
                body = {"Datacenter": server.dc, **request}
                peer.sendall(wire.pack({"ServiceMethod": method}) + wire.pack(body))
                with peer.makefile("rb") as stream:
                    return wire.unpack(stream)["Error"] or wire.unpack(stream)

    def join(self, token, name, secret=None, role="client", **where):
        request = {"JoinToken": token, "Name": name, "Role": role}
        return self.call("Enroll.Join", Secret=secret or new_secret(), **request, **where)

    def certify(self, name, secret, point=POINT, **where):
        return self.call("Enroll.Certify", Name=name, Secret=secret, Point=point, **where)

    def served(self, agent, port=8501, as_der=False):
        """Returns the certificate of an agent's HTTPS, or None if it is not valid."""
        context = ssl.create_default_context(cafile=self.ca)
        try:
            with (
                socket.create_connection((agent.address, port), 30) as plain,
                context.wrap_socket(plain, server_hostname="localhost") as peer,
            ):
                return peer.getpeercert(as_der)
        except OSError:
            return None

    def serial(self, agent):
        return (self.served(agent) or {}).get("serialNumber")


def refused(reply, cause):
    assert isinstance(reply, str), f"not refused: {reply!r}"
    contains(reply, REFUSED + cause)


def names_in(reply):
    assert isinstance(reply, dict), reply
    command = ["openssl", "x509", "-noout", "-ext", "subjectAltName"]
    pem = reply["IssuedCert"]["CertPEM"]
    done = subprocess.run(command, input=pem, capture_output=True, text=True, check=True)
    return done.stdout.splitlines()[1].strip().split(", ")


def elsewhere(f, server):
    """Returns an address that no agent has. Every second one is of the server's family."""
    return f.network.address(f.first + f.agents.index(server) + 4)


def status_of(site, name):
    members = managed(site.alive(), "GET", "agent/members")
    return {m["Name"]: m["Status"] for m in members}.get(name)


def node_id(agent):
    return managed(agent, "GET", "agent/self")["Config"]["NodeID"]


def secondary(site):
    """Start the server of dc2, whose token for backups copies the ACLs."""
    site.enroll["backup_token"] = MASTER
    acl = site.common(agent=MASTER)["acl"] | {"enable_token_replication": True}
    server = site.server("b1", dc="dc2", wan=site.alive(), primary_datacenter="dc1", acl=acl)
    wait_for("dc2", lambda: manage(site.alive(), "PUT", "kv/x?dc=dc2", "1").status == 200)
    return server
