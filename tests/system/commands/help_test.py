#!/usr/bin/env python3
"""`help` prints the manual on a machine that has no tools for manual pages."""

import contextlib
import functools
import os
import pty
import re
import subprocess
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import OURS, ROOT

BARE = {"PATH": "/nowhere"}
LINK = re.compile(r"\[([^][]*)\]\(([^)#:\s]+)(#[^)]*)?\)")


@functools.cache
def run(*words, name="proconsul"):
    """The cases share their results, since each start unpacks the whole manual."""
    return subprocess.run(
        [name, "help", *words],
        executable=OURS,
        env=BARE,
        capture_output=True,
        text=True,
        check=False,
    )


def title(*words):
    done = run(*words)
    same((done.returncode, done.stderr), (0, ""))
    return done.stdout.split()[0].lower()


def on_terminal(**variables):
    """Returns what `help lock` shows on a terminal."""
    ours, theirs = pty.openpty()
    env = {**BARE, "TERM": "xterm", **variables}
    shown = b""
    with subprocess.Popen([OURS, "help", "lock"], env=env, stdout=theirs, stderr=theirs) as child:
        os.close(theirs)
        with contextlib.suppress(OSError):  # the terminal has no writer left
            while more := os.read(ours, 65536):
                shown += more
    os.close(ours)
    same(child.returncode, 0)
    return shown.decode().replace("\r\n", "\n")


def every_page(_):
    """each page is listed, and is printed whole and as plain text"""
    pages = sorted(f"{p.stem}({p.suffix[1:]})" for p in Path(ROOT, "man").glob("*.[0-9]"))
    topics = re.findall(r"(?m)^  (\S+) +\w", run("-list").stdout.split("The guides:")[0])
    topics[topics.index("deploy")] = "proconsul-deploy"  # the short name leads to the guide
    same(sorted(title(topic) for topic in topics), pages)
    for page in pages:
        text = run(page).stdout
        assert re.fullmatch(r"[ -~\n]+", text), f"{page} has control characters"
        same(text.split()[0].lower(), page)
        same(text.splitlines()[-1].split()[0], "proconsul")
    contains(run("raftd").stdout, "peers.json")
    contains(run("conf").stdout, "retry_join_wan")


def installed_guides():
    return [p for p in Path(ROOT, "docs").glob("**/*.md") if p.parent.name != "consul"]


def every_guide(_):
    """each guide is listed, and is found by its name, its path or a link to it"""
    paths = installed_guides()
    guides = {p.name: p.read_text() for p in paths}
    same(len(guides), len(paths))
    listed = dict(re.findall(r"(?m)^  (\S+\.md) +(.*)", run("-list").stdout))
    same(listed, {name: re.search(r"(?m)^# (.*)", text)[1] for name, text in guides.items()})
    for words, path in (
        ("tutorial", "docs/start/tutorial.md"),
        ("first service", "docs/start/first-service.md"),
        ("consul-template", "docs/use/consul-template.md"),
        ("kv.md#transactions", "docs/use/kv.md"),
        ("use/kv", "docs/use/kv.md"),
        ("docs/use/kv.md", "docs/use/kv.md"),
        ("README.md", "docs/README.md"),
        ("conditions", "docs/reference/conditions.md"),
        ("../SECURITY.md", "SECURITY.md"),
    ):
        shown = run(*words.split()).stdout.splitlines()
        source = Path(ROOT, path).read_text().splitlines()
        same((shown[0], len(shown)), (source[0], len(source)))
    same(title("kv"), "proconsul-kv(1)")


def other_folders(_):
    """a guide is found under any folder of guides"""
    same(run("reference/kv.md").stdout, run("use/kv.md").stdout)
    same([run(topic).returncode for topic in ("consul/kv.md", "use/", "use/none")], [127] * 3)


def outline(text):
    """Returns what tells one guide from another, and does not depend on its links."""
    return LINK.sub(r"\1", text).splitlines()[0], text.count("\n")


def every_link(_):
    """each link that a printed guide shows is a topic, and leads where it does in the source"""

    def printed(topic):
        done = run(topic)
        same((topic, done.stderr), (topic, ""))
        return done.stdout

    top = Path(ROOT)
    guides = [*installed_guides(), *top.glob("conf/*/*.md")]
    guides += [top / f"{name}.md" for name in ("README", "CHANGELOG", "CONTRIBUTING", "SECURITY")]
    for guide in guides:
        meant = {
            (words, anchor, outline((guide.parent / link).read_text()))
            for words, link, anchor in LINK.findall(guide.read_text())
            if not link.endswith(".png")
        }
        shown = LINK.findall(printed(os.path.relpath(guide, top / "docs")))
        reached = {(words, anchor, outline(printed(link))) for words, link, anchor in shown}
        same((guide, reached - meant), (guide, set()))
    contains(printed("../conf/kubernetes/README.md"), "](../conf/kubernetes/security.md")
    contains(printed("../README.md"), "that is down] (the picture is not shown)\n")


