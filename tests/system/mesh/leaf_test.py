#!/usr/bin/env python3
"""The agent's roots and leaf certificates, on a client of our server and of Consul's; and an
agent that is started as Consul's Go test harness (sdk/testutil) does it."""
import json
import os
import subprocess
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from harness.agents import Agent, Clock, Cluster
from harness.network import Loopback
from harness.programs import OURS, kinds
from harness.tap import Tap
from harness.waits import Unanswered, wait_for

MASTER = "5ec2e700-0000-4000-8000-00000000aaaa"
CLUSTER_ID = "11111111-2222-3333-4444-555555555555"
ROOTS = "/v1/agent/connect/ca/roots"
HOUR = 3600
NETWORK = Loopback()
POOL = ThreadPoolExecutor(100)


def leaf(name, query="", token=MASTER, at=None):
    return (at or CLIENT).ask("GET", f"/v1/agent/connect/ca/leaf/{name}?token={token}&{query}", timeout=60)


def issued(*words, **options):
    answer = leaf(*words, **options)
    assert answer.status == 200, f"{answer.status} {answer.body}"
    return answer.json()


def after(cert, wait="50s"):
    return f"index={cert['ModifyIndex']}&wait={wait}"


def write(method, path, body=None):
    answer = SERVER.ask(method, f"/v1/{path}?token={MASTER}", json.dumps(body))
    assert answer.status == 200, answer.body
    return answer


def openssl(*words, text=""):
    return subprocess.run(["openssl", *words], input=text, text=True, check=True, stdout=subprocess.PIPE).stdout


def verify(cert):
    """The active root has signed the certificate, which belongs to the key."""
    with tempfile.NamedTemporaryFile("w", buffering=1) as file:
        file.write(next(root["RootCert"] for root in SERVER.get("/v1/connect/ca/roots")["Roots"] if root["Active"]))
        openssl("verify", "-CAfile", file.name, text=cert["CertPEM"])
    assert openssl("x509", "-noout", "-pubkey", text=cert["CertPEM"]) == \
        openssl("pkey", "-pubout", text=cert["PrivateKeyPEM"])


def shape(answer):
    """All of an answer that is the same for any certificate."""
    headers = set(answer.headers) - {"Content-Length", "Transfer-Encoding",
                                     "X-Consul-Default-Acl-Policy", "X-Consul-Query-Backend"}
    if answer.status != 200:
        return answer.status, headers, answer.body.replace(b"rpc error making call: ", b"")
    cert = answer.json()
    return headers, answer.headers["X-Cache"], list(cert), cert.get("ServiceURI"), cert.get("PrivateKeyPEM", "")[:30]


def alike():
    for path in ("roots?", "roots?", "roots?pem=true", "roots?index=9999&wait=10ms", "roots?dc=zz", "leaf/a?", "leaf/a?",
                 "leaf/a?index=1", "leaf/a?index=9999&wait=10ms", "leaf/A%20b%25?", "leaf/a/b?", f"leaf/{'x' * 300}?",
                 "leaf/?", "leaf/a?dc=zz", "leaf/a?index=x", "leaf/a?ns=x"):
        server, client = (shape(agent.ask("GET", f"/v1/agent/connect/ca/{path}&token={MASTER}"))
                          for agent in (SERVER, CLIENT))
        assert server == client, f"{path}\n{server}\n{client}"


def cached():
    first, second = leaf("web"), leaf("web")
    assert (first.headers["X-Cache"], second.headers["X-Cache"]) == ("MISS", "HIT"), first.body
    cert = first.json()
    assert cert == second.json() == issued("web", after(cert, "10ms"))
    assert cert["ServiceURI"] == f"spiffe://{CLUSTER_ID}.consul/ns/default/dc/dc1/svc/web"
    assert int(first.headers["X-Consul-Index"]) == cert["ModifyIndex"]
    verify(cert)


def crowd():
    certs = list(POOL.map(lambda n: issued(f"crowd{n // 3}"), range(300)))
    assert len({cert["PrivateKeyPEM"] for cert in certs}) == 100


