"""Loses, rejects or slows packets between machines, in the test's namespace, which routes them."""

from typing import NamedTuple

from harness import network


class Loss(NamedTuple):
    """Which packets between two roles are lost.

    The direction "to" hits packets from the source to the target's port, as a missing rule of a
    firewall does. "from" hits the replies from that port, and "both" all packets of either side.
    """

    source: str
    target: str
    port: str = "any"  # or 8300, or 8301/udp
    direction: str = "both"
    above: int = 0  # only packets of more bytes than this
    percent: int = 100

    def __str__(self):
        words = [self.source, self.direction.replace("both", "and"), self.target]
        words += [self.port.replace("/", "")] * (self.port != "any")
        words += [f"above{self.above}"] * bool(self.above)
        return "-".join(words + [f"{self.percent}%"] * (self.percent < 100))


def between(sources, targets):
    senders, receivers = (", ".join(one.address for one in side) for side in (sources, targets))
    return f"ip saddr {{ {senders} }} ip daddr {{ {receivers} }}"


def rules_of(loss, sources, targets):
    out, back = between(sources, targets), between(targets, sources)
    ways = {"to": [(out, "dport")], "from": [(back, "sport")]}
    ways["both"] = [(way, end) for way in (out, back) for end in ("dport", "sport")]
    port, _, protocol = loss.port.partition("/")
    for way, end in ways[loss.direction]:
        at_port = "" if port == "any" else f"{protocol or 'th'} {end} {port}"
        match = f"{way} {at_port} meta length > {loss.above}"
        yield f"{match} numgen random mod 100 <= {loss.percent - 1} drop"
        yield f"{match} accept"  # so that no other rule draws for the same packet


def reset_rule(sources, targets, port):
    """Only the sender of a packet gets the reset."""
    match = "meta l4proto tcp" if port == "any" else f"tcp dport {port}"
    return f"{between(sources, targets)} {match} reject with tcp reset"


def throttle(near, far, mbits):
    """Limit what each machine gets from the other side. The test's own requests pass the queue."""
    limit = f"tbf rate {mbits}mbit burst 16k latency 200ms"
    for machine in *near, *far:
        device = f"dev v{machine.number}"
        network.run(*f"tc qdisc add {device} root handle 1: htb".split())
        network.run(*f"tc class add {device} parent 1: classid 1:1 htb rate 1gbit".split())
        network.run(*f"tc qdisc add {device} parent 1:1 {limit}".split())
    install(f"{way} meta priority set 1:1" for way in (between(near, far), between(far, near)))


def install(rules):
    """Replace all rules at once."""
    assert network.is_private()
    lines = [
        "add table ip faults",
        "add chain ip faults routed { type filter hook forward priority 0; }",
        "flush chain ip faults routed",
        *("add rule ip faults routed " + rule for rule in rules),
    ]
    network.run("nft", "\n".join(lines))
