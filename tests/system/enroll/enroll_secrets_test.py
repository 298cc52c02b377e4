#!/usr/bin/env python3
"""Where the secrets of enrollment are, and where they never appear."""

import json
import os
import subprocess
import tarfile
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.enrollment import MASTER, EnrolledCluster, manage, new_secret, read
from harness.process_memory import holders, memory
from harness.processes import FORKER, PARSER, table
from harness.programs import OURS
from harness.tap import Skip
from harness.waits import wait_for

TOKENS = {"dns_token": "dns-" + new_secret(), "backup_token": "backup-" + new_secret()}


def memories_of(agent):
    """Leaves out the launcher, which reads the configuration."""
    agent.pause()
    try:
        processes = table()
        return {processes[pid][1]: memory(pid) for pid in agent.paused if pid != agent.process.pid}
    finally:
        agent.resume()


def having(memories, text):
    return {name for name, data in memories.items() if text.encode() in data}


def audit(agent, *flags):
    if os.getuid() != 0:
        raise Skip("needs root")
    done = agent.cli("audit", "-run-dir=" + agent.find_run_dir(), *flags)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def key_lines(agent, name):
    (suite,) = json.loads(audit(agent, "-format=json"))["Suites"]
    (block,) = (b for b in suite["Blocks"] if (b["Kind"], b["Name"]) == ("key", name))
    return "\n".join(" ".join((x["What"], x["Declared"], x["Found"])) for x in block["Lines"])


def keys_in_summary(agent):
    """Returns the secrets of each process. A long list goes on in the next line."""
    _, head, *rows = audit(agent, "-summary").splitlines()
    column, keys, name = slice(head.index("SECRETS"), head.index("STATE")), {}, None
    for row in rows:
        name = row.split(" ")[0] or name
        keys.setdefault(name, set()).update(row[column].strip(", ").split(","))
    return keys


def with_connect(agent):
    agent.settings["connect"] = {"enabled": True}


def held(f):
    "only the declared daemons have the secrets in memory, and audit names them"
    site = EnrolledCluster(f, prepare=with_connect, **TOKENS)
    server = site.alive()
    wait_for("the parser", lambda: server.daemon(PARSER))
    memories = memories_of(server)
    assert {FORKER, PARSER, "raftd", "httpd", "dnsd", "gossipd", "healthd"} <= set(memories)
    same(holders(memories, site.key.encode()), {"catalogd"})
    for secret in (server.settings["enroll"]["secret"], *TOKENS.values()):
        same(having(memories, secret), {"catalogd"})

    client = site.client("c1")
    site.join(site.token("server"), "s2", role="server")
    own = client.settings["enroll"]["secret"]
    memories = memories_of(server)
    same(holders(memories, site.key.encode()) - {"raftd"}, {"catalogd"})
    assert having(memories, own) <= {"catalogd", "raftd"}
    same(having(memories_of(client), own) - {"raftd"}, {"catalogd"})

    lines = key_lines(server, "enroll")
    contains(lines, "held by catalogd keeps the private key of the CA")
    contains(lines, "held by raftd passes the private key of the CA")
    assert "all daemons" not in lines
    lines = key_lines(client, "enroll")
    contains(lines, "held by catalogd keeps enroll.secret")
    assert "key of the CA" not in lines
    contains(key_lines(client, "tls"), "made by catalogd")
    keys = keys_in_summary(server)
    for name in ("catalogd", "raftd"):
        same(keys[name], {"tokens", "watches", "tls", "ca", "enroll"})
    same(keys["dnsd"], {"-"})

    client.stop()
    client.flags.append(f'-hcl=enroll {{ secret = "{own}" }}')
    client.start()
    site.wait_for_write(client)
    contains(key_lines(client, "enroll"), "configured for catalogd the process list")
    same(keys_in_summary(client)["dnsd"], {"-"})


def hidden(f):
    "no secret is in a log, in the agent's account of itself, or in a debug archive"
    logs = Path(f.folder, "logs")
    logs.mkdir()

    def with_log(agent):
        agent.settings |= {"log_level": "debug", "log_file": f"{logs}/"}

    site = EnrolledCluster(f, prepare=with_log, hosts=["consul.example"], **TOKENS)
    server, token, own = site.alive(), site.token("server"), new_secret()
    enroll = server.settings["enroll"]
    site.join(token, "s2", own, "server")
    secrets = [enroll["secret"], site.key.splitlines()[1], *TOKENS.values(), own]
    enroll |= {"secret": new_secret(), "dns_token": "dns-" + new_secret()}
    secrets += [enroll["secret"], enroll["dns_token"], token.split(".")[2]]
    Path(server.file).write_text(json.dumps(server.settings))
    same(manage(server, "PUT", "agent/reload").status, 200)
    server.wait_for_log("enroll.secret")
    said = [manage(server, "GET", "agent/" + path).body.decode() for path in ("self", "status")]
    for text in (server.logged(), *said):
        assert not [secret for secret in secrets if secret in text]

    # Mistakes put secrets where no rule expects them.
    for secret in (site.key.splitlines()[1], enroll["secret"], enroll["dns_token"], token):
        manage(server, "GET", "kv/mistake/" + secret)
    same(manage(server, "PUT", "agent/check/register", {"Name": token, "TTL": "1h"}).status, 200)
    wait_for("the log file", lambda: any(token in read(path) for path in logs.iterdir()))
    archive = Path(f.folder, "debug.tar.gz")
    flags = ["-token=" + MASTER, "-run-dir=" + server.find_run_dir(), f"-output={archive}"]
    done = server.cli("debug", "-duration=1s", "-interval=1s", *flags)
    assert done.returncode == 0, done.stderr
    with tarfile.open(archive) as tar:
        files = {Path(m.name).name: tar.extractfile(m).read().decode() for m in tar}
    contains("".join(files.values()), f"mistake/{token.rpartition('.')[0]}.[hidden]")
    contains(files["config.json"], "consul.example")
    for name, text in files.items():
        assert not [secret for secret in secrets if secret in text], name


def wrong_key(f):
    "validate, a reload and a start refuse a key that does not fit the agents' CA"
    site = EnrolledCluster(f)
    server = site.alive()
    other = Path(f.folder, "other")
    other.mkdir()
    subprocess.run([OURS, "tls", "ca", "create"], cwd=other, check=True, capture_output=True)
    server.settings |= {"data_dir": server.data, "bind_addr": server.address}
    Path(server.file).write_text(json.dumps(server.settings))
    same(server.cli("validate", server.file).returncode, 0)
    enroll = server.settings["enroll"]
    for change, words in (
        ({"ca_cert": "nonsense"}, "enroll.ca_cert: "),
        ({"ca_key": site.key[:-60]}, "enroll.ca_key is not an EC or RSA key"),
        ({"ca_key": read(other / "consul-agent-ca-key.pem")}, "is not the key of enroll.ca_cert"),
    ):
        server.settings["enroll"] = enroll | change
        Path(server.file).write_text(json.dumps(server.settings))
        done = server.cli("validate", server.file)
        same(done.returncode, 1)
        contains(done.stderr, words)
        assert server.settings["enroll"]["ca_key"].splitlines()[1] not in done.stderr
        contains(manage(server, "PUT", "agent/reload").body.decode(), words)
    server.stop()
    done = subprocess.run(server.command(), capture_output=True, text=True, timeout=60, check=False)
    same(done.returncode, 1)
    contains(done.stdout + done.stderr, words)


if __name__ == "__main__":
    run_cases(held, hidden, wrong_key)
