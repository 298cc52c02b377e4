#!/usr/bin/env python3
"""Our client does not get a refused check into the catalog of Consul 1.14.3."""

from upgrade import refused_check

from harness.cases import run_named_cases
from harness.programs import fetch_newer

fetch_newer()
run_named_cases({"a check that ACLs refuse stays out of the catalog": (refused_check, "newer")})
