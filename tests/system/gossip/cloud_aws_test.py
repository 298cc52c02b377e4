#!/usr/bin/env python3
"""The provider aws against a stand-in for EC2, STS and the metadata of instances and containers.

tests/system/gossip/cloud_aws_moto_test.py has the signatures checked.
"""

import json
import tempfile
from pathlib import Path
from urllib.parse import parse_qsl

from harness import cloud, network
from harness.tap import Tap

REGION = "region=eu-west-1"
KEYS = f"{REGION} access_key_id=LINE secret_access_key=hush-line"
ROLES = "/latest/meta-data/iam/security-credentials/"
IDENTITY = "/latest/dynamic/instance-identity/document"
TOKEN = "/latest/api/token"
MACHINE = "the instance's role"


def page(*addresses, token=""):
    items = "".join(f"<item><privateIpAddress>{a}</privateIpAddress></item>" for a in addresses)
    found = f"<reservationSet><item><instancesSet>{items}</instancesSet></item></reservationSet>"
    root = "DescribeInstancesResponse"
    return 200, f"<{root}>{found}<nextToken>{token}</nextToken></{root}>"


def error(status, code, message="no"):
    what = f"<Error><Code>{code}</Code><Message>{message}</Message></Error>"
    return status, f"<Response><Errors>{what}</Errors></Response>"


def role(name):
    key = {"AccessKeyId": name, "SecretAccessKey": f"hush-{name}", "Token": f"hush-token-{name}"}
    return 200, json.dumps(key)


def assumed(name):
    text = f"<AccessKeyId>{name}</AccessKeyId><SecretAccessKey>hush-{name}</SecretAccessKey>"
    text = f"<Credentials>{text}<SessionToken>hush-token-{name}</SessionToken></Credentials>"
    for tag in "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse":
        text = f"<{tag}>{text}</{tag}>"
    return 200, text


USUAL = {
    "/ec2/": [page("10.0.0.1")],
    "/sts/": [assumed("WEB")],
    "/container": [role("CONTAINER")],
    "/ecs/task": [(200, '{"TaskARN": "arn:aws-cn:ecs:cn-north-1:1:task/a/b"}')],
    TOKEN: [(200, "hush-metadata")],
    IDENTITY: [(200, '{"region": "ap-south-2"}')],
    ROLES: [(200, "a+role\n")],
    f"{ROLES}a+role": [role("INSTANCE")],
}


class Amazon:
    """Gives the replies for each path in their order, and the last one from then on."""

    def __init__(self):
        self.replies = {}
        self.server = cloud.Server(self.answer)
        self.url = self.server.url

    def answer(self, request):
        replies = self.replies[request.path]
        return replies.pop(0) if len(replies) > 1 else replies[0]

    def find(self, keys, replies=None, **variables):
        self.replies = {path: list(each) for path, each in (USUAL | (replies or {})).items()}
        self.server.requests.clear()
        bases = {
            "AWS_ENDPOINT_URL_STS": f"{self.url}/sts",
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url,
        }
        line = f'provider=aws tag_key="a b" tag_value="c&d=e" {keys}'
        line += f" endpoint={self.url}/ec2 container_endpoint={self.url}"
        result = cloud.find(line, **bases | variables)
        assert "hush" not in result.error + result.warnings, result
        return result

    def finds(self, addresses, *arguments, **variables):
        result = self.find(*arguments, **variables)
        assert (result.addresses, result.error or "") == (addresses, ""), result
        assert not result.warnings, result.warnings

    def passes_over(self, words, source, **variables):
        """The look-up succeeds, and says what it has passed over and what it uses instead."""
        result = self.find(REGION, **variables)
        assert result.addresses == ["10.0.0.1"], result
        assert words in result.warnings, result.warnings
        assert result.warnings.endswith("uses the credentials from " + source), result.warnings

    def fails(self, words, *arguments, **variables):
        result = self.find(*arguments, **variables)
        assert words in (result.error or "") and not result.addresses, f"{words}: {result}"
        return result

    def asked(self, path):
        return [request for request in self.server.requests if request.path == path]

    def forms(self, path):
        return [dict(parse_qsl(request.body.decode())) for request in self.asked(path)]

    def signed_by(self, name, region="eu-west-1", is_temporary=True):
        headers = self.asked("/ec2/")[-1].headers
        said = headers["Authorization"]
        assert f"Credential={name}/" in said and f"/{region}/ec2/aws4_request" in said, said
        signed = "content-type;host;x-amz-date" + ";x-amz-security-token" * is_temporary
        assert f"SignedHeaders={signed}," in said, said
        assert headers.get("X-Amz-Security-Token") == (
            f"hush-token-{name}" if is_temporary else None
        )


