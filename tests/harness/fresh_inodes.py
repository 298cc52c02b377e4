"""A FUSE volume that gives a folder a new inode at each look-up, and passes all else through.

The file system is this file, run as a program. It speaks the protocol of <linux/fuse.h>."""

import contextlib
import ctypes
import errno
import itertools
import os
import select
import stat
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

OPERATIONS = {
    1: "lookup", 3: "getattr", 4: "setattr", 9: "mkdir", 10: "unlink", 11: "rmdir", 12: "rename",
    14: "open", 15: "read", 16: "write", 17: "statfs", 18: "release", 26: "init", 27: "opendir",
    28: "readdir", 29: "releasedir", 35: "create",
}  # fmt: skip
FORGET, INTERRUPT, BATCH_FORGET = 2, 36, 42
SET_MODE, SET_UID, SET_GID, SET_SIZE = 1, 2, 4, 8
BIG_WRITES, WRITE_BYTES_MAX, MNT_DETACH = 1 << 5, 1 << 17, 2


@contextlib.contextmanager
def mounted(folder: Path) -> Iterator[bool]:
    """Mounts a volume on a new folder, and yields whether the machine allows that."""
    below = folder.with_name(folder.name + ".below")
    folder.mkdir()
    below.mkdir()
    words = sys.executable, "-I", __file__, below, folder
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        yield server.stdout.readline() == b"mounted\n"


def name_of(data: bytes) -> bytes:
    return data.partition(b"\0")[0]


