#!/usr/bin/env python3
"""Connect's certificate authority, beside the real Consul and together with it.

openssl makes the requests and judges the certificates.
"""
import gzip
import itertools
import json
import re
import signal
import subprocess
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from harness import wire
from harness.acls import DENIED, MASTER, expect, policy, settings, token
from harness.agents import Clock
from harness.cases import REAL
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.waits import soon, wait_for

CLUSTER = "11111111-2222-3333-4444-555555555555"
DOMAIN = f"spiffe://{CLUSTER}.consul"
ROOTS, CONFIG = "connect/ca/roots", "connect/ca/configuration"
LIMITED = "Rate limit reached, try again later"
BEGIN = "-----BEGIN CERTIFICATE-----"
RANDOM = re.compile(r"(pri|sec)-\w+|(\w\w:\s*){9,}\w\w|\w{3} +\d+ [\d:]+ \d+ GMT|\d+ \(0x\w+\)")
DAY = 86400


def openssl(*words, text="", **files):
    """Run openssl; each keyword is an option that names a file with this content."""
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            with open(f"{folder}/{name}", "w") as file:
                file.write(content)
            words += ("-" + name, file.name)
        done = subprocess.run(["openssl", *words], input=text, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def new_key(curve="prime256v1"):
    return openssl("ecparam", "-genkey", "-noout", "-name", curve)


KEY, RSA_KEY = new_key(), openssl("genrsa", "2048")


def own_root(key, is_ca=True):
    return openssl("req", "-x509", "-days", "20000", "-subj", "/O=Example/CN=Root",
                   "-addext", f"basicConstraints=critical,CA:{str(is_ca).upper()}", key=key)


def service(name="web", dc="dc1"):
    return f"URI:{DOMAIN}/ns/default/dc/{dc}/svc/{name}"


def request(names, key=KEY):
    return openssl("req", "-new", "-subj", "/CN=wish", "-addext", "basicConstraints=CA:TRUE",
                   "-addext", "subjectAltName=" + names, key=key)


WEB = {dc: request(service(dc=dc)) for dc in ("dc1", "dc2")}


def start(f, kind, name, dc="dc1", ca=None, **more):
    return f.server(kind, name, dc, **{
        "primary_datacenter": "dc1", "performance": {"raft_multiplier": 1},
        "connect": {"enabled": True, "ca_config": ca or {"cluster_id": CLUSTER}}, **more})


def active(server):
    def find():
        return [r for r in (server.get("/v1/" + ROOTS) or {}).get("Roots", []) if r["Active"]]
    return wait_for(f"a root at {server.name}", find)[0]


def body(**config):
    return {"Provider": "consul", "Config": config}


def configure(server, **config):
    server.call("PUT", CONFIG, body(**config))


def sign(server, csr=None, method="Sign", **more):
    return wire.call(server, "ConnectCA." + method, CSR=csr or WEB[server.dc], **more)


def verify(server, *roots):
    """A new leaf must be valid for somebody who trusts only one of these roots."""
    def issued():
        reply = sign(server)
        return isinstance(reply, dict) and reply["CertPEM"]

    chain = wait_for(f"a leaf from {server.name}", issued)
    for root in roots:
        openssl("verify", "-purpose", "sslclient", text=chain, untrusted=chain,
                CAfile=root["RootCert"])


def key_count(server):
    return gzip.decompress(server.call("GET", "snapshot")).count(b"\xb0IntermediateCert")


def shown(value):
    """A reply with its certificates as text, and without what differs by chance."""
    if isinstance(value, dict):
        return [(k, re.search("Index|After|Before|Serial", k) is None and shown(v))
                for k, v in value.items()]
    if isinstance(value, list):
        return sorted(map(shown, value), key=str)
    if isinstance(value, str) and value.startswith(BEGIN):
        value = f"{value.count(BEGIN)} " + openssl("x509", "-noout", "-text", text=value)
    return RANDOM.sub("", value) if isinstance(value, str) else value


def alike(servers, ask, *arguments):
    ours, real = (shown(ask(server, *arguments)) for server in servers)
    same(ours, real)


def http(server, method, path, content=None):
    answer = server.ask(method, "/v1/" + path, content and json.dumps(content))
    kind = answer.headers["Content-Type"]
    return {"status": answer.status, "type": kind, "blocks": "X-Consul-Index" in answer.headers,
            "body": answer.json() if kind == "application/json" else answer.body.decode()}


def pair(f, kind):
    servers = start(f, "ours", "a"), start(f, kind, "b", retry_join=[])
    for server in servers:
        verify(server, active(server))
    return servers


def signing(f, kind):
    both = pair(f, kind)
    for names in (service() + ",DNS:*.example.org,IP:127.0.0.1,IP:::1,email:a@example.org",
                  service("A%20b_" + "c" * 70), service(dc="dc9"), service("a/b"), service(""),
                  service().replace("1111", "9999"), "URI:" + DOMAIN, "URI:http://example.org",
                  "URI:spiffe://unknown/agent/client/dc/dc1/id/Node-1"):
        alike(both, sign, request(names))
    for csr in (request(service(), RSA_KEY), request(service(), new_key("secp521r1")), "x", KEY):
        alike(both, sign, csr)
    for names in ("URI:" + DOMAIN, "URI:spiffe://other.consul", "DNS:example.org"):
        alike(both, sign, request(names), "SignIntermediate")
    for csr, error in ((request("DNS:example.org"), "unexpected number of URIs: 0"),
                       (request(service() + "," + service("db")), "unexpected number of URIs: 2"),
                       (request(service(), new_key("secp256k1")), "public key must be"),
                       (WEB["dc1"].replace("\nMI", "\nMJ"), "malformed CERTIFICATE REQUEST")):
        contains(sign(both[0], csr), error)


def configuring(f, kind):
    both = pair(f, kind)
    for path in (ROOTS, ROOTS + "?pem=true", ROOTS + "?pem=x", CONFIG):
        alike(both, http, "GET", path)
    for content in (
            None, {"Foo": 1}, {"Provider": "zz"}, {**body(), "State": {"a": "b"}},
            *(body(LeafCertTTL=ttl) for ttl in ("1m", 5, "9000h", "3000h", "1x")),
            body(IntermediateCertTTL="1h"), body(PrivateKeyType="x"), body(PrivateKeyType="rsa"),
            body(PrivateKeyBits=1), body(RootCert="x"), body(RootCert="x", PrivateKey=KEY),
            body(PrivateKeyBits="384", leafcertttl="2h", other=True),
            body(PrivateKey=RSA_KEY), body(PrivateKey=KEY, DisableCrossSigning=True), body(),
            {**body(), "force_without_cross_signing": True}, body(test_state={"a": "b"})):
        alike(both, http, "PUT", CONFIG, content)
        alike(both, http, "GET", CONFIG)
    alike(both, http, "GET", ROOTS)
    for giver, taker in (both, both[::-1]):
        configure(giver, PrivateKey=new_key(), IntermediateCertTTL="300h")
        taker.call("PUT", "snapshot", giver.call("GET", "snapshot"))
        for path in (ROOTS, CONFIG):
            same(taker.call("GET", path), giver.call("GET", path))
        verify(taker, active(giver))


def own_keys(f):
    root = own_root(RSA_KEY)
    server = start(f, "ours", "a", ca={"private_key": KEY, "root_cert": root})
    server.wait_for_log("connect.ca_config: RootCert is for a different private key")
    server = start(f, "ours", "b", retry_join=[])
    first = active(server)
    for content, error in ((body(PrivateKey=KEY, RootCert=root), "different private key"),
                           (body(PrivateKey=KEY, RootCert=own_root(KEY, False)), "not a CA"),
                           (body(PrivateKey="x"), "error parsing PrivateKey"),
                           (body(CSRMaxPerSecond="x"), "'CSRMaxPerSecond': expected a number"),
                           ({"Provider": "vault"}, '"vault" is not supported')):
        contains(server.error("PUT", CONFIG, json.dumps(content)), error)
    same(active(server), first)
    with ThreadPoolExecutor() as pool:
        woken = pool.submit(server.call, "GET", f"{ROOTS}?index={first['ModifyIndex']}")
        configure(server, PrivateKey=RSA_KEY, RootCert=root)
        same(len(woken.result()["Roots"]), 2)
    verify(server, first, {"RootCert": root})
    assert "PRIVATE" not in server.logged()


def rights(f):
    server = start(f, "ours", "a", **settings())
    expect("ok", server, MASTER, CONFIG)
    secret = token(server, policy(server, "p", """
        operator = "read"
        service "web" { policy = "write" }
        node "n" { policy = "write" }"""))["SecretID"]
    agent = "URI:spiffe://unknown/agent/client/dc/dc1/id/"
    same(sign(server, Token=secret)["Service"], "web")
    same(sign(server, request(agent + "n"), Token=secret)["Agent"], "n")
    for csr in (request(service("n")), request(agent + "web")):
        same(sign(server, csr, Token=secret), DENIED)
    same(sign(server, method="SignIntermediate", Token=secret), DENIED)
    expect(DENIED, server, secret, CONFIG)
    expect(DENIED, server, secret, CONFIG, "PUT", body())


def limits(f):
    def serials(count):
        with ThreadPoolExecutor(20) as pool:
            replies = pool.map(lambda _: sign(server), range(count))
        return {reply["SerialNumber"] for reply in replies if reply != LIMITED}

    server = start(f, "ours", "a", ca={"cluster_id": CLUSTER, "csr_max_per_second": 0.001})
    active(server)
    same(len(serials(20)), 1)
    configure(server, CSRMaxPerSecond=0)
    same(len(serials(300)), 300)
    configure(server, CSRMaxPerSecond=0, CSRMaxConcurrent=1)
    assert serials(20)


def dying(f):
    def rotate():
        for key in itertools.cycle((KEY, RSA_KEY, "")):
            if is_over.is_set():
                return
            done.append(server.put("/v1/" + CONFIG, json.dumps(body(PrivateKey=key))))

    server, done, is_over = start(f, "ours", "a"), [], threading.Event()
    active(server)
    with ThreadPoolExecutor() as pool:
        pool.submit(rotate)
        try:
            for daemon in ("catalogd", "raftd"):
                wait_for("rotations", lambda: sum(done) > 2)
                server.send_signal(signal.SIGKILL, [server.daemon(daemon)])
                done.clear()
        finally:
            is_over.set()
    server.wait_for_path("dc1")
    verify(server, active(server))
    soon(lambda: key_count(server), 1)


def mixed(f, first_kind, kind):
    """One kind makes and rotates the CA, and the other takes it over from the log."""
    first = start(f, first_kind, "a")
    old = active(first)
    configure(first, PrivateKey=KEY, IntermediateCertTTL="300h")
    verify(first, old)
    heir = start(f, kind, "b", expect=0)
    roots = first.call("GET", ROOTS)
    soon(lambda: heir.get(f"/v1/{ROOTS}?stale"), roots)
    first.put("/v1/kv/last")
    wait_for("the log", lambda: heir.get_own("/v1/kv/last?stale"))
    peer = {"id": heir.call("GET", "agent/self")["Config"]["NodeID"],
            "address": heir.host + ":8300"}
    first.kill()
    heir.kill()
    with open(heir.data + "/raft/peers.json", "w") as file:
        json.dump([peer], file)
    heir.start()
    current = active(heir)
    verify(heir, old, current)
    same(heir.call("GET", ROOTS), roots)
    configure(heir)
    verify(heir, current, active(heir))


def secondary(f, primary_kind, kind):
    primary = start(f, primary_kind, "a")
    old = active(primary)
    server = start(f, kind, "b", "dc2", {"leaf_cert_ttl": "5h"}, wan=primary)
    same(active(server)["ID"], old["ID"])
    verify(server, old)
    same(sign(server, method="SignIntermediate"), "not the primary datacenter")
    configure(primary, PrivateKey=KEY)
    new = active(primary)
    soon(lambda: active(server)["ID"], new["ID"])
    primary.kill()
    verify(server, old, new)


def promoted(f):
    server = start(f, "ours", "b", "dc2", wan=start(f, "ours", "a"))
    active(server)
    server.kill()
    server.settings["primary_datacenter"] = "dc2"
    server.start()
    server.wait_for_log("whether primary_datacenter has been changed")
    contains(server.error("PUT", CONFIG, json.dumps(body())), "does not support cross-signing")
    contains(str(sign(server)), "no key for its active CA root")
    server.call("PUT", CONFIG, {**body(), "ForceWithoutCrossSigning": True})
    verify(server, active(server))


def clocks(f):
    """Short leaves make the upkeep run each second."""
    primary = start(f, "ours", "a")
    server = start(f, "ours", "b", "dc2", wan=primary)
    server.kill()
    clock = Clock(server, f.folder)
    clock.set(-3 * DAY)
    server.start()
    server.wait_for_log("not valid yet; check the servers' clocks")
    clock.set(0)
    configure(primary, PrivateKey=KEY)
    soon(lambda: len(server.call("GET", ROOTS)["Roots"]), 2)
    configure(server, LeafCertTTL="1s", SkipValidate=True)
    before = active(server)
    clock.sleep(200 * DAY)
    soon(lambda: len(server.call("GET", ROOTS)["Roots"]), 1)
    wait_for("a renewal", lambda: active(server)["SigningKeyID"] != before["SigningKeyID"])
    clock.set(-200 * DAY)
    configure(server)
    verify(server, before)


STORIES = {
    "our secondary follows our primary": (secondary, "ours", "ours"),
    "the next leader takes over the CA": (mixed, "ours", "ours"),
    "two of our servers sign and refuse alike": (signing, "ours"),
    "two of our servers rotate alike, and take each other's snapshots": (configuring, "ours"),
    "a real secondary follows our primary": (secondary, "ours", REAL),
    "our secondary follows a real primary": (secondary, REAL, "ours"),
    "a real server takes over our CA": (mixed, "ours", REAL),
    "we take over a real server's CA": (mixed, REAL, "ours"),
    "certificates and refusals are those of Consul": (signing, REAL),
    "configurations, rotations and snapshots are those of Consul": (configuring, REAL),
    "a wrong clock is reported; time prunes roots and renews intermediates": (clocks,),
    "a secondary that becomes primary needs a forced rotation": (promoted,),
    "a leader dies in the middle of rotations": (dying,),
    "an operator's key and root are checked, then used": (own_keys,),
    "a certificate needs the right to its name": (rights,),
    "signatures are limited, and their serial numbers unique": (limits,),
}

if __name__ == "__main__":
    tell(STORIES)
