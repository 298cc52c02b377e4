"""A stand-in for Google's metadata server, token service and Compute Engine API.

It follows Google's manuals: it verifies the JWT, obeys `filter` and `fields`, and pages.
"""

import base64
import json
import re
import subprocess
import time
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

PROJECT = "example.com:shop"
EMAIL = "consul@shop.example"
USER = {"client_id": "gcloud", "client_secret": "s3cret&more", "refresh_token": "1//refresh+me"}
SCOPE = "https://www.googleapis.com/auth/compute.readonly"
ZONES = [f"region{n}-{letter}" for n in range(15) for letter in "abc"]


def instance(address, zone=ZONES[0], tags=("consul",), labels=None, status="RUNNING"):
    return {
        "zone": zone,
        "status": status,
        "tags": {"items": list(tags)} if tags else {},
        "labels": labels or {},
        "networkInterfaces": [{"networkIP": address}, {"networkIP": "192.0.2.1"}],
    }


def error(status, reason, message):
    fields = {"code": status, "message": message, "errors": [{"reason": reason}]}
    return status, json.dumps({"error": fields})


def decoded(part):
    assert re.fullmatch(r"[\w-]+", part), "not base64url without padding"
    return base64.urlsafe_b64decode(part + "==")


def paths_of(fields):
    """Turns `a,b(c,d/e)` into [a], [b, c] and [b, d, e]."""
    paths, outer = [], []
    for name, mark in re.findall(r"([^,()]*)([,()]|$)", fields):
        if mark == "(":
            outer.append(name)
        elif name:
            paths.append("/".join([*outer, name]).split("/"))
        if mark == ")":
            outer.pop()
    return paths


def selected(value, paths):
    if [] in paths:
        return value
    if isinstance(value, list):
        return [selected(item, paths) for item in value]
    below = {key: [p[1:] for p in paths if p[0] in (key, "*")] for key in value}
    return {key: selected(value[key], below[key]) for key in value if below[key]}


def matches(item, expression):
    """Knows the two forms of the manual: `FIELD eq RE2`, and `(FIELD = "TEXT")`, repeated."""
    if found := re.fullmatch(r"(\w+) eq (.*)", expression):
        return re.fullmatch(found[2], item[found[1]])
    term = r'\((?:(labels)\.)?([\w-]+) = "([\w-]*)"\) ?'
    assert re.fullmatch(f"({term})*", expression), f"invalid filter {expression}"
    return all(
        (item[parent] if parent else item).get(key) == value
        for parent, key, value in re.findall(term, expression)
    )


class Google:
    """The handler of a cloud.Server, whose URL the test puts into `url`."""

    def __init__(self, folder=None, instances=(), page_size=500):
        self.folder, self.instances, self.page_size = folder, list(instances), page_size
        self.url, self.tokens, self.unreachable = "", [], []
        self.faults = []  # replies that the API gives first

    def __call__(self, request):
        url = urlsplit(request.path)
        if url.path == "/token":
            assert request.method == "POST"
            return self.grant(dict(parse_qsl(request.body.decode())))
        if url.path.startswith("/computeMetadata/v1/"):
            return self.metadata(request, url.path.removeprefix("/computeMetadata/v1/"))
        if self.faults:
            return self.faults.pop(0)
        if request.headers.get("Authorization") not in [f"Bearer {t}" for t in self.tokens]:
            return error(401, "authError", "Invalid Credentials")
        path = url.path.removeprefix("/compute/v1/projects/example.com%3Ashop/")
        if path == url.path:
            return error(404, "notFound", "The resource was not found")
        query = dict(parse_qsl(url.query))
        return 200, json.dumps(selected(self.compute(path, query), paths_of(query["fields"])))

    def token(self):
        self.tokens.append(f"ya29.access-{len(self.tokens)}")
        return 200, json.dumps({"access_token": self.tokens[-1], "expires_in": 3599})

    def metadata(self, request, path):
        if request.headers.get("Metadata-Flavor") != "Google":
            return 403, "Missing Metadata-Flavor:Google header."
        if path == "instance/service-accounts/default/token":
            return self.token()
        return (200, PROJECT) if path == "project/project-id" else (404, "Not Found")

    def grant(self, form):
        if form == {"grant_type": "refresh_token", **USER} or (
            form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
            and self.is_valid(form["assertion"])
        ):
            return self.token()
        return 400, json.dumps({"error": "invalid_grant", "error_description": f"Bad: {form}"})

    def is_valid(self, jwt):
        signed, _, signature = jwt.rpartition(".")
        header, claims = (json.loads(decoded(part)) for part in signed.split("."))
        Path(self.folder, "signature").write_bytes(decoded(signature))
        verify = "openssl dgst -sha256 -prverify key.pem -signature signature".split()
        done = subprocess.run(verify, input=signed.encode(), cwd=self.folder, capture_output=True)
        return (
            done.returncode == 0
            and header == {"alg": "RS256", "typ": "JWT"}
            and (claims["iss"], claims["scope"]) == (EMAIL, SCOPE)
            and claims["aud"] == self.url + "/token"
            and claims["iat"] <= time.time() < claims["exp"] <= claims["iat"] + 3600
        )

    def compute(self, path, query):
        if path == "zones":
            items = [{"name": zone} for zone in ZONES]
        elif path == "aggregated/instances":
            items = self.instances
        else:
            zone = re.fullmatch("zones/(.*)/instances", path)[1]
            items = [item for item in self.instances if item["zone"] == zone]
        items = [item for item in items if matches(item, query["filter"])]
        start = int(query.get("pageToken", "a+/=0").removeprefix("a+/="))
        end = start + self.page_size
        page = {"nextPageToken": f"a+/={end}"} if end < len(items) else {}
        if path != "aggregated/instances":
            return {**page, "items": items[start:end]} if items else page
        scopes = {f"zones/{zone}": {"warning": {"code": "NO_RESULTS_ON_PAGE"}} for zone in ZONES}
        for item in items[start:end]:
            scopes["zones/" + item["zone"]].setdefault("instances", []).append(item)
        return {**page, "items": scopes, "unreachables": self.unreachable}
