#!/usr/bin/env python3
"""A secured cluster forms by one line of provider=gce, with the machines' own identity."""

import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).parent.parent / name) for name in ("cluster", "lib")]

import cloud  # noqa: E402
import network  # noqa: E402
from cloud_gce import ZONES, Google, instance  # noqa: E402
from tap import Tap  # noqa: E402


def cluster():
    google = Google(page_size=2)

    def publish(addresses):
        google.instances = [instance(address, ZONES[n]) for n, address in enumerate(addresses)]

    with cloud.Server(google) as server:
        line = f"provider=gce tag_value=consul endpoint={server.url}"
        cloud.secured_cluster(line, publish, GCE_METADATA_HOST=server.host)


if __name__ == "__main__":
    network.private()
    if network.is_private():
        network.family_set()
    with Tap() as tap:
        tap.test("a secured cluster forms, and finds a server at a new address", cluster)
