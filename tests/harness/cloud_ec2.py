"""Answers of a stand-in for EC2, and an agent that joins by them."""

import os

from harness import cloud
from harness.federation import Member

SECRET = "planted/Secret+0123456789"
AWS = "provider=aws region=eu-west-1 tag_key=role tag_value=consul"
KEYS = f"access_key_id=AKIAPLANTED secret_access_key={SECRET}"


def instances(*addresses, more=""):
    items = "".join(f"<item><privateIpAddress>{one}</privateIpAddress></item>" for one in addresses)
    return 200, (
        f"<DescribeInstancesResponse>{more}<reservationSet><item><instancesSet>{items}"
        "</instancesSet></item></reservationSet></DescribeInstancesResponse>"
    )


def line(server, keys=KEYS):
    return f"{AWS} {keys} endpoint={server.url}"


def agent_start(f, name, *flags, **settings):
    """Start an agent that joins only as its flags and settings say."""
    cloud.check_safe(AWS, os.environ)
    address = f.network.address(f.first + len(f.agents))
    every = {"retry_interval": "100ms", "retry_interval_wan": "100ms"}
    agent = Member("ours", name, address, f.folder, (), {"datacenter": "dc1", **every, **settings})
    agent.flags += flags
    f.agents.append(agent)
    agent.start()
    return agent
