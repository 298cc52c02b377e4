#!/usr/bin/env python3
"""proconsul beside Consul 1.8.7 and 1.14.3: the same load on all, interleaved.

    tests/bench/bench.py [--rounds 5] [--starts 2] [--seconds 2] [--clients 100] [--agents 5000]
                         [--machines 10000] [--site-seconds 600] [--changes 100] [--list-pause 0]
                         [--instances 10000] [--shared-seconds 30] [--no-gzip]
                         [--tokens 100] [--nodes 2000] [--store-mib 1024] [--wait-seconds 60]
                         [--shapes PATTERN] [--sweep PATTERN] [--sweep-machines 1000]
                         [--systems real,newer,ours] [--tables FILE] [--fetch] [ROW...]

Each system has a loopback address of its own and a data directory on disk;
all stay up, and samples alternate, so that a noisy machine affects all alike. Systems that
are too large for that are started in turn, each --starts times, and share out the rounds.
The lines show medians [least-most] and the ratio to the better Consul; --tables appends the
medians to a file, as Markdown (results.py). CPU per request (of the
agent and all its processes) is more reliable than rates. A sample with
errors fails its row. Loads come from wrk and dnsperf.

Rows: start memory put get health filter near query cached dns, acl (acl.py),
flood (flood.py), leaf (leaf.py), proxy (proxy.py), ui (ui.py), xds (xds.py), wake quiet (wake.py), of HTTPS (https.py):
https-get https-handshake https-idle, of the single file (https_single.py): https-mutual https-check,
beside it https-source,
and of clusters
(cluster.py): c3-start c3-put c3-get c3-kill c3-stop client clients large. Through client agents
(via.py): via rollout, each also with -secure and -busy; crowd crowd-secure (crowd.py);
change (change.py). With --machines: large-site (large_site.py) and shapes (shapes.py), which take
Consul 1.8.7 only if --systems names it. --shapes selects by title. --list-pause is the least
number of seconds between two reads of a list by the Traefik-like watcher.
Without a cache hit, by thread, and with Consul 1.8.7 likewise: cold txn-large uncached (uncached.py).
Keys that are read once, likewise: read-once (read_once.py). It and cold run the last release too.
Every route and command, likewise: sweep (sweep.py). --sweep selects its cycles by title.
Reads with a token that expires, beside a lasting one: expiring (expiring.py).
Instructions and system calls beside the last release, in an emulator: counts (counts.py).
With ten times --tokens: token-watchers beside-export (sharing_tokens.py).
One changed route among 1,000, with a target: api-gateway (api_gateway.py).
With --instances, as root: shared (shared.py).
`scale` stands for these rows, which take Consul 1.8.7 only if --systems names it: tokens cached-dns
watchers server-watch connect-watch query-dns backup rewrites deleted (scale.py), and idle (idle.py).
At their default sizes, they and large-site have targets. A missed target fails the benchmark,
unless the figure is within its ceiling in ceilings.txt.
Callers ask for gzip, as Go's client does, except for wake, quiet and the lone caller of via.
Consul 1.8.7 is CONSUL_REAL, and 1.14.3 CONSUL_NEWER, which streams as by its default.
Ours is that of PROCONSUL_BUILD, or of build/. `--systems earlier,ours` compares it with
the program PROCONSUL_EARLIER. With --fetch, which `make bench` gives, the programs that
the chosen rows need are installed or unpacked first (needs.py).
"""
import argparse
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import acl
import api_gateway
import change
import cluster
import counts
import crowd
import expiring
import flood
import go_client
import https
import https_single
import idle
import large_site
import leaf
import needs
import proxy
import read_once
import results
import scale
import shapes
import shared
import sharing_tokens
import site_stage
import sweep
import ui
import uncached
import via
import wake
import xds

from harness.processes import memory_mib
from harness.programs import binary, have

TICKS = os.sysconf("SC_CLK_TCK")
CONNECTIONS = 64
INSTANCES = 10
HEALTH = "/v1/health/service/web"
# name, title, path; %d in a path is a random number up to 1,000.
HTTP_READS = [
    ("get", "KV GET", "/v1/kv/bench/%d"),
    ("health", "health/service, 10 inst.", HEALTH + "?passing"),
    ("filter", "health, 1,000 filters", HEALTH +
     "?filter=Service.Port+!=+%d+and+Node.Node+matches+%%22n%%5B0-9%%5D%%22"),
    ("near", "health, near", HEALTH + "?near=n3"),
    ("query", "prepared query", "/v1/query/web/execute"),
    ("cached", "health, ?cached", HEALTH + "?cached"),
]
ALONE = ["start", "memory", "put", *(row[0] for row in HTTP_READS), "dns"]
ROWS = [*ALONE, "acl", *expiring.ROWS, "flood", "leaf", "proxy", "ui", "xds",
        *wake.ROWS, *via.ROWS, *crowd.ROWS,
        *change.ROWS, *https.ROWS, *cluster.ROWS, *shapes.ROWS, *large_site.ROWS, *shared.ROWS,
        *scale.ROWS, *idle.ROWS, *counts.ROWS, *uncached.ROWS, *sharing_tokens.ROWS,
        *https_single.ROWS, *api_gateway.ROWS, *read_once.ROWS, *sweep.ROWS]
