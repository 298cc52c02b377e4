#!/usr/bin/env python3
"""Scripts that lack rights are reported with their user, and script_user gives them another."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness.cases import need_root, run_cases
from harness.comparisons import contains, same
from harness.conditions import command, found, until
from harness.programs import OURS
from harness.waits import soon, wait_for

KIND = "script-fails"


def check(name, script):
    return {"name": name, "interval": "1s", "args": ["sh", "-c", script]}


def start(f, *checks, **settings):
    probe = {"name": "probe", "interval": "1s", "tcp": "127.0.0.1:1"}
    settings.update(enable_local_script_checks=True, checks=[probe, *checks])
    agent = f.server("ours", "s1", "dc1", **settings)
    agent.settle()
    wait_for("all checks have run", lambda: all(outputs(agent).values()))
    return agent


def outputs(agent):
    return {name: c["Output"].strip() for name, c in agent.call("GET", "agent/checks").items()}


def private_file(f):
    path = Path(f.folder, "password")
    path.write_text("sesame")
    path.chmod(0o600)
    os.chown(path, 4321, 4321)
    return path


def field_of(pid, name):
    return re.search(rf"(?m)^{name}:\s*(\S+)", Path(f"/proc/{pid}/status").read_text())[1]


def concerns_users(line):
    is_of_process = re.fullmatch("user|groups?|.* set|record", line["What"])
    return is_of_process or line["Declared"] == "no other user writes it"


def audit(agent):
    """Returns the user of scripts that `audit` notes. The helpers must be as declared."""
    enter = ["nsenter", "-m", "-t", str(agent.process.pid)]
    words = [*enter, OURS, "audit", "-format=json", "-run-dir=" + agent.find_run_dir()]
    (suite,) = json.loads(subprocess.run(words, capture_output=True).stdout)["Suites"]
    lines = [line for block in suite["Blocks"] for line in block["Lines"]]
    same([one for one in lines if one["Verdict"] == "different" and concerns_users(one)], [])
    return next((one["Found"] for one in lines if one["What"] == "user of scripts"), None)


def denied(f):
    """the log and status name the user and the last line, until the scripts work"""
    need_root()
    path = private_file(f)
    handler = ["sh", "-c", f"echo first; cat {path}"]
    agent = start(
        f,
        check("primary", f"cat {path} && exit; echo is a replica; exit 1"),
        check("down", "echo 'db: Permission denied (publickey).'; exit 2"),
        check("noisy", f"cat {path}; true"),
        watches=[{"type": "key", "key": "k", "args": handler}],
    )
    denial = f'"cat: {path}: Permission denied"'
    causes = (
        f'check="primary" user=_runner last_line="is a replica" denial={denial}',
        f'error="exit status 1" user=_runner last_line={denial}',
    )
    agent.wait_for_log("denied access: " + causes[0])
    agent.wait_for_log('watch handler: watch_handler="[sh, hidden, hidden]" ' + causes[1])
    until(agent, KIND, *(".*" + re.escape(cause) for cause in causes))
    soon(lambda: command(agent).returncode, 0)
    contains(command(agent).stdout, "See 'What scripts cannot do' in")
    other = f.client("ours", "c1", "dc1")
    other.settle()
    same(found(other, KIND), [])

    path.chmod(0o644)
    agent.call("PUT", "kv/k", "again")
    until(agent, KIND)


def as_root(f):
    """scripts get root with its capabilities, and healthd and the prober do not"""
    need_root()
    checks = check("read", f"cat {private_file(f)}"), check("own", "grep CapEff /proc/self/status")
    prepare = with_accounts(f, group="a:x:4323:_runner\n")
    agent = start(f, *checks, script_user="root", enable_script_checks=True, prepare=prepare)
    same(outputs(agent)["read"], "sesame")
    same(outputs(agent)["own"].split()[1], field_of("self", "CapEff"))
    for name in "healthd", "healthd-prober":
        pid = wait_for(name, lambda n=name: agent.daemon(n))
        assert field_of(pid, "Uid") != "0"
        same([int(field_of(pid, kind), 16) for kind in ("CapPrm", "NoNewPrivs")], [0, 1])
    same(field_of(pid, "Groups"), "4323")
    agent.wait_for_log("callers of the API can run programs as root")
    same(audit(agent), "root")


def with_accounts(f, **lines):
    """Returns a `prepare` that shows an agent these further lines in files of /etc."""
    for name, text in lines.items():
        Path(f.folder, name).write_text(Path("/etc", name).read_text() + text)

    def prepare(agent):
        mounts = "".join(f"mount --bind {f.folder}/{name} /etc/{name}; " for name in lines)
        agent.prefix = [*agent.prefix, "unshare", "-m", "sh", "-ec", mounts + 'exec "$@"', "-"]

    return prepare


def as_default(f):
    """_runner has its groups, in scripts and in the prober, which runs Docker checks"""
    need_root()
    prepare = with_accounts(f, group="b:x:4324:x,_runner\na:x:4323:_runner\n")
    agent = start(f, check("who", "id -G"), prepare=prepare)
    same(outputs(agent)["who"].split()[1:], ["4323", "4324"])
    same(field_of(wait_for("the prober", lambda: agent.daemon("healthd-prober")), "Groups"), "4323")
    same(audit(agent), None)


def as_named(f):
    """a user of /etc/passwd brings its groups and its home, and no capability"""
    need_root()
    user, groups = "dba:x:4321:4322::/srv/dba:\n", "b:x:4324:x,dba\na:x:4323:dba\n"
    prepare = with_accounts(f, passwd=user, group=groups)
    script = "echo $(id -u; id -G; grep CapPrm /proc/self/status) $USER $HOME"
    agent = start(f, check("who", script), script_user="dba", prepare=prepare)
    same(outputs(agent)["who"], f"4321 4322 4323 4324 CapPrm: {0:016} dba /srv/dba")
    same(audit(agent), "dba")


def as_numbers(f):
    """UID:GID needs no entry, and a reload or start with an unknown user is refused"""
    need_root()
    agent = start(f, check("who", "echo $(id -u; id -G)"), script_user="4321:4322")
    same(outputs(agent)["who"], "4321 4322")
    same(audit(agent), "4321")
    path = Path(agent.file)
    settings = {**json.loads(path.read_text()), "checks": []}
    for user in "no-such-user", "root ", "4321:", ":0", "-1:0", "4294967295:0", "4294967296:0":
        path.write_text(json.dumps({**settings, "script_user": user}))
        contains(agent.error("PUT", "agent/reload"), f'"{user}" is neither a user in /etc/passwd')
    agent.kill()
    agent.settings["script_user"] = "no-such-user"
    agent.start()
    same(agent.process.wait(60), 1)


def without_the_right(f):
    """an agent that may not change users says that the key has no effect"""
    need_root()

    def prepare(agent):
        agent.prefix = [*agent.prefix, "setpriv", "--bounding-set=-setuid,-setgid"]

    agent = start(f, check("who", "id -u"), script_user="4321:4322", prepare=prepare)
    same(outputs(agent)["who"], "0")
    agent.wait_for_log("script_user has no effect")
    same(audit(agent), "0")


if __name__ == "__main__":
    run_cases(denied, as_root, as_default, as_named, as_numbers, without_the_right)
