#!/usr/bin/env python3
"""`proconsul why` names each cause of a missing name, and agrees with dnsd.

The cases run in order at a client of three servers with a gossip key, TLS and ACLs
that deny. Each has services of its own.
"""

import json
import re
import signal
import subprocess
import time
from datetime import datetime
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.network import Loopback
from harness.programs import OURS, need_real
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

DNS = "d0500000-0000-4000-8000-000000000000"
DNS_RULES = """
service_prefix "" { policy = "read" }  service_prefix "closed" { policy = "deny" }
node_prefix "" { policy = "read" }     node "vault" { policy = "deny" }
"""
EXITS = {"found": 0, "not-found": 1, "unknown": 2}
TTL = {"TTL": "1h"}


def run(agent, *words, token=MASTER):
    flags = [f"-http-addr={agent.host}:8500", "-token=" + token]
    return subprocess.run([OURS, "why", *flags, *words], capture_output=True, text=True)


def why(agent, *words, token=MASTER):
    done = run(agent, "-format=json", *words, token=token)
    assert done.stdout, done.stderr
    report = json.loads(done.stdout)
    same(done.returncode, EXITS[report["Verdict"]])
    return report


def causes(report):
    """The causes in their order. Those of remarks are in parentheses."""
    return [f["Cause"] if f["KeepsOut"] else f"({f['Cause']})" for f in report["Findings"]]


def records(agent, name, kind):
    """The number of records that the agent's DNS gives for a name, without metadata."""
    out = agent.dig("+tcp", "+noall", "+comments", "+answer", "-t", kind, "-q", name)
    return len(re.findall(r"\sIN\s+(?!TXT)\w", out)) if "status: " in out else out


def until(look, wanted):
    seen = []
    try:
        wait_for("", lambda: seen.append(look()) or seen[-1][0] == wanted, every=0.25)
    except AssertionError:
        raise AssertionError(f"wanted {wanted}, got {seen[-1]}") from None
    return seen[-1][1]


def agree(agent, name, given, *wanted, kind=None, near=(), dated=False):
    """Return the report once it has these causes, and it and DNS give so many instances.

    Near names and times come from other reads, whose server may lag."""

    def look():
        report = why(agent, *([f"-type={kind}"] if kind else []), name)
        asked = "PTR" if name.endswith(".arpa") else "SRV" if name[0] == "_" else kind or "ANY"
        in_dns = records(agent, report["Name"], asked)
        is_whole = set(near) <= set(report["Near"])
        is_whole &= not dated or any(f["Since"] for f in report["Findings"][:1])
        return (report["Verdict"], causes(report), report["InDNS"], in_dns, is_whole), report

    return until(look, ("found" if given else "not-found", list(wanted), given, given, True))


def shows(agent, name, text):
    """Return the printed report once it has this text."""

    def look():
        screen = run(agent, name).stdout
        return text in screen, screen

    return until(look, True)


def seconds(finding):
    return datetime.fromisoformat(finding["Since"].replace("Z", "+00:00")).timestamp()


