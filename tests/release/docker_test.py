#!/usr/bin/python3
"""The unchanged Dockerfile and the commands of conf/docker/README.md, with a real Docker engine.

With --assemble the image gets the programs under test, instead of compiling its own.
"""

import errno
import json
import os
import sys
import tempfile
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import docker_engine
from harness.comparisons import same
from harness.docker_engine import FOLDER, run
from harness.setups import OURS, fetch, wait_for
from harness.tap import Skip, Tap

SERVER = "proconsul agent -server -bootstrap-expect=1 -client=0.0.0.0"
# The options of `docker run`, and the notes of the audit.
SETUPS = {
    "--read-only": [],
    "--security-opt=no-new-privileges": [],
    "--cap-drop=ALL": ["users", "folder"],
    "--cap-drop=ALL --cap-add=CHOWN --cap-add=SETUID --cap-add=SETGID": ["users"],
    "--user=100:1000": ["users"],
    "--user=1000620000 --read-only --cap-drop=ALL": ["users", "folder"],
    "--env=CONSUL_UID=1234": ["users"],
    "--security-opt=seccomp=no-landlock.json": ["landlock"],
}


def docker(line):
    return run("docker", *line.split()).strip()


def ask(path):
    status, text = fetch(f"http://127.0.0.1:8500/v1/{path}")
    return json.loads(text) if status == 200 else None


def audit(name, notes=()):
    pid = docker(f"inspect --format={{{{.State.Pid}}}} {name}")
    docker_engine.audit_check("nsenter", "--all", "--target", pid, notes=notes)


def cluster():
    start = "run -d -e CONSUL_BIND_INTERFACE=eth0"
    agent = "proconsul agent --client=0.0.0.0"
    docker(f"{start} --name=consul1 -p 8500:8500 {agent} --server=true --bootstrap-expect=3 -ui")
    for name, flags in (("consul2", "--server=true"), ("consul3", "--server=true"), ("client", "")):
        docker(f"{start} --name={name} {agent} {flags} --join 172.17.0.2")
    wait_for("all four are in the catalog", lambda: len(ask("catalog/nodes") or []) == 4)
    same(docker("exec consul1 consul members").count(" alive "), 4)
    audit("client")


def reload():
    (FOLDER / "service.json").write_text('{"service": {"name": "hello", "port": 5000}}')
    docker("cp service.json client:/consul/config")
    docker("exec client consul reload")
    wait_for("the service is in the catalog", lambda: ask("catalog/service/hello"))


def scripts():
    """These commands are common in the health checks and handlers for Consul's image."""
    for user in ("root", "consul"):
        for script, wanted in {
            "wget -qO- http://127.0.0.1:8500/v1/agent/self | jq -r .Config.Datacenter": "dc1",
            "wget --no-verbose --tries=1 --spider http://127.0.0.1:8500/ui/ && echo up": "up",
            "nc -z 127.0.0.1 8500 && echo open": "open",
            "ping -c 1 127.0.0.1": "1 received",
            "ip -o -4 addr show eth0": "172.17.0.2",
            "ps aux": "catalogd",
            "pgrep -l raftd": "raftd",
        }.items():
            said = run("docker", "exec", "--user", user, "consul1", "sh", "-c", script)
            assert wanted in said, f"{script}: {said}"


def audit_as_documented():
    """--privileged asks for every capability, which root may lack on a machine for tests."""
    last = int(Path("/proc/sys/kernel/cap_last_cap").read_text())
    if f"CapBnd:\t{2 ** (last + 1) - 1:016x}" not in Path("/proc/self/status").read_text():
        raise Skip("root lacks a capability here")
    for name in ("consul1", "client"):
        docker_engine.audit_check("docker", "exec", "--privileged", name)


def restart():
    docker("exec client consul kv put kept yes")
    docker("stop consul1 consul2 consul3 client")
    for name in ("consul1", "consul2", "consul3"):
        docker(f"start {name}")
    wait_for("the key is back", lambda: ask("kv/kept"))
    audit("consul1")


def setup(options, notes):
    docker(f"run -d --name=one -p 8500:8500 {options} {SERVER}")
    try:
        wait_for("the server is in the catalog", lambda: ask("catalog/nodes"))
        docker("exec one consul kv put a b")
        audit("one", notes)
    finally:
        docker("rm --force --volumes one")


def full_reads():
    """The data lies on a disk. The engine's own volumes are in memory here, and would count."""

    def put(number):
        url = f"http://127.0.0.1:8500/v1/kv/full/{number}"
        return fetch(urllib.request.Request(url, os.urandom(500_000), method="PUT"))[0]

    def read(_):
        with urllib.request.urlopen("http://127.0.0.1:8500/v1/kv/full/?recurse") as answer:
            return sum(map(len, iter(lambda: answer.read(1 << 20), b"")))

    data = tempfile.TemporaryDirectory(dir=OURS.parent)
    options = f"--memory=512m --memory-swap=512m --volume={data.name}:/consul/data"
    docker(f"run -d --name=one -p 8500:8500 {options} {SERVER}")
    try:
        wait_for("the server is in the catalog", lambda: ask("catalog/nodes"))
        daemons = docker("top one -o pid")
        count = next(number for number in range(1000) if put(number) != 200)
        same(put(count), 507)
        with ThreadPoolExecutor(4) as pool:
            assert min(pool.map(read, range(4))) > count * 500_000 > 100_000_000
        assert set(daemons.split()) <= set(docker("top one -o pid").split()), "a daemon has died"
    finally:
        docker("rm --force --volumes one")
        data.cleanup()


def walk(tools):
    """The audit in the walk needs the capability to look into other users' processes."""
    docker_engine.walk_build(tools)
    said = docker("run --rm --cap-add=SYS_PTRACE walk:1 /usr/local/bin/walk consul")
    assert "audit finds no difference" in said and "# skip" not in said, said


def cases(tap, tools):
    image = docker_engine.image_assemble if "--assemble" in sys.argv else docker_engine.image_build
    if not tap.test("dockerd starts", docker_engine.docker_start, tools):
        return
    if not tap.test("the image is built without a network", image):
        return
    if tap.test("three servers and a client form a cluster", cluster):
        tap.test("a service comes by docker cp and reload", reload)
        tap.test("the tools of Consul's image work", scripts)
        tap.test("docker exec --privileged audits them", audit_as_documented)
        tap.test("the servers keep their data over docker stop", restart)
    docker_engine.succeeds(*"docker rm --force --volumes consul1 consul2 consul3 client".split())
    names = [f"landlock_{call}" for call in ("create_ruleset", "add_rule", "restrict_self")]
    refusal = {"names": names, "action": "SCMP_ACT_ERRNO", "errnoRet": errno.ENOSYS}
    profile = {"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [refusal]}
    (FOLDER / "no-landlock.json").write_text(json.dumps(profile))
    for options, notes in SETUPS.items():
        tap.test(f"a server works with {options}, and is as declared", setup, options, notes)
    tap.test("with 512 MiB and a full quota, four callers read all keys at once", full_reads)
    tap.test("a secured agent goes through its features", walk, tools)


def main():
    tools = docker_engine.machine_enter()
    with Tap() as tap:
        cases(tap, tools)
        if tap.bad:
            tap.note("\n".join(docker_engine.tails()))


main()
