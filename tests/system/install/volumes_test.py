#!/usr/bin/env python3
"""A secured server takes the walk with its data on eCryptfs, SMB, NFS, 9p and FUSE.

One emulated machine mounts them all, and is its own server for SMB and NFS. Root starts the
agent, as in a container. Arguments select file systems by name.
"""

import os
import re
import sys
import tempfile

from walks import LACKS, cases_pass_on, programs_copy

from harness.emulator import console_lines, libraries_copy
from harness.programs import BUILD
from harness.supervisors import PROGRAMS
from harness.tap import Tap

PREPARE = """
printf 'root:x:0:0::/:/bin/sh\\nnobody:x:65534:65534::/:/bin/false\\n' >/etc/passwd
printf 'root:x:0:\\nnogroup:x:65534:\\n' >/etc/group
echo 127.0.0.1 localhost machine >/etc/hosts
hostname machine
dmesg -n 1 # eCryptfs logs each open that a trial of Landlock is denied
ln -sf /usr/bin/kmod /sbin/modprobe
ln -sf /usr/bin/kmod /sbin/depmod
/sbin/depmod 2>/dev/null
mkdir -p /lower /volume
"""
# Each script mounts /volume, and keeps its files in /lower. The key is the type in /proc/mounts.
VOLUMES = {
    "ecryptfs": """
        /sbin/modprobe ecryptfs
        key=$(echo walk | ecryptfs-add-passphrase - | sed -n 's/.*\\[\\(.*\\)\\].*/\\1/p')
        mount -i -t ecryptfs /lower /volume \\
            -o "ecryptfs_sig=$key,ecryptfs_cipher=aes,ecryptfs_key_bytes=16"
    """,
    # These are the options that Azure Files advises, without `nobrl`.
    "cifs": """
        mkdir -p /var/log/samba /run/samba /var/lib/samba/private
        printf '[global]\\nmap to guest = bad user\\nload printers = no\\n' >/etc/samba/smb.conf
        printf '[share]\\npath = /lower\\nguest ok = yes\\nwritable = yes\\n' >>/etc/samba/smb.conf
        chown nobody /lower
        smbd
        until netstat -ltn | grep -q :445; do pidof smbd >/dev/null; sleep 1; done
        mount -t cifs //127.0.0.1/share /volume \\
            -o guest,username=guest,vers=3.0,cache=strict,mfsymlinks,dir_mode=0777,file_mode=0777
    """,
    "nfs4": """
        /sbin/modprobe nfsd
        mount -t nfsd nfsd /proc/fs/nfsd
        touch /var/lib/nfs/etab
        exportfs -i -o rw,fsid=0,no_root_squash,no_subtree_check 127.0.0.1:/lower
        rpc.mountd -N 2 -N 3
        rpc.nfsd -N 3 --grace-time 10
        mount -t nfs4 127.0.0.1:/ /volume -o vers=4.1,addr=127.0.0.1,clientaddr=127.0.0.1
    """,
    "9p": """
        /sbin/modprobe 9pnet_virtio
        mount -t 9p host /volume -o trans=virtio
    """,
    "fuse": """
        bindfs /lower /volume
    """,
}
# What `audit` must find. On this share all may write.
OPEN = {"cifs": " 0777 0:0 /volume/"}
WALK = """
echo "volume: {name}"
mount -t tmpfs -o mode=755 lower /lower
sh -e /mount-{name} && grep -E ' /volume {name}[ .]' /proc/mounts &&
    WALK_OPEN='{open}' WALK_DATA=/volume/data walk proconsul && [ -s /volume/data/raft/raft.db ]
echo "the walk on {name} has ended with $?"
umount -l /volume
umount -l /lower
"""


def fill(root):
    programs_copy(root / "usr/local/bin")
    libraries_copy([BUILD / name for name in PROGRAMS], root / "usr/lib/x86_64-linux-gnu")
    for name, script in VOLUMES.items():
        (root / f"mount-{name}").write_text(script)


def named(tap, lines):
    """Yields the lines, and names each case after the volume that it runs on."""
    for line in lines:
        if volume := re.fullmatch(r"volume: (\S+)", line):
            tap.prefix = f"{volume[1]}: "
        yield line


def walks(tap, names):
    script = PREPARE + "".join(WALK.format(name=name, open=OPEN.get(name, "")) for name in names)
    with tempfile.TemporaryDirectory() as shared:
        os.chmod(shared, 0o755)
        flags = ["-virtfs", f"local,path={shared},mount_tag=host,security_model=mapped-file"]
        lines = console_lines("debian13-amd64", fill, script, flags)
        others = cases_pass_on(tap, named(tap, lines))
    tap.prefix = ""
    assert "x86_64 with Landlock\n" in others, "this kernel has no Landlock"
    failed = [name for name in names if f"the walk on {name} has ended with 0\n" not in others]
    assert not failed, f"the walk has failed, or has not ended, on {', '.join(failed)}"
    for name, said in zip(names, others.split("\nvolume: ")[1:], strict=True):
        assert (LACKS in said) == (name == "ecryptfs"), f"status has the wrong warnings on {name}"


if __name__ == "__main__":
    os.umask(0o022)
    with Tap() as tap:
        tap.test("the whole walk passes on each volume", walks, tap, sys.argv[1:] or VOLUMES)
