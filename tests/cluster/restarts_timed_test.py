#!/usr/bin/env python3
"""Another server soon leads when the leader's catalogd stays away or hangs."""

import restarts_test

if __name__ == "__main__":
    restarts_test.main(
        ["--timed", "catalogd of a leader: stays away", "catalogd of a leader: hangs"]
    )
