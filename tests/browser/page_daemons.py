"""The view of the daemons."""

import re

from harness.comparisons import contains, same
from harness.programs import ROOT

with open(f"{ROOT}/conf/debian/changelog") as changelog:
    RELEASE = changelog.readline().split()[1].strip("()")


def privileges(page):
    with open(f"{ROOT}/common/base/wiring.h") as file:
        declared = re.findall(r'^\tX\((\w+), +(?:\w+, +)?"(_\w+)"', file.read(), re.MULTILINE)
    page.width(360)
    page.open("dc1/daemons")
    page.see("State on s1", "running", RELEASE, "MiB", "proconsul audit")
    rows = {row.split()[0]: row for row in page.texts(".privileges tbody tr")}
    same(sorted(rows), sorted(name for name, _ in declared))
    for name, user in declared:
        contains(rows[name], user)
    for words in "raft/", "TLS key", "mesh CA key", "incoming and outgoing":
        contains(rows["raftd"], words)
    assert "key" not in rows["dnsd"]
    assert not re.search("READ_|NET_|RUNS_", page.text()), "a word of wiring.h has no text"
    page.accessible()


CASES = {"states, and the privileges of wiring.h": privileges}
