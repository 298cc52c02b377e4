#!/usr/bin/env python3
"""What ACLs have gained since Consul 1.8.7: tokens of the agent, rules, templates, commands."""

import json
import os
import subprocess
import time
from pathlib import Path

from harness.acls import (
    DENIED,
    MASTER,
    READ_ALL,
    expect,
    links,
    manage,
    outcome,
    policy,
    settings,
    token,
    with_token,
)
from harness.api import request
from harness.cases import REAL, run_named_cases
from harness.comparisons import contains, same
from harness.identity_provider import Key
from harness.network import record_type
from harness.programs import binary
from harness.waits import soon

DNS, FILES, RESCUE = (f"70da7000-0000-4000-8000-00000000000{n}" for n in range(3))
READ_ONLY, READ_ONLY_ID = "builtin/global-read-only", "00000000-0000-0000-0000-000000000002"
UNKNOWN = "11111111-1111-1111-1111-111111111111"
ENTRY = ("config", "PUT", {"Kind": "proxy-defaults", "Name": "global"})
WEB = {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "web"}}


def acl(agent, command, *words):
    """Returns the output of an acl command that must succeed."""
    done = agent.cli("acl", *command.split(), "-token=" + MASTER, *words)
    same((done.returncode, done.stderr), (0, ""))
    return done.stdout


def acl_json(agent, command, *words):
    return json.loads(acl(agent, command, "-format=json", *words))


def refusal(agent, path, body, method="PUT"):
    return outcome(agent, MASTER, "acl/" + path, method, body)


def may(agent, made, *questions):
    """Returns the verdicts of this agent on questions like service:web:write."""
    keys = ("Resource", "Segment", "Access")
    body = [dict(zip(keys, one.split(":"), strict=True)) for one in questions]
    path = with_token("internal/acl/authorize", made["SecretID"])
    return [one["Allow"] for one in agent.call("POST", path, body)]


def started(f, **more):
    server = f.server("ours", "s1", "dc1", **{**settings(), **more})
    expect("ok", server, MASTER, "acl/tokens")
    return server


def agent_tokens(f):
    tokens = {
        "initial_management": MASTER,
        "agent_recovery": RESCUE,
        "dns": DNS,
        "config_file_service_registration": FILES,
    }
    s = started(
        f,
        acl={**settings(enable_token_persistence=True)["acl"], "tokens": tokens},
        services=[{"name": "web", "check": {"ttl": "1h", "status": "passing"}}],
    )
    token(s, SecretID=FILES, TemplatedPolicies=[WEB])
    token(s, SecretID=DNS, TemplatedPolicies=[{"TemplateName": "builtin/dns"}])
    acl(s, "set-agent-token", "agent", MASTER)
    soon(lambda: s.dig("+short", "web.service.consul", record_type(s.address)), s.address)
    same(s.call("GET", "catalog/nodes"), [])
    shown = json.dumps(s.call("GET", with_token("agent/self", RESCUE)))
    assert not any(secret in shown for secret in tokens.values())

    # Only the anonymous token may register this one.
    db = policy(s, "db", 'service "db" { policy = "write" }')
    acl(s, "token update", "-id=anonymous", "-policy-id=" + db["ID"])
    s.call("PUT", "agent/service/register", {"Name": "db", "Check": {"TTL": "1h"}})
    soon(lambda: len(manage(s, "GET", "health/checks/db")), 1)

    acl(s, "set-agent-token", "config_file_service_registration", MASTER)
    acl(s, "set-agent-token", "dns", "")
    soon(lambda: s.dig("+short", "web.service.consul", record_type(s.address)), "")
    manage(s, "PUT", "agent/token/agent_recovery", {"Token": UNKNOWN})
    saved = json.loads(Path(s.data, "raft/acl-tokens.json").read_text())
    same((saved["agent_master"], saved["config_file_service_registration"]), (UNKNOWN, MASTER))


