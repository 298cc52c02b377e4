#!/usr/bin/env bats
# `make upgrade` from earlier releases, which it builds from this repository's history.

upgrade_from() {
	make -C "$BATS_TEST_DIRNAME/../.." --silent upgrade FROM="$1"
}

@test "a cluster of 1.8.7 is upgraded under writes" {
	upgrade_from 9bd7b06
}

@test "a cluster of 1.8.7+4 is upgraded under writes" {
	upgrade_from 2ba2a121
}

@test "a cluster of 1.8.7+11 is upgraded under writes" {
	upgrade_from 11d24f45
}

@test "a cluster of 12.0.0 is upgraded under writes" {
	upgrade_from 27fe9b7d
}

@test "a cluster of 13.0.0 is upgraded under writes" {
	upgrade_from c64fc68c
}

@test "a cluster of 14.0.0 is upgraded under writes" {
	upgrade_from f31f343f
}

@test "a cluster of 15.0.0 is upgraded under writes" {
	upgrade_from 677c5270
}

@test "a cluster of 16.0.0 is upgraded under writes" {
	upgrade_from 0dad8278
}

@test "a cluster of 17.0.0 is upgraded under writes" {
	upgrade_from d0c2521e
}
