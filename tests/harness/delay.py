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

from harness.network import run

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
DEVICE, TABLE = "delay0", "77"


def is_possible():
    try:
        os.close(os.open("/dev/net/tun", os.O_RDWR))
    except OSError:
        return False
    return True


def relay(tun, places):
    held = []
    while True:
        patience = max(0, held[0][0] - time.monotonic()) if held else None
        if select.select([tun], [], [], patience)[0]:
            packet = os.read(tun, 65536)
            if packet[0] >> 4 == 4:
                round_trip = abs(places[packet[15]] - places[packet[19]])
                heapq.heappush(held, (time.monotonic() + round_trip / 2, packet))
        while held and held[0][0] <= time.monotonic():
            os.write(tun, heapq.heappop(held)[1])


def start(net, places):
    """Put the agents on a line: places[n] is agent n's position, in seconds of round trip.

    The child process ends with the test's PID namespace.
    """
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    for device in ("all", DEVICE):
        with open(f"/proc/sys/net/ipv4/conf/{device}/rp_filter", "w") as file:
            file.write("0")
    run("ip", "link", "set", DEVICE, "up")
    for number in places:
        run("ip", "route", "add", net.address(number), "dev", DEVICE, "table", TABLE)
        run("ip", "rule", "add", "iif", f"v{number}", "lookup", TABLE)
    if os.fork() == 0:
        relay(tun, places)
