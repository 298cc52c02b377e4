#!/usr/bin/env python3
"""`audit` finds who else can change an agent's programs and files, or read its secrets.

proconsul/audit_access_test.c has the kinds of access, and e2e/systemd.bats the reader's mounts."""

import json
import re
import shutil
import subprocess
from pathlib import Path

from harness.cases import need_root, run_cases
from harness.comparisons import contains, same
from harness.processes import DAEMONS
from harness.programs import OURS

FILES = """
umask 022; mkdir etc tls tls/more; cd tls
../bin/proconsul tls ca create; ../bin/proconsul tls cert create -server
mv consul-agent-ca.pem ca.pem; cp ca.pem more
mv dc1-server-consul-0.pem cert.pem; mv dc1-server-consul-0-key.pem key.pem
cd ../etc
echo 'encrypt = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="' >secret.hcl
echo 'check { name = "c", http = "http://127.0.0.1:1/", interval = "1h" }' >plain.hcl
chmod 600 secret.hcl ../tls/key.pem
"""
# The agent and the audit see these accounts, in a mount namespace of their own.
ACCOUNTS = """
printf '%s::/:\\n' root:x:0:0 consul:x:7001:7001 bob:x:7002:7002 >passwd
printf '%s:\\n' root:x:0 consul:x:7001 bob:x:7002 >group
mount --bind passwd /etc/passwd; mount --bind group /etc/group
"""
AS_BOB = "setpriv --reuid=bob --regid=bob --clear-groups"
OF_FILES = "program|path|file|file with secrets|ca_path|.*_file"


class Installation:
    """An agent with its own copy of the programs, and relative paths to its files."""

    def __init__(self, f, setup="", user="", **settings):
        need_root()
        self.folder = Path(f.folder)
        self.program = self.folder / "bin/proconsul"
        self.programs_copy()
        self.shell(FILES)

        def prepare(agent):
            script = f'cd {self.folder}; {ACCOUNTS}{setup}\nexec {user} "$@"'
            agent.prefix = [*agent.prefix, "unshare", "-m", "sh", "-ec", script, "-"]
            agent.flags.append("-config-dir=etc")

        settings["tls"] = {
            "defaults": {"cert_file": "tls/cert.pem", "key_file": "tls/key.pem"},
            "internal_rpc": {"ca_file": "tls/ca.pem"},
            "https": {"ca_path": "tls/more"},
        }
        self.agent = f.server(str(self.program), "s1", "dc1", prepare=prepare, **settings)
        self.agent.settle()

    def programs_copy(self):
        daemons = self.folder / "libexec/proconsul"
        daemons.mkdir(parents=True)
        self.program.parent.mkdir()
        shutil.copy(OURS, self.program)
        for name in *DAEMONS, "healthd-prober", "gossipd-finder", "proconsul-parent":
            shutil.copy(Path(OURS).parent / name, daemons)

    def shell(self, script):
        subprocess.run(["sh", "-ec", script], cwd=self.folder, check=True, stdout=subprocess.PIPE)

    def audit(self, form):
        words = ["nsenter", "-m", "-t", str(self.agent.process.pid), self.program, "audit", form]
        command = Path(f"/proc/{self.agent.daemon('dnsd')}/cmdline").read_text().split("\0")
        return subprocess.run([*words, "-run-dir=" + command[2]], capture_output=True, text=True)

    def findings(self):
        """Returns the hint for each finding about a file, without the test's folder."""
        done = self.audit("-format=json")
        (suite,) = json.loads(done.stdout.replace(f"{self.folder}/", ""))["Suites"]
        found = {
            f"{line['Verdict']}: {line['Found']}": line["Hint"]
            for block in suite["Blocks"]
            for line in block["Lines"]
            if line["Verdict"] != "same" and re.fullmatch(OF_FILES, line["What"])
        }
        differs = any(one.startswith("different") for one in found)
        assert done.returncode == differs, self.audit("-quiet").stdout
        return found


