"""Finds in the output of strace what processes do before their sandboxes close."""

import re
from pathlib import Path
from typing import NamedTuple

READS = ("read", "readv", "pread64", "preadv", "preadv2", "mmap")
COPIES = ("sendfile", "splice", "copy_file_range")
FORKS = ("clone", "clone3", "fork", "vfork")
TRACED = ",".join("?" + name for name in (*READS, *COPIES, *FORKS, "seccomp", "setresuid"))
LINE = re.compile(r"^([\d.]+) (\w+)\((.*)\) += (.*)$", re.MULTILINE)
# These calls act on a link itself, and so do all calls with one of the flags.
ON_LINKS = re.compile(r"lstat|readlink|unlink|rename|mkdir|rmdir|symlink")
ON_LINKS_FLAGS = re.compile(r"NOFOLLOW|O_EXCL")


class Call(NamedTuple):
    program: str
    name: str
    arguments: str
    result: str
    is_root: bool
    is_confined: bool

    def files(self):
        """Returns the paths of the descriptors among the arguments."""
        return re.findall(r"\d<(/[^>]*)>", self.arguments)

    def followed_path(self):
        """Returns the path that the call takes, if it would follow a link at its end."""
        found = re.match(r'(?:\w+<([^>]*)>, )?"([^"]+)"', self.arguments)
        if not found or found[2] == ".":
            return ""
        if ON_LINKS.match(self.name) or ON_LINKS_FLAGS.search(self.arguments):
            return ""
        return str(Path(found[1] or "", found[2]))


def tracer(folder):
    """Returns the words before a command that trace it into a folder. It keeps its pid."""
    return ["strace", "-Dffy", "-ttt", "-s0", f"--trace=%file,{TRACED}", f"-o{folder}/trace"]


def threads_of(pid, lines):
    yield pid
    for _, name, arguments, result in lines.get(pid, []):
        if name in FORKS and "CLONE_THREAD" in arguments:
            yield from threads_of(result, lines)


def calls_of(pid, lines, program="launcher", is_root=True):
    """Yield the calls of a process and its descendants.

    A process is confined once it has given up root and then loaded a seccomp filter."""
    is_confined = False
    own = sorted(line for thread in threads_of(pid, lines) for line in lines.get(thread, []))
    for _, name, arguments, result in own:
        if name == "execve" and re.match(r'"[^"]*/\w+d"', arguments):
            program = Path(arguments.split('"')[1]).name
        elif name == "setresuid" and result == "0":
            is_root = arguments.startswith("0,")
        elif name == "seccomp" and "MODE_FILTER" in arguments and result == "0" and not is_root:
            is_confined = True
        elif name in FORKS and "CLONE_THREAD" not in arguments:
            yield from calls_of(result, lines, program, is_root)
        yield Call(program, name, arguments, result, is_root, is_confined)


def traced_calls(folder, pid):
    """Returns the calls of the launcher with this pid, and of all that it has started."""
    files = Path(folder).glob("trace.*")
    lines = {file.suffix[1:]: LINE.findall(file.read_text()) for file in files}
    return list(calls_of(str(pid), lines))
