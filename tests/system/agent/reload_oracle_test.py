#!/usr/bin/env python3
"""After a reload an agent acts as after a restart. reload_oracle_long_test.py has all keys."""

from harness import reloads_acl, reloads_agent, reloads_dns, reloads_tls
from harness.comparisons import same
from harness.reloads import keys_of, reloadable_keys, run_rounds


def all_keys_have_rows(_):
    """each key that a reload applies has a row, and no other key has one"""
    modules = reloads_acl, reloads_agent, reloads_dns, reloads_tls
    rounds = [one for module in modules for one in module.ROUNDS]
    same(sorted(reloadable_keys() ^ keys_of(rounds)), [])


if __name__ == "__main__":
    run_rounds([reloads_agent.JOINS, reloads_dns.ANSWERS], all_keys_have_rows)
