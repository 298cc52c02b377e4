#!/usr/bin/env bats
# The upgrade from the last release. release/upgrade.bats has the older ones.

load tools

@test "a cluster of 19.2.0 is upgraded under writes" {
	upgrade_from 3520a574
}
