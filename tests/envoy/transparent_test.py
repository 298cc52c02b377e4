#!/usr/bin/python3
"""Real Envoys as transparent proxies of our agents; harness/transparent_mesh.py has the steps."""

from harness.transparent_mesh import main

main("ours")
