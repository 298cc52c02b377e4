#!/usr/bin/env python3
"""docs/reference/openapi.json is valid, and describes what an agent takes and answers.

The file allows unknown fields, since later releases add some. Here its objects are closed, so that
a field which it lacks is a failure.
"""

import copy
import importlib
import json
import os
import re
import tempfile

from route_tour import PopulatedAgent, read, routes, tour

from harness import network, use_library
from harness.comparisons import same
from harness.programs import tool
from harness.tap import Tap

JSON = "application/json"
KEY, TXN, MATCH = "/v1/kv/{key}", "/v1/txn", "/v1/connect/intentions/match"
HEALTH = "/v1/agent/health/service/id/{service_id}"
GET_KEY = {"KV": {"Verb": "get", "Key": "app/color"}}
GET_SERVICE = {"Service": {"Verb": "get", "Node": "far", "Service": {"ID": "old"}}}
GET_CHECK = {"Check": {"Verb": "get", "Check": {"Node": "n1", "CheckID": "serfHealth"}}}
# Other answers than those to the examples: the path in the file, the request, and the status.
VARIANTS = [
    (KEY, "GET /v1/kv/app%2Fcolor", None, 200),
    (KEY, "GET /v1/kv/app/?recurse=true", None, 200),
    (KEY, "GET /v1/kv/app/?keys=true", None, 200),
    (KEY, "GET /v1/kv/app/color?history=true", None, 200),
    (KEY, "PUT /v1/kv/empty", None, 200),
    (KEY, "GET /v1/kv/empty", None, 200),
    (KEY, "GET /v1/kv/absent", None, 404),
    (TXN, "PUT /v1/txn", [GET_KEY, GET_SERVICE, GET_CHECK], 200),
    (TXN, "PUT /v1/txn", [{"KV": {"Verb": "get", "Key": "absent"}}], 409),
    (HEALTH, "GET /v1/agent/health/service/id/web", None, 200),
    (HEALTH, "GET /v1/agent/health/service/id/absent", None, 404),
    (HEALTH, "GET /v1/agent/health/service/id/absent?format=text", None, 404),
    ("/v1/acl/token/self", "GET /v1/acl/token/self?expanded=true", None, 200),
    ("/v1/agent/reload", "PUT /v1/agent/reload?report=true", None, 200),
    ("/v1/catalog/node/{node}", "GET /v1/catalog/node/absent", None, 200),
    ("/v1/catalog/node-services/{node}", "GET /v1/catalog/node-services/absent", None, 200),
    ("/v1/catalog/gateway-services/{gateway}", "GET /v1/catalog/gateway-services/no", None, 200),
    ("/v1/health/service/{service}", "GET /v1/health/service/absent", None, 200),
    (MATCH, f"GET {MATCH}?by=source&name=absent", None, 200),
    ("/v1/connect/ca/roots", "GET /v1/connect/ca/roots?pem=true", None, 200),
]
# As in Consul, these take `index`, but do not always answer with one.
WITHOUT_INDEX = {
    "getConnectIntentionsByIntentionId",
    "getConnectIntentionsMatch",
    "getConnectCaRoots",
}
ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"local_connect_timeout_ms": 900}},
    {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}},
    {
        "Kind": "service-defaults",
        "Name": "shop",
        "Protocol": "http",
        "UpstreamConfig": {
            "Defaults": {"Limits": {"MaxConnections": 5}, "PassiveHealthCheck": {"Interval": "9s"}}
        },
    },
    {"Kind": "service-resolver", "Name": "shop", "ConnectTimeout": "3s", "Subsets": {"v1": {}}},
    {"Kind": "service-splitter", "Name": "shop", "Splits": [{"Weight": 100}]},
    {
        "Kind": "service-router",
        "Name": "shop",
        "Routes": [{"Destination": {"RequestTimeout": "2s"}}],
    },
    {"Kind": "service-intentions", "Name": "shop", "Sources": [{"Name": "a", "Action": "deny"}]},
    {"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": "old"}]},
    {
        "Kind": "api-gateway",
        "Name": "edge",
        "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http"}],
    },
    {
        "Kind": "http-route",
        "Name": "all",
        "Parents": [{"Name": "edge"}],
        "Rules": [{"Services": [{"Name": "shop"}]}],
    },
]


def objects_in(value):
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from objects_in(item)


def names_in(target):
    return set(re.findall(r"[?&]([\w-]+)", target))


def load():
    return json.loads(read("docs/reference/openapi.json"))


