"""The table of what an operator does, by the manual, whatever faults there are at the time."""

import math
import time
from pathlib import Path

from faults import CLIENT, SERVER
from machines import insist
from steps import Row

from harness import damage


def replace_server(world, _rng, machine):
    machine.kill()
    world.site.replace(machine)


def restore(world, rng):
    """Save a backup, let the cluster move on, and go back to it."""
    site, span = world.site, [time.monotonic(), math.inf]
    world.writes.restores.append(span)
    site.cli("snapshot", "save", "backup.snap")
    time.sleep(rng.uniform(1, 6))
    site.cli("snapshot", "restore", "backup.snap")
    span[1] = time.monotonic()
    world.say("  restored")


def limit(world, rng, caller):
    rates = rng.choice([("-read=0",), ("-write=0",), ("-read=1", "-write=1")])
    world.say(f"  limit {caller} {' '.join(rates)}")
    world.site.cli("limit", caller, *rates, "-for=1h")
    # A step of the leader's clock or a restore may have ended the limit already.
    return lambda: world.site.cli("limit", caller, "-remove", or_error="No such limit")


def limit_node(world, rng, machine):
    return limit(world, rng, "-node=" + machine.name)


def limit_envoy(world, rng, _machine):
    return limit(world, rng, "-accessor=" + world.apps.api.token.accessor)


def renew(world, _rng):
    world.site.init("-renew")
    for machine in world.site.machines:
        machine.copy_certificates()


def enroll(world, _rng):
    """A new machine enrolls and serves a write. At the end it is removed."""
    site, guest = world.site, world.site.add_guest()
    made = site.api("PUT", "operator/enroll/tokens", {"Role": "client"})
    flags = {
        "server": ",".join(server.address for server in site.servers),
        "fingerprint": made["Fingerprint"],
        "join-token": made["JoinToken"],
        "name": guest.name,
        "config-dir": guest.etc,
        "data-dir": guest.data,
        "timeout": "30s",
    }

    def join():
        code, text = guest.cli("enroll", "join", *(f"-{k}={v}" for k, v in flags.items()))
        return code == 0, text

    insist(f"the enrollment of {guest.name}", join)
    guest.start()
    insist(f"a write through {guest.name}", lambda: guest.attempt("PUT", "kv/guest", "1"))
    world.say(f"  {guest.name} has enrolled")
    return lambda: remove_guest(world.site, guest)


def remove_guest(site, guest):
    log, known = Path(guest.log), 0

    def remove():
        path = "operator/enroll/machines/" + guest.name
        is_done, said = site.any_server().attempt("DELETE", path)
        return is_done or "404" in said, said

    # Each start asks for a certificate. A server that is out of touch may still sign one.
    def is_refused():
        said = log.read_bytes()[known:].decode(errors="replace")
        if "got a certificate" in said:
            restart()
        return "this machine is not enrolled" in said, said[-300:]

    def restart():
        nonlocal known
        guest.kill()
        known = len(log.read_bytes())
        guest.start()

    insist(f"the removal of {guest.name}", remove)
    restart()
    insist(f"a refusal of {guest.name}", is_refused)
    guest.stop()


def deny(world, _rng):
    """The observer changes the intention too, but only once traffic has followed it."""
    world.site.cli("intention", "create", "-replace", "-deny", "front", "api")


def restart_daemons(_world, _rng, machine):
    def attempt():
        code, text = machine.cli("restart", "-run-dir=" + machine.find_run_dir())
        return code == 0, text

    insist(f"a restart of {machine.name}", attempt)


def restart_agent(_world, _rng, machine):
    machine.stop()
    machine.start()


LIMITED = "write fresh lock register dns traffic"
# A restore would undo what these steps store, or what ends them.
STORED = "web api quota limit enroll"

# fmt: off
ACTIONS = {
    "replace_server":         Row("server", replace_server,  SERVER, "copy certs machine"),
    "restore":                Row("",       restore,         "order dns traffic", STORED),
    "limit_node":             Row("client", limit_node,      LIMITED, "limit"),
    "limit_envoy":            Row("callee", limit_envoy,     "", "limit api"),
    "renew":                  Row("",       renew,           "", "certs"),
    "enroll":                 Row("",       enroll,          "", "enroll machine"),
    "deny":                   Row("",       deny),
    "restart_leader_daemons": Row("leader", restart_daemons),
    "restart_client_daemons": Row("client", restart_daemons),
    "restart_server":         Row("server", restart_agent,   SERVER),
    "restart_client":         Row("client", restart_agent,   CLIENT.replace("denial", "")),
}
# fmt: on


def do_chore(world, text):
    """Do what `status` has asked of an operator. Returns what that was, or None."""
    site = world.site
    if "damaged" in text and any([damage.forget(server) for server in site.servers]):
        return "deletes the damaged files"
    return None