def file(name, text):
    path = Path(FOLDER, name)
    path.write_bytes(text.encode())
    return str(path)


def sources(amazon):
    """Each source is taken away after it has won."""
    profile = "\ufeff# mine\r\n[default]\r\naws_access_key_id = FILE\r\n"
    profile += "aws_secret_access_key = hush-FILE\r\naws_session_token = hush-token-FILE ; old\r\n"
    order = {
        "VARIABLE": {
            "AWS_ACCESS_KEY_ID": "VARIABLE",
            "AWS_SECRET_ACCESS_KEY": "hush-VARIABLE",
            "AWS_SESSION_TOKEN": "hush-token-VARIABLE",
        },
        "WEB": {"AWS_WEB_IDENTITY_TOKEN_FILE": file("jwt", "hush.jwt\n"), "AWS_ROLE_ARN": "a:b/c"},
        "FILE": {"AWS_SHARED_CREDENTIALS_FILE": file("credentials", profile)},
        "CONTAINER": {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/container"},
        "INSTANCE": {},
    }
    variables = {name: value for source in order.values() for name, value in source.items()}
    amazon.finds(["10.0.0.1"], KEYS, **variables)
    amazon.signed_by("LINE", is_temporary=False)
    for name, source in order.items():
        amazon.finds(["10.0.0.1"], REGION, **variables)
        amazon.signed_by(name)
        assert bool(amazon.asked(TOKEN)) == (name == "INSTANCE")
        for form in amazon.forms("/sts/"):
            assert (name, form["WebIdentityToken"], form["RoleArn"]) == ("WEB", "hush.jwt", "a:b/c")
        variables = {key: value for key, value in variables.items() if key not in source}


def bad_keys(amazon):
    amazon.fails("a line break", REGION, AWS_ACCESS_KEY_ID="A", AWS_SECRET_ACCESS_KEY="hush-a\n")
    web = {"AWS_WEB_IDENTITY_TOKEN_FILE": file("jwt", "hush.jwt")}
    what = "<Code>InvalidIdentityToken</Code><Message>not hush.jwt</Message>"
    refusal = {"/sts/": [(400, f"<ErrorResponse><Error>{what}</Error></ErrorResponse>")]}
    amazon.fails("no OpenID Connect provider", REGION, refusal, AWS_ROLE_ARN="a", **web)


def profiles(amazon):
    config = "[default]\nregion=x\n[profile a]\nrole_arn=x\n[profile b]\nsso_session=x\n"
    config += "[profile c]\ncredential_process=x\n[profile d]\ncredential_process=x\n"
    keys = "".join(f"[{n}]\naws_access_key_id=D\naws_secret_access_key=hush-D\n" for n in "ad")
    files = {
        "AWS_CONFIG_FILE": file("config", config),
        "AWS_SHARED_CREDENTIALS_FILE": file("credentials", keys),
    }
    amazon.passes_over("a uses role_arn", "the profile a", AWS_PROFILE="a", **files)
    amazon.signed_by("D", is_temporary=False)
    for name, words in [
        ("b", " uses sso_session"),
        ("c", " uses credential_process"),
        ("e", ", which AWS_PROFILE selects, is not in"),
        ("default", ", which AWS_PROFILE selects, has no key"),
    ]:
        amazon.passes_over(f"profile {name}{words}", MACHINE, AWS_PROFILE=name, **files)
        amazon.signed_by("INSTANCE")
    other = file("other", "[default]\nrole_arn=x\n")
    amazon.passes_over("default uses role_arn", MACHINE, AWS_CONFIG_FILE=other)
    amazon.finds(["10.0.0.1"], REGION, AWS_PROFILE="d", **files)
    amazon.signed_by("D", is_temporary=False)
    amazon.finds(["10.0.0.1"], REGION, **files)
    amazon.signed_by("INSTANCE")


def incomplete(amazon):
    Path(FOLDER, "home/.aws/config").mkdir(parents=True)  # which even root cannot read
    half = "[default]\naws_secret_access_key=hush-half\n"
    broken = "[default]\naws_access_key_id=D\naws_secret_access_key=hush-D\nhush\n"
    for words, variables in [
        ("home/.aws/config: it is not a regular file", {"HOME": f"{FOLDER}/home"}),
        ("cannot read /nonexistent", {"AWS_SHARED_CREDENTIALS_FILE": "/nonexistent"}),
        ("profile default, which AWS_PROFILE selects, is not in", {"AWS_PROFILE": "default"}),
        ("default are missing the access key ID", {"AWS_CONFIG_FILE": file("half", half)}),
        ("NAME = VALUE", {"AWS_CONFIG_FILE": file("broken", broken)}),
        ("environment are missing the secret access key", {"AWS_ACCESS_KEY_ID": "A"}),
        ("AWS_ROLE_ARN must be set", {"AWS_WEB_IDENTITY_TOKEN_FILE": file("jwt", "hush.jwt")}),
        ("cannot read /none", {"AWS_WEB_IDENTITY_TOKEN_FILE": "/none", "AWS_ROLE_ARN": "a"}),
    ]:
        amazon.passes_over(words, MACHINE, **variables)
        amazon.signed_by("INSTANCE")
    amazon.fails("profile e, which AWS_PROFILE", REGION, {ROLES: [(404, "")]}, AWS_PROFILE="e")


def container(amazon):
    variables = {
        "ECS_CONTAINER_METADATA_URI_V4": f"{amazon.url}/ecs",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{amazon.url}/container",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN": "hush-variable",
    }
    amazon.fails("endpoint returned HTTP status 403", "", {"/container": [(403, "")]}, **variables)
    assert amazon.asked("/container")[0].headers["Authorization"] == "hush-variable"
    variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = file("token", "hush-file\n")
    amazon.finds(["10.0.0.1"], "", **variables)
    amazon.signed_by("CONTAINER", "cn-north-1")
    assert amazon.asked("/container")[0].headers["Authorization"] == "hush-file"


def instance(amazon):
    for replies, token in [
        ([(503, ""), *USUAL[TOKEN]], "hush-metadata"),
        ([(404, "")], None),
        ([cloud.CUT], None),
    ]:
        amazon.finds(["10.0.0.1"], "", {TOKEN: replies}, AWS_REGION="us-east-1")
        amazon.signed_by("INSTANCE", "ap-south-2")
        assert [request.method for request in amazon.asked(TOKEN)] == ["PUT"] * len(replies)
        for request in amazon.asked(IDENTITY) + amazon.asked(ROLES):
            assert request.headers.get("X-Aws-Ec2-Metadata-Token") == token


def bad_instance(amazon):
    amazon.fails("HopLimit", "", {TOKEN: [cloud.CUT], IDENTITY: [(401, "")]})
    amazon.fails("no session token (HTTP status 400)", "", {TOKEN: [(400, "")]})
    amazon.fails("no instance profile", "", {ROLES: [(404, "")]})
    untrusted = {f"{ROLES}a+role": [(200, '{"Code": "AssumeRoleUnauthorizedAccess"}')]}
    amazon.fails("its trust policy", "", untrusted)
    amazon.fails("not a valid AWS region name", "", {IDENTITY: [(200, '{"region": "a.test/"}')]})
    amazon.fails("AWS_EC2_METADATA_DISABLED", REGION, AWS_EC2_METADATA_DISABLED="true")
    assert not amazon.server.requests


def pages(amazon):
    amazon.finds([], KEYS, {"/ec2/": [page()]})
    replies = [page("10.0.0.1", "10.0.0.2", token="a+/="), page(token="b"), page("10.0.0.3")]
    amazon.finds(["10.0.0.1", "10.0.0.2", "10.0.0.3"], KEYS, {"/ec2/": replies})
    first = {
        "Action": "DescribeInstances",
        "Version": "2016-11-15",
        "MaxResults": "1000",
        "Filter.1.Name": "tag:a b",
        "Filter.1.Value.1": "c&d=e",
        "Filter.2.Name": "instance-state-name",
        "Filter.2.Value.1": "running",
    }
    forms = amazon.forms("/ec2/")
    assert forms == [first, first | {"NextToken": "a+/="}, first | {"NextToken": "b"}], forms


def renewal(amazon):
    expired = error(400, "RequestExpired")
    replies = {
        "/ec2/": [page("10.0.0.1", token="a"), expired, page("10.0.0.2")],
        f"{ROLES}a+role": [role("OLD"), role("NEW")],
    }
    amazon.finds(["10.0.0.1", "10.0.0.2"], REGION, replies)
    amazon.signed_by("NEW")
    assert [form.get("NextToken") for form in amazon.forms("/ec2/")] == [None, "a", "a"]
    for keys, count in (REGION, 2), (KEYS, 1):
        amazon.fails("clock is wrong", keys, {"/ec2/": [expired]})
        assert len(amazon.asked("/ec2/")) == count


def throttled(amazon):
    limit = error(503, "RequestLimitExceeded")
    amazon.finds(["10.0.0.1"], KEYS, {"/ec2/": [limit, page("10.0.0.1")]})
    assert amazon.fails("too many requests", KEYS, {"/ec2/": [limit]}).is_throttled


def refused(amazon):
    for words, reply in [
        ("allow ec2:DescribeInstances", error(403, "UnauthorizedOperation", "long " * 200)),
        ("AuthFailure (not ", error(401, "AuthFailure", "not hush-token-INSTANCE")),
        ("Novel (no) for the credentials from the instance's role", error(400, "Novel")),
        ("is not the expected DescribeInstancesResponse", (200, "<html/>")),
        ("(HTTP status 403): the XML is malformed", (403, "Forbidden")),
    ]:
        result = amazon.fails(words, REGION, {"/ec2/": [page("10.0.0.1", token="a"), reply]})
        assert not result.is_throttled


def damaged(amazon):
    amazon.finds(["10.0.0.1"], KEYS, {"/ec2/": [cloud.CUT, page("10.0.0.1")]})
    amazon.fails("the XML is malformed", KEYS, {"/ec2/": [(200, page("10.0.0.1")[1][:-9])]})
    amazon.fails("larger than the limit", KEYS, {"/ec2/": [cloud.OVERSIZED]})


CASES = {
    "the sources of credentials count in their order": sources,
    "keys that cannot work are explained": bad_keys,
    "a profile that needs what is not built is passed over by name": profiles,
    "sources that are incomplete or unreadable are passed over": incomplete,
    "a container has its own region and token": container,
    "an instance is asked with a token, or else without": instance,
    "failures of the metadata name their causes": bad_instance,
    "all pages are read, also empty ones": pages,
    "fetched credentials are renewed once, also between pages": renewal,
    "throttling is waited out, and reported if it lasts": throttled,
    "a refusal names its cause and no secret, and voids earlier pages": refused,
    "cut and oversized replies give no addresses": damaged,
}

if __name__ == "__main__":
    network.private()
    network.Loopback()
    with Tap() as tap, tempfile.TemporaryDirectory() as FOLDER:
        amazon = Amazon()
        for title, case in CASES.items():
            tap.test(title, case, amazon)