class Story:
    def __init__(self, cluster):
        self.cluster, self.addresses = cluster, 0
        self.tls = Path(cluster.folder, "tls")

    def secure(self, dc, role, **more):
        stem = self.tls / dc / role / "certs/agent"
        return {
            **acls.settings({"dns": DNS, "replication": MASTER}),
            "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==",
            "ca_file": f"{stem}-ca.pem",
            "cert_file": f"{stem}.pem",
            "key_file": f"{stem}-key.pem",
            "verify_incoming": True,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "connect": {"enabled": True},
            **more,
        }

    def start(self):
        words = ["tls", "init", f"-dir={self.tls}", "-client=dc1/c", "-server=dc1/s,dc2/s"]
        subprocess.run([OURS, *words], check=True, capture_output=True)
        f = self.cluster
        servers = [f.server("ours", f"s{n}", "dc1", 3, **self.secure("dc1", "s")) for n in "123"]
        self.servers, self.server = servers, servers[0]
        acls.expect("ok", self.server, MASTER, "acl/policies")
        settle(*servers, token=MASTER)
        self.policy = acls.policy(self.server, "dns", DNS_RULES)
        self.dns = acls.token(self.server, self.policy, SecretID=DNS)
        self.client = f.client("ours", "c1", "dc1", **self.secure("dc1", "c", alt_domain="corp"))
        self.other = f.client(
            "ours", "c2", "dc1", **self.secure("dc1", "c", missing_daemon_grace="2s")
        )
        self.far = f.server("ours", "far", "dc2", wan=self.server, **self.secure("dc2", "s"))
        for agent in self.client, self.other:
            acls.expect("ok", agent, MASTER, "agent/self")
            agree(self.client, agent.name + ".node.consul", 1)

    def token(self, name, rules):
        made = acls.token(self.server, acls.policy(self.server, name, rules))
        for agent in *self.servers, self.client:
            acls.expect("ok", agent, made["SecretID"], "catalog/services?stale")
        return made

    def address(self):
        self.addresses += 1
        return f"127.9.0.{self.addresses}"

    def local(self, name, agent=None, **fields):
        body = {"Name": name, "Address": self.address(), "Port": 80, **fields}
        manage(agent or self.client, "PUT", "agent/service/register", body)

    def external(self, name, node="ext", dc="dc1", **fields):
        service = {"ID": name, "Service": name, "Address": self.address(), "Port": 80, **fields}
        body = {"Datacenter": dc, "Node": node, "Address": "127.9.1.1", "Service": service}
        acls.expect("ok", self.server, MASTER, "catalog/register", "PUT", body)

    def check(self, service, status, output):
        body = {"Status": status, "Output": output}
        manage(self.client, "PUT", f"agent/check/update/service:{service}", body)

    def configure(self, **more):
        Path(self.client.file).write_text(json.dumps({**self.client.settings, **more}))

    def reload(self, **more):
        self.configure(**more)
        return self.client.cli("reload", "-token=" + MASTER).returncode

    def agree(self, *words, **options):
        return agree(self.client, *words, **options)

    def first(self, *words, **options):
        return self.agree(*words, **options)["Findings"][0]

    def all_well(self):
        self.local("web", Tags=["v1", "blue"])
        for name in (
            "web",
            "WEB.service.consul.",
            "V1.web.service.dc1.consul",
            "web.service.dc1.dc.corp",
            "_web._tcp.consul",
            "_web._blue.service.consul",
            "1.0.9.127.in-addr.arpa",
        ):
            self.agree(name, 1)
        same(
            shows(self.client, "web", "No fault found").partition("\nIn the last hour:")[0],
            "web.service.consul is found: the service's only instance is in DNS.\n"
            "No fault found.\n",
        )
        shows(self.client, "1.0.9.127.in-addr.arpa", "arpa is found.\n")
        same(why(self.client, "7f000001.addr.consul")["Verdict"], "found")

    def wrong_names(self):
        self.agree("wbe", 0, "not-registered", near=["web"])
        self.agree("cx.node.consul", 0, "not-registered", near=["c1", "c2"])
        self.agree("v2.web.service.consul", 0, "tag", near=["v1"])
        contains(self.first("web.service.local", 0, "wrong-domain")["Advice"], "web.service.consul")
        self.agree("web.consul", 0, "wrong-form")
        self.agree("c1.node.consul", 0, "wrong-type", kind="SRV")
        self.agree("9.9.9.127.in-addr.arpa", 0, "not-registered")
        self.external("my.app")
        self.agree("my.app", 0, "name-unfit")
        self.external("my app")
        self.agree("my app", 0, "name-unfit")
        self.agree("my.app.service.consul", 0, "name-unfit")
        for name in "x" * 64, "a b", ".":
            same(causes(why(self.client, name)), ["name-unfit"])

    def failing_check(self):
        """The output must not wait for check_update_interval, which is five minutes."""
        begun = time.time()
        self.local("db", Check={"TCP": self.client.host + ":1", "Interval": "1s"})

        def look():
            found = self.first("db", 0, "check-critical", dated=True)
            return "refused" in found["Output"], found

        assert begun - 1 <= seconds(until(look, True)) <= time.time()
        shows(self.client, "db", '! db on c1: check "service:db" is critical, since 20')

    def warning(self):
        self.local("api", Check=TTL, Weights={"Passing": 5, "Warning": 0})
        begun = time.time()
        self.check("api", "warning", "slow \x1b[2J")
        found = self.first("api", 1, "(check-warning)", "(weight-zero)", dated=True)
        assert seconds(found) >= int(begun), found
        same(self.reload(dns_config={"only_passing": True}), 0)
        contains(self.first("api", 0, "check-warning")["Advice"], "only_passing")
        shows(self.client, "api", "| slow  [2J")
        same(self.reload(), 0)

    def maintenance(self):
        self.local("shop", self.other)
        for path, cause in (
            ("agent/service/maintenance/shop", "service-maintenance"),
            ("agent/maintenance", "node-maintenance"),
        ):
            manage(self.other, "PUT", path + "?enable=true&reason=disks")
            found = self.first("shop", 0, cause, dated=True)
            same(found["Output"], "disks")
            manage(self.other, "PUT", path + "?enable=false")
        self.agree("shop", 1)

    def out_of_traffic(self):
        self.external("cart")
        manage(self.client, "PUT", "catalog/maintenance/ext/cart?enable=true&reason=canary")
        found = self.first("cart", 0, "out-of-traffic", dated=True)
        contains(found["Output"], "canary; ")
        words = found["Advice"].partition("proconsul ")[2].split()
        same(self.client.cli(*words, "-token=" + MASTER).returncode, 0)
        self.agree("cart", 1)

    def deregistered(self):
        self.local("old")
        self.agree("old", 1)
        manage(self.client, "PUT", "agent/service/deregister/old")
        self.first("old", 0, "deregistered", dated=True)

    def addresses_of_instances(self):
        self.external("mail", Address="mail.example")
        self.agree("mail", 1, "(address-is-name)")
        self.external("mail", ID="mail-2")
        self.agree("mail", 1, "address-is-name")
        self.agree("mail", 2, kind="SRV")
        self.external("odd", Address="a..b")
        self.agree("odd", 0, "address-unfit")
        self.external("six", Address="::1")
        self.agree("six", 0, "address-family", kind="A")
        self.agree("six", 1, kind="AAAA")

    def refused_registration(self):
        weak = self.token("weak", 'service "other" { policy = "write" }')
        same(self.reload(services=[{"name": "pay", "token": weak["SecretID"]}]), 0)
        found = self.first("pay", 0, "sync-refused")
        same(found["Output"], f'token {weak["AccessorID"]} lacks service:write on "pay"')
        assert found["Since"], found
        reader = self.token("pay", 'service "pay" { policy = "read" }')["SecretID"]
        same(why(self.client, "pay", token=reader)["Findings"][0]["Output"], acls.DENIED)
        same(causes(why(self.client, "pay", token=weak["SecretID"])), [])
        same(self.reload(services=[{"name": "pay", "token": MASTER}]), 0)
        self.agree("pay", 1)

    def files(self):
        service = {"name": "new", "token": MASTER}
        self.configure(services=[service])
        self.agree("new", 0, "not-registered", "(reload-missing)")
        same(self.reload(services=[{**service, "prot": 1}]), 1)
        report = self.agree("new", 0, "not-registered", "(reload-refused)")
        contains(report["Findings"][1]["Output"], "prot")
        same(self.reload(services=[service]), 0)
        self.agree("new", 1)

    def token_of_dns(self):
        self.external("closed")
        found = self.first("closed", 0, "dns-token-service")
        contains(found["Text"], f"acl.tokens.dns, {self.dns['AccessorID']}")
        self.external("keys", node="vault")
        self.agree("keys", 0, "dns-token-node")
        self.agree("vault.node.consul", 0, "dns-token-node")
        self.set_dns_token("de1e7ed0-0000-4000-8000-000000000000")
        self.agree("web", 0, "dns-token-unknown")
        self.set_dns_token("")
        contains(self.first("web", 0, "dns-token-service", "dns-token-node")["Text"], "anonymous")
        self.set_dns_token(DNS)

    def set_dns_token(self, secret):
        manage(self.client, "PUT", "agent/token/dns", {"Token": secret})

    def mesh(self):
        self.agree("web.connect.consul", 0, "no-proxy")
        self.agree("web.ingress.consul", 0, "no-gateway")
        self.local("meshed", Connect={"SidecarService": {"Check": TTL}})
        self.first("meshed.connect.consul", 0, "check-pending", dated=True)
        self.check("meshed-sidecar-proxy", "passing", "")
        self.agree("meshed.connect.consul", 1)

    def queries(self):
        for name, fields in {
            "all": {"Service": {"Service": "web"}},
            "green": {"Service": {"Service": "web", "Tags": ["!blue"]}},
            "rack": {"Service": {"Service": "web", "NodeMeta": {"rack": "7"}}},
            "own": {"Service": {"Service": "closed"}, "Token": MASTER},
            "plain": {"Service": {"Service": "closed"}},
        }.items():
            manage(self.server, "POST", "query", {"Name": name, **fields})
        self.agree("all.query.consul", 1)
        self.agree("_all._tcp.query.consul", 1)
        self.agree("green.query.consul", 0, "tag")
        self.agree("rack.query.consul", 0, "query-excludes")
        self.agree("own.query.consul", 1)
        self.agree("plain.query.consul", 0, "dns-token-service")
        self.agree("gren.query.consul", 0, "no-query", near=["green"])

    def datacenters(self):
        self.external("remote", dc="dc2")
        self.agree("remote.service.dc2.consul", 1)
        contains(self.first("remote", 0, "other-datacenter")["Advice"], "remote.service.dc2.consul")
        self.agree("web.service.dc3.consul", 0, "no-datacenter", near=["dc1", "dc2"])
        query = {"Service": "remote", "Failover": {"Datacenters": ["dc2"]}}
        manage(self.server, "POST", "query", {"Name": "over", "Service": query})
        self.agree("over.query.consul", 1, "(query-failover)")
        self.set_dns_token(acls.token(self.server, self.policy, Local=True)["SecretID"])
        self.agree("remote.service.dc2.consul", 0, "dns-token-local")
        self.set_dns_token(DNS)

    def rights_of_the_caller(self):
        rules = 'service "closed" { policy = "read" } node_prefix "" { policy = "read" }'
        narrow = self.token("narrow", rules)["SecretID"]
        report = why(self.client, "closed", token=narrow)
        same((report["Verdict"], causes(report)), ("not-found", ["dns-token-service"]))
        for secret in self.dns["AccessorID"], "acl.tokens":
            assert secret not in json.dumps(report), report
        for token in narrow, "":
            reports = [why(self.client, name, token=token) for name in ("web", "wbe", "web2")]
            for report in reports:
                same({**report, "Name": ""} | {"Unknown": []}, UNTOLD)
                same(report["Unknown"], reports[0]["Unknown"])
            contains(reports[0]["Unknown"][0], "ACLs may hide")
            contains(reports[0]["Unknown"][-1], "add -token-file=FILE, or set CONSUL_HTTP_TOKEN")
        nodeless = self.token("nodeless", 'service "keys" { policy = "read" }')["SecretID"]
        assert "vault" not in json.dumps(why(self.client, "keys", token=nodeless))
        told = self.client.call("GET", "internal/why/agent")
        same([told[key] for key in ("Node", "Healthd", "SeesAgent")], ["", "", False])
        for token in narrow, "":
            acls.expect(acls.DENIED, self.client, token, "internal/why/answer?name=c1.node.consul")
        report = why(self.client, "web", token="not-a-token")
        same(report["Verdict"], "unknown")
        contains(report["Unknown"][-1], "such as the management token")

    def many_instances(self):
        for first in range(0, 2000, 32):
            operations = []
            for n in range(first, min(first + 32, 2000)):
                service = {
                    "ID": f"m{n}",
                    "Service": "many",
                    "Address": f"127.10.{n // 250}.{n % 250}",
                }
                check = {"Node": "ext", "CheckID": f"m{n}", "ServiceID": f"m{n}", "Name": "c"}
                check["Status"] = "critical" if n else "passing"
                operations.append({"Service": {"Verb": "set", "Node": "ext", "Service": service}})
                operations.append({"Check": {"Verb": "set", "Check": check}})
            manage(self.server, "PUT", "txn", operations)
        soon(lambda: len(manage(self.client, "GET", "health/service/many?stale")), 2000)
        self.agree("many", 1, *["check-critical"] * 1999)
        screen = shows(self.client, "many", "And 1994 more")
        assert len(screen.splitlines()) <= 40, screen

    def lost_daemons(self):
        """The launcher is stopped, so that it restarts nothing."""
        self.other.send_signal(signal.SIGSTOP, [self.other.process.pid])
        self.other.send_signal(signal.SIGKILL, map(self.other.daemon, ("healthd", "dnsd")))
        self.agree("shop", 0, "daemon-missing")
        soon(
            lambda: causes(why(self.other, "shop")),
            ["dnsd-missing", "(daemon-missing)", "daemon-missing"],
        )
        self.other.kill()
        self.first("shop", 0, "node-failed", dated=True)

    def wrong_use(self):
        for words, text in (
            ([], "Missing NAME"),
            (["a", "b"], "Too many arguments"),
            (["-type=MX", "a"], "Unknown type MX"),
            (["-format=xml", "a"], "Unknown format"),
        ):
            done = run(self.client, *words)
            same(done.returncode, 2)
            contains(done.stderr, text)
        contains(why(self.other, "web")["Unknown"][0], "connection refused")
        acls.expect("ok", self.client, MASTER, "internal/why/rights", "POST", {})
        same(self.client.ask("POST", "/v1/internal/why/rights", "[1").status, 400)

    def beside_consul(self):
        need_real()
        for agent in self.cluster.agents:
            agent.kill()
        old = self.cluster.server("real", "old", "dc3", domain="corp")
        new = self.cluster.client("ours", "new", "dc3", domain="corp")
        old.wait_for_path("dc3")
        old.call("PUT", "agent/service/register", {"Name": "web", "Check": TTL})
        for agent in old, new:
            report = agree(agent, "web", 0, "check-pending")
            same((report["Name"], report["Findings"][0]["Since"]), ("web.service.corp", ""))
            shows(agent, "web", "the start time is not known")
            agree(agent, "wbe", 0, "not-registered", near=["web"])
            agree(agent, "consul", 1)


