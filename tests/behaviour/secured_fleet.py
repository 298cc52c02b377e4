"""Three servers and a client with ACLs, TLS and a gossip key, one of which suffers a fault."""

import json
import shutil
import socketserver
import threading
import time
from pathlib import Path

from agent_faults import TOKENS

from harness import acls, network
from harness.acls import MASTER, READ_ALL, manage
from harness.api import put
from harness.federation import Member
from harness.processes import kill_daemon
from harness.programs import OURS, run
from harness.settling import settle
from harness.waits import wait_for

RECURSOR = "127.0.0.1", 5300
TLS_PORTS = {"https": 8501, "grpc_tls": 8503}
RULES = {
    "agent": 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }',
    "default": READ_ALL + ' key_prefix "open" { policy = "read" }',
    "dns": READ_ALL,
    "config_file_service_registration": 'service "own" { policy = "write" }',
    "replication": 'acl = "write"',
}


class Recursor(socketserver.StreamRequestHandler):
    """Answers each question after 50 ms, without an error and without records."""

    def handle(self):
        size = self.rfile.read(2)
        query = self.rfile.read(int.from_bytes(size, "big"))
        time.sleep(0.05)
        self.wfile.write(size + query[:2] + b"\x81\x80" + query[4:])


class SecuredFleet:
    """The agents end with the namespaces of this process. Only `target` has tokens of its own."""

    def __init__(self, folder, role):
        self.folder, self.net, self.tokens = Path(folder), network.Loopback(), {}
        (self.folder / "disks").mkdir()
        network.run("mount", "-t", "tmpfs", "-o", "mode=755", "none", f"{folder}/disks")
        recursor = socketserver.ThreadingTCPServer(RECURSOR, Recursor)
        threading.Thread(target=recursor.serve_forever, args=[60], daemon=True).start()
        for name in "own", "foreign":
            run(OURS, "tls", "init", f"-dir={folder}/{name}", "-client=dc1/c", "-server=dc1/s")
        self.machines = [self.start(name) for name in ("s1", "s2", "s3", "c4")]
        *self.servers, self.client = self.machines
        leader = self.settle()
        follower = next(one for one in self.servers if one is not leader)
        self.target = follower if role == "follower" else self.client
        self.witness = leader
        self.fill()

    def settle(self):
        path = "/v1/" + acls.with_token("kv/ready", MASTER)
        wait_for("a write", lambda: self.client.put(path), every=1)
        return settle(*self.machines, token=MASTER)

    def holders(self, group):
        return {"servers": self.servers, "all": self.machines}[group]

    def certificates(self, authority, name):
        return self.folder / authority / "dc1" / name[0] / "certs"

    def start(self, name):
        stem = self.certificates("own", name) / "agent"
        tls = {"ca_file": f"{stem}-ca.pem", "cert_file": f"{stem}.pem"}
        tls |= {"key_file": f"{stem}-key.pem", "verify_incoming": True, "verify_outgoing": True}
        settings = {
            **acls.settings(enable_key_list_policy=True, token_ttl="2s", policy_ttl="2s"),
            **({"server": True, "bootstrap_expect": 3} if name[0] == "s" else {}),
            "tls": {"defaults": tls, "internal_rpc": {"verify_server_hostname": True}},
            "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==",
            "disable_keyring_file": True,
            "ports": TLS_PORTS,
            "alt_domain": "alt",
            "recursors": ["{}:{}".format(*RECURSOR)],
            "retry_join": [self.net.address(number) for number in (1, 2, 3)],
            "retry_interval": "2s",
            "leave_on_terminate": False,
        }
        agent = Member("ours", name, self.net.address(int(name[1])), self.folder, (), settings)
        agent.data = str(self.folder / "disks" / name)
        agent.start()
        return agent

    def fill(self):
        """Store what the probes read, and give the target its tokens and a service."""
        for key in "open", "secret":
            put(self.witness, key, "1")
        web = {"Node": "outside", "Address": "192.0.2.1", "Service": {"Service": "web"}}
        web["Check"] = {"Name": "load", "Status": "warning", "ServiceID": "web"}
        manage(self.witness, "PUT", "catalog/register", web)
        settings = self.target.settings
        for name in TOKENS:
            self.tokens[name] = acls.token_with_rules(self.witness, name, RULES[name])
            settings["acl"]["tokens"][name] = self.tokens[name]["SecretID"]
        settings["services"] = [{"name": "own", "check": {"ttl": "1h", "status": "passing"}}]
        Path(self.target.file).write_text(json.dumps(settings))
        manage(self.target, "PUT", "agent/reload")

    # --- The faults. ---

    def change(self, values):
        foreign = self.certificates("foreign", self.target.name)
        (foreign / "ca").mkdir()
        shutil.copy(foreign / "agent-ca.pem", foreign / "ca/ca.pem")
        for key, value in json.loads(json.dumps(values).replace("FOREIGN", str(foreign))).items():
            *stanzas, member = key.split(".")
            place = self.target.settings
            for stanza in stanzas:
                place = place.setdefault(stanza, {})
            place[member] = value
        self.target.stop()
        self.target.start()

    def delete_token(self, name):
        manage(self.witness, "DELETE", "acl/token/" + self.tokens[name]["AccessorID"])

    def empty_token(self, name):
        manage(self.witness, "DELETE", "acl/policy/" + self.tokens[name]["Policies"][0]["ID"])

    def crash(self, daemon):
        """Kill one daemon, or else the whole agent, which returns before gossip misses it."""
        if daemon:
            kill_daemon(self.target, daemon)
            return
        self.target.kill()
        self.target.start()
