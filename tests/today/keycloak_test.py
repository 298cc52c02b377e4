#!/usr/bin/env python3
"""A user of Keycloak logs in through the auth method oidc."""

import contextlib
import json
import os
import shutil
import subprocess
import urllib.request
from pathlib import Path

from harness import acls, network
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.oidc_provider import (
    CLIENT_ID,
    CLIENT_SECRET,
    PUBLIC_CLIENT_ID,
    REDIRECT,
    callback_body,
    oidc_login,
    oidc_method,
    post,
)
from harness.settling import settle
from harness.setups import need_namespaces, tool_or_skip
from harness.waits import wait_for

ISSUER = "http://127.0.0.1:8080/realms/company"


def client(name, is_in_id_token, **fields):
    groups = {"claim.name": "groups", "full.path": "false", "userinfo.token.claim": "true"}
    mapper = {"name": "groups", "protocol": "openid-connect"}
    mapper["protocolMapper"] = "oidc-group-membership-mapper"
    mapper["config"] = {**groups, "id.token.claim": json.dumps(is_in_id_token)}
    fields |= {"redirectUris": [REDIRECT], "protocolMappers": [mapper]}
    return {"clientId": name, "attributes": {"pkce.code.challenge.method": "S256"}, **fields}


def user(name, groups):
    person = {"firstName": name, "lastName": "Adams", "email": name + "@example.com"}
    person["credentials"] = [{"type": "password", "value": "any"}]
    return {"username": name, "enabled": True, "groups": groups, **person}


REALM = {
    "realm": "company",
    "enabled": True,
    "groups": [{"name": "payments"}],
    "users": [user("alice", ["payments"]), user("eve", [])],
    "clients": [
        client(CLIENT_ID, True, secret=CLIENT_SECRET),
        client(PUBLIC_CLIENT_ID, False, publicClient=True),
    ],
}


@contextlib.contextmanager
def keycloak(folder):
    """Runs a copy, since Keycloak writes into its own folder."""
    home = shutil.copytree(KEYCLOAK, folder / "keycloak")
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/company-realm.json").write_text(json.dumps(REALM))
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def is_ready():
        assert process.poll() is None, (home / "log").read_text()
        with contextlib.suppress(OSError):
            return direct.open(ISSUER, timeout=60).status == 200
        return False

    with (home / "log").open("w") as log:
        process = subprocess.Popen(
            [home / "bin/kc.sh", "start-dev", "--import-realm", "--http-host=127.0.0.1"],
            env={**os.environ, "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"},
            stdout=log,
            stderr=log,
        )
    try:
        wait_for("Keycloak", is_ready, 400)
        yield
    finally:
        process.kill()
        process.wait()


def logs_in(f):
    """a client with a secret and a public one work, with groups from the ID token or UserInfo"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    settle(server, token=acls.MASTER)
    both = {"OIDCDiscoveryURL": ISSUER, "AllowedRedirectURIs": [REDIRECT]}
    both["ListClaimMappings"] = {"groups": "groups"}
    with keycloak(Path(f.folder)):
        oidc_method(server, {**both, "OIDCClientID": CLIENT_ID, "OIDCClientSecret": CLIENT_SECRET})
        oidc_method(server, {**both, "OIDCClientID": PUBLIC_CLIENT_ID}, "public")
        for method in "sso", "public":
            same(oidc_login(server, method)["ServiceIdentities"], [{"ServiceName": "payments"}])
            body = callback_body(server, method, "eve")
            same(post(server, "callback", body).status, 403)
            contains(post(server, "callback", body).body.decode(), "invalid_grant")
            body = {**callback_body(server, method), "ClientNonce": "x" * 32}
            contains(post(server, "callback", body).body.decode(), "invalid_grant")


if __name__ == "__main__":
    need_namespaces()
    KEYCLOAK = tool_or_skip("keycloak")
    network.private()
    run_cases(logs_in)