def rules(s):
    management = {"ID": "00000000-0000-0000-0000-000000000001"}
    denying = policy(s, "no-mesh", 'operator = "write" mesh = "deny"')
    same(outcome(s, token(s, denying)["SecretID"], *ENTRY), DENIED)
    granted = token(s, policy(s, "team/mesh", 'mesh = "write"'))
    same(outcome(s, granted["SecretID"], *ENTRY), "ok")
    contains(acl(s, "explain", granted["SecretID"], "mesh", "write"), 'mesh = "write"')
    reading = policy(s, "reads-mesh", 'mesh = "read"')
    same(outcome(s, token(s, reading, management)["SecretID"], *ENTRY), "ok")
    for text, words in (
        ('mesh = "wirte"', "Invalid mesh policy"),
        ('peering { policy = "deny" }', "Invalid peering policy"),
        ('namespace_prefix "" { acl = "deny" }', "namespaces"),
        ('{"partition": {"a": {"mesh": "deny"}}}', "admin partitions"),
    ):
        contains(refusal(s, "policy", {"Name": "bad", "Rules": text}), words)


def read_only(s):
    path = "policy/" + READ_ONLY_ID
    assert READ_ONLY not in acl(s, "policy list")
    reader = token(s, Policies=[{"Name": READ_ONLY}])
    same(may(s, reader, "key:a:read", "mesh::read", "key:a:write"), [True, True, False])
    contains(refusal(s, path, None, "DELETE"), "not permitted")
    contains(refusal(s, path, {"Name": READ_ONLY, "Rules": 'acl = "write"'}), "not permitted")
    contains(refusal(s, "policy", {"Name": "builtin/mine"}), "reserved")
    assert MASTER in [one["SecretID"] for one in manage(s, "GET", "acl/tokens")]
    listed = s.call("GET", with_token("acl/tokens", reader["SecretID"]))
    same({one["SecretID"] for one in listed}, {"<hidden>"})
    assert MASTER not in acl(s, "token list", "-format=json")
    words = [binary("ours"), "acl", "token", "list", f"-http-addr={s.host}:8500"]
    env = {**os.environ, "PROCONSUL_CONSUL_VERSION": "1.22", "CONSUL_HTTP_TOKEN": MASTER}
    contains(subprocess.check_output(words, env=env, text=True), MASTER)


def templates(s):
    same(outcome(s, "", "acl/templated-policies"), DENIED)
    contains(acl(s, "templated-policy list"), "builtin/dns\nbuiltin/node\n")
    contains(acl(s, "templated-policy read", "-name=builtin/node"), 'node "{{.Name}}"')
    preview = acl(s, "templated-policy preview", "-name=builtin/service", "-var=name:api")
    contains(preview, 'service "api-sidecar-proxy"')
    for name, variable, words in (
        ("nothing", "", "Invalid templated policy Name"),
        ("builtin/nomad-client", "", "write the rules as an ordinary policy"),
        ("builtin/api-gateway", "", "needs the variable"),
        ("builtin/dns", "a", "takes no variables"),
        ("builtin/node", "", "needs the variable"),
        ("builtin/node", 'a" {} acl = "write', "needs the variable"),
    ):
        one = {"TemplateName": name, "TemplateVariables": {"Name": variable}}
        contains(refusal(s, "token", {"TemplatedPolicies": [one]}), words)


