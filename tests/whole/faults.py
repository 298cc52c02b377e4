"""The table of faults. Each function begins one, and returns what ends it.

Where only an operator can end a fault, the end is what the manual tells the operator to do.
"""

import json
import signal
from pathlib import Path

from apps import service_rules
from machines import QUOTA_BYTES, command, insist
from steps import Row

from harness import damage, disks, network
from harness.processes import DAEMONS
from harness.waits import wait_for

HOUR, DAY = 3600, 86400
REISSUE = """
request=$(openssl x509 -in agent.pem -x509toreq -key agent-key.pem -copy_extensions copy)
echo "$request" | openssl x509 -req -copy_extensions copy -days 1 -set_serial 1 \\
    -CA "$1/ca.pem" -CAkey "$1/ca-key.pem" -out agent.pem
"""

# --- Processes. ---


def kill(_world, _rng, *machines):
    for machine in machines:
        machine.kill()
    return lambda: [machine.start() for machine in machines]


def pause(_world, _rng, machine):
    machine.pause()
    return machine.resume


def signal_daemon(world, rng, machine, number):
    name = rng.choice(DAEMONS)
    pid = wait_for(f"{name} runs on {machine.name}", lambda: machine.daemon(name))
    world.say(f"  {name} of {machine.name} gets {number.name}")
    machine.killed[name] += number == signal.SIGKILL
    machine.send_signal(number, [pid])
    return pid


def kill_daemon(world, rng, machine):
    signal_daemon(world, rng, machine, signal.SIGKILL)


def hang_daemon(world, rng, machine):
    pid = signal_daemon(world, rng, machine, signal.SIGSTOP)
    return lambda: machine.send_signal(signal.SIGCONT, [pid])


# --- The network. ---


def drop(*rules):
    """Lose the packets that these selectors of `ip rule` match."""

    def change(verb):
        for rule in rules:
            network.run("ip", "rule", verb, *rule.split(), "blackhole")

    change("add")
    return lambda: change("del")


def isolate(_world, _rng, machine):
    mend = drop(f"iif v{machine.number}", f"to {machine.address}")
    machine.is_cut_off = True

    def end():
        mend()
        machine.is_cut_off = False

    return end


def cut_one_way(_world, _rng, source, target):
    return drop(f"iif v{source.number} to {target.address}")


def block_calls(_world, _rng, machine):
    """A firewall lets gossip pass, but not the calls to the servers."""
    return drop(f"iif v{machine.number} ipproto tcp dport 8300")


def block_gossip(_world, _rng, machine):
    """A host's firewall lets no gossip in. The node fails, refutes that over TCP, and returns."""
    return drop(*(f"to {machine.address} ipproto {kind} dport 8301" for kind in ("tcp", "udp")))


# --- Disks. ---


def break_syncs(how):
    def begin(world, _rng, machine):
        how(machine.sync)
        world.observer.broken_disks.add(machine)

        def end():
            world.observer.broken_disks.remove(machine)
            machine.sync.mend()

        return end

    return begin


def slow_syncs(_world, rng, machine):
    machine.sync.delay(rng.choice([300, 1500]))
    return machine.sync.mend


def fill_disk(_world, _rng, machine):
    return disks.fill(machine.data)


def spoil(how):
    def begin(world, rng, machine):
        machine.kill()
        world.say(f"  {machine.name}: {how(machine, rng)}")
        machine.start()

    return begin


