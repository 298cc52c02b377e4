"""The machines of shared_oracle_test.py. Each sends its requests to Consul and to proconsul.

Every machine is a network namespace with a real Consul agent, whose ports are 1,000 higher
than usual. The first three also have one of our servers, and the first has nginx.

    m1, m2      call their own server, by loopback and by its address. Each has a container
                behind a bridge, and both containers have the same address
    m3 to m6    call nginx
    m7          has only Consul's server
"""

import contextlib
import ctypes
import http.client
import http.server
import json
import os
import signal
import subprocess
import tempfile
import threading

from harness import balancer, network
from harness.agents import Answer
from harness.federation import Federation
from harness.http_handlers import QuietHandler
from harness.settling import settle
from harness.sharing import node_of, wait_until_shared
from harness.waits import NotYet, Unanswered, wait_for

COUNT = 7
PORTS = (8080, 8081)  # of the applications
REAL_PORTS = {"http": 9500, "server": 9300, "serf_lan": 9301, "serf_wan": -1, "dns": -1}
NGINX_PORT = 8400
IS_IPV6 = network.FAMILY == "ipv6"
LOOPBACK = "::1" if IS_IPV6 else "127.0.0.1"
BRIDGE, CONTAINER = ("fd17::1", "fd17::2") if IS_IPV6 else ("172.17.0.1", "172.17.0.2")
MASK = "/64" if IS_IPV6 else "/16"
LIBC = ctypes.CDLL(None)


@contextlib.contextmanager
def inside(holder):
    """Let this thread open its sockets in the network namespace of that process."""
    with open("/proc/thread-self/ns/net") as own, open(f"/proc/{holder.pid}/ns/net") as other:
        assert LIBC.setns(other.fileno(), 0) == 0
        try:
            yield
        finally:
            assert LIBC.setns(own.fileno(), 0) == 0


class Page(QuietHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()


class Application:
    """An HTTP server in a network namespace, which may die and come back."""

    def __init__(self, holder, address, port):
        self.holder, self.address, self.port, self.server = holder, address, port, None
        self.target = f"{network.host(address)}:{port}"

    @property
    def is_alive(self):
        return self.server is not None

    def set_alive(self, is_alive):
        if is_alive and not self.server:
            with inside(self.holder):
                kind = http.server.ThreadingHTTPServer
                self.server = network.server_at(kind, self.address, self.port, Page)
            self.server.handle_error = lambda *_: None  # a TCP check resets its connection
            threading.Thread(target=self.server.serve_forever, args=(0.1,), daemon=True).start()
        elif not is_alive and self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None


def container_make(net, number):
    """Connect a new namespace to a bridge of a machine. Returns the process that holds it."""
    words = ["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"]
    holder = subprocess.Popen(words, stdout=subprocess.PIPE)
    holder.stdout.readline()
    machine, container = net.prefix(number), ("nsenter", "--net", "-t", str(holder.pid))
    network.family_set(container)
    link = (*machine, "ip", "link")
    network.run(*link, "add", "name", "docker0", "up", "type", "bridge")
    peer = "peer", "name", "eth0", "netns", str(holder.pid)
    network.run(*link, "add", "name", "veth0", "up", "master", "docker0", "type", "veth", *peer)
    network.run(*container, "ip", "link", "set", "eth0", "up")
    network.address_add(BRIDGE + MASK, "docker0", machine)
    network.address_add(CONTAINER + MASK, "eth0", container)
    return holder


class Machine:
    def __init__(self, net, number):
        self.name, self.address = f"m{number}", net.address(number)
        self.host_name, self.holder = self.name + ".test", net.holders[number]
        self.is_local = number <= 2
        self.nodes = self.name, node_of(self.address), node_of(self.host_name)
        own_server = (LOOPBACK if number == 1 else self.address, 8500)
        self.places = {
            "real": (self.address, REAL_PORTS["http"]),
            "ours": own_server if self.is_local else (net.address(1), NGINX_PORT),
        }
        applications = [Application(self.holder, self.address, port) for port in PORTS]
        if self.is_local:
            applications.append(Application(container_make(net, number), CONTAINER, PORTS[0]))
        self.applications = {one.target: one for one in applications}
        self.real = None  # its Consul agent

    def ask(self, side, method, path, body=None):
        """Send a request from this machine to the side "real" or "ours". Returns the Answer."""
        link = http.client.HTTPConnection(*self.places[side], timeout=60)
        try:
            with contextlib.closing(link), inside(self.holder):
                link.request(method, "/v1/" + path, body and json.dumps(body))
                answer = link.getresponse()
                return Answer(answer.status, answer.headers, answer.read())
        except (OSError, http.client.HTTPException) as error:
            raise Unanswered(f"{self.name}: {side}: {path}: {error!r}", True) from None

    def get(self, side, path):
        answer = self.ask(side, "GET", path)
        if answer.status != 200:
            raise NotYet(f"{self.name}: {side}: {path}: {answer.status} {answer.body!r}")
        return answer.json()

    def services(self):
        """Returns the services that the real agent has."""
        return self.get("real", "agent/services")

    def checks(self):
        """Returns the real agent's checks of applications, so none of maintenance mode."""
        checks = self.get("real", "agent/checks")
        return {name: one for name, one in checks.items() if one["Notes"] in self.applications}

    def has_check_of(self, service_id):
        return any(one["ServiceID"] == service_id for one in self.checks().values())


def machines_make():
    """Returns the network, and the machines that have applications. All can resolve their names."""
    net = network.Routed(COUNT)
    machines = [Machine(net, number) for number in range(1, COUNT)]
    with tempfile.NamedTemporaryFile("w") as hosts:
        hosts.writelines(f"{one.address} {one.host_name}\n" for one in machines)
        print(LOOPBACK, "localhost", file=hosts, flush=True)
        os.chmod(hosts.name, 0o644)
        network.run("mount", "--bind", hosts.name, "/etc/hosts")
    return net, machines


def real_start(f, machines):
    joins = [f"{network.host(f.network.address(COUNT))}:{REAL_PORTS['serf_lan']}"]
    for machine in machines:
        machine.real = f.client("real", machine.name, "dc1", ports=REAL_PORTS, retry_join=joins)
    f.server("real", "consul", "dc1", ports=REAL_PORTS, retry_join=[])


def ours_start(f):
    def prepare(agent):
        agent.flags += ["-hcl=" + balancer.SERVERS, f"-client={agent.address} {LOOPBACK}"]

    kept = {"cleanup_dead_servers": False}
    servers = [
        f.server("ours", f"m{n}", "dc1", 3, prepare=prepare, autopilot=kept) for n in (1, 2, 3)
    ]
    settle(*servers)
    wait_until_shared(*servers)
    return servers


@contextlib.contextmanager
def clusters(net, machines):
    """Start both clusters, nginx and all applications. Yields the Federation of our servers."""
    with Federation(net) as real, Federation(net) as ours:
        real_start(real, machines)
        listen = f"listen {network.host(net.address(1))}:{NGINX_PORT};"
        balancer.configure(ours.folder, ours_start(ours), listen)
        words = [*net.prefix(1), *balancer.command(ours.folder)]
        nginx = subprocess.Popen(words, stderr=subprocess.DEVNULL, start_new_session=True)
        try:
            for machine in machines:
                for application in machine.applications.values():
                    application.set_alive(True)
                for side in machine.places:
                    wait_for("a leader", lambda m=machine, s=side: m.get(s, "status/leader"))
            yield ours
        finally:
            os.killpg(nginx.pid, signal.SIGKILL)
            nginx.wait()
