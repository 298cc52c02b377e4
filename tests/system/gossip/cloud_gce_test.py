#!/usr/bin/env python3
"""provider=gce against a stand-in: credentials, pages, zones, and faulty replies."""

import json
import subprocess
import tempfile
from pathlib import Path

from harness import cloud, network
from harness.cloud import finds
from harness.cloud_gce import EMAIL, PROJECT, USER, ZONES, Google, error, instance
from harness.tap import Tap

ONE = ["10.0.0.1"]
THROTTLED = error(403, "rateLimitExceeded", "Rate Limit Exceeded")


def find(server, keys="tag_value=consul", **variables):
    server.requests.clear()
    line = f"provider=gce endpoint={server.url} {keys}"
    return cloud.find(line, **{"GCE_METADATA_HOST": server.host, **variables})


def fails(result, *words):
    assert all(word in result.error for word in words) and not result.addresses, result
    for secret in ("ya29.", "eyJ", "s3cret", "refresh+me", "PRIVATE"):
        assert secret not in result.error, result


def paths(server):
    return [request.path.partition("?")[0].split("shop/")[-1] for request in server.requests]


def credentials(google, name, **members):
    path = Path(google.folder, name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"token_uri": google.url + "/token", **members}))
    return path


def account(google, name="account.json", email=EMAIL):
    key = Path(google.folder, "key.pem").read_text()
    return credentials(google, name, type="service_account", client_email=email, private_key=key)


def identity_of_the_machine(server, google):
    finds(ONE, find(server))
    assert paths(server) == [
        "/computeMetadata/v1/project/project-id",
        "/computeMetadata/v1/instance/service-accounts/default/token",
        "aggregated/instances",
    ], paths(server)


def no_identity(server, google):
    with cloud.Server(lambda _: (404, "Not Found")) as bare:
        fails(find(server, GCE_METADATA_HOST=bare.host), "404", "set project_name")
        keys = f"tag_value=consul project_name={PROJECT}"
        fails(find(server, keys, GCE_METADATA_HOST=bare.host), "attach a service account")
    with cloud.Server(lambda _: (200, '{"access_token": "a\\r\\nb"}')) as odd:
        fails(find(server, keys, GCE_METADATA_HOST=odd.host), "not allowed in an HTTP header")


def order_of_files(server, google):
    """Each source is used in place of a worse one that would fail."""
    gcloud = ".config/gcloud/application_default_credentials.json"
    keys = f"tag_value=consul project_name={PROJECT}"
    place = {"HOME": google.folder, "GCE_METADATA_HOST": cloud.CLOSED}
    credentials(google, gcloud, type="authorized_user", **USER)
    finds(ONE, find(server, keys, **place))
    other = credentials(google, gcloud, type="external_account")
    fails(find(server, keys, **place), "external_account", gcloud)
    fails(find(server, keys, GOOGLE_APPLICATION_CREDENTIALS=other), "external_account")
    finds(ONE, find(server, keys, GOOGLE_APPLICATION_CREDENTIALS=account(google), **place))
    keys += f" credentials_file={account(google)}"
    finds(ONE, find(server, keys, GOOGLE_APPLICATION_CREDENTIALS=other, **place))
    assert paths(server) == ["/token", "aggregated/instances"], paths(server)


def unusable_file_of_gcloud(server, google):
    gcloud = "home/.config/gcloud/application_default_credentials.json"
    path = credentials(google, gcloud, type="external_account")
    for words in "external_account", "not a regular file":
        result = find(server, HOME=Path(google.folder, "home"))
        finds(ONE, result)
        assert words in result.warnings, result.warnings
        assert "uses the machine's service account" in result.warnings, result.warnings
        if path.is_file():
            path.unlink()
            path.mkdir()  # which even root cannot read


def configuration_of_openssl(server, google):
    """With this file, OpenSSL could sign nothing."""
    path = Path(google.folder, "openssl.cnf")
    path.write_text("openssl_conf=a\n[a]\nproviders=b\n[b]\nnull=c\n[c]\nactivate=1\n")
    keys = f"tag_value=consul credentials_file={account(google)}"
    finds(ONE, find(server, keys, OPENSSL_CONF=path))


def refused_files(server, google):
    user = credentials(google, "user.json", type="authorized_user", **{**USER, "client_id": "x"})
    for path in (account(google, email="other@shop.example"), user):
        fails(find(server, f"tag_value=consul credentials_file={path}"), "revoked", "says: Bad")
    fails(find(server, "tag_value=consul credentials_file=/nonexistent"), "cannot read")


