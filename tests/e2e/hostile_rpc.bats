#!/usr/bin/env bats
# Hostile input to port 8300: it is dropped, its connections are closed, and the
# server keeps working in little memory.

load helpers

setup_file() {
	agent_start one -server -bootstrap-expect=1
	daemon_pid one raftd >"$BATS_FILE_TMPDIR/raftd"
}

teardown_file() {
	agents_stop
}

hostile() {
	"$BATS_TEST_DIRNAME/hostile_rpc.py" "$(address)" "$1"
}

# raftd is the same process as before, and takes calls and writes.
goes_on() {
	[ "$(daemon_pid one raftd)" = "$(cat "$BATS_FILE_TMPDIR/raftd")" ]
	hostile good
	[ "$(http PUT /v1/kv/alive -d yes)" = true ]
}

log_has() {
	wait_until grep -q "$1" "$BATS_FILE_TMPDIR/one.log"
}

@test "unknown first bytes and TLS" {
	hostile wrong_first_bytes
	hostile tls
	log_has 'unrecognized RPC byte: byte=6'
	log_has 'tls: no certificates configured'
	goes_on
}

@test "silent connections are closed, and one address has a limited number" {
	hostile slow
	hostile too_many
	log_has 'rpc_max_conns_per_client exceeded'
	goes_on
}

@test "malformed frames, cut frames, and data beyond the window" {
	hostile broken_frames
	hostile cut_frames
	goes_on
}

@test "100,000 streams, and pings whose answers nobody reads" {
	hostile many_streams
	hostile unread_pongs
	goes_on
}

@test "calls and Raft requests that are endless, nested or of wrong sizes" {
	hostile half_calls
	hostile deep
	hostile raft_requests
	hostile raft_large
	hostile noise
	goes_on
}

@test "raftd's memory has stayed small" {
	local peak
	peak=$(awk '/^VmHWM/ { print $2 }' \
		"/proc/$(cat "$BATS_FILE_TMPDIR/raftd")/status")
	echo "peak of raftd: $peak KiB"
	# AddressSanitizer keeps freed memory.
	[[ "$BUILD" == *asan* ]] || [ "$peak" -lt 700000 ]
	[[ "$BUILD" == *asan* ]] || wait_until awk '/^VmRSS/ { exit $2 >= 60000 }' \
		"/proc/$(cat "$BATS_FILE_TMPDIR/raftd")/status"
}
