"""A machine whose daemons run under supervisord, with the keeper as their parent."""

import functools
import subprocess
from pathlib import Path

from machines import Machine

from harness.programs import BUILD, ROOT


@functools.cache
def supervisor() -> Path:
    """Returns the folder of supervisord. Call it first where there is a network to fetch it."""
    words = Path(ROOT, "tests/lib/tool"), "supervisor"
    return Path(subprocess.check_output(words, text=True).strip())


class SupervisedMachine(Machine):
    """It has the shipped programs of supervisord, which all start as root."""

    def install(self) -> None:
        super().install()
        shipped, run_dir = Path(ROOT, "conf/supervisord"), self.etc.with_suffix(".run")
        lines = (shipped / "proconsul-daemons.conf").read_text().splitlines()
        text = "\n".join(x for x in lines if not x.startswith(("stdout_logfile=", "user=")))
        for old, new in (
            ("/usr/libexec/proconsul/proconsul-ended", shipped / "proconsul-ended"),
            ("/usr/libexec/proconsul/proconsul-leave", shipped / "proconsul-leave"),
            ("/usr/libexec/proconsul", BUILD),
            ("/usr/bin", BUILD),
            ("/run/proconsul", run_dir),
            ("/etc/proconsul.d", f"{self.etc} -data-dir={self.data}"),
            ("redirect_stderr=true", f"redirect_stderr=true\nstdout_logfile={self.log}"),
        ):
            text = text.replace(old, str(new))
        own = f"logfile={self.log}\npidfile={self.etc}.pid\nchildlogdir={self.site.folder}"
        self.etc.with_suffix(".conf").write_text(f"[supervisord]\n{own}\nsilent=true\n{text}\n")
        self.environment["PYTHONPATH"] = str(supervisor() / "usr/lib/python3/dist-packages")

    def command(self) -> list[str]:
        program = supervisor() / "usr/bin/supervisord"
        return [*self.prefix, str(program), "-n", "-c", str(self.etc.with_suffix(".conf"))]

    def parent(self) -> int | None:
        return self.daemon("proconsul")