UNTOLD = {
    "Name": "",
    "Verdict": "unknown",
    "Instances": 0,
    "InDNS": 0,
    "Findings": [],
    "Near": [],
    "Unknown": [],
}

with Tap() as tap, Federation(Loopback()) as federation:
    story = Story(federation)
    if tap.test("a secured cluster starts", story.start):
        tap.test("all is well, in every form of a name", story.all_well)
        tap.test("a wrong name, tag, domain, form or type", story.wrong_names)
        tap.test("a check that fails from the start, with its output", story.failing_check)
        tap.test("a warning, its weight, and only_passing", story.warning)
        tap.test("maintenance of a service and of a node", story.maintenance)
        tap.test("an instance that is out of traffic", story.out_of_traffic)
        tap.test("a service that was deregistered", story.deregistered)
        tap.test("addresses that are names, malformed, or of IPv6", story.addresses_of_instances)
        tap.test("a registration that is refused, with token and right", story.refused_registration)
        tap.test("a reload that is missing or was refused", story.files)
        tap.test("the token of DNS", story.token_of_dns)
        tap.test("proxies and gateways", story.mesh)
        tap.test("prepared queries", story.queries)
        tap.test("other datacenters", story.datacenters)
        tap.test("a caller learns only what it may read", story.rights_of_the_caller)
        tap.test("2,000 instances fit a screen", story.many_instances)
        tap.test("a node that lacks daemons, and then fails", story.lost_daemons)
        tap.test("wrong arguments, and an agent that is away", story.wrong_use)
        tap.test("an agent of Consul, and servers of Consul", story.beside_consul)
    tap.test("no daemon has crashed", federation.check_no_crash)
