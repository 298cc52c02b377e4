#!/usr/bin/env python3
"""Follows docs/operate/backup.md on three servers and a client, whose servers are lost.

A machine is a folder and an address. The functions of PRELUDE stand in for ssh, scp and
systemd. The client tries the servers every second, not every 30.
"""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from harness import network
from harness.agents import Agent, Cluster
from harness.comparisons import contains, same
from harness.federation import ALIVE
from harness.manual import section
from harness.programs import PROGRAM, ROOT
from harness.tap import Tap
from harness.waits import Unanswered, wait_for

FAILED = 4
SERVERS = ("s1", "s2", "s3")
(COPY,) = section("operate/backup.md", "Hourly backups")
CHOOSE, KEY_BACK = section("operate/backup.md", "Getting a key back")
(TOKEN,) = section("operate/by-hand.md", "Turn on backups")
BY_HAND, AGENT_TOKENS = section("operate/by-hand.md", "Restore on new servers")
(FROM_INIT,) = section("operate/offline-ca.md", "Restore on new servers")
(JOIN,) = section("operate/recovery.md", "The clients")
(CHECK,) = section("operate/recovery.md", "Checking the result")
UNIT = Path(ROOT, "systemd/proconsul-backup.service").read_text()
BACKUP = re.search("/usr/bin/(proconsul snapshot backup .*)", UNIT)[1]
BACKUP = BACKUP.replace("/dev/stdin", "/etc/proconsul.d/backup.token")
PRELUDE = f"""
scp() {{ eval cp "$(echo "$*" | sed 's|root@\\([a-z0-9]*\\):|hosts/\\1|')"; }}
ssh() {{
    host=hosts/${{1#root@}}; shift; line=$*
    case $line in
    "systemctl enable --now proconsul.target") touch $host/enabled; return ;;
    "systemctl start proconsul-backup.timer") return ;;
    "systemctl start proconsul-backup") line='{BACKUP}' ;;
    esac
    env -i PATH="$PATH" CONSUL_HTTP_ADDR="$(cat $host/address):8500" \\
        sh -c "$(echo "$line" | sed -E "s,/(etc|var)/,$host&,g")"
}}
"""
SECURED = """
server = {server}, bootstrap_expect = {expect}, retry_join = {joins}, encrypt = "{key}"
acl {{ enabled = true, enable_token_persistence = true }}
connect {{ enabled = true }}
"""
SERVICE = 'service {{ name = "web", port = 80, token = "{token}" }}\nnode_meta {{ era = "{era}" }}'


class Machine(Agent):
    """Its flags are the paths and addresses that machines of one host cannot share."""

    def __init__(self, top, name, address):
        super().__init__("ours", name, address, str(top), ())
        self.root = top / "hosts" / name
        self.etc, self.data = self.root / "etc/proconsul.d", str(self.root / "var/lib/proconsul")
        self.install()

    def install(self):
        self.etc.mkdir(parents=True)
        (self.root / "address").write_text(self.address)

    def command(self):
        settings = f"""
            ca_file = "{self.etc}/certs/agent-ca.pem", cert_file = "{self.etc}/certs/agent.pem"
            key_file = "{self.etc}/certs/agent-key.pem", retry_interval = "1s"
            addresses {{ http = "{self.address}", https = "{self.address}"
                dns = "{self.address}", grpc = "{self.address}" }}
            gossip_lan {{ probe_interval = "500ms", probe_timeout = "300ms" }}"""
        place = f"-node={self.name}", f"-bind={self.address}", f"-data-dir={self.data}"
        return [PROGRAM, "agent", *place, f"-config-dir={self.etc}", "-hcl=" + settings]