def examples(_):
    """an example is printed as it is, so that it can be saved"""
    shown = run("examples/prometheus/alerts.yml", name="consul").stdout
    same(shown, Path(ROOT, "conf/prometheus/alerts.yml").read_text())


def every_command(_):
    """each command and each group of commands leads to a page that has it"""
    for name in re.findall(r'X\("([a-z -]+)"', Path(ROOT, "proconsul/lib/commands.h").read_text()):
        contains(" ".join(run(*name.split()).stdout.split()), name)
    same(title("acl", "setup"), "proconsul-acl(1)")
    same(title("connect envoy"), "proconsul-envoy(1)")
    same(title("members"), "proconsul-cluster(1)")


def spellings(_):
    """a topic may be typed as advice and pages name it"""
    for topic in "limit", "proconsul-limit", "proconsul-limit(1)", "consul-limit", "LIMIT(1)":
        same(title(topic), "proconsul-limit(1)")
    for page in Path(ROOT, "man").glob("*.[0-9]"):
        same(title(f"../man/{page.name}"), f"{page.stem}({page.suffix[1:]})")
    same(title("raftd.8"), "raftd(8)")
    same(title("ca"), "proconsul-ca(7)")
    same(title("consul"), "proconsul(1)")
    contains(run("ca", name="consul").stdout, "`proconsul`, type `consul` instead.")


def usual_words(_):
    """systemd, docker and logs are topics"""
    same(title("systemd"), "proconsul.target(8)")
    same(run("docker").stdout, run("containers").stdout)
    contains(run("logs").stdout, "log_rotate_max_files")


def usage_by_task(_):
    """the usage lists each command once, by task, and begins with the everyday ones"""
    usage = subprocess.run([OURS, "-h"], capture_output=True, text=True, check=True).stdout
    listed = re.findall(r"(?m)^    (\S+)  ", usage)
    table = Path(ROOT, "proconsul/lib/commands.h").read_text()
    same(sorted(listed), sorted(re.findall(r'(?m)^\tX\("([a-z-]+)",', table)))
    contains(usage, "\nRun an agent and see its state:\n    agent  ")
    assert max(map(len, usage.splitlines())) <= 80


def mistakes(_):
    """without a known topic, it exits with 127 as Consul does, and tells what to type"""
    usage = subprocess.run([OURS, "-h"], capture_output=True, text=True, check=True).stdout
    for words, start in (
        ((), usage),
        (("rafdt",), "Unknown topic: rafdt\nDid you mean raftd?\n"),
        (("acl", "setpu"), "Unknown topic: acl-setpu\nDid you mean acl-setup?\n"),
        (("tutorail",), "Unknown topic: tutorail\nDid you mean tutorial?\n"),
        ((".md",), "Unknown topic: .md\n"),
        (("../x",), "Unknown topic: ../x\n"),
        (("pictures",), "Unknown topic: pictures\n"),
        (("pictures/key.png",), "Unknown topic: pictures/key.png\n"),
        (("",), "Unknown topic: ''\n"),
    ):
        done = run(*words)
        same((done.returncode, done.stdout, done.stderr[: len(start)]), (127, "", start))
        contains(done.stderr, "`proconsul help -list`")
    contains(run(name="consul").stderr, "`consul help -list`")


def terminals(f):
    """a terminal gets the pager with bold letters, and plain text if there is no pager"""
    plain = run("lock").stdout
    same(on_terminal(), plain)
    contains(on_terminal(PAGER="no-such-pager"), plain)
    less = Path(f.folder, "less")
    less.write_text("#!/bin/sh\necho paged; exec /bin/cat\n")
    less.chmod(0o755)
    paged = on_terminal(PATH=f.folder)
    contains(paged, "N\bNA\bAM\bME\bE")
    same(re.sub(".\b", "", paged), "paged\n" + plain)
    same(on_terminal(PATH=f.folder, PAGER=""), plain)
    same(on_terminal(PATH=f.folder, TERM="dumb"), plain)
    same(on_terminal(PATH=f.folder, PAGER="echo quits"), "quits\n")


def short_reader(_):
    """a reader that has quit causes no error"""
    ours, theirs = os.pipe()
    os.close(ours)
    words = [OURS, "help", "conf"]
    done = subprocess.run(words, stdout=theirs, stderr=subprocess.PIPE, check=False)
    os.close(theirs)
    same(done.stderr, b"")


run_cases(
    every_page,
    every_guide,
    other_folders,
    every_link,
    examples,
    every_command,
    spellings,
    usual_words,
    usage_by_task,
    mistakes,
    terminals,
    short_reader,
)
