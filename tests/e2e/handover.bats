#!/usr/bin/env bats
# The lead goes to another server on request, and a server without a working
# catalogd is passed by. tests/system/agent/restarts_test.py does the same under load.

load helpers

setup_file() {
	local number
	for number in 1 2 3; do
		member agent_launch $number -server -bootstrap-expect=3
	done
	member agent_launch 4
	settle 1 2 3 4
	wait_until at 4 kv put begun yes
	[ -n "$CONSUL_REAL" ] || return 0
	member real_launch 5
	wait_until at 5 kv get begun
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped"
}

teardown_file() { agents_stop; }

member() { # member LAUNCH NUMBER FLAGS
	"$1" "m$2" -node="m$2" -bind="$(address "$2")" -client="$(address "$2")" \
		-retry-join="$(address 1)" -retry-interval=1s \
		-data-dir="$BATS_FILE_TMPDIR/m$2" "${@:3}"
}

at() { # at NUMBER COMMAND
	CONSUL_HTTP_ADDR=$(address "$1"):8500 "$PROCONSUL" "${@:2}"
}

leader() { # prints its number
	at 4 operator raft list-peers | awk '$4 == "leader" { print substr($1, 2) }' | grep .
}

is_led_by_other_than() {
	leader | grep -qv "$1"
}

id_of() {
	cat "$BATS_FILE_TMPDIR/m$1/node-id"
}

# hang NUMBER: stops the catalogd of a server, and waits until raftd has noticed.
hang() {
	local before
	wait_until at "$1" kv get -stale begun
	before=$(unfit_count "$1")
	stopped=$(daemon_pid "m$1" catalogd)
	kill -STOP "$stopped"
	wait_until is_unfit_again "$1" "$before"
}

unfit_count() {
	grep -c 'cannot be leader or serve RPC requests: cause="its catalogd does not answer"' \
		"$BATS_FILE_TMPDIR/m$1.log" || true
}

is_unfit_again() { [ "$(unfit_count "$1")" -gt "$2" ]; }

@test "transfer-leader lets any other server lead, or the one that is named" {
	local old
	old=$(leader)
	run at 4 operator raft transfer-leader
	[ "$status $output" = "0 Success" ]
	[ "$(leader)" != "$old" ]
	run curl -sS -X POST "http://$(address 4):8500/v1/operator/raft/transfer-leader?id=$(id_of "$old")"
	[ "$output" = '{"Success":true}' ]
	[ "$(leader)" = "$old" ]
}

@test "transfer-leader refuses an ID that is not a voter's" {
	run at 4 operator raft transfer-leader -id="$(id_of 4)"
	[ "$status" -eq 1 ]
	[[ $output == *"id \"$(id_of 4)\" is not a voter in the Raft configuration"* ]]
}

@test "a snapshot that is being restored outlasts SIGTERM to the leader's catalogd" {
	local number old archive=$BATS_TEST_TMPDIR/archive
	number=$(leader)
	old=$(daemon_pid "m$number" catalogd)
	at 4 snapshot save "$archive"
	at 4 kv put begun later
	# The upload lasts a second beyond the signal.
	{
		head -c 100 "$archive"
		wait_until is_restoring "$number"
		kill "$old"
		sleep 1
		tail -c +101 "$archive"
	} | curl -sSf -H Expect: -T - "http://$(address "$number"):8500/v1/snapshot"
	[ "$(at 4 kv get begun)" = yes ]
	wait_until 15 process_gone "$old"
}

is_restoring() {
	compgen -G "$BATS_FILE_TMPDIR/m$1/raft/snapshots/restored-*" >/dev/null
}

@test "clients pass each server by while its catalogd hangs" {
	local number
	for number in 1 2 3; do
		hang $number
		wait_until is_led_by_other_than $number
		at 4 snapshot save "$BATS_TEST_TMPDIR/archive$number"
		at 4 kv put passed $number
		run at 4 operator raft transfer-leader -id="$(id_of $number)"
		[[ $output == *"cannot become the leader: "*"server m$number takes no calls, as its catalogd does not answer"* ]]
		[ -z "$CONSUL_REAL" ] || at 5 kv put passed/real $number
		kill -CONT "$stopped"
	done
}
