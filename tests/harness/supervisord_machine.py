"""Sets up supervisord as Debian's package does, on a machine of a test."""

import subprocess
from pathlib import Path

from harness.programs import ROOT

START = """
mkdir -p /etc/supervisor/conf.d /var/log/supervisor
supervisord -c /etc/supervisor/supervisord.conf
until supervisorctl pid; do sleep 0.1; done
"""


def unpack(root):
    """Returns a script that copies the package's files below this root directory."""
    tool = subprocess.check_output([Path(ROOT, "tests/lib/tool"), "supervisor"], text=True).strip()
    return f"""
        cp -r {tool}/etc/supervisor {root}/etc/
        cp {tool}/usr/bin/supervisor* {root}/usr/bin/
        cp -r {tool}/usr/lib/python3 {root}/usr/lib/
    """
