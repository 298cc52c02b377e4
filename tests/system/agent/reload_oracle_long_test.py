#!/usr/bin/env python3
"""For each key that a reload applies, the agent then acts as after a restart."""

from harness import reloads_acl, reloads_agent, reloads_dns, reloads_tls
from harness.reloads import run_rounds

if __name__ == "__main__":
    run_rounds(reloads_agent.ROUNDS + reloads_dns.ROUNDS + reloads_acl.ROUNDS + reloads_tls.ROUNDS)
