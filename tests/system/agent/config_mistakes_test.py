#!/usr/bin/env python3
"""A mistake in a file is named with its line and its cure, after Consul's own text."""

import json
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import warnings_of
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
            "3: This check runs a script, but script checks are disabled. "
            "Set enable_local_script_checks = true, and restart the agent.",
        ),
        (NUMBER, '4: service.check.ttl takes a duration. Write "5s".'),
    ):
        file.write_text(text)
        said = refusal(agent, "reload")
        assert said[-1] == f"{file}:{hint}", said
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


def useless_files_are_named(f):
    """a file without services and an unknown script_user get a warning, and no other status"""
    agent, file = begin(f)
    serve(agent)
    file.write_text('service { name = "web" }')
    empty = file.with_name("empty.hcl")
    empty.write_text("# nothing\n")
    warning = f"Warning: no service was read from {empty}\n"
    for paths, said in ([empty], warning), ([file, empty], warning), ([file.parent], ""):
        done = agent.cli("services", "register", *map(str, paths))
        assert (done.returncode, warnings_of(done)) == (0, said), done
    for user in "nosuchuser", "root", "_runner", "4000:4000":
        file.write_text(f'data_dir = "data"\nbind_addr = "127.0.0.1"\nscript_user = "{user}"')
        done = agent.cli("validate", str(file))
        assert done.returncode == 0, done
        assert ("is not in /etc/passwd, and is not UID:GID" in done.stderr) == (
            user == "nosuchuser"
        ), done


def disabled_scripts_are_named(f):
    """validate warns of a script check unless scripts are enabled, and succeeds"""
    file = Path(f.folder, "agent.hcl")
    script = 'check { name = "c", args = ["true"], interval = "1s" }'
    for text, warns in (
        (script, True),
        (f'service {{ name = "a", {script} }}', True),
        (f'service {{ name = "a", connect {{ sidecar_service {{ {script} }} }} }}', True),
        (f"enable_local_script_checks = true\n{script}", False),
        (f"enable_script_checks = true\n{script}", False),
        ('service { name = "a", check { ttl = "1s" } }', False),
    ):
        file.write_text(f'data_dir = "data"\nbind_addr = "127.0.0.1"\n{text}')
        said = run(PROGRAM, "validate", file)
        assert ("do not enable script checks" in said) == warns, (text, said)


if __name__ == "__main__":
    run_cases(
        start_names_the_line,
        reload_names_the_line,
        register_names_the_line,
        useless_files_are_named,
        disabled_scripts_are_named,
    )