# These take Consul 1.8.7 only if --systems names it.
LARGE_ROWS = [*shapes.ROWS, *large_site.ROWS, *scale.ROWS, *sharing_tokens.ROWS, *idle.ROWS,
              *uncached.ROWS, *read_once.ROWS, *sweep.ROWS]


class System:
    """One binary, running as a server with a data directory."""

    def __init__(self, name, binary, address, folder):
        self.name, self.binary, self.address = name, binary, address
        self.node = re.sub(r"\W+", "-", name)
        self.folder = os.path.join(folder, self.node)
        self.process = None
        os.makedirs(self.folder)
        self.config = self.folder + ".json"
        with open(self.config, "w") as file:
            json.dump({"limits": {"http_max_conns_per_client": 15000},
                       "disable_update_check": True}, file)

    def start(self, *flags):
        """Start afresh; return the seconds from exec to the first accepted PUT."""
        shutil.rmtree(self.folder)
        os.makedirs(self.folder)
        log = open(self.folder + ".log", "w")
        begun = time.monotonic()
        self.process = subprocess.Popen(
            [self.binary, "agent", "-server", "-bootstrap-expect=1", "-data-dir=" + self.folder,
             "-bind=" + self.address, "-client=" + self.address, "-node=" + self.node,
             "-config-file=" + self.config, *flags], stdout=log, stderr=log, start_new_session=True)
        while time.monotonic() - begun < 30:
            try:
                if self.call("PUT", "/v1/kv/started", b"1") == b"true":
                    return time.monotonic() - begun
            except (OSError, http.client.HTTPException):
                pass
            time.sleep(0.002)
        sys.exit(f"{self.name} accepted no PUT within 30 s: see {self.folder}.log")

    def stop(self):
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
            self.process = None

    def call(self, method, path, body=None):
        connection = http.client.HTTPConnection(self.address, 8500, timeout=10)
        try:
            connection.request(method, path, body)
            answer = connection.getresponse()
            data = answer.read()
            return data if answer.status == 200 else b""
        finally:
            connection.close()

    def processes(self):
        """Pids of the agent and all its processes."""
        children = {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/stat") as file:
                    parent = int(file.read().rsplit(")", 1)[1].split()[1])
            except OSError:
                continue
            children.setdefault(parent, []).append(int(pid))
        found, queue = [], [self.process.pid]
        while queue:
            pid = queue.pop()
            found.append(pid)
            queue += children.get(pid, [])
        return found

    def cpu_seconds(self):
        total = 0.0
        for pid in self.processes():
            try:
                with open(f"/proc/{pid}/stat") as file:
                    fields = file.read().rsplit(")", 1)[1].split()
            except OSError:
                continue
            total += (int(fields[11]) + int(fields[12])) / TICKS
        return total


def wrk(system, seconds, script=None, path="/"):
    """(requests a second, CPU microseconds a request, p99 ms), or an error text."""
    command = ["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", "--latency", *go_client.flags()]
    if script:
        command += ["-s", script]
    before = system.cpu_seconds()
    output = subprocess.run(command + [f"http://{system.address}:8500{path}"],
                            capture_output=True, text=True).stdout
    cpu = system.cpu_seconds() - before
    if "Non-2xx" in output or "Socket errors" in output:
        return re.search(r"(Non-2xx.*|Socket errors.*)", output).group(1)
    count = int(re.search(r"(\d+) requests in", output).group(1))
    p99 = re.search(r"99%\s+([\d.]+)(us|ms|s)", output)
    scale = {"us": 0.001, "ms": 1, "s": 1000}[p99.group(2)]
    rate = float(re.search(r"Requests/sec:\s+([\d.]+)", output).group(1))
    return rate, cpu / count * 1e6, float(p99.group(1)) * scale


def dnsperf(system, seconds, questions):
    before = system.cpu_seconds()
    output = subprocess.run(["dnsperf", "-s", system.address, "-p", "8600", "-d", questions,
                             "-l", str(seconds), "-c", "8", "-q", "100", "-T", "1"],
                            capture_output=True, text=True).stdout
    cpu = system.cpu_seconds() - before
    lost = re.search(r"Queries lost:\s+(\d+)", output)
    done = int(re.search(r"Queries completed:\s+(\d+)", output).group(1))
    if lost and int(lost.group(1)) > done / 1000:
        return f"lost {lost.group(1)} of {done}"
    rate = float(re.search(r"Queries per second:\s+([\d.]+)", output).group(1))
    mean = float(re.search(r"Average Latency \(s\):\s+([\d.]+)", output).group(1)) * 1000
    return rate, cpu / done * 1e6, mean


PUT_SCRIPT = """
math.randomseed(os.time())
wrk.method = "PUT"
wrk.body = string.rep("v", 100)
request = function() return wrk.format(nil, "/v1/kv/bench/" .. math.random(1, 1000)) end
"""
GET_SCRIPT = """
math.randomseed(os.time())
request = function() return wrk.format(nil, string.format("%s", math.random(1, 1000))) end
"""


def fill(system):
    for number in range(1, 1001):
        system.call("PUT", f"/v1/kv/bench/{number}", b"v" * 100)
    for number in range(INSTANCES):
        system.call("PUT", "/v1/catalog/register", json.dumps({
            "Node": f"n{number}", "Address": f"10.1.0.{number}",
            "Service": {"Service": "web", "Port": 8000 + number},
            "Check": {"Name": "web", "Status": "passing", "ServiceID": "web"}}).encode())
    system.call("POST", "/v1/query", json.dumps(
        {"Name": "web", "Service": {"Service": "web", "OnlyPassing": True}}).encode())


def pattern(text):
    try:
        return re.compile(text)
    except re.PatternError as error:
        raise argparse.ArgumentTypeError(f"'{text}' is no regular expression: {error}") from None


def parser_make():
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--starts", type=int, default=2)
    parser.add_argument("--tables", type=argparse.FileType("a"))
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--clients", type=int, default=100)
    parser.add_argument("--agents", type=int, default=5000)
    parser.add_argument("--machines", type=int, default=10000)
    parser.add_argument("--site-seconds", type=float, default=600)
    parser.add_argument("--changes", type=float, default=100)
    parser.add_argument("--list-pause", type=float, default=0)
    parser.add_argument("--instances", type=int, default=10000)
    parser.add_argument("--shared-seconds", type=float, default=30)
    for name, size in scale.SIZES.items():
        parser.add_argument("--" + name.replace("_", "-"), type=int, default=size)
    parser.add_argument("--no-gzip", action="store_true")
    parser.add_argument("--shapes", type=pattern, default="")
    parser.add_argument("--sweep", type=pattern, default="")
    parser.add_argument("--sweep-machines", type=int, default=1000)
    parser.add_argument("--systems", type=lambda text: text.split(","))
    parser.add_argument("--fetch", action="store_true")
    parser.add_argument("rows", nargs="*")
    return parser


def main():
    parser = parser_make()
    options = parser.parse_args()
    rows = [row for name in options.rows or ROWS
            for row in (scale.ROWS + idle.ROWS if name == "scale" else [name])]
    if unknown := [row for row in rows if row not in ROWS]:
        parser.error("no such row: " + ", ".join(unknown))
    wanted = needs.systems(rows, options.systems, LARGE_ROWS)
    if unknown := [kind for kind in wanted if kind not in results.NAMES]:
        parser.error("no such system: " + ", ".join(unknown))
    if options.machines < site_stage.EACH or options.changes <= 0 or options.site_seconds <= 0:
        parser.error(f"a site needs {site_stage.EACH} machines, some changes and some seconds")
    if options.nodes < 10 * site_stage.EACH or min(getattr(options, n) for n in scale.SIZES) < 1:
        parser.error(f"--nodes must be at least {10 * site_stage.EACH}, and other sizes at least 1")
    if options.sweep_machines < sweep.SMALL_MIN:
        parser.error(f"--sweep-machines must be at least {sweep.SMALL_MIN}")
    if options.no_gzip:
        go_client.HEADERS.clear()
    if options.fetch:
        needs.fetch(rows, wanted)
    kinds = [kind for kind in results.NAMES if kind in wanted and binary(kind) and have(kind)]
    building = {*idle.ROWS, *counts.ROWS, *read_once.ROWS, "cold"}
    built = ["earlier"] if set(rows) <= building else []
    for kind in (kind for kind in wanted if kind not in kinds + built):
        print(f"{results.NAMES[kind]} is left out: there is no program at '{binary(kind) or ''}'")
    report = results.Results(options.tables).report
    fine = all([report(*line) for line in counts.lines(rows, options)])
    if any(row in ALONE for row in rows):
        fine &= alone(kinds, options, rows, report)
    if "acl" in rows:
        fine &= all([report(*line) for line in acl.lines(kinds, options, sys.modules[__name__])])
    fine &= all([report(*line)
                 for line in expiring.lines(rows, kinds, options, sys.modules[__name__])])
    fine &= all([report(*line) for line in wake.lines(rows, kinds, options, sys.modules[__name__])])
    fine &= all([report(*line) for line in via.lines(rows, kinds, options)])
    fine &= all([report(*line) for line in change.lines(rows, kinds, options)])
    fine &= all([report(*line) for line in crowd.lines(rows, options)])
    if "xds" in rows:
        fine &= all([report(*line) for line in xds.lines(kinds, options)])
    fine &= all([report(*line) for line in api_gateway.lines(rows, options)])
    if "leaf" in rows:
        fine &= all([report(*line) for line in leaf.lines(kinds, options)])
    if "ui" in rows:
        fine &= all([report(*line) for line in ui.lines(options)])
    if "flood" in rows:
        fine &= flood.run(report)
    fine &= proxy.run(rows, kinds, options, report)
    fine &= https.run(rows, kinds, options, report)
    fine &= all([report(*line) for line in https_single.lines(rows, kinds, options)])
    fine &= cluster.run([row for row in cluster.ROWS if row in rows], kinds, options, report)
    site_kinds = [kind for kind in kinds if kind != "real" or options.systems]
    fine &= all([report(*line) for line in shapes.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in large_site.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in shared.lines(rows, options)])
    fine &= all([report(*line) for line in scale.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in sharing_tokens.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in idle.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in uncached.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in read_once.lines(rows, site_kinds, options)])
    fine &= all([report(*line) for line in sweep.lines(rows, site_kinds, options)])
    return 0 if fine else 1


def alone(kinds, options, rows, report):
    """Measure the rows of a single agent; returns whether none failed."""
    folder = tempfile.mkdtemp(prefix="proconsul-bench-")
    os.chmod(folder, 0o755)  # daemons with users of their own must get in
    systems = [System(cluster.NAMES[kind], binary(kind), f"127.60.0.{number}", folder)
               for number, kind in enumerate(kinds, 1)]
    scripts = {}
    texts = {"put": PUT_SCRIPT, "dns": "web.service.consul A\n"}
    texts.update((name, GET_SCRIPT % path) for name, _, path in HTTP_READS if "%" in path)
    for name, text in texts.items():
        scripts[name] = os.path.join(folder, name)
        with open(scripts[name], "w") as file:
            file.write(text)

    def sampled(title, units, take):
        samples = {s.name: [] for s in systems}
        for s in systems:
            take(s, 1)  # warm up
        for _ in range(options.rounds):
            for s in systems:
                samples[s.name].append(take(s, options.seconds))
        return report(title, samples, units)

    rates = [("req/s", 0), ("CPU us/req", 1), ("p99 ms", 2)]
    fine = True
    try:
        if "start" in rows:
            samples = {s.name: [] for s in systems}
            for _ in range(options.rounds):
                for s in systems:
                    samples[s.name].append((s.start(),))
                    s.stop()
            fine &= report("start to first PUT", samples, [("s", 3)])
        for s in systems:
            s.start()
        if "memory" in rows:
            time.sleep(5)
            fine &= report("idle memory, alone", {s.name: [memory_mib(s.processes())] for s in systems},
                           [("MiB", 1), ("MiB private", 1)])
        for s in systems:
            fill(s)
        if "put" in rows:
            fine &= sampled("KV PUT, durable", rates, lambda s, t: wrk(s, t, scripts["put"]))
        for name, title, path in HTTP_READS:
            if name in rows:
                fine &= sampled(title, rates, lambda s, t, name=name, path=path:
                                wrk(s, t, scripts.get(name), path))
        if "dns" in rows:
            fine &= sampled("DNS A, 10 instances",
                            [("queries/s", 0), ("CPU us/query", 1), ("mean ms", 2)],
                            lambda s, t: dnsperf(s, t, scripts["dns"]))
    finally:
        for s in systems:
            s.stop()
        shutil.rmtree(folder, ignore_errors=True)
    return fine


if __name__ == "__main__":
    sys.exit(main())
