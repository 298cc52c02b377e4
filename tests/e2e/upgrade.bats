#!/usr/bin/env bats
# One daemon is replaced by another build while the others run. build/next/ has
# daemons with another method table (tests/e2e/next_table.c).

load helpers

NEXT=$BUILD/next

setup_file() {
	local folder=$BATS_FILE_TMPDIR/programs here
	here=$(address)
	mkdir "$folder"
	cp "$BUILD"/{proconsul{,-parent},gossipd,raftd,catalogd,healthd,healthd-prober,httpd,dnsd} "$folder"
	PROCONSUL=$folder/proconsul agent_launch n1 -node=n1 -bind="$here" \
		-client="$here" -data-dir="$BATS_FILE_TMPDIR/n1" \
		-server -bootstrap-expect=1
	wait_for_leader
}

teardown_file() { agents_stop; }

# replace FOLDER DAEMON: kills it, and the launcher starts the program from
# FOLDER.
replace() {
	local folder=$BATS_FILE_TMPDIR/programs old
	old=$(daemon_pid n1 "$2")
	cp "$1/$2" "$folder/$2.new"
	mv "$folder/$2.new" "$folder/$2"
	kill "$old"
	wait_until is_replaced "$old" "$2"
}

is_replaced() { # is_replaced PID DAEMON
	daemon_pid n1 "$2" | grep -qvx "$1"
}

# serves VALUE: does a request work that needs each daemon?
serves() {
	http PUT /v1/kv/kept -d "$1"
	[ "$(http GET '/v1/kv/kept?raw')" = "$1" ]
	dig_finds n1.node.consul
	http GET /v1/agent/members | jq -e '.[0].Status == 1' >/dev/null
	http PUT /v1/agent/service/register -d '{"Name": "web"}'
}

@test "daemons of two method tables work together, at each step of an upgrade and back" {
	local folder name
	for folder in "$NEXT" "$BUILD"; do
		for name in httpd gossipd catalogd raftd healthd dnsd; do
			replace "$folder" $name
			serves "$folder/$name"
		done
	done
	[ "$(grep -cE 'Peer refused|Violation|has violated' "$BATS_FILE_TMPDIR/n1.log")" -eq 0 ]
}

dig_finds() {
	[ "$(dig +short +time=10 +tries=1 @"$(address)" -p 8600 "$1")" = "$(address)" ]
}
