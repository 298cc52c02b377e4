#!/usr/bin/env python3
"""A mistake in a file is named with its line and its cure, after Consul's own text."""

import json
import re
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import PROGRAM, run
from harness.waits import wait_for

# The token matters: a daemon gets such a file from the reader without its lines.
NO_INTERVAL = """service {
  name  = "web"
  token = "hush"
  check {
    http = "http://127.0.0.1:1/"
  }
}
"""
ADD_INTERVAL = '5: This check has no interval. Add interval = "10s".'
NUMBER = 'service {\n  name = "web"\n  check {\n    ttl = 5\n  }\n}\n'
WATCH = '\nwatches {\n  type = "key"\n  args = ["true"]\n}\n'


def begin(f):
    """Returns a server, and a file in a folder that it reads."""
    agent = f.server("ours", "s1", "dc1")
    folder = Path(f.folder, "conf")
    folder.mkdir()
    agent.kill()
    agent.flags.append(f"-config-dir={folder}")
    return agent, folder / "web.hcl"


def serve(agent):
    agent.start()
    agent.settle()


def refusal(agent, *words):
    done = agent.cli(*words)
    assert done.returncode == 1, done
    return done.stderr.strip().splitlines()


def start_names_the_line(f):
    """the start names the line, before and after the banner"""
    agent, file = begin(f)
    for text, hint in (
        (NUMBER, '4: service.check.ttl takes a duration. Write "5s".'),
        (NO_INTERVAL, ADD_INTERVAL),
        (WATCH, "2: The watch is defined here."),
        (
            '\n\nencrypt = "YWJj"\n',
            "3: encrypt is set here. Generate a key with `proconsul keygen`.",
        ),
        ("\nverify_outgoing = true\n", "2: verify_outgoing is set here. Set ca_file, too."),
    ):
        file.write_text(text)
        agent.start()
        assert agent.process.wait(60) == 1
        assert f"{file}:{hint}" in agent.logged(), hint


def reload_names_the_line(f):
    """reload and status name the line, and reload names a file that it skips"""
    agent, file = begin(f)
    serve(agent)
    file.write_text(NO_INTERVAL)
    assert refusal(agent, "reload") == [
        "Error reloading: Unexpected response code: 500 (Failed reloading services: "
        'Failed to register service "web": Invalid check: '
        "Interval must be > 0 for Script, HTTP, or TCP checks)",
        f"{file}:{ADD_INTERVAL}",
    ]
    for text, hint in (
        ('\nca_file = "/none/ca.pem"\n', "2: ca_file is set here."),
        (
            'tls {\n  https {\n    key_file = "/no/key"\n    cert_file = "/no/cert"\n  }\n}\n',
            "4: tls.https.cert_file is set here.",
        ),
        (
            'acl {\n  enabled = true\n  down_policy = "x"\n}\n',
            "3: acl.down_policy is set here. "
            'Write "extend-cache", "async-cache", "allow" or "deny".',
        ),
        (
            'check {\n  name = "c"\n  args = ["true"]\n  interval = "1s"\n}\n',
            "3: This script needs enable_local_script_checks = true. "
            "That key takes effect only when the agent restarts.",
        ),
        (NUMBER, '4: service.check.ttl takes a duration. Write "5s".'),
    ):
        file.write_text(text)
        said = refusal(agent, "reload")
        assert said[-1] == f"{file}:{hint}", said
        assert not re.search(r"\S\.\.\.; ", agent.cli("status").stdout), "a word is cut"
    wait_for("status has the hint", lambda: said[-1] in agent.cli("status").stdout)

    skipped = file.rename(file.with_suffix(".conf"))
    done = agent.cli("reload")
    assert done.returncode == 0, done
    assert f"Warning: skipping file {skipped}, extension must be .hcl or .json" in done.stderr


def register_names_the_line(f):
    """services register names the line, also if only the agent finds the mistake"""
    agent, file = begin(f)
    serve(agent)
    file.write_text(NUMBER)
    said = refusal(agent, "services", "register", str(file))
    assert said[-1] == f'{file}:4: service.check.ttl takes a duration. Write "5s".', said

    file = file.with_suffix(".json")
    checks = [{"ttl": "1s"}, {"tcp": "127.0.0.1:1"}]
    services = [{"name": "web"}, {"name": "web", "id": "two", "checks": checks}]
    file.write_text(json.dumps({"services": services}, indent=1))
    assert refusal(agent, "services", "register", str(file)) == [
        'Error registering service "web": Unexpected response code: 400 (Invalid check: '
        "Interval must be > 0 for Script, HTTP, or TCP checks)",
        f'{file}:14: This check has no interval. Add interval = "10s".',
    ]


