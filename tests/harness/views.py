"""Finds or chooses the server that feeds a client's views."""

from harness.api import metric, value
from harness.processes import restart_daemon
from harness.waits import soon, wait_for


def feeder(servers):
    """Return the only server that feeds views."""

    def only():
        found = [server for server in servers if metric(server, "views_fed") > 0]
        return len(found) == 1 and found[0]

    return wait_for("one server feeds", only)


def feed_by_follower(stage, client):
    """Return the follower that feeds the client. A new catalogd picks a server at random."""

    def has_view():
        # A read that comes before catalogd knows a server is forwarded, and makes no view.
        return value(client, "ready") == "1" and metric(client, "views_kept") > 0

    def attempt():
        restart_daemon(client, "catalogd")
        soon(lambda: sum(metric(server, "views_fed") for server in stage.servers), 0)
        wait_for("the client keeps a view", has_view)
        server = feeder(stage.servers)
        return server is not stage.leader() and server

    return wait_for("a follower feeds", attempt)
