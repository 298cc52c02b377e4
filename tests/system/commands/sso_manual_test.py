#!/usr/bin/env python3
"""Runs the commands of docs/use/single-sign-on.md on an enrolled cluster, with a real provider.

browser/page_sso.py logs in with a real browser. Here, HTTPS without a client certificate does."""

import json
import re
import ssl
import tempfile
import urllib.request
from pathlib import Path

from harness import network
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.manual import section
from harness.manual_cluster import BLOCK, ManualCluster
from harness.namespaces import enter
from harness.oidc_provider import CLIENT_SECRET, OidcProvider, query_of, sign_in
from harness.programs import ROOT, tool
from harness.setups import fetch
from harness.tap import Tap
from harness.waits import soon

PAGE = "use/single-sign-on.md"
UI = "https://10.0.0.2:8501"
REDIRECT = "https://consul.example.com:8501/ui/oidc/callback"
CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \\
    -subj /CN=web -addext subjectAltName=IP:10.0.0.2 -keyout web-key.pem -out web.pem"""


def browse(c, method, path, body=None, token=""):
    """Send a request as a browser does, which trusts only the company's certificate."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(UI + path, data, {"X-Consul-Token": token}, method=method)
    return fetch(request, ssl.create_default_context(cafile=c.folder / "web.pem"))


def log_in(c, user):
    both = {"AuthMethod": "company", "ClientNonce": "0123456789abcdef" * 2}
    status, text = browse(c, "POST", "/v1/acl/oidc/auth-url", {**both, "RedirectURI": REDIRECT})
    assert status == 200, text
    back = query_of(sign_in(json.loads(text)["AuthURL"], user))
    body = {**both, "State": back["state"], "Code": back["code"]}
    return browse(c, "POST", "/v1/acl/oidc/callback", body)


def enrolls(c):
    """a server and a client enroll"""
    c.power_on(*c.names)
    said = c.type('ssh root@s1 "cd $PWD; proconsul enroll create -consul-version=1.22"')
    c.type("ssh root@ui1 " + re.findall(r"(?m)^ +(\S+ enroll join .*)", said)[1])
    c.type(section("start/cluster.md", "Your own machine")[0].split("\n", 1)[1])
    c.until("proconsul kv put payments/limit 10", "Success! ...")
    c.type(CERTIFICATE)


def opens(c):
    """a browser without a certificate gets the page, but no keys"""
    c.read(PAGE, "Open the UI to browsers")
    soon(lambda: browse(c, "GET", "/ui/")[0], 200)
    soon(lambda: browse(c, "GET", "/v1/kv/payments/limit")[0], 403)
    c.until("ssh root@ui1 proconsul status >/dev/null; echo $?", "0")


def binds(c):
    """a member of the group may write its folder under her name, and others cannot log in"""
    # The provider has no certificate, so it must be on the server's loopback.
    with open(f"/proc/{(c.folder / 's1.pid').read_text()}/ns/net") as namespace:
        enter(namespace)
    with OidcProvider([REDIRECT]) as provider:
        [create] = section(PAGE, "Create the auth method")
        create = create.replace("https://sso.example.com", provider.url)
        c.type(create.replace("SECRET", CLIENT_SECRET))
        c.read(PAGE, "Give a group its folder")
        contains(browse(c, "GET", "/v1/internal/ui/oidc-auth-methods")[1], "Example Inc.")
        same(log_in(c, "eve")[0], 403)
        token = json.loads(log_in(c, "alice")[1])
    secret = token["SecretID"]
    same(browse(c, "PUT", "/v1/kv/payments/limit", 20, secret)[0], 200)
    same(browse(c, "PUT", "/v1/kv/search/limit", 20, secret)[0], 403)
    contains(browse(c, "GET", "/v1/kv/payments/limit?history", token=secret)[1], "Alice@example")
    contains(c.type(*section(PAGE, "Log in")), "Alice@example.com")
    c.type("proconsul acl token delete -id " + token["AccessorID"])
    soon(lambda: browse(c, "GET", "/v1/kv/payments/limit", token=secret)[0], 403)


def is_complete(c):
    """every block of the page has run, and `help` shows the page"""
    blocks = [script for script, _ in BLOCK.findall(Path(ROOT, "docs", PAGE).read_text())]
    same([one for one in blocks if one not in c.typed], section(PAGE, "Create the auth method"))
    contains(c.type("proconsul help single-sign-on"), "Give a group its folder")


def main():
    tool("oidc-provider")
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="sso-manual-") as folder:
        if not network.is_private():
            tap.skip("the commands of the page", network.can_unshare())
            return
        cluster = ManualCluster(folder, ("s1", "ui1"))
        try:
            run_steps(tap, (enrolls, opens, binds, is_complete), cluster)
        finally:
            cluster.end(tap)


if __name__ == "__main__":
    main()