class Story:
    def __init__(self, net):
        self.cluster = Cluster("ours", net, 0)
        self.top = Path(self.cluster.folder)
        self.cluster.servers = [
            Machine(self.top, name, net.address(1 + n)) for n, name in enumerate(SERVERS)
        ]
        self.client = Machine(self.top, "app1", net.address(4))
        self.cluster.clients = [self.client]
        servers = ",".join(f"{one.name}@{one.address}" for one in self.cluster.servers)
        self.names = f"-server={servers} -client=app1@{self.client.address}"
        self.manager = self.web = self.root = ""
        (self.top / "shell").touch()

    def shell(self, script):
        """Run commands with the variables of the earlier ones. Starts what they enable."""
        script = f"{PRELUDE}\nset -a\n. ./shell\n{script}\nexport -p >shell"
        path = {"PATH": os.path.dirname(PROGRAM) + ":" + os.environ["PATH"]}
        with (self.top / "said").open("w+") as said:
            sh = subprocess.Popen(
                ["sh", "-ec", script], cwd=self.top, env=path, stdout=said, stderr=said
            )
            try:
                wait_for(script, lambda: self.enabled_start() or sh.poll() is not None, 120)
            except AssertionError:
                sh.kill()
            sh.wait()
            self.enabled_start()
            said.seek(0)
            text = said.read()
        assert sh.returncode == 0, script.removeprefix(PRELUDE) + "\n" + text[-2000:]
        return text

    def enabled_start(self):
        for server in self.cluster.servers:
            if (server.root / "enabled").exists() and not server.running():
                server.start()

    def must(self, agent, path, token=None):
        """Repeat a read until it has an answer that is not empty."""
        query = f"{'&' if '?' in path else '?'}token={token or self.manager}"
        return wait_for(path, lambda: agent.get(f"/v1/{path}{query}"), 150, 0.2)

    def folders_copy(self, parent):
        for one in self.cluster.agents:
            shutil.copytree(self.top / parent / one.name, one.etc, dirs_exist_ok=True)
        self.cluster.start()

    def by_init(self):
        self.shell(f"proconsul init {self.names}; . cluster/admin/env")
        self.folders_copy("cluster")
        self.manager = (self.top / "cluster/admin/management.token").read_text().strip()
        self.use()

    def by_hand(self):
        first = self.cluster.servers[0].address
        key = self.shell("proconsul keygen").strip()
        self.shell(f"""proconsul tls init {self.names}; mv tls/dc1 saved
            . tls/cli.env; CONSUL_HTTP_ADDR=https://{network.host(first)}:8501""")
        joins = json.dumps([one.address for one in self.cluster.servers])
        for one in self.cluster.agents:
            role = ("false", 0) if one is self.client else ("true", 3)
            text = SECURED.format(server=role[0], expect=role[1], joins=joins, key=key)
            (self.top / "saved" / one.name / "agent.hcl").write_text(text)
        self.folders_copy("saved")
        self.cluster.wait_for_write()
        self.members_wait()
        self.shell("proconsul acl setup || [ $? = 2 ]")
        self.shell("CONSUL_HTTP_TOKEN=$(cat management.token)")
        self.manager = (self.top / "management.token").read_text().strip()
        for one in self.cluster.agents:
            (one.etc / "deny.hcl").write_text('acl { default_policy = "deny" }')
            one.send_signal(signal.SIGHUP, [one.process.pid])
        self.shell("until proconsul acl setup; do sleep 1; done\n" + TOKEN)
        for one in self.cluster.servers:
            shutil.copytree(one.etc, self.top / "saved" / one.name, dirs_exist_ok=True)
        self.use()

    def members_agree(self):
        """Whether all agents see all four alive, with ACLs, and one log ID on the servers."""
        path = "/v1/agent/members?token=" + self.manager
        seen = [m for one in self.cluster.agents for m in one.get(path) or []]
        ids = {m["Tags"].get("log_id") for m in seen if m["Name"] in SERVERS}
        states = [(m["Status"], m["Tags"]["acls"]) for m in seen]
        return states == [(ALIVE, "1")] * 16 and len(ids) == 1 and None not in ids

    def members_wait(self):
        wait_for("all agents know each other", self.members_agree, 150, 0.3)

    def era_set(self, era):
        """The client writes its node with its own token, and the service with another."""
        (self.client.etc / "web.hcl").write_text(SERVICE.format(token=self.web, era=era))
        self.client.send_signal(signal.SIGHUP, [self.client.process.pid])
        self.must(self.client, f"health/service/web?passing&node-meta=era:{era}")

    def leaf_is_ours(self, token, service):
        try:
            answer = self.client.ask("GET", f"/v1/agent/connect/ca/leaf/{service}?token={token}")
        except Unanswered:
            return False
        domain = self.root["TrustDomain"]
        return answer.status == 200 and domain in answer.json()["ServiceURI"]

    def use(self):
        self.members_wait()
        self.shell("until proconsul kv put shop/color blue; do sleep 1; done")
        made = self.shell("proconsul acl token create -service-identity=web -format=json")
        self.web = json.loads(made)["SecretID"]
        for one in self.cluster.agents:
            self.must(one, "acl/token/self?stale", self.web)
        self.era_set("before")
        wait_for("the CA", lambda: self.must(self.client, "connect/ca/roots")["Roots"])
        self.root = self.must(self.client, "connect/ca/roots")
        wait_for("a leaf", lambda: self.leaf_is_ours(self.web, "web"), every=0.2)

    def backs_up(self):
        self.shell(COPY + CHOOSE + "proconsul kv delete shop/color\n" + KEY_BACK)
        same(self.shell("proconsul kv get shop/color"), "blue\n")
        wait_for(
            "the client tells the time of the backup",
            lambda: self.must(self.client, "agent/status").get("Backup", {}).get("TimeSeconds"),
        )
        path = f"/v1/operator/backup?token={self.web}"
        same(self.client.ask("PUT", path).status, 403)

    def servers_lose(self):
        for server in self.cluster.servers:
            server.kill()
        for server in self.cluster.servers:
            shutil.rmtree(server.root)
            server.install()

    def back_from_init(self):
        """The client sees the servers fail, and then returns unaided."""
        self.servers_lose()
        path = "/v1/agent/members?token=" + self.manager
        wait_for(
            "the client misses its servers",
            lambda: sum(m["Status"] == FAILED for m in self.client.get(path) or []) == 3,
            120,
            0.3,
        )
        self.shell(FROM_INIT)

    def back_by_hand(self):
        """The new servers come so soon that the client takes them for the old ones."""
        self.servers_lose()
        start, rest = BY_HAND.split("export ")
        self.shell(start)
        hint = 'proconsul snapshot restore "$backup" 2>&1 | grep "acl bootstrap"'
        self.shell(f"until {hint}; do sleep 1; done\nexport {rest}")
        self.shell(JOIN.replace("10.0.0.4", self.client.address))
        self.members_wait()
        said = self.shell(AGENT_TOKENS)
        for name in SERVERS:
            contains(said, f"{name}: has token")

    def all_is_back(self):
        self.members_wait()
        self.shell(CHECK.replace("proconsul status", "until proconsul status; do sleep 1; done"))
        same(self.must(self.client, "kv/shop/color")[0]["Value"], "Ymx1ZQ==")
        self.era_set("after")
        for token, service in ((self.web, "web"), (self.manager, "new")):
            wait_for(service, lambda t=token, s=service: self.leaf_is_ours(t, s), every=0.2)
        active = self.root["ActiveRootID"]
        roots = "agent/connect/ca/roots"
        wait_for("the old CA", lambda: self.must(self.client, roots)["ActiveRootID"] == active)


def tell(tap, net, how, set_up, recover):
    story = Story(net)
    tap.prefix = how + ": "
    try:
        for name, step in (
            ("the cluster runs", set_up),
            ("it is backed up, and a key comes back", Story.backs_up),
            ("new servers are restored", recover),
            ("the running client returns with its tokens, and gets leaves", Story.all_is_back),
        ):
            if not tap.test(name, step, story):
                tap.note("\n".join(story.cluster.tails()))
                break
    finally:
        story.cluster.end()


def main():
    network.private()
    net = network.Loopback()
    with Tap() as tap:
        tell(tap, net, "init", Story.by_init, Story.back_from_init)
        tell(tap, net, "by hand", Story.by_hand, Story.back_by_hand)


if __name__ == "__main__":
    main()
