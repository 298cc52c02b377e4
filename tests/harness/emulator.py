"""Runs a script in a machine that QEMU emulates, with a kernel of Debian and no network."""

import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from harness.programs import tool

# The emulator and the console of each architecture.
EMULATORS = {
    "amd64": ("qemu-system-x86_64 -cpu qemu64", "ttyS0"),
    "arm64": ("qemu-system-aarch64 -M virt -cpu cortex-a72", "ttyAMA0"),
}
QEMU_FLAGS = "-accel tcg -m 2048 -nic none -display none -monitor none -serial stdio -no-reboot"
# The machine's clock counts its instructions and skips idle time. On a busy host its
# daemons would otherwise miss their own deadlines.
CLOCK_FLAGS = "-icount shift=1,sleep=off -rtc clock=vm"
NS_PER_INSTRUCTION = 2  # follows from shift=1
INIT = """#!/bin/busybox sh
/bin/busybox mkdir -p /dev /proc /run /sbin /sys /tmp /usr/sbin
/bin/busybox --install -s
export PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin WALK_PATIENCE=90
chmod 755 /
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t securityfs security /sys/kernel/security
mount -t tmpfs -o mode=755 run /run
mount -t tmpfs tmp /tmp
insmod /unix_diag.ko
ip link set lo up
date -s @{now} >/dev/null
grep -qw landlock /sys/kernel/security/lsm && has=with || has=without
echo "kernel: $(uname -srm) $has Landlock"
{script}
reboot -f
"""


def libraries_copy(programs, folder):
    """Copies those libraries of the programs that are not glibc's, unless the folder has them."""
    needed = subprocess.check_output(["ldd", *programs], text=True)
    for library in set(re.findall(r"=> (\S+)", needed)):
        is_there = Path(folder, Path(library).name).exists()
        if not is_there and not re.search(r"/lib[cm]\.so", library):
            shutil.copy(library, folder)


def initramfs(machine, fill, script, folder):
    """Returns the path of the machine's root as a cpio archive."""
    root = Path(shutil.copytree(machine / "root", folder / "root", symlinks=True))
    # The packages of later releases have files only below /usr.
    for link in (root / part for part in ("bin", "lib", "lib64")):
        if not link.exists():
            link.symlink_to(f"usr/{link.name}")
    (root / "usr/local/bin").mkdir(parents=True, exist_ok=True)
    fill(root)
    (root / "init").write_text(INIT.format(now=int(time.time()), script=script))
    (root / "init").chmod(0o755)
    pack = "find . | cpio --quiet --create --format=newc --owner=0:0 >../root.cpio"
    subprocess.run(pack, shell=True, cwd=root, check=True)
    return folder / "root.cpio"


def console_lines(name, fill, script, flags=()):
    """Starts a machine of tests/lib/tool, and yields what it prints. `fill` adds files to its
    root, `script` runs after the boot, and `flags` are for the emulator."""
    machine = tool(name)
    emulator, console = EMULATORS[name.partition("-")[2]]
    with tempfile.TemporaryDirectory() as folder:
        command = [*f"{emulator} {QEMU_FLAGS} {CLOCK_FLAGS}".split(), *flags]
        command += ["-kernel", machine / "vmlinuz"]
        command += ["-initrd", initramfs(machine, fill, script, Path(folder))]
        command += ["-append", f"console={console} quiet panic=-1"]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, errors="replace", **streams) as qemu:
            try:
                yield from (line.rstrip() for line in qemu.stdout)
            finally:
                qemu.kill()