class FileSystem:
    """Each operation gets the descriptor of its node and its arguments, and returns its reply."""

    def __init__(self, below: str) -> None:
        self.held: dict[int, int] = {}  # a descriptor for each inode below
        self.nodes = {1: os.open(below, os.O_PATH)}
        self.numbers = itertools.count(1 << 48)
        self.listings: dict[int, list[bytes]] = {}
        self.caller = 0, 0

    def attributes(self, fd: int) -> bytes:
        st = os.fstat(fd)
        times = int(st.st_atime), int(st.st_mtime), int(st.st_ctime), 0, 0, 0
        rest = st.st_mode, st.st_nlink, st.st_uid, st.st_gid, 0, 4096, 0
        return struct.pack("=6Q10I", st.st_ino, st.st_size, st.st_blocks, *times, *rest)

    def lookup(self, fd: int, data: bytes) -> bytes:
        st = os.lstat(name_of(data), dir_fd=fd)
        if st.st_ino not in self.held:
            self.held[st.st_ino] = os.open(name_of(data), os.O_PATH | os.O_NOFOLLOW, dir_fd=fd)
        node = next(self.numbers) if stat.S_ISDIR(st.st_mode) else st.st_ino + 1
        self.nodes[node] = self.held[st.st_ino]
        return struct.pack("=Q32x", node) + self.attributes(self.nodes[node])

    def init(self, _fd: int, _data: bytes) -> bytes:
        return struct.pack("=4I4xI40x", 7, 31, 0, BIG_WRITES, WRITE_BYTES_MAX)

    def getattr(self, fd: int, _data: bytes) -> bytes:
        return bytes(16) + self.attributes(fd)

    def setattr(self, fd: int, data: bytes) -> bytes:
        valid, size, mode, uid, gid = struct.unpack_from("=I12xQ44xI4xII", data)
        path = f"/proc/self/fd/{fd}"
        if valid & (SET_UID | SET_GID):
            os.chown(path, uid if valid & SET_UID else -1, gid if valid & SET_GID else -1)
        if valid & SET_MODE:
            os.chmod(path, stat.S_IMODE(mode))
        if valid & SET_SIZE:
            os.truncate(path, size)
        return self.getattr(fd, b"")

    def mkdir(self, fd: int, data: bytes) -> bytes:
        os.mkdir(name_of(data[8:]), struct.unpack_from("=I", data)[0], dir_fd=fd)
        os.chown(name_of(data[8:]), *self.caller, dir_fd=fd)
        return self.lookup(fd, data[8:])

    def create(self, fd: int, data: bytes) -> bytes:
        flags, mode = struct.unpack_from("=II", data)
        file = os.open(name_of(data[16:]), flags, mode, dir_fd=fd)
        os.fchown(file, *self.caller)
        return self.lookup(fd, data[16:]) + struct.pack("=Q8x", file)

    def unlink(self, fd: int, data: bytes) -> None:
        os.unlink(name_of(data), dir_fd=fd)

    def rmdir(self, fd: int, data: bytes) -> None:
        os.rmdir(name_of(data), dir_fd=fd)

    def rename(self, fd: int, data: bytes) -> None:
        old, new, _ = data[8:].split(b"\0")
        os.rename(old, new, src_dir_fd=fd, dst_dir_fd=self.nodes[struct.unpack_from("=Q", data)[0]])

    def open(self, fd: int, data: bytes) -> bytes:
        flags = struct.unpack_from("=I", data)[0] & ~os.O_NOFOLLOW
        return struct.pack("=Q8x", os.open(f"/proc/self/fd/{fd}", flags))

    def read(self, _fd: int, data: bytes) -> bytes:
        file, offset, size = struct.unpack_from("=QQI", data)
        return os.pread(file, size, offset)

    def write(self, _fd: int, data: bytes) -> bytes:
        file, offset = struct.unpack_from("=QQ", data)
        return struct.pack("=I4x", os.pwrite(file, data[40:], offset))

    def release(self, _fd: int, data: bytes) -> None:
        os.close(struct.unpack_from("=Q", data)[0])

    def statfs(self, fd: int, _data: bytes) -> bytes:
        st = os.statvfs(fd)
        counts = st.f_blocks, st.f_bfree, st.f_bavail, st.f_files, st.f_ffree
        return struct.pack("=5Q3I28x", *counts, st.f_bsize, st.f_namemax, st.f_frsize)

    def opendir(self, _fd: int, _data: bytes) -> bytes:
        return struct.pack("=Q8x", next(self.numbers))

    def readdir(self, fd: int, data: bytes) -> bytes:
        """Returns one entry, of an unknown type."""
        handle, offset = struct.unpack_from("=QQ", data)
        if offset == 0:
            self.listings[handle] = os.listdir(b"/proc/self/fd/%d" % fd)
        if offset == len(self.listings[handle]):
            return b""
        name = self.listings[handle][offset]
        return struct.pack("=QQI4x", 1, offset + 1, len(name)) + name + bytes(-len(name) % 8)

    def releasedir(self, _fd: int, data: bytes) -> None:
        self.listings.pop(struct.unpack_from("=Q", data)[0], None)

    def answer(self, device: int, request: bytes) -> None:
        code, unique, node, *self.caller = struct.unpack_from("=4xIQQII", request)
        reply, error = b"", errno.ENOSYS
        if code in (FORGET, INTERRUPT, BATCH_FORGET):
            return
        try:
            if code in OPERATIONS:
                operation = getattr(self, OPERATIONS[code])
                reply, error = operation(self.nodes.get(node), request[40:]) or b"", 0
        except OSError as failure:
            error = failure.errno
        with contextlib.suppress(FileNotFoundError):  # the caller was killed
            os.write(device, struct.pack("=IiQ", 16 + len(reply), -error, unique) + reply)


def serve(below: str, folder: str) -> None:
    """Serves until standard input ends, so the volume goes even if its test has crashed."""
    libc, files = ctypes.CDLL(None), FileSystem(below)
    try:
        device = os.open("/dev/fuse", os.O_RDWR | os.O_NONBLOCK)
    except OSError:
        return
    options = b"fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions" % device
    if libc.mount(b"fresh", folder.encode(), b"fuse", 0, options) != 0:
        return
    os.umask(0)
    print("mounted", flush=True)
    try:
        while 0 not in select.select([0, device], [], [])[0]:
            with contextlib.suppress(BlockingIOError):
                files.answer(device, os.read(device, 2 * WRITE_BYTES_MAX))
    finally:
        os.close(device)  # or the unmount could wait for our own answer
        libc.umount2(folder.encode(), MNT_DETACH)


if __name__ == "__main__":
    serve(*sys.argv[1:])
