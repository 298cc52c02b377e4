#!/usr/bin/env bats
# A daemon of a lone server is killed, restarted or stopped while clients of
# every kind work. The effects are those that docs/reference/faults.md lists.

load helpers

setup_file() { agent_start n1 -server -bootstrap-expect=1; }
teardown_file() { agents_stop; }

faults() {
	run python3 "$BATS_TEST_DIRNAME/faults.py" "$(address)" "$(agent_pid n1)" "$@"
	echo "$output"
	[ "$status" -eq 0 ]
}

each() { # each FAULT NAME...
	local fault=$1
	shift
	printf "$fault %s\\n" "$@"
}

@test "killed: only requests under way fail or wait" {
	mapfile -t list < <(each kill gossipd raftd catalogd healthd runner prober)
	faults "${list[@]}"
}

@test "restarted: no request fails" {
	mapfile -t list < <(each restart gossipd raftd catalogd healthd httpd dnsd)
	faults "${list[@]}"
}

@test "stopped for a while: requests that need it wait, and none fails" {
	mapfile -t list < <(each stop gossipd raftd catalogd healthd httpd dnsd runner prober)
	faults "${list[@]}"
}
