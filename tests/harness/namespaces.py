"""Network namespaces like those of pods, whose traffic `connect redirect-traffic` redirects.

The test first calls network.private(), so no rule and no packet reaches the machine's network.
"""

import contextlib
import ctypes
import itertools
import os
import shutil
import subprocess

from harness import network
from harness.programs import PROGRAM, run
from harness.tap import Skip

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
NUMBERS = itertools.count(1)
GATE = "10.78.0.254"  # the test's own address, as each namespace reaches it
PROXY_UID = 65534  # the user of envoys.NOBODY


def enter(file):
    if LIBC.setns(file.fileno(), CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), f"setns {file.name}")


class Namespace:
    """Has an IPv4 `address`, and reaches the test and the other namespaces. It ends with the test.

    The words of `prefix` start a command in it."""

    def __init__(self):
        if not network.is_private():
            raise Skip(network.can_unshare() or "needs network.private()")
        if not shutil.which("iptables-restore"):
            raise Skip("needs iptables")
        number = next(NUMBERS)
        words = ["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"]
        self.holder = subprocess.Popen(words, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline(), "unshare has failed"
        self.address, self.path = f"10.78.0.{number}", f"/proc/{self.holder.pid}/ns/net"
        self.prefix = ("nsenter", f"--net={self.path}")
        outside = f"""link add pod{number} up type veth peer name eth0 netns {self.holder.pid}
            address add {GATE} peer {self.address} dev pod{number}"""
        inside = f"""link set lo up
            link set eth0 up
            address add {self.address} peer {GATE} dev eth0
            route add default via {GATE}"""
        run("ip", "-batch", "-", input=outside)
        run(*self.prefix, "ip", "-batch", "-", input=inside)
        with open("/proc/sys/net/ipv4/ip_forward", "w") as switch:
            switch.write("1")

    @contextlib.contextmanager
    def entered(self):
        """The sockets, threads and processes that this thread makes in the block stay inside."""
        with open("/proc/thread-self/ns/net") as before, open(self.path) as inside:
            enter(inside)
            try:
                yield
            finally:
                enter(before)

    def redirect(self, *flags, program=PROGRAM, status=0, **variables):
        """Returns what `connect redirect-traffic` prints. It asks the agent from outside."""
        words = "connect", "redirect-traffic", f"-netns={self.path}", f"-proxy-uid={PROXY_UID}"
        return run(program, *words, *flags, status=status, env=os.environ | variables)

    def rules(self):
        """Returns the rules of the table nat, and the chains that were added to it."""
        lines = run(*self.prefix, "iptables", "-w", "-t", "nat", "-S").splitlines()
        return [line for line in lines if line.startswith(("-A", "-N"))]
