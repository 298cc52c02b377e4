"""Reboots a machine with systemd, and prepares the mounts and presets of its next boot."""

from harness.comparisons import same

UNITS = "/etc/systemd/system/"
DEFAULTS = "/etc/systemd/system-preset/89-distribution.preset"
MOUNT = "[Mount]\nWhat=/srv/local\nWhere=/usr/local\nType=none\nOptions=bind\n"
# Debian has no preset that disables all. This machine shares /usr with one that has other units.
PRESET = "enable proconsul*\nenable consul.service\nenable sign.target\ndisable *\n"
HAS_LEADER = "curl -fsS -m 5 http://127.0.0.1:8500/v1/status/leader | grep -q :8300"
ENABLED = "find /etc/systemd/system -type l -name '*consul*'"


def reboot(machine):
    machine.begin_reboot()
    machine.await_reboot(until="systemctl is-active multi-user.target")


def want(machine, unit, text, by):
    machine.write(UNITS + unit, text)
    machine.shell(f"systemctl add-wants {by} {unit}; systemctl start {unit}")


def local_mount(machine):
    machine.shell("mkdir /srv/local")
    want(machine, "usr-local.mount", MOUNT, "local-fs.target")


def first_boot(machine):
    """the first boot of an image enables and starts nothing"""
    machine.write(DEFAULTS, PRESET)
    machine.write(UNITS + "sign.target", "[Install]\nWantedBy=multi-user.target\n")
    machine.shell("systemctl mask systemd-firstboot; echo uninitialized >/etc/machine-id")
    reboot(machine)
    machine.shell("systemctl is-active sign.target")  # so it was a first boot
    assert machine.shell(ENABLED) == "", machine.shell(ENABLED)
    assert machine.shell("ls /var/lib/proconsul") == ""


def preset_all(machine):
    """Checks that `systemctl preset-all` changes nothing, with Debian's default and Red Hat's."""
    before = sorted(machine.shell(ENABLED).split())
    for default in PRESET, "disable *\n":
        machine.write(DEFAULTS, "enable usr-local.mount\n" + default)
        machine.shell("systemctl preset-all")
        same(sorted(machine.shell(ENABLED).split()), before)
