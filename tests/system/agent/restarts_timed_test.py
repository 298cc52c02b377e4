#!/usr/bin/env python3
"""Another server soon leads when the leader's catalogd stays away or hangs."""

from harness import restarts

if __name__ == "__main__":
    restarts.main(["--timed", "catalogd of a leader: stays away", "catalogd of a leader: hangs"])
