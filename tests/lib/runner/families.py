"""Says whether a system test runs again with IPv4 alone, with IPv6, or with both.

A test about addresses runs in all three families. Any other test runs in one, which changes from
release to release. tests/harness/network.py gives the agents the addresses of each family.
"""

import functools
import re
import zlib
from pathlib import PurePath

from .sources import TOP

FAMILIES = ("ipv4", "ipv6", "both")
# This file has no run but those in the families.
ADDRESSES = "system/agent/addresses.py"
# These tests are about addresses, so they run in every family in which they can.
ABOUT_ADDRESSES = (
    "changed_addresses datacenters dev_join first_cluster join_advice join_names neighbours"
    " recreated_client recursors reverse shared_callers shared_moved shared_names shared_oracle"
    " virtual_ips withdrawal"
).split()
# Starts a test in namespaces of its own. The shell stays as process 1, which adopts the orphans.
PREFIX = [
    *"unshare --net --mount --pid --fork --mount-proc --kill-child".split(),
    *("sh", "-c", 'ip link set lo up && "$@"; exit $?', "sh"),
]
# Files that cannot run in a family: the families, the reason, and the files.
LEFT_OUT = [
    ("ipv4 ipv6 both", "it brings its own addresses", "enroll_files host_names manual other_agent"),
    (
        "ipv4 ipv6 both",
        "it follows a page of the manual, with that page's addresses",
        "ca_manual cloud_manual cluster_manual containers_manual recipes_manual repair_manual"
        " safeguards_manual sso_manual",
    ),
    (
        "ipv4 ipv6 both",
        "it is about a service manager or another's program, or it measures time",
        "completion enroll_systemd init_systemd install_systemd large monitoring porcupine"
        " enroll_turns second_start_systemd supervisord_guide"
        " boots_systemd resolvers restarts_systemd restarts_timed",
    ),
    ("ipv6 both", "it is about the host's 127.0.0.1", "authorities kv_writer"),
    ("ipv6 both", "the link that delays packets (delay.py) knows only IPv4", "wan_network"),
    ("ipv6 both", "its resolver, an agent, must have an address of loopback", "cloud_srv"),
    (
        "both",
        "it starts agents itself, each bound to one address",
        "backup_manual debug enroll_command enroll_datacenter enroll_folder enroll_moves"
        " enroll_replace inherited_state init restarts second_start",
    ),
    (
        "both",
        "it listens at an agent's address, which is on another machine",
        "acl_setup front_restart grace grace_full_disk http_addr newer_replication"
        " mesh_state pending_settings proxy proxy_denial resume sync_failures xds",
    ),
    ("ipv6 both", "the benchmark's callers know only IPv4", "crowd site"),
    ("ipv6", "its recorded answers are those of an agent with IPv4", "xds_compare"),
    ("both", "it tells machines apart by their one address", "shared_oracle"),
    ("both", "it dials all agents from one address", "budget judge"),
    (
        "both",
        "it expects an agent to call from the address that it advertises",
        "limit limit_spared limit_sync top",
    ),
    (
        "both",
        "an agent must reach the test at localhost",
        "cloud cloud_audit helper_processes join_names oidc oidc_command oidc_provider_faults"
        " threads token_names",
    ),
    ("both", "it reads the sockets of an agent, which is on another machine", "views wan_faults"),
]


def name_of(file: str) -> str:
    """Returns the name of a test file in the tables above."""
    return PurePath(file).name.removesuffix("_test.py")


def possible_families(file: str) -> list[str]:
    name = name_of(file)
    left_out = " ".join(families for families, _, names in LEFT_OUT if name in names.split())
    return [family for family in FAMILIES if family not in left_out.split()]


@functools.cache
def release_version() -> str:
    """Returns the version of this tree, which the Makefile takes from the same line."""
    with (TOP / "conf/debian/changelog").open() as changelog:
        return changelog.readline().split()[1].strip("()")


def families_of(file: str, version: str) -> list[str]:
    """Returns the families in which the release check of this version runs a test file.

    Each minor release moves the file on to its next family. The files start at different
    families, so that every release is tested in all three."""
    name, possible = name_of(file), possible_families(file)
    if name in ABOUT_ADDRESSES or not possible:
        return possible
    turn = zlib.crc32(name.encode()) + sum(map(int, re.findall(r"\d+", version)))
    return [possible[turn % len(possible)]]
