"""Says which system tests run again with IPv4 alone, with IPv6, and with both.

tests/harness/network.py gives the agents the addresses of each family.
"""

from pathlib import PurePath

FAMILIES = ("ipv4", "ipv6", "both")
# This file has no run but those in the families.
ADDRESSES = "system/agent/addresses.py"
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
        " safeguards_manual",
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
        " enroll_replace inherited_state init restarts",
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
        "cloud cloud_audit helper_processes join_names threads",
    ),
    ("both", "it reads the sockets of an agent, which is on another machine", "views wan_faults"),
]


def families_of(file: str) -> list[str]:
    """Returns the families in which a test file can run."""
    name = PurePath(file).name.removesuffix("_test.py")
    left_out = " ".join(families for families, _, names in LEFT_OUT if name in names.split())
    return [family for family in FAMILIES if family not in left_out.split()]
