"""What a new test of several agents begins with. secured_test.py is a whole example.

A case is a function that its docstring names. It gets an empty Federation (federation.py), in
which it starts agents by server() and client(), or a whole cluster by secured(). All waiting
is done by wait_for() of waiting.py, and settle() waits until agents are ready after a start.
"""

import acls
import network
import views
from settling import settle
from tap import Skip


def run_cases(*cases):
    """Run cases side by side, print TAP, and exit. The program's arguments select by name.

    A case that fails prints the ends of its agents' logs, and a crash of a daemon fails it.
    Agents and files are removed afterwards."""
    acls.tell({case.__doc__: (case,) for case in cases})


def secured(f):
    """Start three servers and a client with a gossip key, TLS, and ACLs that deny.

    Returns the servers as a views.Stage, and the client, once all have settled.
    acls.manage() calls an agent with the management token."""
    servers = views.Stage(f)
    client = servers.client("c1")
    settle(*servers.servers, client, token=acls.MASTER)
    return servers, client


def need_one_machine() -> None:
    """Skip a case that binds an agent's address, or that needs an agent to call from it.

    With both families of addresses, each agent has a machine of its own, and two addresses."""
    if network.FAMILY == "both":
        raise Skip("needs agents with one address each, on the test's own machine")