def cut_check_file(world, _rng, machine):
    """Cut the saved check of web. The service is registered again at the end."""
    machine.kill()
    for path in Path(machine.data, "checks").iterdir():
        if path.is_file() and b"service:web" in (saved := path.read_bytes()):
            path.write_bytes(saved[: len(saved) // 2])
    machine.start()
    return world.apps.web[machine].register


# --- Clocks and certificates. ---


def step_clock(world, rng, machine):
    seconds = rng.choice([-DAY, -HOUR // 2, -30, 30, HOUR, DAY])
    world.say(f"  the clock of {machine.name} is off by {seconds} s")
    world.ledger.excuse(["expiry"])
    # Clocks must differ by less than a quarter of enroll.cert_ttl, and a server signs for others.
    if machine.is_server and abs(seconds) > world.site.certificate_life / 4:
        world.ledger.excuse(["*"])
    machine.clock.set(seconds)
    return lambda: machine.clock.set(0)


def misdate(seconds):
    """Restart an agent with a certificate for one day, which begins so far from now."""

    def begin(world, _rng, machine):
        admin = world.site.folder / "cluster/admin"
        machine.kill()
        machine.clock.set(seconds)
        code, text = command(
            "sh", "-ec", REISSUE, "sh", admin, env=machine.environment, cwd=machine.etc / "certs"
        )
        machine.clock.set(0)
        assert code == 0, text
        machine.start()
        return machine.copy_certificates

    return begin


# --- Tokens. ---


def delete_service_token(world, _rng, machine):
    web = world.apps.web[machine]
    web.token.delete()

    def end():
        web.token.create()
        web.register()

    return end


def delete_envoy_token(world, _rng, _machine):
    api = world.apps.api
    api.token.delete()

    def end():
        api.token.create()
        api.register()
        api.stop_envoy()
        api.start_envoy()

    return end


def forbid_upstream(world, _rng, _machine):
    api = world.apps.api
    api.token.set_rules(service_rules(api.name))
    return lambda: api.token.set_rules(api.rules)


def forget_token(world, _rng, machine):
    """Add a service file without a token, as a newcomer does."""
    path = machine.etc / "plain.json"

    def reload():
        code, text = machine.cli("reload")
        return code == 0, text

    path.write_text(json.dumps({"service": {"name": "plain", "port": 80}}))
    insist("a reload", reload)
    world.apps.expected["plain"] = machine

    def end():
        del world.apps.expected["plain"]
        path.unlink()
        insist("a reload", reload)

    return end


# --- Applications. ---


def fill_quota(world, _rng):
    """Write until the servers refuse. The last keys are small, so that no room is left."""
    count = 0
    for size in QUOTA_BYTES // 10, QUOTA_BYTES // 100, QUOTA_BYTES // 1000:
        for _ in range(12):
            count += 1
            request = "PUT", f"kv/filler/{count}", bytes(size), world.apps.keys.secret
            if not world.site.any_server().attempt(*request)[0]:
                break
    return lambda: world.site.api("DELETE", "kv/filler/?recurse")


def fail_pool(world, _rng, *machines):
    """All checks of the service with the floor fail."""

    def set_health(is_healthy):
        for machine in machines:
            world.apps.pool[machine].set_health(is_healthy)

    set_health(False)
    return lambda: set_health(True)


# A server in trouble may fail its own callers, and a client those of its services too.
SERVER = "write fresh expiry store voters"
CLIENT = "write fresh expiry lock register dns denial traffic"
MESH = "denial traffic"
FAILED = "lock dns traffic"  # what a node loses while it counts as failed
CAP = "refuses writes that add data"

# fmt: off
FAULTS = {
    "kill_leader":          Row("leader",      kill,                         SERVER),
    "kill_server":          Row("server",      kill,                         SERVER),
    "kill_two_servers":     Row("two servers", kill,                         SERVER),
    "kill_all_servers":     Row("all servers", kill,                         SERVER),
    "kill_client":          Row("client",      kill,                         CLIENT),
    "pause_leader":         Row("leader",      pause,                        SERVER),
    "pause_client":         Row("client",      pause,                        CLIENT),
    "kill_leader_daemon":   Row("leader",      kill_daemon),
    "kill_client_daemon":   Row("client",      kill_daemon),
    "hang_leader_daemon":   Row("leader",      hang_daemon,                  SERVER),
    "hang_client_daemon":   Row("client",      hang_daemon,                  CLIENT),

    "isolate_leader":       Row("leader",      isolate,                      SERVER),
    "isolate_client":       Row("client",      isolate,                      CLIENT),
    "cut_one_way":          Row("two servers", cut_one_way,                  SERVER),
    "block_calls":          Row("client",      block_calls,                  CLIENT),

    "fail_syncs":           Row("server",      break_syncs(disks.Sync.fail), SERVER),
    "hang_syncs":           Row("server",      break_syncs(disks.Sync.hang), SERVER),
    "slow_syncs":           Row("leader",      slow_syncs,                   "voters"),
    "fill_server_disk":     Row("server",      fill_disk,                    SERVER),
    "fill_client_disk":     Row("client",      fill_disk,                    "register"),
    "garble_files":         Row("server",      spoil(damage.garble),         SERVER, "copy"),
    "shorten_files":        Row("server",      spoil(damage.shorten),        SERVER, "copy"),
    "empty_files":          Row("server",      spoil(damage.empty),          SERVER, "copy"),
    "cut_check_file":       Row("client",      cut_check_file,               "dns traffic"),

    "step_leader_clock":    Row("leader",      step_clock,                   SERVER),
    "step_client_clock":    Row("client",      step_clock,                   CLIENT),
    "expired_server":       Row("server",      misdate(-2 * DAY),            SERVER, "certs"),
    "early_server":         Row("server",      misdate(8 * HOUR),            SERVER, "certs"),
    "expired_client":       Row("client",      misdate(-2 * DAY),            CLIENT, "certs"),
    "early_client":         Row("client",      misdate(8 * HOUR),            CLIENT, "certs"),

    "delete_service_token": Row("client",      delete_service_token,         "dns", "web"),
    "delete_envoy_token":   Row("callee",      delete_envoy_token,           MESH, "api"),
    "forbid_upstream":      Row("callee",      forbid_upstream,              "", "api"),
    "forget_token":         Row("client",      forget_token,                 "dns", "plain"),

    "fill_quota":           Row("",            fill_quota,                   "write", "quota", CAP),
    "fail_pool":            Row("all clients", fail_pool),

    "block_gossip":         Row("client",      block_gossip,                 FAILED, flaps=True),
}