def register_does_all_or_fails(f):
    """services register and deregister use top-level checks, and refuse what they would skip"""
    agent, file = begin(f)
    serve(agent)
    file.write_text('service { name = "web" }')
    empty, skipped, checks = (file.with_name(n) for n in ("empty.hcl", "db.txt", "checks.hcl"))
    empty.write_text("# nothing\n")
    skipped.write_text('service { name = "db" }')
    checks.write_text('check { id = "up", service_id = "web", tcp = "127.0.0.1:1" }')
    for command in "register", "deregister":
        for paths, words in (
            ([empty], f"no service is defined in {empty}"),
            ([file, empty], f"no service is defined in {empty}"),
            ([checks], f"no service is defined in {checks}"),
            ([file, skipped], f"{skipped} is named, but has no known format"),
            ([file, checks], f"{checks}:1: This check has no interval"),
        ):
            contains(refusal(agent, "services", command, *map(str, paths))[-1], words)
    contains(refusal(agent, "services", "register", "-port=80", str(file))[0], "not both")
    same(agent.get("/v1/agent/services"), {})

    checks.write_text(
        'checks { id = "up", service_id = "web", tcp = "127.0.0.1:1", interval = "10s" }\n'
        'checks { name = "disk", ttl = "1m" }'
    )
    same(agent.cli("services", "register", str(file.parent)).returncode, 0)
    registered = agent.get("/v1/agent/checks").values()
    same({c["CheckID"]: c["ServiceID"] for c in registered}, {"up": "web", "disk": ""})
    same(agent.cli("services", "deregister", str(file), str(checks)).returncode, 0)
    same(agent.get("/v1/agent/checks"), {})


def validate(f, text, status):
    file = Path(f.folder, "agent.hcl")
    file.write_text(f'{text}\ndata_dir = "data"\nbind_addr = "127.0.0.1"\n')
    return run(PROGRAM, "validate", file, status=status)


def validate_finds_what_stops_a_start(f):
    """validate finds what stops a start, and names the line"""
    script = 'check { name = "c", args = ["true"], interval = "1s" }'
    damaged = Path(f.folder, "ca.pem")
    damaged.write_text("no certificate")
    for text, hint in (
        (NO_INTERVAL, ADD_INTERVAL),
        (WATCH, "2: The watch is defined here."),
        ('encrypt = "YWJj"', "1: encrypt is set here."),
        ('log_level = "loud"', "1: log_level is set here."),
        ('node_id = "n1"', "1: node_id is set here."),
        ('acl { enabled = true, default_policy = "Deny" }', "1: acl.default_policy is set"),
        ("verify_outgoing = true", "1: verify_outgoing is set here."),
        (f'ca_file = "{damaged}"', "1: ca_file is set here."),
        (script, "1: This script needs"),
        ('check { name = "c", ttl = "1s", service_id = "x" }', "1: Set it to the ID"),
    ):
        said = validate(f, text, 1)
        contains(said, "Config validation failed: the agent would not start: ")
        contains(said, f"agent.hcl:{hint}")
    validate(f, f"enable_local_script_checks = true\n{script}", 0)


def validate_accepts_other_machines(f):
    """validate only warns of a user or a TLS file that this machine lacks"""
    for user in "nosuchuser", "root", "_runner", "4000:4000":
        said = validate(f, f'script_user = "{user}"\nservice {{ name = "web" }}', 0)
        same("is not in /etc/passwd, and is not UID:GID" in said, user == "nosuchuser")
    contains(validate(f, 'ca_file = "/none/ca.pem"', 0), "the TLS files were not checked")


if __name__ == "__main__":
    run_cases(
        start_names_the_line,
        reload_names_the_line,
        register_names_the_line,
        register_does_all_or_fails,
        validate_finds_what_stops_a_start,
        validate_accepts_other_machines,
    )