def commands(s):
    file = Path(s.file).with_name("templates")
    file.write_text('TemplatedPolicy "builtin/node" { Name = "n" }\n')
    acl(s, "role create", "-name=r", f"-templated-policy-file={file}")
    words = ("-role-name=r", "-templated-policy=builtin/service", "-var=name:shop")
    made = acl_json(s, "token create", *words)
    which = "-accessor-id=" + made["AccessorID"]
    same(manage(s, "GET", "acl/tokens?servicename=shop")[0]["AccessorID"], made["AccessorID"])
    same(manage(s, "GET", "acl/tokens?servicename=sho"), [])
    acl(s, "token update", which, "-append-policy-name=team/mesh", "-append-service-identity=db")
    asked = ("service:shop:write", "node:n:write", "mesh::write", "service:db:write")
    same(may(s, made, *asked), [True] * 4)
    expanded = acl_json(s, "token read", which, "-expanded")
    same((len(expanded["ExpandedPolicies"]), len(expanded["ExpandedRoles"])), (4, 1))
    contains(acl(s, "token read", which, "-expanded"), 'node "n" {')
    file.write_text('{"TemplatedPolicy": {"builtin/dns": []}}')
    acl(s, "token update", which, f"-replace-templated-policy-file={file}")
    same(may(s, made, *asked, "query:q:read"), [False] + [True] * 4)


def logins(s):
    key = Key(Path(s.file).parent, "P-256")
    config = {
        "JWTValidationPubKeys": [key.pem],
        "JWTSupportedAlgs": ["ES256"],
        "ClaimMappings": {"app": "app"},
    }
    manage(s, "PUT", "acl/auth-method", {"Name": "m", "Type": "jwt", "Config": config})
    create = "binding-rule create -method=m -bind-type="
    acl(s, create + "templated-policy", "-bind-name=builtin/node", "-bind-vars=name=${value.app}")
    acl(s, create + "templated-policy", "-bind-name=builtin/dns")
    acl(s, create + "policy", "-bind-name=team/mesh")
    now = int(time.time())
    bearer = key.sign("ES256", {"iat": now, "exp": now + 3600, "app": "n"})
    made = s.call("POST", "acl/login", {"AuthMethod": "m", "BearerToken": bearer})
    same(may(s, made, "node:n:write", "query:q:read", "mesh::write"), [True] * 3)


def gateways(s):
    """Nomad binds the template, and the controller of consul-k8s a role with the same rules."""
    key = Key(Path(s.file).parent, "P-256")
    config = {
        "JWTValidationPubKeys": [key.pem],
        "JWTSupportedAlgs": ["ES256"],
        "ClaimMappings": {"job": "job"},
    }
    for name in ("nomad", "pods"):
        manage(s, "PUT", "acl/auth-method", {"Name": name, "Type": "jwt", "Config": config})
    words = ("-bind-name=builtin/api-gateway", "-bind-vars=Name=${value.job}")
    acl(s, "binding-rule create -method=nomad -bind-type=templated-policy", *words)

    name, text = "api-gateway-policy-for-edge", 'mesh = "read" service "edge" { policy = "write" }'
    granted = policy(s, name, f"{text} {READ_ALL}")
    role = {"Name": "managed-gateway-acl-role-edge", "Policies": links(granted)}
    manage(s, "PUT", "acl/role", role)
    # After a restart the controller creates both again, and compares the status and the text.
    for kind, body in (("Policy", {"Name": name, "Rules": text}), ("Role", role)):
        said = request(s, "PUT", "acl/" + kind.lower(), body, status=500).body.decode()
        contains(said, f'Invalid {kind}: A {kind} with Name "{body["Name"]}" already exists')
    found = manage(s, "GET", "acl/role/name/" + role["Name"])
    manage(s, "PUT", "acl/role/" + found["ID"], found)
    rule = {"AuthMethod": "pods", "BindType": "role", "BindName": role["Name"]}
    made = manage(s, "PUT", "acl/binding-rule", {**rule, "Selector": 'value.job=="edge"'})
    manage(s, "PUT", "acl/binding-rule/" + made["ID"], made)

    now = int(time.time())
    bearer = key.sign("ES256", {"iat": now, "exp": now + 3600, "job": "edge"})
    for method in ("nomad", "pods"):
        made = s.call("POST", "acl/login", {"AuthMethod": method, "BearerToken": bearer})
        allowed = ("mesh::read", "node:n:read", "service:web:read", "service:edge:write")
        same(may(s, made, *allowed), [True] * 4)
        denied = ("mesh::write", "operator::read", "service:web:write", "node:n:write")
        same(may(s, made, *denied), [False] * 4)


