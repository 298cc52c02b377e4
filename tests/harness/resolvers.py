"""Runs a system's resolver, such as dnsmasq or systemd-resolved, without root."""

import contextlib
import os
import subprocess

NOBODY = 65534


@contextlib.contextmanager
def running(folder, program, *flags):
    """Runs a program of a tool as nobody, with the capabilities of systemd-resolved's unit."""
    powers = "+net_bind_service,+net_raw,+setpcap"
    user = [f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
    libraries = [*folder.glob("**/lib/*-linux-gnu"), *folder.glob("usr/lib/*/systemd")]
    process = subprocess.Popen(
        ["setpriv", *user, f"--inh-caps={powers}", f"--ambient-caps={powers}"]
        + [folder / program, *flags],
        stderr=subprocess.PIPE,
        text=True,
        env={"PATH": os.environ["PATH"], "LD_LIBRARY_PATH": ":".join(map(str, libraries))},
    )
    try:
        yield
    finally:
        process.kill()
        for line in process.communicate()[1].splitlines():
            print("#", line[:200], flush=True)
