"""`status`, the overview, the metrics and the alerts tell the same of one cluster."""

import json
import re
import subprocess
import tempfile
from pathlib import Path

from page import UI
from page_overview import WATCHFUL, own_agents

from harness.comparisons import same
from harness.conditions import METRICS, call_consul, command, gauges, kinds
from harness.last_line import is_calm
from harness.membership import alive
from harness.programs import ROOT, tool
from harness.waits import soon, wait_for

TABLE = Path(ROOT, "common/model/condition_table.h").read_text()
ALERTS = dict(re.findall(r'X\(\w+, "([\w-]+)", \w+, "(\w*)"', TABLE))


def counted(number, noun):
    return f"{number} {noun}{'' if number == 1 else 's'}"


def alerts_fire(agent, wanted):
    """Let Prometheus' tool run the rules over an hour of the agent's present metrics."""
    text = agent.call("GET", "agent/metrics?format=prometheus").decode()
    series = [
        {"series": name, "values": f"{value}x60"}
        for name, value in re.findall(r"(?m)^(consul_\S+) (\d+)$", text)
    ]
    names = "|".join("Proconsul" + name for name in ALERTS.values())
    check = {
        "expr": f'group by (alertname) (ALERTS{{alertstate="firing", alertname=~"{names}"}})',
        "eval_time": "30m",
        "exp_samples": [{"labels": f'{{alertname="Proconsul{n}"}}', "value": 1} for n in wanted],
    }
    tests = [{"interval": "1m", "input_series": series, "promql_expr_test": [check]}]
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"rule_files": [ROOT + "/conf/prometheus/alerts.yml"], "tests": tests}, file)
        file.flush()
        words = [PROMTOOL, "test", "rules", file.name]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def status_with(agent, wanted):
    """Returns the status if it has just these kinds. A busy machine adds others at times."""
    seen = json.loads(command(agent, "-format=json").stdout)
    found = sorted(one["Kind"] for one in seen["Faults"] + seen["Warnings"])
    return found == sorted(wanted) and seen


def all_tell(page, *wanted):
    agent = page.agent
    soon(lambda: (kinds(agent), gauges(agent)), (sorted(wanted), sorted(wanted)))
    alerts_fire(agent, {ALERTS[kind] for kind in wanted})
    seen = wait_for("the same status", lambda: status_with(agent, wanted), every=0.5)
    faults, warnings, services = seen["Faults"], seen["Warnings"], seen["Services"]
    page.open("?faults=all")
    page.see(
        f"{counted(len(faults), 'fault')}, {counted(len(warnings), 'warning')}.",
        f"{counted(sum(one['Voter'] for one in seen['Servers']), 'voter')}; ",
        f"{counted(seen['Members']['Clients'], 'client')}; ",
        f"{counted(services['Count'], 'service')}, {services['Down']} down.",
        *(one[part].replace("`", "") for one in faults + warnings for part in ("Words", "Advice")),
        within=".verdict",
    )
    same("No fault found" in page.text(".verdict"), not wanted)


def conditions(page):
    with own_agents(page) as cluster:
        settings = {"expect": 3, **UI, **WATCHFUL, **METRICS}
        servers = [cluster.server("ours", f"ag{n}", "ag", **settings) for n in range(3)]
        servers[0].settle()
        wait_for("three voters", lambda: len(servers[0].call("GET", "status/peers")) == 3)
        address = servers[0].call("GET", "status/leader")
        leader, follower, _ = sorted(servers, key=lambda s: s.host + ":8300" != address)
        page.agent = leader
        wait_for("health", lambda: is_calm(command(leader).stdout), every=0.5)
        all_tell(page)
        leader.cli("snapshot", "backup", cluster.folder + "/no/such")
        Path(leader.file).write_text("{")
        leader.cli("reload")
        follower.kill()
        # The advice changes when gossip gives the server up.
        soon(lambda: alive(leader), sorted(s.name for s in servers if s is not follower))
        all_tell(page, "backup-fails", "reload-refused", "server-unreachable", "no-tolerance")


def missing_evidence(page):
    """If its file of metrics cannot be opened, a daemon's state is unknown."""
    with own_agents(page) as cluster:
        page.agent = agent = cluster.server("ours", "ag", "ag-alone", **UI)
        wait_for("health", lambda: is_calm(command(agent).stdout), every=0.5)
        path = Path(agent.find_run_dir(), "metrics/dnsd")
        path.unlink()
        path.symlink_to(path)
        seen = agent.call("GET", "agent/status")
        same((seen["Faults"], len(seen["Unknown"])), ([], 1))
        page.open()
        page.see("Cannot tell whether the cluster is healthy", *seen["Unknown"], within=".verdict")


def other_name(page):
    with own_agents(page) as cluster:
        page.agent = agent = cluster.server("ours", "ag", "ag-named", prepare=call_consul, **UI)
        agent.settle()
        Path(agent.file).write_text("{")
        agent.cli("reload")
        page.open("?faults=all")
        page.see("then run consul reload", within=".verdict")
        page.open("ag-named/daemons")
        page.see(" consul audit")
        script = "return import('/ui/text.js').then(({ reword }) => reword(arguments[0]))"
        kept = "proconsul servers, perf(1), -node='it'\\''s proconsul top raftd(8)'"
        same(
            page.run(script, kept + ": proconsul top, raftd(8), proconsul-ca(7)"),
            kept + ": consul top, `consul help raftd`, `consul help ca`",
        )


def words(_):
    script = Path(ROOT, "httpd/ui/conditions.js").read_text()
    same(sorted(re.findall(r'(?m)^\t"([a-z-]+)": \["', script)), sorted(ALERTS))
    same(
        dict(re.findall(r'(?m)^\t"([a-z-]+)": \["[^"]*", "(.*)"\]', script)),
        dict(re.findall(r'X\(\w+, "([\w-]+)", WARNING, "\w*", " ([^"]*)"', TABLE)),
    )


PROMTOOL = str(tool("prometheus") / "usr/bin/promtool")

CASES = {
    "status, the page, the gauges and the alerts name the same conditions": conditions,
    "the page cannot tell where status cannot": missing_evidence,
    "commands have the name by which the agent was called": other_name,
    "each kind of condition has Chinese words, and a warning has its English ones": words,
}
