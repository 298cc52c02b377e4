#!/usr/bin/env python3
"""The files of conf/prometheus with the real Prometheus, set up as in docs/operate/monitoring.md.

The cases run in order, on three servers and a client with gossip key, TLS and ACLs.
"""

import json
import re
import shutil
import subprocess
import tempfile
import time
import urllib.parse
from pathlib import Path

from harness import acls, network
from harness.agents import Http
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.processes import DAEMONS
from harness.programs import ROOT, tool
from harness.settling import settle
from harness.tap import Tap
from harness.waits import Unanswered, soon

CONF = Path(ROOT, "conf/prometheus")
GUIDE = Path(ROOT, "docs/operate/monitoring.md").read_text()
RULES = re.search(r"the rule `(agent.*?)`", Path(ROOT, "docs/operate/by-hand.md").read_text())[1]
TOOLS = tool("prometheus")
PATIENCE = 120
VARIABLES = {"$dc": "dc1", "$instance": ".*", "$__rate_interval": "1m"}
# Names of ours that break Prometheus' conventions, but that users' queries rely on.
RELEASED = re.compile(
    r"consul_proconsul_(tls_\w+_days_left|raft_peer_errors|views_checks|metrics_(dropped|folded)"
    r"|changes_(reads|retries|resets)|xds_(responses|rejections)) "
)
CONVENTIONS = re.compile(r'should have "_total" suffix|snake_case|use base unit|not contain .:.')


def promtool(*words, text=""):
    command = [TOOLS / "usr/bin/promtool", *words]
    return subprocess.run(command, input=text, capture_output=True, text=True, check=False)