def rotation():
    token = write("PUT", "acl/token", {"ServiceIdentities": [{"ServiceName": "web"}]}).json()
    secret, old = token["SecretID"], issued("web")
    assert leaf("db", token=secret).status == leaf("web", token="").status == 403
    revoked = POOL.submit(leaf, "web", after(issued("web", token=secret)), secret)
    renewed = POOL.submit(issued, "web", after(old))
    index = CLIENT.ask("GET", ROOTS).headers["X-Consul-Index"]
    roots = POOL.submit(CLIENT.get, f"{ROOTS}?index={index}", 60)
    try:
        CLIENT.ask("GET", f"/v1/agent/connect/ca/leaf/web?token={MASTER}&{after(old)}", timeout=0.2)
        raise AssertionError("the request does not block")
    except Unanswered:
        pass
    write("DELETE", "acl/token/" + token["AccessorID"])
    wait_for("a refusal of the cached leaf", lambda: leaf("web", token=secret).status == 403)
    write("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {
        "LeafCertTTL": "72h", "IntermediateCertTTL": "8760h",
        "PrivateKey": openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout")}})
    assert len(roots.result()["Roots"]) == 2
    assert revoked.result().status == 403
    assert renewed.result()["PrivateKeyPEM"] != old["PrivateKeyPEM"]
    verify(renewed.result())


def switched_off():
    PLAIN.flags.append("-hcl=connect { enabled = false }")
    PLAIN.start()
    wait_for("the roots", lambda: PLAIN.get(ROOTS))
    assert leaf("web", at=PLAIN).body.endswith(b"set connect.enabled on this agent too")


def ageing():
    old = issued("old")
    CLOCK.set(42 * HOUR)
    assert issued("old", after(old, "100ms")) == old
    CLOCK.set(66 * HOUR)
    new = issued("old", after(old))
    assert new != old
    assert issued("old", after(new, "100ms")) == new, "a wrong clock causes endless renewals"
    SERVER.kill()
    CLOCK.set(2 * 66 * HOUR)
    assert issued("old", after(new, "500ms")) == new
    CLOCK.set(3 * 66 * HOUR)
    assert leaf("old").status == 500, "an expired certificate is handed out"


def harness():
    node, address = str(uuid.uuid4()), NETWORK.address(9)
    with tempfile.TemporaryDirectory() as folder:
        agent, path = Agent("ours", "data", address, folder, []), os.path.join(folder, "config.json")
        agent.command = lambda: [OURS, "agent", "-config-file", path]
        with open(path, "w") as file:
            json.dump({
                "node_name": "node-" + node, "node_id": node, "performance": {"raft_multiplier": 1},
                "bootstrap": True, "server": True, "data_dir": agent.data, "segments": None,
                "disable_update_check": True, "log_level": "debug", "bind_addr": address, "client_addr": address,
                "addresses": {}, "acl": {"tokens": {}},
                "ports": {"dns": 8499, "http": 8500, "https": 8501, "serf_lan": 8502, "serf_wan": 8503, "server": 8504},
                "connect": {"enabled": True, "ca_config": {"cluster_id": CLUSTER_ID}}}, file)
        begun = time.monotonic()
        agent.start()
        try:
            wait_for("an active root", lambda: (agent.get(ROOTS) or {}).get("ActiveRootID"), every=0.01)
            TAP.note(f"a root after {time.monotonic() - begun:.2f} s")
            assert CLUSTER_ID in issued("web", at=agent)["ServiceURI"]
            assert agent.get("/v1/agent/self")["DebugConfig"]["ConnectCAConfig"] == {"cluster_id": CLUSTER_ID}
        finally:
            agent.kill()


with Tap() as TAP:
    TAP.test("an agent of the Go harness has a root and leaves", harness)
    for kind in kinds(TAP, "leaves from a real server"):
        CLUSTER = Cluster(kind, NETWORK, servers=1, clients=2, client_kind="ours", settings={
            "performance": {"raft_multiplier": 1, "rpc_hold_timeout": "200ms"}, "primary_datacenter": "dc1",
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": "200ms", "tokens": {"master": MASTER}},
            "connect": {"enabled": True, "test_ca_leaf_root_change_spread": "200ms",
                        "ca_config": {"cluster_id": CLUSTER_ID, "csr_max_per_second": 100}}})
        SERVER, CLIENT, PLAIN = CLUSTER.agents
        try:
            CLOCK = Clock(CLIENT, CLUSTER.folder)
            SERVER.start()
            wait_for("a leaf", lambda: SERVER.get("/v1/agent/connect/ca/leaf/first?token=" + MASTER))
            wait_for("ACLs", lambda: SERVER.get("/v1/acl/policies?token=" + MASTER))
            CLIENT.start()
            wait_for("the client", lambda: CLIENT.get("/v1/acl/policies?token=" + MASTER))
            for title, test in (
                    ("client and server answer alike", alike),
                    ("a leaf is signed once, for its key", cached),
                    ("a crowd stays within the rate limit", crowd),
                    ("a rotation renews the leaves of tokens that still have the right", rotation),
                    ("a client without Connect names the missing key", switched_off),
                    ("a leaf is renewed in time, and outlasts the server until it expires", ageing)):
                TAP.test(f"{title} (server: {kind})", test)
            if TAP.bad:
                TAP.note("\n".join(CLUSTER.tails()))
        finally:
            CLUSTER.end()