def objects(f):
    server = started(f)
    for part in (rules, read_only, templates, commands, logins, gateways):
        part(server)


def elsewhere(f):
    """Templated policies at a client and in a secondary datacenter."""
    primary = started(f)
    copying = settings({"replication": MASTER}, enable_token_replication=True)
    secondary = f.server("ours", "b1", "dc2", wan=primary, **copying)
    client = f.client("ours", "c1", "dc2", **settings())
    role = manage(primary, "PUT", "acl/role", {"Name": "r", "TemplatedPolicies": [WEB]})
    node = {"TemplateName": "builtin/node", "TemplateVariables": {"Name": "n"}}
    made = token(primary, Roles=links(role), TemplatedPolicies=[{**node, "Datacenters": ["dc1"]}])
    asked = ("service:web:write", "node:n:write")
    same(may(primary, made, *asked), [True, True])
    for agent in (secondary, client):
        expect("ok", agent, made["SecretID"], "acl/token/self")
        soon(lambda agent=agent: may(agent, made, *asked), [True, False])
    manage(primary, "PUT", "acl/role/" + role["ID"], {"Name": "r", "TemplatedPolicies": [node]})
    soon(lambda: may(client, made, *asked), [False, True])


def as_today(f):
    rights = {"enabled": True, "default_policy": "deny"}
    s = f.server("ours", "s1", "dc1", acl=rights, consul_version="1.22", ports={"grpc_tls": -1})
    expect("ok", s, "anonymous", "acl/token/self")
    contains(outcome(s, "", "acl/bootstrap", "PUT", {"BootstrapSecret": "x"}), "not a valid UUID")
    file = Path(s.file).with_name("secret")
    file.write_text(MASTER + "\n")
    contains(s.cli("acl", "bootstrap", str(file)).stdout, MASTER)
    contains(acl(s, "policy list"), READ_ONLY)
    for kind in ("policy", "role"):
        for method in ("GET", "DELETE"):
            same(s.ask(method, with_token(f"/v1/acl/{kind}/{UNKNOWN}", MASTER)).status, 404)
    made = token(s, ExpirationTTL="9000h")
    same(
        outcome(s, made["SecretID"], "kv/a", "PUT"),
        f"{DENIED}: token with AccessorID '{made['AccessorID']}'"
        " lacks permission 'key:write' on \"a\"",
    )
    anonymous = (
        f"{DENIED}: anonymous token lacks permission 'key:write' on \"a\". The anonymous token"
        " is used implicitly when a request does not specify a token."
    )
    same(outcome(s, "", "kv/a", "PUT"), anonymous)
    refusal = outcome(s, "", "txn", "PUT", [{"KV": {"Verb": "set", "Key": "a"}}])
    same(json.loads(refusal)["Errors"][0]["What"], anonymous)


def laggard(f, kind):
    old = f.server(kind, "old", "dc1", **settings())
    client = f.client("ours", "c1", "dc1", **settings())
    expect("ok", client, MASTER, "acl/tokens")
    for path, body in (
        ("policy", {"Name": "p", "Rules": 'mesh = "deny"'}),
        ("token", {"TemplatedPolicies": [WEB]}),
        ("binding-rule", {"BindType": "policy"}),
        ("bootstrap", {"BootstrapSecret": UNKNOWN}),
    ):
        contains(refusal(client, path, body), "upgrade " + old.name)
    token(client, ServiceIdentities=[{"ServiceName": "web"}])
    same(len(manage(client, "GET", "acl/tokens?servicename=web")), 1)


run_named_cases(
    {
        "tokens for DNS and for files serve nothing else": (agent_tokens,),
        "rules, templates, logins and commands": (objects,),
        "templates count at clients and in other datacenters": (elsewhere,),
        "consul_version chooses today's answers": (as_today,),
        "what Consul's servers would ignore is refused": (laggard, REAL),
    }
)
