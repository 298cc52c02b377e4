#!/usr/bin/env python3
"""A Python and a Spring application register through nginx, while every server is replaced.

The settings of the servers, of nginx and of Spring are those of docs/recipes.md. Each server has
a machine of its own. Arguments select by name: open, secured or without.
"""

import contextlib
import functools
import json
import os
import re
import signal
import ssl
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster"))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "today"))

import acls
import balancer
import network
import spring_test
import views
from balancer import NGINX_TLS, SERVERS, SPRING
from federation import Federation, same
from sampling import Watcher
from settling import settle
from setups import OURS, fetch, need_namespaces, tool, wait_for
from sharing import wait_until_shared
from tap import Tap
from waiting import NotYet

TESTS = Path(__file__).resolve().parent.parent
HOME = network.Routed.GATE  # of nginx and the applications
PORTS = {"myapp": 8012, "shop": 8080}
RULES = spring_test.RULES + 'service "myapp" { policy = "write" }'
DNS_TOKEN = "646e7300-0000-4000-8000-000000000000"
MACHINES = 6
SPRING_TTL_S = 15
TOOLS = {}


class Site:
    def __init__(self, net, first, is_secured, is_shared):
        self.f = Federation(net, first)
        self.is_secured, self.is_shared = is_secured, is_shared
        self.folder, self.programs = Path(self.f.folder), {}
        self.scheme, self.port = ("https", 8501) if is_secured else ("http", 8500)
        self.url = f"{self.scheme}://{HOME}:{self.port}"
        self.ca, self.cert, self.key = self.files_of("client")
        self.context, self.token, self.watcher = None, "", Watcher(0.2)
        self.root_token = acls.MASTER if is_secured else ""

    def files_of(self, role):
        return [str(self.folder / name) for name in ("ca.pem", f"{role}.pem", f"{role}-key.pem")]

    def security(self):
        """Plain HTTP stays open for settle(). nginx does not use it."""
        files = zip(("ca_file", "cert_file", "key_file"), self.files_of("server"), strict=True)
        checks = ("verify_incoming", "verify_outgoing", "verify_server_hostname")
        rest = {"ports": {"https": self.port}} | acls.settings({"default": DNS_TOKEN})
        return dict(files) | dict.fromkeys(checks, True) | rest

    def server_add(self):
        recipe = SERVERS if self.is_shared else SERVERS.replace("shared_services = true", "")
        return self.f.server(
            "ours",
            f"s{len(self.f.agents) + 1}",
            "dc1",
            3,
            prepare=lambda agent: agent.flags.append("-hcl=" + recipe),
            **self.security() if self.is_secured else {},
        )

    def servers(self):
        return [one for one in self.f.agents if one.running()]

    def settle(self):
        return settle(*self.servers(), token=self.root_token)

    def nginx_configure(self):
        listen = NGINX_TLS.replace("balancer", "client") if self.is_secured else "listen 8500;"
        balancer.configure(self.folder, self.servers(), listen, self.is_secured)

    def launch(self, name, command, **variables):
        with open(self.folder / f"{name}.log", "w") as log:
            self.programs[name] = subprocess.Popen(
                command,
                cwd=self.folder,
                env={"PATH": os.environ["PATH"], "HOME": str(self.folder), **variables},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def get(self, url):
        status, text = fetch(
            urllib.request.Request(url, headers={"X-Consul-Token": self.token}), self.context
        )
        if status != 200:
            raise NotYet(f"{url}: {status} {text}")
        return json.loads(text)

    def heartbeats(self):
        """Returns the status of each heartbeat, and the last server that nginx has tried."""
        log = (self.folder / "requests.log").read_text()
        return re.findall(r"(?m)^PUT /v1/agent/check/\S+ (\d+) .*?(\S+)$", log)

    def tails(self):
        for log in sorted(self.folder.glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            yield from (f"{log.stem}: {line[:300]}" for line in lines[-20:])

    def close(self):
        self.watcher.close()
        for program in self.programs.values():
            if program.poll() is None:
                os.killpg(program.pid, signal.SIGKILL)
            program.wait()
        self.f.end()


# --- The start. ---


def servers_start(site):
    if site.is_secured:
        subprocess.run([TESTS / "lib/certificates", site.folder, HOME], check=True)
        site.context = ssl.create_default_context(cafile=site.ca)
        site.context.load_cert_chain(site.cert, site.key)
    for _ in range(3):
        site.server_add()
    leader = site.settle()
    if site.is_secured:
        site.token = acls.token(leader, acls.policy(leader, "applications", RULES))["SecretID"]
        acls.token(leader, acls.policy(leader, "dns", views.READ_ALL), SecretID=DNS_TOKEN)
    if site.is_shared:
        wait_until_shared(*site.servers())
    site.nginx_configure()
    site.launch("nginx", balancer.command(site.folder))
    wait_for("nginx", lambda: site.get(site.url + "/v1/status/leader"))


def spring_start(site, name="shop", prefix=(), recipe=SPRING):
    (site.folder / "application.yml").write_text(recipe.replace("consul.example.com", HOME))
    settings = {}
    if site.is_secured:
        settings = {"scheme": site.scheme, "port": site.port}
        settings |= {"discovery.acl-token": site.token, "config.acl-token": site.token}
        settings |= {f"tls.{key}": value for key, value in spring_test.stores(site).items()}
    classes = spring_test.classpath(TOOLS["spring"], OURS.parent / "today/balancer")
    flags = [*spring_test.QUICK, f"-Djava.io.tmpdir={site.folder}", "-cp", classes]
    words = [f"--spring.cloud.consul.{key}={value}" for key, value in settings.items()]
    site.launch(name, [*prefix, "java", *flags, "shop.Shop", *words])


def python_start(site, name="myapp", prefix=(), address=HOME):
    files = [site.ca, site.cert, site.key] if site.is_secured else []
    program = ["/usr/bin/python3", TESTS / "release/balancer_app.py"]
    command = [*prefix, *program, site.url, address, str(PORTS["myapp"]), *files]
    site.launch(name, command, PYTHONPATH=TOOLS["py-consul"], CONSUL_HTTP_TOKEN=site.token)


def by_dns(server, name):
    code, addresses = views.lookup(server, name)
    if code not in (views.NOERROR, views.NXDOMAIN):
        raise NotYet(f"{server.name}: DNS answers with {code}")
    return addresses


def reads_of(site):
    """Yields the name of each way to discover the applications, its function, and its result."""

    def by_http(name):
        rows = site.get(f"{site.url}/v1/health/service/{name}?passing")
        return [row["Service"]["Address"] for row in rows]

    def by_program(program, path):
        return site.get(f"http://{HOME}:{PORTS[program]}/{path}")

    def by_any_dns(name):
        servers = [one for one in site.servers() if not one.paused]
        return by_dns(servers[site.watcher.answers[f"{name} by DNS"] % len(servers)], name)

    for name, program in zip(PORTS, reversed(PORTS), strict=True):
        yield f"{name} by HTTP", functools.partial(by_http, name), [HOME]
        yield f"{name} by DNS", functools.partial(by_any_dns, name), [HOME]
        found = functools.partial(by_program, program, "instances/" + name)
        yield f"{name} by {program}", found, [f"http://{HOME}:{PORTS[name]}"]
    yield "agent/services", functools.partial(by_program, "myapp", "services"), list(PORTS)


def starts(site):
    servers_start(site)
    spring_start(site)
    python_start(site)

    def shows(read, wanted):
        assert all(one.poll() is None for one in site.programs.values()), "a program has ended"
        return sorted(read()) == wanted

    for name, read, wanted in reads_of(site):
        if site.is_shared or name != "agent/services":
            wait_for(name, functools.partial(shows, read, wanted))
            site.watcher.watch(name, read, wanted)


# --- The faults. ---


def check_unharmed(site):
    """Wait until each server has taken a heartbeat, and judge all answers so far."""
    count = len(site.heartbeats())
    wanted = {("200", f"{one.address}:{site.port}") for one in site.servers()}
    wait_for("heartbeats", lambda: site.watcher.gaps or wanted <= set(site.heartbeats()[count:]))
    site.watcher.check([name for name, _, _ in reads_of(site)])


def replace(site, old):
    """Autopilot removes the old server."""
    old.kill()
    site.server_add()
    leader = site.settle()
    site.nginx_configure()
    site.programs["nginx"].send_signal(signal.SIGHUP)
    wait_for("its removal", lambda: acls.manage(leader, "GET", "health/node/" + old.name) == [])


def replaces_all(site):
    """The leader goes first each time, as long as it is one of the old servers."""
    old = site.servers()
    while old:
        leader = site.settle()
        replace(site, old.pop(old.index(leader) if leader in old else 0))
        check_unharmed(site)


def hangs(site):
    leader = site.settle()
    follower = next(one for one in site.servers() if one is not leader)
    follower.pause()
    time.sleep(3 * SPRING_TTL_S)  # a TTL, the extra one for a lost server, and a margin
    follower.resume()
    site.settle()
    check_unharmed(site)


def stops(site, name, tap):
    def is_gone():
        nonlocal ended
        if not ended and program.poll() is not None:
            ended = time.monotonic()
        return not any(
            acls.manage(one, "GET", f"catalog/service/{name}?stale") or by_dns(one, name)
            for one in site.servers()
        )

    site.watcher.close()
    program, ended, begun = site.programs[name], None, time.monotonic()
    program.terminate()
    wait_for("it is gone", is_gone)
    gone = time.monotonic()
    tap.note(f"figure: {name} is gone from all servers {gone - begun:.2f} s after SIGTERM")
    assert gone - (ended or gone) < 1, f"it has stayed for {gone - ended:.2f} s after its end"
    same(program.wait(60), 0 if name == "myapp" else 128 + signal.SIGTERM)


def loses_them(site):
    for old in site.servers():
        replace(site, old)
    for name in PORTS:
        assert any(f" {name} by HTTP " in gap for gap in site.watcher.gaps), f"{name} has stayed"


def cases(tap, site):
    if not tap.test("both applications register through nginx", starts, site):
        return
    if site.is_shared:
        tap.test("they are in every answer while all servers are replaced", replaces_all, site)
        tap.test("they are in every answer while a server hangs", hangs, site)
        for name in PORTS:
            tap.test(f"{name} is gone within a second of a clean stop", stops, site, name, tap)
    else:
        tap.test("they are lost when all servers are replaced", loses_them, site)
    statuses = [status for status, _ in site.heartbeats()]
    tap.note(f"figure: {site.watcher.summary()}")
    tap.note(f"figure: {statuses.count('200')} of {len(statuses)} heartbeats have succeeded")


def main():
    setups = {"open": (False, True), "secured": (True, True), "without the key": (False, False)}
    net = network.Routed(MACHINES * len(setups))
    with Tap() as tap:
        for number, (name, choices) in enumerate(setups.items()):
            if " ".join(sys.argv[1:]) not in name:
                continue
            with contextlib.closing(Site(net, 1 + MACHINES * number, *choices)) as site:
                tap.prefix, bad_before = f"{name}: ", tap.bad
                cases(tap, site)
                tap.test("no daemon has crashed", site.f.check_no_crash)
                if tap.bad > bad_before:
                    tap.note("\n".join(site.tails()))


def prepare():
    """Fetch the programs, and then leave the machine's network."""
    need_namespaces()
    TOOLS.update({name: tool(name) for name in ("py-consul", "spring")})
    balancer.program()
    network.private()


if __name__ == "__main__":
    prepare()
    main()
