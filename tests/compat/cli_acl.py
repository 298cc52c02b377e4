#!/usr/bin/env python3
"""The commands `acl`, `login` and `logout`, beside the real Consul's.

The lines of cli/acl.txt run in three worlds: the real program with a real agent, which
is the measure, and ours with an agent of either kind. Prints TAP.
"""

import base64
import collections
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time

from alike import HAS_REAL, HERE, PROGRAMS, Alike, consuls_part
from cli import PURE, normal, run, usage_head, world_of
from record import hide
from runner.permits import CasePool

MIXED = "ours at the real one"
CONFIGURATION = """primary_datacenter = "dc1"
acl { enabled = true, default_policy = "deny" }"""
UUID = r"[0-9a-f]{8}-[0-9a-f-]{27}"
COMMANDS = ["login", "logout", "acl bootstrap", "acl set-agent-token", "acl translate-rules",
            "acl token clone"] + [
    "acl %s %s" % (kind, verb)
    for kind in ("policy", "role", "token", "auth-method", "binding-rule")
    for verb in ("create", "read", "update", "delete", "list")]
NEWER_FLAG = re.compile(r" +-(accessor-id|append-|bind-vars|expanded|(replace-)?templated-|var=|"
                        r"token-name-format|oidc-callback-listen-addr)")
Script = collections.namedtuple("Script", "name flags commands files_make prepare")


def openssl(words, text=None):
    return subprocess.run(["openssl", *words.split()], input=text, capture_output=True,
                          check=True).stdout


def files_make():
    """The files that command lines name, by name."""
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    certificate = openssl("req -x509 -newkey rsa:2048 -nodes -keyout key.pem -subj /CN=test")
    signed = b".".join(encode(json.dumps(part).encode()) for part in (
        {"alg": "RS256"}, {"sub": "web", "iat": int(time.time()), "exp": int(time.time()) + 3600}))
    jwt = (signed + b"." + encode(openssl("dgst -sha256 -sign key.pem", signed))).decode()
    public_key = openssl("pkey -in key.pem -pubout").decode()
    for word, text in (("certificate", certificate.decode()), ("jwt", jwt), ("key", public_key)):
        hide(text, word)
    return {
        "rules.hcl": 'key_prefix "a" {\n  policy = "read"\n}\n', "empty": "", "old.token": "old\n",
        "ca.pem": certificate.decode(), "jwt": jwt,
        "jwt.json": json.dumps({
            "JWTValidationPubKeys": [public_key],
            "ClaimMappings": {"sub": "name"}, "BoundAudiences": []})}


def steady(text, line):
    """Output without what differs from run to run."""
    text = re.sub(r'(Hash: +|"Hash": ")([0-9a-f]{64}|[A-Za-z0-9+/]{43}=)', r"\1H", normal(text))
    text = re.sub(r"( Index: +|reset index: )[0-9]+", r"\1N", text)
    text = re.sub(r"2[0-9-]{9} [0-9:.]+ \+0000 UTC|\w+day, \d\d-\w+-\d\d [0-9:]{8}", "<time>", text)
    # Only our agents explain a refusal, and report on a reload.
    text = re.sub(r"(?m)^(Denied|Reloaded): .*\n", "", text)
    text = consuls_part(text)
    if " list" in line:  # in the order of random IDs
        return sorted(each.rstrip(",") for each in text.split("\n"))
    return text.split("Usage:")[0]  # usages are in our own words


def prepare(world):
    """Bootstrap, and make a legacy token."""
    def bootstrap():
        status, out, _ = world.run("acl", "bootstrap")
        if status == 0:
            world.environment["CONSUL_HTTP_TOKEN"] = re.findall(UUID, out)[1]
            world.results.append(("bootstrap", "the first acl bootstrap", steady(out, "")))
        return status == 0
    world.until(bootstrap, "the first token")
    world.put("/v1/acl/create?token=" + world.environment["CONSUL_HTTP_TOKEN"],
              {"ID": "old", "Name": "old", "Rules": 'key "a" { policy = "read" }'})
    world.until(lambda: world.get("/v1/acl/token/self?token=old")["AccessorID"], "an accessor")


def play(script, world, files):
    names = {"NONE": "99999999-9999-9999-9999-999999999999", "JWT": files.get("jwt")}
    with open(HERE + "/cli/" + script.name) as file:
        lines = [line.strip() for line in file if line.strip()]
    for line in lines:
        if line.startswith("#"):
            group = line[2:]
            continue
        name, line, source = re.fullmatch(r"(?:(\w+) = )?(.*?)(?: < (\S+))?", line).groups()
        status, out, err = world.run(*shlex.split(line.format(**names)),
                                     text=source and files[source].encode())
        if name:
            names[name] = re.search(UUID, out + names["NONE"])[0]
        world.results.append((group, line, (status, steady(out, line), steady(err, ""))))


def results_of(script, where, files):
    with world_of(where, os.getcwd(), script.flags) as (world, _):
        for name, text in files.items():
            with open(os.path.join(world.folder, name), "w") as file:
                file.write(text)
        script.prepare(world)
        play(script, world, files)
    return world.results


def compare_worlds(alike, pool, results):
    """Call results(name) for each world, and compare what they return."""
    def compare_with(*names):
        for sides in zip(*(runs[name].result() for name in names), strict=True):
            group, line, _ = sides[0]
            alike.same(line, [result for _, _, result in sides], "%s, %s" % (group, names[-1]))

    runs = {name: pool.submit(results, name) for name in PURE + [MIXED] * HAS_REAL}
    compare_with(*PURE)
    alike.only_live(MIXED, compare_with, "real", MIXED)


def flags_of(program, command):
    flags = usage_head(run(program, command.split() + ["-h"], ".")[1]).split("\n")[1:]
    if command.startswith("acl token "):  # the tokens of 1.8.7 have no names
        flags = [flag for flag in flags if not flag.strip().startswith("-name=")]
    return [flag for flag in flags if not NEWER_FLAG.match(flag)]


def compare(script):
    alike = Alike("cli")
    with tempfile.TemporaryDirectory(prefix="compat-cli.") as folder, CasePool() as pool:
        os.chmod(folder, 0o755)
        os.chdir(folder)
        files = script.files_make()
        for command in script.commands:
            alike.same(command + " -h", [flags_of(each, command) for each in PROGRAMS.values()], "flags")
        compare_worlds(alike, pool, lambda where: results_of(script, where, files))
    return alike.done()


if __name__ == "__main__":
    sys.exit(compare(Script("acl.txt", ["-hcl=" + CONFIGURATION], COMMANDS, files_make, prepare)))
