#!/usr/bin/env bats
# Remote execution in a cluster of our server, one of our clients and a real one,
# requested by our command line and by the real one. `exec` ends when no node
# has answered for the time of -wait, so that time allows for a busy machine.

load helpers
bats_require_minimum_version 1.5.0

setup_file() {
	local folder=$BATS_FILE_TMPDIR
	echo '{"disable_remote_exec": false, "leave_on_terminate": false,
		"performance": {"raft_multiplier": 1}}' \
		>"$folder/on.json"
	echo '{"disable_remote_exec": true, "leave_on_terminate": false}' \
		>"$folder/off.json"
	agent_start ours -server -bootstrap-expect=1 -log-level=debug \
		-config-file="$folder/on.json"
	agent_launch off -data-dir="$folder/off" -bind="$(address 2)" \
		-client="$(address 2)" -node=off -retry-join="$(address)" \
		-config-file="$folder/off.json"
	wait_until is_member off
}

teardown_file() {
	agents_stop
}

is_member() {
	cli members | grep -q "^$1 .*alive"
}

# alike STATUS FLAGS COMMAND...: runs `exec` by both command lines. Their output,
# which is left in $output, must be the same except for the order of nodes.
alike() {
	local status=$1
	shift
	run -"$status" env CONSUL_HTTP_ADDR="$(address):8500" "$PROCONSUL" exec "$@"
	sort <<<"$output" >"$BATS_TEST_TMPDIR/ours"
	run -"$status" env CONSUL_HTTP_ADDR="$(address):8500" "$CONSUL_REAL" exec "$@"
	sort <<<"$output" | diff -u - "$BATS_TEST_TMPDIR/ours"
}

@test "a command runs on the chosen nodes, which report its exit status" {
	run -2 cli exec -node=ours -wait=2s 'echo out; echo err >&2; exit 3'
	[ "$output" = "    ours: out
    ours: err
    ours:
==> ours: finished with exit code 3
1 / 1 node(s) completed / acknowledged" ]
	run -0 cli exec -node=nobody -wait=200ms true
	[ "$output" = "0 / 0 node(s) completed / acknowledged" ]
	run -0 cli exec -node=ours -shell=false -wait=2s echo 'a  b' c
	[ "${lines[0]}" = "    ours: a  b c" ]
	run -2 cli exec -node=ours -shell=false -wait=2s /nonexistent
	[ "${lines[0]}" = "==> ours: finished with exit code 255" ]
	# shellcheck disable=SC2016 # the shell of the agent expands it
	run -2 cli exec -node=ours -wait=2s 'kill -9 $$'
	[ "${lines[0]}" = "==> ours: finished with exit code -1" ]
}

@test "an agent with disabled remote execution does not run it" {
	run -0 cli exec -wait=2s 'echo hello'
	grep -q "1 / 1 node(s)" <<<"$output"
	wait_until grep -q "ignoring remote exec event, disabled" \
		"$BATS_FILE_TMPDIR/off.log"
}

@test "a real agent runs it too, and the real command line prints the same" {
	need_real
	real_launch real -data-dir="$BATS_FILE_TMPDIR/real" -node=real \
		-bind="$(address 3)" -client="$(address 3)" \
		-retry-join="$(address)" -config-file="$BATS_FILE_TMPDIR/on.json"
	wait_until curl -sSf "http://$(address 3):8500/v1/catalog/nodes"
	alike 2 -node=ours -wait=2s 'echo out; echo err >&2; exit 3'
	alike 0 -node=nobody -wait=200ms true
	alike 1 -tag=x true
	alike 1 -node='(' true
	alike 0 -wait=2s 'echo hello'
	grep -q "==> real: finished with exit code 0" <<<"$output"
	grep -q "==> ours: finished with exit code 0" <<<"$output"
	grep -q "2 / 2 node(s)" <<<"$output"
}

@test "commands run as the runner's user, with output in pieces and heartbeats" {
	run -0 cli exec -node=ours -wait=2s -verbose \
		'seq 1 4000; sleep 5; id -u'
	[ "$(grep -c "^    ours: [0-9]*$" <<<"$output")" -ge 4000 ]
	grep -q "^==> ours: heartbeat received" <<<"$output"
	grep -q "^==> ours: acknowledged" <<<"$output"
	if [ "$(id -u)" = 0 ]; then
		not grep -q "^    ours: 0$" <<<"$output"
	fi
	# Its keys are removed.
	[ "$(cli kv get -keys _rexec/)" = "" ]
}

@test "a script from standard input" {
	run -0 bash -c "printf '#!/bin/sh\necho \"script of \$#\"\n' |
		CONSUL_HTTP_ADDR=$(address):8500 $PROCONSUL exec -node=ours -wait=2s -"
	[ "${lines[0]}" = "    ours: script of 0" ]
	run -1 cli exec -shell=false - </dev/null
	[ "$output" = "Cannot configure -shell=false when reading from stdin" ]
}

@test "an interrupted exec removes its keys, and the job runs to its end" {
	local folder=$BATS_TEST_TMPDIR pid status=0
	CONSUL_HTTP_ADDR="$(address):8500" "$PROCONSUL" exec -node=ours \
		-wait=2s -verbose \
		"sleep 3; yes | head -c 300000; echo done >/dev/shm/rexec.$$" \
		>"$folder/out" 3>&- &
	pid=$!
	wait_until grep -q acknowledged "$folder/out"
	kill -INT "$pid"
	wait "$pid" || status=$?
	[ "$status" -eq 1 ]
	[ "$(cli kv get -keys _rexec/)" = "" ]
	wait_until test -s "/dev/shm/rexec.$$"
	rm -f "/dev/shm/rexec.$$"
	wait_until grep -q "failed to write output for remote exec job" \
		"$BATS_FILE_TMPDIR/ours.log"
}

@test "wrong flags, events and jobs are refused" {
	run -1 cli exec -tag=x true
	[ "$output" = "Cannot provide tag filter without service filter." ]
	run -1 cli exec -node='(' true
	run -1 cli exec -prefix=/x true
	grep -q "Invalid key. Key must not begin with a '/': /x/" <<<"$output"
	run -1 cli exec
	[ "${lines[0]}" = "Must specify a command to execute" ]
	# Malformed events and jobs.
	http PUT /v1/event/fire/_rexec -d 'nonsense'
	http PUT /v1/event/fire/_rexec -d '{"Prefix":"_rexec","Session":"x"}'
	wait_until grep -q "failed to decode remote exec event" \
		"$BATS_FILE_TMPDIR/ours.log"
	wait_until grep -q "remote exec aborted, job spec missing" \
		"$BATS_FILE_TMPDIR/ours.log"
	http PUT /v1/kv/_rexec/bad/job -d '{"Args": 5}'
	http PUT /v1/event/fire/_rexec -d '{"Prefix":"_rexec","Session":"bad"}'
	wait_until grep -q "failed to decode remote exec spec" \
		"$BATS_FILE_TMPDIR/ours.log"
	# A job without the session's lock is not acknowledged.
	http PUT /v1/kv/_rexec/free/job -d '{"Command": "true"}'
	http PUT /v1/event/fire/_rexec -d '{"Prefix":"_rexec","Session":"free"}'
	wait_until grep -q "failed to ack remote exec job" \
		"$BATS_FILE_TMPDIR/ours.log"
}
