#!/usr/bin/env python3
"""Keys of today's Consul, in a secured cluster that is configured as its manual does it."""

import calendar
import json
import os
import select
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from harness.agents import Agent
from harness.network import Loopback, host, udp_socket
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

NETWORK = Loopback()
TOKEN = "3f1c7a52-8d04-4e6b-b1a9-52c0e7d4f816"
RECURSORS = [(NETWORK.address(n), 8653) for n in (3, 4)]

COMMON = f"""
disable_update_check = true
encrypt = "c2l4dGVlbiBieXRlcyBvZiBhIGdvc3NpcCBrZXkhISE="
auto_reload_config = true
ui_config {{ enabled = true }}
ports {{
  https = 8501
  grpc_tls = 8503
}}
acl {{
  enabled = true
  default_policy = "deny"
  enable_token_persistence = true
  tokens {{
    initial_management = "{TOKEN}"
    default = "{TOKEN}"
  }}
}}
tls {{
  defaults {{
    ca_file = "consul-agent-ca.pem"
    verify_outgoing = true
  }}
  internal_rpc {{ verify_server_hostname = true }}
}}
"""
SERVER = """
consul_version = "1.22"
server = true
bootstrap_expect = 1
performance { raft_multiplier = 1 }
log_file = "server.log"
auto_encrypt { allow_tls = true }
connect { ca_config { root_cert_ttl = "17520h" } }
tls {
  defaults {
    cert_file = "dc1-server-consul-0.pem"
    key_file = "dc1-server-consul-0-key.pem"
    verify_incoming = true
  }
}
"""
CLIENT = f"""
retry_join = ["{NETWORK.address(1)}"]
retry_interval = "1s"
auto_encrypt {{ tls = true }}
tls {{ grpc {{ use_auto_cert = true }} }}
peering {{ enabled = true }}
advertise_reconnect_timeout = "90m"
recursors = {json.dumps([f"{host(address)}:{port}" for address, port in RECURSORS])}
dns_config {{ recursor_strategy = "random" }}
"""


def run(*words, **options):
    return subprocess.run([OURS, *words], check=True, capture_output=True, text=True, **options)


def start(folder, name, number, text):
    files = folder / f"{name}.d"
    files.mkdir()
    (files / "common.hcl").write_text(COMMON)
    (files / "own.hcl").write_text(text)
    agent = Agent("ours", name, NETWORK.address(number), folder, [f"-config-dir={files}"])
    agent.cwd = folder
    agent.start()
    return agent


def log_count(agent, words):
    return Path(agent.log).read_text().count(words)


def more_write(agent, text):
    """Replace a file of the agent's configuration at once."""
    draft = agent.cwd / "draft"
    draft.write_text(text)
    draft.replace(agent.cwd / f"{agent.name}.d" / "z.hcl")


def secured_cluster(server, client):
    wait_for("a write through the client", lambda: client.put("/v1/kv/a", b"1"), every=0.2)
    assert client.ask("GET", "/ui/").status == 200
    assert client.ask("GET", "/v1/kv/a?token=anonymous").status == 403
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["h2"])

    def speaks_tls():
        try:
            with (
                socket.create_connection((client.address, 8503), 30) as plain,
                context.wrap_socket(plain) as secured,
            ):
                return secured.selected_alpn_protocol() == "h2"
        except OSError:
            return False

    wait_for("TLS on ports.grpc_tls", speaks_tls)
    assert log_count(client, "peering (Consul 1.13) is accepted without effect") == 1
    assert log_count(client, 'unless consul_version = "1.22"') == 1
    assert log_count(server, "consul_version") == 0


def versions(server, client):
    assert server.get("/v1/agent/self")["Config"]["Version"] == "1.22.0"
    assert client.get("/v1/agent/self")["Config"]["Version"] == "1.8.7"
    assert log_count(server, "Version: '1.22.0'") == 1
    assert client.get("/v1/agent/self")["Member"]["Tags"]["rc_tm"] == "1h30m0s"
    assert server.get("/v1/agent/self")["Member"]["Tags"]["build"].startswith("1.8.7:")
    assert (server.cwd / "server.log").stat().st_size > 0
    shown = run("version", "-format=json", env={**os.environ, "PROCONSUL_CONSUL_VERSION": "1.22"})
    assert json.loads(shown.stdout)["Version"] == "1.22.0"


