"""Networks between the agents of a test.

Loopback gives each agent an address of 127/8. Routed gives each agent a network
namespace, joined to the test's own by a veth pair. Packets between agents then pass
the test's routing table, where `ip rule` with blackhole can drop them silently and in
one direction, as a broken cable would.

private() first puts the whole test into namespaces of its own. So its addresses are
used by nobody else, its mounts and links vanish with it, and when it dies in any way,
every agent dies, too.

`network.py PID` prints a net of loopback addresses, which stays reserved as long as that
process lives. The tests in bats use it.
"""
import os
import select
import socket
import subprocess
import sys

MARK = "PROCONSUL_TEST_PRIVATE"
NETS = [f"127.{second}.{third}" for second in range(100, 250) for third in range(250)]
RESERVATIONS = []


def can_unshare():
    """Whether namespaces can be made here, or the reason why not."""
    if os.geteuid() != 0:
        return "needs root"
    done = subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc",
                           "ip", "link", "set", "lo", "up"], capture_output=True, text=True)
    return "" if done.returncode == 0 else "needs namespaces"


def private():
    """Start this program again in namespaces of its own, or go on if that is not possible."""
    if os.environ.get(MARK) or can_unshare():
        return
    os.environ[MARK] = "1"
    os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc",
                          "--kill-child", sys.executable, *sys.argv])


def is_private():
    return os.environ.get(MARK) == "1"


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(words)}: {done.stderr.strip()}")


def reserve():
    """Return a net 127.X.Y that no other test gets until this program ends."""
    holder = socket.socket(socket.AF_UNIX)
    RESERVATIONS.append(holder)
    first = os.getpid() % len(NETS)
    for net in NETS[first:] + NETS[:first]:
        try:
            holder.bind("\0proconsul-test-" + net)
        except OSError:
            continue
        return net
    raise AssertionError("other tests hold all addresses from 127.100 to 127.249")


def reserve_for(pid):
    """Print a net, and leave a process behind that holds it until `pid` ends."""
    owner = os.pidfd_open(pid)
    print(reserve(), flush=True)
    if os.fork() == 0:
        os.closerange(0, 3)
        select.select([owner], [], [])


class Loopback:
    """127.0.0.N in namespaces of its own, else addresses of a reserved net."""

    def __init__(self, net=None):
        if net is None and is_private():
            run("ip", "link", "set", "lo", "up")
            net = "127.0.0"
        self.net = net or reserve()

    def address(self, number):
        return f"{self.net}.{number}"

    def prefix(self, _):
        return ()

    def cut(self, *_):
        raise AssertionError("loopback cannot be cut")

    def heal(self):
        pass


class Routed:
    """10.77.0.N, each in a network namespace that a sleeping process holds."""

    GATE = "10.77.0.254"

    def __init__(self, count):
        assert is_private()
        run("ip", "link", "set", "lo", "up")
        with open("/proc/sys/net/ipv4/ip_forward", "w") as file:
            file.write("1")
        self.holders = {n: self.join(n) for n in range(1, count + 1)}
        self.rules = []

    def join(self, number):
        holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"],
                                  stdout=subprocess.PIPE)
        holder.stdout.readline()
        link, address = f"v{number}", self.address(number)
        inside = ["nsenter", "--net", "-t", str(holder.pid), "ip"]
        run("ip", "link", "add", link, "type", "veth", "peer", "name", "eth0",
            "netns", str(holder.pid))
        run("ip", "addr", "add", self.GATE + "/32", "dev", link)
        run("ip", "link", "set", link, "up")
        run("ip", "route", "add", address + "/32", "dev", link)
        run(*inside, "link", "set", "lo", "up")
        run(*inside, "addr", "add", address + "/32", "dev", "eth0")
        run(*inside, "link", "set", "eth0", "up")
        run(*inside, "route", "add", self.GATE + "/32", "dev", "eth0")
        run(*inside, "route", "add", "default", "via", self.GATE)
        return holder

    def address(self, number):
        return f"10.77.0.{number}"

    def prefix(self, number):
        return ("nsenter", "--net", "-t", str(self.holders[number].pid))

    def cut(self, source, target):
        """Packets from agent `source` to agent `target` are lost from now on."""
        rule = ("iif", f"v{source}", "to", self.address(target) + "/32", "blackhole")
        run("ip", "rule", "add", *rule)
        self.rules.append(rule)

    def isolate(self, number, others):
        for other in others:
            if other != number:
                self.cut(number, other)
                self.cut(other, number)

    def heal(self):
        for rule in self.rules:
            run("ip", "rule", "del", *rule)
        self.rules = []


if __name__ == "__main__":
    reserve_for(int(sys.argv[1]))
