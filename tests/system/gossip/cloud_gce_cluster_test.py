#!/usr/bin/env python3
"""A secured cluster forms by one line of provider=gce, with the machines' own identity."""

from harness import cloud, network
from harness.cloud_gce import ZONES, Google, instance
from harness.tap import Tap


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