def root_life(server, _client):
    root = server.get("/v1/connect/ca/roots")["Roots"][0]
    begin, end = (
        calendar.timegm(time.strptime(root[name][:19], "%Y-%m-%dT%H:%M:%S"))
        for name in ("NotBefore", "NotAfter")
    )
    assert end - begin == 17520 * 3600


def random_recursors(_server, client):
    with (
        udp_socket(RECURSORS[0][0]) as first,
        udp_socket(RECURSORS[1][0]) as second,
        udp_socket(client.address) as asker,
    ):
        first.bind(RECURSORS[0])
        second.bind(RECURSORS[1])
        asked = set()
        for number in range(64):
            name = b"\x03n%02d\x04test\0" % number
            asker.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0" + name + b"\0\1\0\1", (client.address, 8600))
            ready = select.select([first, second], [], [], 30)[0][0]
            question, sender = ready.recvfrom(512)
            ready.sendto(question[:2] + b"\x81\x80" + question[4:], sender)
            asked.add(ready)
        assert asked == {first, second}


def auto_reload(_server, client):
    more_write(client, "service {")
    wait_for("the refusal", lambda: log_count(client, "Failed to reload configs"))
    more_write(client, 'acl { default_policy = "allow" }')
    wait_for("the warning", lambda: log_count(client, "Run `proconsul reload`"))
    assert client.ask("GET", "/v1/kv/a?token=anonymous").status == 403
    more_write(client, 'service { name = "web" }\nlicense_path = "/hush"')
    wait_for("the service", lambda: "web" in (client.get("/v1/agent/services") or {}))
    wait_for("the new key", lambda: log_count(client, "license_path (Consul 1.10) is accepted"))
    assert log_count(client, "Failed to reload configs") == 1
    assert log_count(client, "peering (Consul 1.13)") == 1
    assert log_count(client, "hush") == 0


def limit(server, mode, read_rate, write_rate):
    rates = f"read_rate = {read_rate}, write_rate = {write_rate}"
    more_write(server, f'limits {{ request_limits {{ mode = "{mode}", {rates} }} }}')
    assert server.put("/v1/agent/reload", timeout=60)


def request_limits(server, client):
    body = json.dumps({"TTL": "1h", "Checks": []})
    session = server.ask("PUT", "/v1/session/create", body).json()["ID"]
    limit(server, "permissive", -1, 0)
    wait_for("the log", lambda: client.put("/v1/kv/a", b"2") and log_count(server, "rate limit"))
    assert log_count(server, "global/write limit_enforced=false")

    limit(server, "enforcing", -1, 0)
    wait_for("429", lambda: client.ask("PUT", "/v1/kv/a", b"3").status == 429)
    assert client.ask("GET", "/v1/kv/a?consistent").status == 200

    limit(server, "enforcing", 0, 0)
    # A cached answer is not counted, so each read is of another key.
    wait_for("429", lambda: client.ask("GET", f"/v1/kv/{uuid.uuid4()}").status == 429)
    assert client.put(f"/v1/session/renew/{session}")
    assert client.get("/v1/status/leader")
    assert client.get("/v1/operator/raft/configuration")

    limit(server, "disabled", 0, 0)
    wait_for("a write", lambda: client.put("/v1/kv/a", b"4"))


def main():
    folder = Path(tempfile.mkdtemp(prefix="proconsul-keys-"))
    folder.chmod(0o755)
    agents = []
    with Tap() as tap:
        try:
            run("tls", "ca", "create", cwd=folder)
            run("tls", "cert", "create", "-server", cwd=folder)
            agents.append(start(folder, "s1", 1, SERVER))
            agents.append(start(folder, "c1", 2, CLIENT))
            tap.test("a secured cluster starts", secured_cluster, *agents)
            tap.test("consul_version counts everywhere but in gossip", versions, *agents)
            tap.test("root_cert_ttl is the life of the root", root_life, *agents)
            tap.test("any recursor may be the first", random_recursors, *agents)
            tap.test("changed files are reloaded", auto_reload, *agents)
            tap.test("a server limits requests, but not vital ones", request_limits, *agents)
        finally:
            for agent in agents:
                agent.kill()
                if tap.bad:
                    tap.note(Path(agent.log).read_text()[-4000:])
            shutil.rmtree(folder)


if __name__ == "__main__":
    main()
