#!/usr/bin/env bats
# The lock-delay with three servers: until it is over no session gets the key,
# whichever server leads by then. Each test continues from the one before.
load helpers

DELAY=10 # seconds; an election takes less

setup_file() {
	local n
	# A snapshot is taken when a test writes some keys, and not before.
	cat >"$BATS_FILE_TMPDIR/fast.json" <<-EOF
		{"performance": {"raft_multiplier": 1}, "session_ttl_min": "1s",
		"ports": {"serf_wan": -1},
		"autopilot": {"cleanup_dead_servers": false},
		"raft_snapshot_threshold": 100, "raft_trailing_logs": 5,
		"raft_snapshot_interval": "1s"}
	EOF
	for n in 1 2 3; do
		server_start "$n"
	done
	settle 1 2 3
	wait_until at 1 PUT /v1/catalog/register \
		-d '{"Node":"m1","Address":"10.0.0.1"}'
}

teardown_file() {
	agents_stop
}

server_start() { # N
	agent_launch "n$1" -server -bootstrap-expect=3 -node="n$1" \
		-data-dir="$BATS_FILE_TMPDIR/n$1" -bind="$(address "$1")" \
		-client="$(address "$1")" -retry-interval=1s \
		-config-file="$BATS_FILE_TMPDIR/fast.json" \
		-retry-join="$(address 1)" -retry-join="$(address 2)"
}

at() { # N METHOD PATH [curl arguments]
	local n=$1 method=$2 path=$3
	shift 3
	curl -sS --fail -m 20 -X "$method" "$@" \
		"http://$(address "$n"):8500$path"
}

leader_of() { # N: the number of the leader, as server N knows it
	at "$1" GET /v1/status/leader | sed -n 's/^".*\.\([0-9]*\):8300"$/\1/p'
}

leads_another() { # N OLD: server N knows another leader than OLD
	local leader
	leader=$(leader_of "$1") && [ -n "$leader" ] && [ "$leader" != "$2" ]
}

session_new() { # N DELAY
	at "$1" PUT /v1/session/create \
		-d "{\"Node\":\"m1\",\"Checks\":[],\"LockDelay\":\"$2s\"}" | jq -r .ID
}

acquire() { # N KEY SESSION
	at "$1" PUT "/v1/kv/$2?acquire=$3" -d x
}

acquires() {
	[ "$(acquire "$@")" = true ]
}

# lock_lose N KEY: a session gets the key and ends; sets ENDED to the time.
lock_lose() {
	local id
	id=$(session_new "$1" "$DELAY")
	acquires "$1" "$2" "$id"
	ENDED=$(date +%s%N)
	at "$1" PUT "/v1/session/destroy/$id"
}

# is_delayed N KEY: the key is refused until the delay is over.
is_delayed() {
	local id now
	id=$(session_new "$1" 0)
	[ "$(acquire "$1" "$2" "$id")" = false ]
	wait_until $((2 * DELAY)) acquires "$1" "$2" "$id"
	now=$(date +%s%N)
	[ $((now - ENDED)) -ge $((DELAY * 1000000000)) ]
}

has_snapshot() { # N: it has one since ENDED; the name ends with the time
	local newest
	newest=$(find "$BATS_FILE_TMPDIR/n$1/raft/snapshots" -name '*-*-*[0-9]' \
		-printf '%f\n' | sed 's/.*-//' | sort -n | tail -n 1)
	[ "$newest" -gt $((ENDED / 1000000)) ]
}

@test "the delay holds when the leader is killed" {
	local old other
	old=$(leader_of 1)
	other=$((old % 3 + 1))
	lock_lose "$old" killed
	agent_kill "n$old"
	wait_until leads_another "$other" "$old"
	server_start "$old"
	is_delayed "$other" killed
}

@test "the delay holds when the leader's catalogd is killed" {
	local leader pid
	wait_until leads_another 1 0
	leader=$(leader_of 1)
	lock_lose "$leader" catalogd
	pid=$(daemon_pid "n$leader" catalogd)
	kill -KILL "$pid"
	# A write that still reaches the dying process fails, so wait for the new one.
	wait_until process_gone "$pid"
	at "$leader" GET '/v1/kv/catalogd?consistent'
	is_delayed "$leader" catalogd
}

@test "the delay starts again when all servers are killed" {
	local n
	lock_lose 1 all
	for n in 1 2 3; do
		agent_kill "n$n"
	done
	for n in 1 2 3; do
		server_start "$n"
	done
	wait_until leads_another 1 0
	wait_until at 1 GET /v1/kv/all
	is_delayed 1 all
}

@test "the delay is in the snapshot, if all are killed after one" {
	local n
	lock_lose 1 snapshot
	at 1 PUT '/v1/kv/many/[1-150]' --parallel -d x >/dev/null 2>&1
	for n in 1 2 3; do
		wait_until has_snapshot "$n"
	done
	for n in 1 2 3; do
		agent_kill "n$n"
	done
	for n in 1 2 3; do
		server_start "$n"
	done
	wait_until leads_another 1 0
	wait_until at 1 GET /v1/kv/snapshot
	is_delayed 1 snapshot
}
