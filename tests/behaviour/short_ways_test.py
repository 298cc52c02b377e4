#!/usr/bin/env python3
"""Fills the volume of a client, in each way to run it that needs no Docker (each_way.py)."""

from each_way import play_all

play_all(["units", "supervisord", "user"], ["space"])