def tags_labels_and_pages(server, google):
    google.page_size = 2
    google.instances += [
        instance("10.0.0.2", ZONES[-1], labels={"role": "server"}),
        instance("10.0.0.3", tags=(), labels={"role": "server"}),
        instance("10.0.0.4", labels={"role": "server"}, status="TERMINATED"),
        instance("10.0.0.5", tags=("web", "consul-old")),
        instance("10.0.0.6", ZONES[1], tags=("web", "consul")),
    ]
    finds(["10.0.0.1", "10.0.0.2", "10.0.0.6"], find(server))
    assert paths(server).count("aggregated/instances") == 3, paths(server)
    label = "label_key=role label_value=server"
    finds(["10.0.0.2", "10.0.0.3"], find(server, label))
    assert paths(server).count("aggregated/instances") == 1, paths(server)
    finds(["10.0.0.2"], find(server, label + " tag_value=consul"))


def zones(server, google):
    google.page_size = 2
    google.instances = [instance(f"10.0.0.{n}", "region1-a") for n in (1, 2, 3)]
    google.instances += [instance("10.0.1.1", "region10-b"), instance("10.0.2.1", "region2-a")]
    few = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
    finds(few, find(server, "tag_value=consul zone_pattern=region1-.*"))
    assert sorted(paths(server)[2:]) == [
        *["zones"] * 2,
        *[f"zones/region1-{letter}/instances" for letter in "aabc"],
    ], paths(server)
    google.page_size = 500
    finds([*few, "10.0.1.1"], find(server, "tag_value=consul zone_pattern=region1.*"))
    assert paths(server)[2:] == ["zones", "aggregated/instances"], paths(server)
    fails(find(server, "tag_value=consul zone_pattern=region1"), "no zone matches")


def empty_and_unreachable(server, google):
    finds([], find(server, "tag_value=none"))
    finds([], find(server, "tag_value=consul zone_pattern=region5-a"))
    google.unreachable = ["zones/region7-a"]
    finds(ONE, find(server))
    fails(find(server, "tag_value=none"), "could not reach zones/region7-a")


def expired_token(server, google):
    google.faults = [error(401, "authError", "Invalid Credentials")]
    finds(ONE, find(server))
    assert server.requests[-1].headers["Authorization"] == "Bearer " + google.tokens[1]
    google.faults = [error(401, "authError", "Invalid: ya29.access-2 ya29.access-3")] * 3
    fails(find(server), "401", "rejected even after it was renewed")
    assert len(google.faults) == 1


def throttled(server, google):
    google.faults = [THROTTLED]
    finds(ONE, find(server))
    google.faults = [(*THROTTLED, {"Retry-After": 600})]
    result = find(server)
    fails(result, "quota")
    assert result.is_throttled


def refused(server, google):
    for fault, cause in (
        (error(403, "forbidden", "Required permission"), "compute.instances.list"),
        (error(403, "", "Request had insufficient authentication scopes."), "scope compute-ro"),
        (error(403, "accessNotConfigured", "Not used before"), "enable the Compute Engine API"),
        ((400, "<html>"), "check project_name, zone_pattern"),
    ):
        google.faults = [fault]
        result = find(server)
        fails(result, cause)
        assert not result.is_throttled
    fails(find(server, "tag_value=consul project_name=other"), "404", "check project_name")


def cut_and_oversized(server, google):
    google.faults = [cloud.CUT]
    finds(ONE, find(server))
    google.faults = [(200, '{"items": {"zones/a": ')]
    fails(find(server), "cannot parse the response from Compute Engine as a JSON")
    google.faults = [cloud.OVERSIZED]
    fails(find(server), "larger than the limit")


def run(case, folder):
    google = Google(folder, [instance(ONE[0])])
    with cloud.Server(google) as server:
        google.url = server.url
        case(server, google)


if __name__ == "__main__":
    network.private()
    if network.is_private():
        network.family_set()
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        make_key = "openssl genrsa -out key.pem 1024".split()  # small, to be quick
        subprocess.run(make_key, cwd=folder, check=True, capture_output=True)
        for case in (
            identity_of_the_machine,
            no_identity,
            order_of_files,
            unusable_file_of_gcloud,
            configuration_of_openssl,
            refused_files,
            tags_labels_and_pages,
            zones,
            empty_and_unreachable,
            expired_token,
            throttled,
            refused,
            cut_and_oversized,
        ):
            tap.test(case.__name__.replace("_", " "), run, case, folder)
