#!/usr/bin/env bats
# The upgrade from the last release. release/upgrade.bats has the older ones.

load tools

@test "a cluster of 19.0.0 is upgraded under writes" {
	upgrade_from da7e0f0f
}
