#!/usr/bin/env python3
"""Runs docs/start/tutorial.md after each way to install: the zip, the deb, and `make install`.

Each run has its own /usr, /etc and /var, and can see neither the checkout nor its build.
"""

import tempfile
from pathlib import Path

from tarball import checkout_make, passes

from harness.machines import ARCH, dist, make
from harness.manual import follow, report, step
from harness.programs import ROOT
from harness.setups import need_namespaces
from harness.tap import Tap

PAGE = "docs/start/tutorial.md"
OWN_SYSTEM = """
layers=$(dirname "$PWD")/layers
for name in usr etc var; do
    mkdir -p $layers/$name/upper $layers/$name/work
    mount -t overlay none /$name \\
        -o lowerdir=/$name,upperdir=$layers/$name/upper,workdir=$layers/$name/work
done
mount -t tmpfs none /run
PATH=/usr/local/bin:/usr/sbin:/usr/bin
command -v proconsul consul
"""


# Each way to install builds in a folder, and returns the commands that install the result.
def the_zip(folder):
    [archive] = dist().parent.glob(f"consul_*_linux_{ARCH}.zip")
    return f"unzip -q {archive} && ./consul install -root=/ && rm consul"


def the_deb(folder):
    make("deb", f"DEB_DIR={folder}")
    return f"dpkg -i {folder}/proconsul_*.deb"


def make_install(folder):
    checkout_make(folder / "origin")
    passes(folder, f"git clone file://{folder}/origin proconsul; make -C proconsul -j$(nproc)")
    return f"make -C {folder}/proconsul install"


def tutorial(tap, way, program):
    with tempfile.TemporaryDirectory(prefix="tutorial-") as folder:
        install = way(Path(folder))

        def prepare(shell):
            step(shell, OWN_SYSTEM, "")
            step(shell, install + " && echo It is installed", "...It is installed")
            step(shell, f"mount -t tmpfs none {ROOT}; mount -t tmpfs none {folder}", "")
            step(shell, "command -v proconsul", program)

        print(f"# {way.__name__.replace('_', ' ')}", flush=True)
        report(tap, PAGE, follow(PAGE, prepare))


def main():
    need_namespaces()
    with Tap() as tap:
        tutorial(tap, the_zip, "/usr/local/bin/proconsul")
        tutorial(tap, the_deb, "/usr/bin/proconsul")
        tutorial(tap, make_install, "/usr/local/bin/proconsul")


main()