class Story:
    def __init__(self, cluster):
        self.cluster, self.folder = cluster, Path(cluster.folder)
        self.servers, self.client, self.token, self.prometheus = [], None, "", None
        self.address = cluster.network.address(9)

    def settings(self, role, **tokens):
        return {
            **acls.settings(tokens),
            "ca_file": f"{self.folder}/ca.pem",
            "cert_file": f"{self.folder}/{role}.pem",
            "key_file": f"{self.folder}/{role}-key.pem",
            "verify_incoming": True,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==",
            "ports": {"https": 8501},
            "connect": {"enabled": True},
            "telemetry": {"prometheus_retention_time": "24h", "disable_hostname": True},
        }

    def start_agents(self):
        """The client has a token that may register neither its node, service nor check."""
        addresses = [self.cluster.network.address(n) for n in range(1, 5)]
        subprocess.run([ROOT + "/tests/lib/certificates", self.folder, *addresses], check=True)
        for name in "s1", "s2", "s3":
            settings = self.settings("server")
            self.servers.append(self.cluster.server("ours", name, "dc1", expect=3, **settings))
        first = self.servers[0]
        acls.expect("ok", first, acls.MASTER, "kv/ready", "PUT")
        settle(*self.servers, token=acls.MASTER)
        self.token = acls.token(first, acls.policy(first, "prometheus", RULES))["SecretID"]
        for server in self.servers:
            acls.expect("ok", server, self.token, "agent/metrics")
        self.client = self.cluster.client(
            "ours",
            "c1",
            "dc1",
            service={"name": "web", "token": self.token},
            check={"name": "disk", "ttl": "1h", "token": self.token},
            **self.settings("client", agent=self.token),
        )

    def copy_files(self):
        """Run the guide's commands that fill Prometheus' folder for proconsul."""
        for command in re.findall(r"(?m)^    (cp .*) /etc/prometheus/proconsul$", GUIDE):
            subprocess.run([*command.split(), "proconsul"], cwd=self.folder, check=True)

    def job_for_services(self):
        """Returns the guide's job for /v1/health/metrics, after saving its token."""
        job = re.search(r"(?s)```yaml\n(.*?)```", GUIDE)[1]
        token = acls.token(self.servers[0], TemplatedPolicies=[{"TemplateName": "builtin/dns"}])
        (self.folder / "proconsul/services-token").write_text(token["SecretID"])
        return re.sub(r"10\.0\.0\.(\d)", lambda n: self.servers[int(n[1]) - 1].host, job)

    def start_prometheus(self):
        """Only the intervals differ from the example."""
        own = self.folder / "cluster/admin/prometheus"
        own.mkdir(parents=True)
        shutil.copy(CONF / "alerts.yml", self.folder)
        (own / "token").write_text("replaced\n")
        self.copy_files()
        (own / "token").write_text(self.token + "\n")
        for name, source in ("ca", "ca"), ("cert", "client-only"), ("key", "client-only-key"):
            shutil.copy(self.folder / f"{source}.pem", own / f"{name}.pem")
        targets = [
            {"targets": [a.host + ":8501"], "labels": {"instance": a.name, "dc": a.dc}}
            for a in self.cluster.agents
        ]
        (own / "targets.json").write_text(json.dumps(targets))
        self.copy_files()
        example = (CONF / "prometheus.yml").read_text() + self.job_for_services()
        (self.folder / "prometheus.yml").write_text(
            example.replace("_interval: 15s", "_interval: 4s")
        )
        flags = [
            f"--config.file={self.folder}/prometheus.yml",
            f"--storage.tsdb.path={self.folder}/tsdb",
            f"--web.listen-address={network.host(self.address)}:8500",
            "--log.level=warn",
        ]
        self.prometheus = subprocess.Popen([TOOLS / "usr/bin/prometheus", *flags])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.prometheus:
            self.prometheus.kill()
            self.prometheus.wait()

    def api(self, path, **query):
        """Returns Prometheus' answer, or {} while it starts."""
        assert self.prometheus.poll() is None, "Prometheus has ended"
        connection = Http(self.address, PATIENCE)
        try:
            answer = connection.ask("GET", f"/api/v1/{path}?{urllib.parse.urlencode(query)}")
        except Unanswered:
            return {}
        finally:
            connection.close()
        assert answer.status in (200, 503), f"{query}: {answer.body}"
        return answer.json()["data"] if answer.status == 200 else {}

    def values(self, query, label="instance"):
        rows = self.api("query", query=query).get("result", [])
        return {
            r["metric"].get(label): float(r["value"][1]) for r in rows if r["value"][1] != "NaN"
        }

    def expect(self, query, wanted, label="instance"):
        soon(lambda: self.values(query, label), wanted, PATIENCE)

    def expect_data(self, queries, meanwhile=lambda: None):
        end = time.monotonic() + PATIENCE
        while queries := [query for query in queries if not self.values(query)]:
            assert time.monotonic() < end, f"no data for {queries}"
            meanwhile()
            time.sleep(0.5)

    def alerts(self):
        rules = self.api("rules")["groups"][0]["rules"]
        same([rule for rule in rules if rule["health"] == "err"], [])
        return {rule["name"]: rule["query"] for rule in rules}

    def scraped(self):
        self.start_agents()
        self.start_prometheus()
        names = [agent.name for agent in self.cluster.agents]
        self.expect("consul_proconsul_has_leader", dict.fromkeys(names, 1))
        self.expect("sum(consul_proconsul_is_leader)", {None: 1})
        self.expect("count(consul_server_isLeader)", {None: 3})
        self.expect(self.alerts()["ProconsulNoLeader"], {})

    def traffic(self):
        acls.outcome(self.client, acls.MASTER, "kv/a", "PUT")
        acls.outcome(self.client, acls.MASTER, "kv/a?consistent")
        self.client.dig("+tries=1", "web.service.consul")

    def dashboard(self):
        panels = json.loads((CONF / "dashboard.json").read_text())["panels"]
        queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
        for name, value in VARIABLES.items():
            queries = [query.replace(name, value) for query in queries]
        assert len(queries) > 20, queries
        done = self.servers[0].cli(
            "snapshot", "backup", "-token=" + acls.MASTER, f"{self.folder}/backups"
        )
        assert done.returncode == 0, done.stderr
        check = {"Name": "db", "ServiceID": "db", "Status": "critical"}
        down = {"Node": "x", "Address": "127.0.9.1", "Service": {"Service": "db"}, "Check": check}
        acls.manage(self.servers[0], "PUT", "catalog/register", down)
        self.expect_data(queries, self.traffic)
        self.expect(self.alerts()["ProconsulServiceDown"], {"db": 1}, "service")
        self.expect('max(consul_proconsul_service_instances{state="critical"})', {None: 1})
        few = re.search(r"(?s)```text\n(consul_\w+{state=.*?)```", GUIDE)[1]
        self.expect(few, {"db": 0}, "service")

    def processes(self):
        for name in DAEMONS:
            own = f'{{instance="c1", daemon="{name}"}}'
            limits = Path(f"/proc/{self.client.daemon(name)}/limits")
            most = int(re.search(r"Max open files +(\d+)", limits.read_text())[1])
            self.expect("process_max_fds" + own, {"c1": most})
            self.expect(f'count({{__name__=~"process_.+", {own[1:]})', {None: 7})
        self.expect_data(["process_cpu_seconds_total > 0", "process_open_fds > 3"])

    def expiry(self):
        days = "round(min({}) / 86400)"
        self.expect(days.format("consul_agent_tls_cert_expiry"), {None: 365})
        self.expect(f"round({days.format('consul_mesh_active_root_ca_expiry')} / 365)", {None: 10})

    def gossip(self):
        acls.manage(self.client, "PUT", "event/fire/deploy", "x")
        self.expect_data(["consul_serf_msgs_sent_sum > 0", "consul_serf_msgs_received_sum > 0"])

    def texts(self):
        for agent in self.cluster.agents:
            text = acls.manage(agent, "GET", "agent/metrics?format=prometheus").decode()
            helps = re.findall(r"^# HELP (\S+) (.*)", text, re.MULTILINE)
            same([name for name, said in helps if "another release" in said or " " not in said], [])
            for line in promtool("check", "metrics", text=text).stderr.splitlines():
                is_consuls = re.match("consul_(?!proconsul_)", line)
                assert (is_consuls or RELEASED.match(line)) and CONVENTIONS.search(line), line

    def no_leader(self):
        alert, last = self.alerts()["ProconsulNoLeader"], self.servers[2]
        # An agent registers nothing before its first comparison with the catalog.
        acls.manage(last, "PUT", "agent/service/register", {"Name": "early"})
        soon(lambda: len(acls.manage(last, "GET", "catalog/service/early")), 1)
        for server in self.servers[:2]:
            server.kill()
        self.expect("consul_proconsul_has_leader", {last.name: 0, "c1": 0})
        self.expect(alert, {"dc1": 0}, "dc")
        self.expect("sum(consul_proconsul_is_leader)", {None: 0})
        self.expect_data(['ALERTS{alertname="ProconsulNoLeader"}'])

    def metrics_of_rules(self):
        """Without a leader, a registration fails for another reason than ACLs."""
        acls.manage(self.servers[2], "PUT", "agent/service/register", {"Name": "late"})
        names = set(re.findall(r"\b(?:consul|process)_\w+", " ".join(self.alerts().values())))
        assert len(names) > 10, names
        self.expect_data([f"last_over_time({name}[1h])" for name in names])

    def no_server(self):
        self.servers[2].kill()
        self.expect(self.alerts()["ProconsulNoServer"], {"dc1": 4}, "dc")
        since = time.time()
        self.expect_data([f'timestamp(consul_proconsul_has_leader{{instance="c1"}}) > {since}'])


