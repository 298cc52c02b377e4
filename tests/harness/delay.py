"""Distance between the agents of a Routed network, for kernels without netem.

All packets between agents are routed into a TUN device. A child process reads them
there and writes each back when its time has come.
"""
import fcntl
import heapq
import os
import select
import struct
import time
from collections.abc import Callable

from harness.network import ip, run

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
DEVICE, TABLE = "delay0", "77"


def is_possible():
    try:
        os.close(os.open("/dev/net/tun", os.O_RDWR))
    except OSError:
        return False
    return True


def relay(tun: int, delay_of: Callable[[bytes], float | None]) -> None:
    """Write each packet back after `delay_of(packet)` seconds, or drop it if that is None."""
    held = []
    while True:
        patience = max(0, held[0][0] - time.monotonic()) if held else None
        if select.select([tun], [], [], patience)[0]:
            packet = os.read(tun, 65536)
            if (delay := delay_of(packet)) is not None:
                heapq.heappush(held, (time.monotonic() + delay, packet))
        while held and held[0][0] <= time.monotonic():
            os.write(tun, heapq.heappop(held)[1])


def device_start(delay_of: Callable[[bytes], float | None]) -> None:
    """Make the device and its child process, which ends with the test's PID namespace."""
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    for device in ("all", DEVICE):
        with open(f"/proc/sys/net/ipv4/conf/{device}/rp_filter", "w") as file:
            file.write("0")
    run("ip", "link", "set", DEVICE, "up")
    if os.fork() == 0:
        relay(tun, delay_of)


def start(net, places):
    """Put the agents on a line: places[n] is agent n's position, in seconds of round trip."""

    def delay_of(packet: bytes) -> float | None:
        if packet[0] >> 4 != 4:
            return None
        return abs(places[packet[15]] - places[packet[19]]) / 2

    device_start(delay_of)
    for number in places:
        run("ip", "route", "add", net.address(number), "dev", DEVICE, "table", TABLE)
        run("ip", "rule", "add", "iif", f"v{number}", "lookup", TABLE)


def table_start(addresses: list[str], seconds: float) -> None:
    """Delay the packets for these addresses that a rule sends to the routing table TABLE."""
    device_start(lambda _packet: seconds)
    for address in addresses:
        run(*ip(address), "route", "add", address, "dev", DEVICE, "table", TABLE)
