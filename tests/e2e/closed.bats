#!/usr/bin/env bats
# An agent whose configuration and data are in a folder that only its own user
# may enter, as Go's testutil.NewTestServerConfigT, pytest's tmp_path and
# `mktemp -d` make it, with files that only that user may read.

load helpers
umask 077

setup_file() {
	FOLDER=$(mktemp -d "${TMPDIR:-/tmp}/closed.XXXXXX")
	export FOLDER
	configure 1
	agent_launch one -config-file="$FOLDER/config.json"
	wait_for_leader
}

teardown_file() {
	agents_stop
	rm -rf "${FOLDER:?}"
}

# configure PORT: the configuration, with a service of this port.
configure() {
	jq -n --arg at "$(address)" --arg data "$FOLDER/data" --argjson port "$1" '{
		node_name: "one", data_dir: $data, server: true, bootstrap: true,
		bind_addr: $at, addresses: {http: $at, dns: $at},
		encrypt: "MDEyMzQ1Njc4OWFiY2RlZg==",
		service: {name: "web", port: $port}}' >"$FOLDER/config.json"
	[ "$(stat -c %a "$FOLDER" "$FOLDER/config.json")" = $'700\n600' ]
}

has_port() {
	[ "$(http GET /v1/agent/services | jq .web.Port)" = "$1" ]
}

# Writes reach the disk, and what was there is there still.
works() {
	http PUT "/v1/kv/$1" -d "$1" && [ "$(http GET /v1/kv/first?raw)" = first ]
}

@test "it starts, and nothing was opened to others" {
	works first
	has_port 1
	[ "$(stat -c %a "$FOLDER" "$FOLDER/data" "$FOLDER/config.json")" = $'700\n700\n600' ]
	http PUT /v1/agent/service/register -d '{"Name": "kept"}'
}

@test "a reload reads the files, and each daemon does" {
	configure 2
	cli reload
	has_port 2
	configure 3
	kill -HUP "$(agent_pid one)"
	wait_until has_port 3
	sed -i 's/"web"/"web", "nonsense": 1/' "$FOLDER/config.json"
	not cli reload 2>"$BATS_TEST_TMPDIR/said"
	grep -q 'invalid config key service.nonsense' "$BATS_TEST_TMPDIR/said"
	rm "$FOLDER/config.json"
	not cli reload 2>"$BATS_TEST_TMPDIR/said"
	grep -q "Open failed on $FOLDER/config.json. open $FOLDER/config.json: no such file" "$BATS_TEST_TMPDIR/said"
	configure 3
}

@test "many reloads in a row end no daemon" {
	local before
	before=$(pgrep -P "$(agent_pid one)")
	for _ in {1..12}; do
		cli reload
	done
	sleep 6 # the launcher looks for floods every 5 s
	[ "$(pgrep -P "$(agent_pid one)")" = "$before" ]
}

@test "each daemon starts again alone" {
	local name pid
	for name in gossipd raftd catalogd healthd httpd dnsd; do
		pid=$(daemon_pid one "$name")
		kill -KILL "$pid"
		wait_until eval "[ \"\$(daemon_pid one $name)\" != $pid ]"
		wait_until works "$name"
	done
	http GET /v1/agent/services | jq -e .kept
}

@test "a snapshot is written and read" {
	cli snapshot save "$BATS_TEST_TMPDIR/saved"
	cli snapshot restore "$BATS_TEST_TMPDIR/saved"
	ls "$FOLDER"/data/raft/snapshots/*/state.bin
	works snapshot
}

@test "the whole agent starts again on its data" {
	agent_stop one
	agent_launch one -config-file="$FOLDER/config.json"
	wait_until works again
	http GET /v1/agent/services | jq -e .kept
}
