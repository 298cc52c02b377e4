"""The table of what an operator does, by the manual, whatever faults there are at the time."""

import math
import re
import time

import damage
from faults import CLIENT, SERVER
from machines import insist
from steps import Row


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
    return lambda: world.site.cli("limit", caller, "-remove")


def limit_node(world, rng, machine):
    return limit(world, rng, "-node=" + machine.name)


def limit_envoy(world, rng, _machine):
    return limit(world, rng, "-accessor=" + world.apps.api.token.accessor)


def renew(world, _rng):
    world.site.init("-renew")
    for machine in world.site.machines:
        machine.copy_certificates()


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
STORED = "web api quota limit"

# fmt: off
ACTIONS = {
    "replace_server":         Row("server", replace_server,  SERVER, "copy certs"),
    "restore":                Row("",       restore,         "order dns traffic", STORED),
    "limit_node":             Row("client", limit_node,      LIMITED, "limit"),
    "limit_envoy":            Row("callee", limit_envoy,     "", "limit api"),
    "renew":                  Row("",       renew,           "", "certs"),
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
    former = {name for server in site.former for name in (server.name, server.host + ":8300")}
    named = former.intersection(re.findall(r"proconsul force-leave (\S+)", text))
    if name := min(named - world.forced, default=None):
        world.forced.add(name)
        site.cli("force-leave", name)
        return f"runs force-leave for {name}, although init has removed it"
    return None
