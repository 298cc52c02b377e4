#!/usr/bin/env python3
"""Our client does not get a refused check into the catalog of Consul 1.14.3."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

import acls
from agents import fetch_newer
from upgrade import refused_check

fetch_newer()
acls.tell({"a check that ACLs refuse stays out of the catalog": (refused_check, "newer")})
