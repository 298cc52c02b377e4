#!/usr/bin/env python3
"""Plays EC2 on loopback while a command runs: cloud_stand_in.py CONFIG_FILE COMMAND...

The file gets a retry_join line that asks this stand-in, and the command gets the variables that
keep a look-up on this machine. Without arguments these variables are printed. It runs only in a
network namespace that has nothing but loopback.
"""

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from harness import cloud

# Each key sees another instance, so that the agent's log tells which one has signed.
INSTANCES = {"AKIDLINE": "127.0.0.8", "AKIDFILE": "127.0.0.9"}
REPLY = """<DescribeInstancesResponse><reservationSet><item><instancesSet><item>
<privateIpAddress>{}</privateIpAddress>
</item></instancesSet></item></reservationSet></DescribeInstancesResponse>"""


def answer(request):
    key = re.search(r"Credential=(\w+)/", request.headers["Authorization"]).group(1)
    return 200, REPLY.format(INSTANCES[key])


def serve(config, *command):
    with cloud.Server(answer) as server:
        line = f"provider=aws endpoint={server.url} region=test-1 tag_key=role tag_value=server"
        line += " access_key_id=AKIDLINE secret_access_key=hidden"
        cloud.check_safe(line, cloud.SAFE)
        Path(config).write_text(json.dumps({"retry_join": [line]}))
        child = subprocess.Popen(command, env=os.environ | cloud.SAFE)
        signal.signal(signal.SIGTERM, lambda *_: child.terminate())
        child.wait()


if len(sys.argv) > 1:
    serve(*sys.argv[1:])
else:
    print(*(f"{name}={value}" for name, value in cloud.SAFE.items()), sep="\n")
