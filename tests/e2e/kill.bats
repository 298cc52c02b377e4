#!/usr/bin/env bats
# Daemons are killed under a write load: no acknowledged write is lost, and no
# transaction is half done.

load helpers

KILLS=${KILLS:-50} # `make check-release` asks for more

setup_file() { agent_start n1 -server -bootstrap-expect=1; }
teardown_file() { agents_stop; }

@test "random daemons are killed $KILLS times under a write load" {
	run python3 "$BATS_TEST_DIRNAME/kill.py" "$(address)" "$(agent_pid n1)" "$KILLS"
	echo "$output"
	[ "$status" -eq 0 ]
}

@test "all processes are killed at once: the next start has all data" {
	local before
	http PUT /v1/kv/last -d 'written last' >/dev/null
	before=$(http GET '/v1/kv/?recurse' | jq -S 'map({Key, Value, ModifyIndex})')
	agent_kill n1
	wait_until none_runs "-data-dir=$BATS_FILE_TMPDIR/n1"
	agent_start n1 -server -bootstrap-expect=1
	diff <(echo "$before") <(http GET '/v1/kv/?recurse' |
		jq -S 'map({Key, Value, ModifyIndex})')
}