def rules_are_valid():
    done = promtool("check", "rules", "--lint-fatal", CONF / "alerts.yml")
    assert done.returncode == 0, done.stdout + done.stderr


def rules_pass_their_tests():
    done = promtool("test", "rules", CONF / "alerts_test.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    tested = set(re.findall(r"alertname: (\w+)", (CONF / "alerts_test.yml").read_text()))
    written = (CONF / "alerts.yml").read_text().split("`make reference` writes the rest")[0]
    same(tested, set(re.findall(r"alert: (\w+)", written)))


def conditions_set_off_their_alerts():
    """The alerts that are not tested here watch other metrics."""
    rules = (CONF / "alerts.yml").read_text()
    table = (CONF / "../../common/model/condition_table.h").read_text()
    rows = re.findall(r'X\(\w+, "([\w-]+)", \w+, "(\w+)"', table)
    assert len(rows) > 25, rows
    series, fired = [], []
    for kind, alert in rows:
        contains(rules, f"alert: Proconsul{alert}\n")
        if f'kind="{kind}"' in rules:
            name = f'consul_proconsul_condition{{kind="{kind}", dc="{kind}"}}'
            series.append({"series": name, "values": "0x10 1x20"})
            fired.append({"labels": f'{{alertname="Proconsul{alert}", dc="{kind}"}}', "value": 1})
    firing = 'count by (alertname, dc) (ALERTS{alertstate="firing"})'
    checks = [
        {"expr": firing, "eval_time": "10m", "exp_samples": []},
        {"expr": firing, "eval_time": "30m", "exp_samples": fired},
    ]
    tests = [{"interval": "1m", "input_series": series, "promql_expr_test": checks}]
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"rule_files": [str((CONF / "alerts.yml").resolve())], "tests": tests}, file)
        file.flush()
        done = promtool("test", "rules", file.name)
    assert done.returncode == 0, done.stdout + done.stderr


network.private()
with Tap() as tap, Federation(network.Loopback()) as federation, Story(federation) as story:
    tap.test("promtool finds no fault and no duplicate in the rules", rules_are_valid)
    tap.test("each alert passes its unit test", rules_pass_their_tests)
    tap.test("each condition sets off its alert", conditions_set_off_their_alerts)
    if tap.test("the example scrapes all agents, and one of them leads", story.scraped):
        tap.test("every query of the dashboard returns data", story.dashboard)
        tap.test("each daemon has the seven metrics of a process", story.processes)
        tap.test("the certificates and the root of Connect tell their expiry", story.expiry)
        tap.test("messages of Serf are measured", story.gossip)
        tap.test("every metric has a help, and promtool accepts the text", story.texts)
        tap.test("the loss of the quorum sets off its alert", story.no_leader)
        tap.test("every metric of the alerts exists", story.metrics_of_rules)
        tap.test("a client is scraped while all servers are gone", story.no_server)
    tap.test("no daemon has crashed", federation.check_no_crash)