def writers(f):
    """each program and file that another user can change differs, until its remedy is run"""
    ours = Installation(f)
    same(ours.findings(), {})
    owned = [f"libexec/proconsul/{name}" for name in ("dnsd", "gossipd-finder", "proconsul-parent")]
    owned.append("bin/proconsul")
    opened = ["etc/plain.hcl", "s1.json", "tls/ca.pem", "tls/cert.pem", "tls/more/ca.pem"]
    ours.shell(f"chown 7002 {' '.join(owned)}; chmod 666 {' '.join(opened)}")
    ours.shell("install -m 666 /dev/null etc/unread.txt")
    found = ours.findings()
    expected = {f"different: user bob owns {path}" for path in owned}
    expected |= {f"different: anybody may write {path}" for path in opened}
    same(sorted(found), sorted(expected))
    ours.shell("\n".join(found.values()))
    same(ours.findings(), {})


def out_of_sight(f):
    """so do a renamed program that the launcher holds open, and the missing target of a link"""
    ours = Installation(f)
    ours.shell("cd bin; mv proconsul old; cp old proconsul; chmod 777 old")
    ours.shell("mkdir -m 1777 public; ln -s ../public/later.hcl etc")
    expected = ["different: anybody may write bin/old", "different: anybody may write public"]
    same(sorted(ours.findings()), expected)


def readers(f):
    """secrets that others can read are noted, also on the screen"""
    ours = Installation(f)
    ours.shell("chmod 644 etc/secret.hcl tls/key.pem")
    expected = ["note: anybody may read etc/secret.hcl", "note: anybody may read tls/key.pem"]
    same(sorted(ours.findings()), expected)
    contains(ours.audit("-summary").stdout, "Secrets are exposed: anybody may read")
    # The package gives the configuration to the daemons' group.
    ours.shell("chmod 640 etc/secret.hcl; chgrp 61406 etc/secret.hcl; chmod 700 tls")
    same(ours.findings(), {})


def of_consul(f):
    """the user consul may own the configuration of root's agent, but not its programs"""
    ours = Installation(f, "chown -R consul:consul etc tls; chmod -R g+w etc")
    same(ours.findings(), {})
    ours.shell("chown 7001 libexec")
    same(list(ours.findings()), ["different: user consul owns libexec"])


def of_scripts(f):
    """the user of scripts may not own the configuration, even if it is consul"""
    ours = Installation(f, "chown consul etc/plain.hcl", script_user="consul")
    same(list(ours.findings()), ["different: user consul owns etc/plain.hcl"])


def of_its_user(f):
    """a user's own build is no difference, with a private group that may write it"""
    setup = "chown -R bob:bob bin libexec etc tls s1; chmod -R g+w bin libexec etc"
    ours = Installation(f, setup, AS_BOB)
    same(sorted(ours.findings()), ["note: user bob owns bin", "note: user bob owns libexec"])


def in_a_pod(f):
    """a read-only Secret and a configuration in an emptyDir are no difference"""
    setup = """
        install -d -o bob s1 run; mount -t tmpfs -o mode=2777,gid=7002 none run
        mv etc run; ln -s run/etc etc; chown -R bob run/etc; export PROCONSUL_RUN_DIR=$PWD/run
        mkdir tls/..1; mv tls/* tls/..1; ln -s ..1 tls/..data
        for name in $(ls tls/..1); do ln -s ..data/$name tls; done
        chgrp -R bob tls; chmod 440 tls/key.pem; chmod 2777 tls; mount --bind -o ro tls tls
    """
    same(Installation(f, setup, AS_BOB).findings(), {})


def as_root_alone(f):
    """daemons that stay root are called weak, which is no difference"""
    done = Installation(f, user="setpriv --bounding-set=-setuid,-setgid").audit("-summary")
    assert done.returncode == 0 and re.search("(?m)^dnsd +root .* weak$", done.stdout), done.stdout


run_cases(
    writers, out_of_sight, readers, of_consul, of_scripts, of_its_user, in_a_pod, as_root_alone
)