class Description:
    """The file, with its objects closed."""

    def __init__(self):
        self.file = load()
        for schema in self.file["components"]["schemas"].values():
            if "properties" in schema:
                schema["additionalProperties"] = False

    def resolved(self, value):
        if "$ref" not in value:
            return value
        _, _, group, name = value["$ref"].split("/")
        return self.file["components"][group][name]

    def mistakes(self, schema, value):
        validator = importlib.import_module("jsonschema").Draft202012Validator
        whole = {**schema, "components": self.file["components"]}
        errors = validator(whole, format_checker=validator.FORMAT_CHECKER).iter_errors(value)
        return [
            f"{e.json_path}: {e.message[-300:]}" for top in errors for e in top.context or [top]
        ]

    def check_request(self, operation, target, body):
        names = {self.resolved(parameter)["name"] for parameter in operation["parameters"]}
        assert names_in(target) <= names, f"{target} has other parameters"
        content = operation["requestBody"]["content"] if body else {}
        if JSON in content:
            same(self.mistakes(content[JSON]["schema"], json.loads(body)), [])

    def check_answer(self, operation, status, text, headers, target=""):
        responses = operation["responses"]
        assert status != 200 or "200" in responses
        response = self.resolved(responses.get(str(status), responses["default"]))
        for name in response.get("headers", {}):
            is_due = name != "X-Cache" and operation["operationId"] not in WITHOUT_INDEX
            assert name in headers or not is_due, f"has no {name}"
        media = headers.get_content_type()
        if not text and "Transfer-Encoding" not in headers:
            assert "empty" in response["description"] or status == 404, "has no body"
            return
        assert media in response.get("content", {}), f"has a body of {media}"
        if media == JSON:
            content = response["content"][JSON]
            others = content.get("x-with-parameter", {})
            schemas = [others[name] for name in names_in(target) if name in others]
            same(self.mistakes((*schemas, content["schema"])[0], json.loads(text)), [])

    def ask(self, stage, path, verb, target, body):
        """Checks a request and its answer. Returns the status."""
        operation = self.file["paths"][path][verb.lower()]
        self.check_request(operation, target, body)
        answer = stage.exchange(verb, target, body)
        self.check_answer(operation, *answer, target)
        return answer[0]


def is_valid():
    file, validator = load(), importlib.import_module("openapi_spec_validator")
    others = [o["$ref"] for o in objects_in(file) if not o.get("$ref", "#/").startswith("#/")]
    same(others, [])
    validator.validate(file, cls=validator.OpenAPIV31SpecValidator)
    same(sum(map(len, file["paths"].values())), len(routes()))
    # The validator misses paths that differ only in the names of their parameters.
    same(len({re.sub(r"{\w+}", "{}", path) for path in file["paths"]}), len(file["paths"]))


def flags_cannot_be_false():
    """Otherwise a client's `recurse=False` would delete a whole folder."""
    description = Description()
    parameters = description.file["paths"][KEY]["delete"]["parameters"]
    (schema,) = [p["schema"] for p in parameters if p.get("name") == "recurse"]
    same(
        [not description.mistakes(schema, v) for v in ("true", "false", False)],
        [True, False, False],
    )


def keys_have_one_answer():
    """OpenAPI Generator's TypeScript takes one of several alternatives, and misreads the rest."""
    file = load()
    content = file["paths"][KEY]["get"]["responses"]["200"]["content"][JSON]
    same(content["schema"], {"type": "array", "items": {"$ref": "#/components/schemas/DirEntry"}})
    others = [list(o["x-with-parameter"]) for o in objects_in(file) if "x-with-parameter" in o]
    same(others, [["keys", "history"]])


def variants_fit(description, stage):
    for path, request, body, status in VARIANTS:
        verb, target = request.split()
        same(description.ask(stage, path, verb, target, body and json.dumps(body)), status)
    stage.fill_services()


def entries_fit(description, stage):
    for entry in ENTRIES:
        same(description.ask(stage, "/v1/config", "PUT", "/v1/config", json.dumps(entry)), 200)
    for kind in "", "service-intentions":
        same(description.ask(stage, "/v1/config/{kind}", "GET", f"/v1/config/{kind}", None), 200)
    path = "/v1/discovery-chain/{service}"
    same(description.ask(stage, path, "GET", "/v1/discovery-chain/shop", None), 200)


def wrong_schemas_are_noticed(description, stage):
    answer = stage.exchange("GET", "/v1/health/service/web")
    for schema, field, wrong in (
        ("NodeService", "Port", {"type": "string"}),
        ("NodeService", "Tags", {"type": "array", "items": {"type": "integer"}}),
        ("HealthCheck", "Status", None),
    ):
        changed = copy.deepcopy(description)
        fields = changed.file["components"]["schemas"][schema]["properties"]
        del fields[field]
        fields.update({field: wrong} if wrong else {})
        try:
            changed.check_answer(
                changed.file["paths"]["/v1/health/service/{service}"]["get"], *answer
            )
        except AssertionError as error:
            assert field in str(error), error
        else:
            raise AssertionError(f"a wrong {schema}.{field} passes")


def route_fits(description, stage, route, covered):
    path = re.sub(r"(?<=/)[A-Z_]+", lambda word: f"{{{word[0].lower()}}}", route.path)
    try:
        if description.ask(stage, path, route.verb, *stage.request_of(route)) == 200:
            covered.add(route.title)
    finally:
        if route.verb != "GET":
            stage.mend(route.path)


def most_are_covered(covered):
    assert len(covered) >= 185, len(covered)


def main():
    use_library(tool("openapi-validator"))
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="proconsul-openapi-") as folder:
        tap.test("a public validator accepts the file, which refers to no other", is_valid)
        tap.test("a flag cannot be false", flags_cannot_be_false)
        tap.test("a read of keys has one answer", keys_have_one_answer)
        os.chmod(folder, 0o755)
        description, stage, covered = Description(), PopulatedAgent(folder), set()
        try:
            stage.start()
            tap.test("other forms of answers, and errors", variants_fit, description, stage)
            tap.test("configuration entries", entries_fit, description, stage)
            tap.test("a wrong schema is noticed", wrong_schemas_are_noticed, description, stage)
            for route in tour():
                tap.test(route.title, route_fits, description, stage, route, covered)
            tap.test(f"{len(covered)} routes have succeeded", most_are_covered, covered)
        finally:
            stage.agent.kill()


if __name__ == "__main__":
    main()
