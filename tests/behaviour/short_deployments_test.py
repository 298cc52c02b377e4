#!/usr/bin/env python3
"""Fills the volume of a client, in each way to run it that needs no Docker (each_deployment.py)."""

from each_deployment import play_all

play_all(["units", "supervisord", "user"], ["space"])
