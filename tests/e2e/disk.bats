#!/usr/bin/env bats
# Full disks, and a raft.db that is cut or corrupt.

load helpers

teardown() {
	agents_stop
	if mountpoint -q "$BATS_FILE_TMPDIR/full"; then umount -l "$BATS_FILE_TMPDIR/full"; fi
}

put() {
	[ "$(http_status PUT "/v1/kv/$1" -d "${2:-x}")" = 200 ]
}

@test "a full disk: writes get a clear error, reads go on, and space ends the trouble" {
	need_root
	mkdir -p "$BATS_FILE_TMPDIR/full"
	mount -t tmpfs -o size=24m,mode=755 none "$BATS_FILE_TMPDIR/full" ||
		skip "needs namespaces"
	agent_launch full -server -bootstrap-expect=1 -bind="$(address)" \
		-client="$(address)" -node=full -data-dir="$BATS_FILE_TMPDIR/full/data"
	wait_for_leader
	put before kept
	dd if=/dev/zero of="$BATS_FILE_TMPDIR/full/filler" bs=64k 2>/dev/null || true
	# raft.db may have free pages: fill those, too.
	local value keys n=0
	value=$(head -c 60000 /dev/zero | tr '\0' v)
	while put "fill/$n" "$value"; do
		n=$((n + 1))
		[ "$n" -lt 500 ]
	done
	run curl -sS -m 20 -X PUT -d "$value" "http://$(address):8500/v1/kv/refused"
	echo "$output"
	[[ "$output" == *disk* || "$output" == *"No space left"* || "$output" == *full* ]]
	[ "$(http GET '/v1/kv/before?raw')" = kept ]
	[ "$(http_status GET /v1/kv/refused)" = 404 ]
	rm "$BATS_FILE_TMPDIR/full/filler"
	wait_until put after space
	[ "$(http GET '/v1/kv/after?raw')" = space ]
	[ "$(http GET '/v1/kv/before?raw')" = kept ]
	[ "$(http_status GET /v1/kv/refused)" = 404 ]
	# Writes that were acknowledged meanwhile are there after a restart.
	agent_stop full
	agent_launch full -server -bootstrap-expect=1 -bind="$(address)" \
		-client="$(address)" -node=full -data-dir="$BATS_FILE_TMPDIR/full/data"
	wait_for_leader
	keys=$(http GET '/v1/kv/fill/?keys' || echo '[]')
	[ "$(jq length <<<"$keys")" -eq "$n" ]
}

agent_write() { # PATH [BODY]: prints the status and the agent's answer
	curl -sS -m 20 -w '%{stderr}%{http_code} ' -X PUT ${2:+-d "$2"} \
		"http://$(address):8500/v1/agent/$1" 2>&1
}

refuses_for_space() {
	run agent_write "$@"
	echo "$output"
	[[ "$output" == *"no space left on device"* && "$output" == *500* ]]
}

services_are() { # the agent's services have these names and ports
	[ "$(http GET /v1/agent/services | jq -c 'map_values(.Port)')" = "$1" ]
}

check_statuses() {
	http GET /v1/agent/checks | jq -c 'map_values(.Status)'
}

@test "a full disk: a registration that can't be saved fails and has no effect" {
	need_root
	local data=$BATS_FILE_TMPDIR/full/data
	mkdir -p "$BATS_FILE_TMPDIR/full"
	mount -t tmpfs -o size=24m,mode=755 none "$BATS_FILE_TMPDIR/full" ||
		skip "needs namespaces"
	agent_start full -server -bootstrap-expect=1 -data-dir="$data"
	agent_write service/register '{"Name": "old", "Port": 1, "Check": {"TTL": "1h"}}'
	agent_write service/register '{"Name": "gone"}'
	dd if=/dev/zero of="$BATS_FILE_TMPDIR/full/filler" bs=4k 2>/dev/null || true

	refuses_for_space service/register '{"Name": "web", "Port": 80}'
	refuses_for_space service/register '{"Name": "old", "Port": 2, "Check": {"TTL": "1h"}}'
	refuses_for_space service/register '{"Name": "web", "Check": {"TTL": "1h"}}'
	refuses_for_space check/register '{"Name": "alive", "TTL": "1h"}'
	services_are '{"gone":0,"old":1}'
	[ "$(check_statuses)" = '{"service:old":"critical"}' ]
	# These take effect, but the error says that they won't survive a
	# restart.
	refuses_for_space check/pass/service:old
	refuses_for_space 'maintenance?enable=true'
	refuses_for_space 'service/maintenance/old?enable=true'
	[ "$(check_statuses)" = '{"_node_maintenance":"critical","_service_maintenance:old":"critical","service:old":"passing"}' ]
	[[ "$(agent_write service/deregister/gone)" == *200* ]]

	rm "$BATS_FILE_TMPDIR/full/filler"
	[[ "$(agent_write service/register '{"Name": "web", "Port": 80}')" == *200* ]]
	[[ "$(agent_write check/pass/service:old)" == *200* ]]
	[[ "$(agent_write 'maintenance?enable=true')" == *200* ]]
	agent_stop full
	agent_start full -server -bootstrap-expect=1 -data-dir="$data"
	services_are '{"old":1,"web":80}'
	[ "$(check_statuses)" = '{"_node_maintenance":"critical","service:old":"passing"}' ]
}

damaged_start() { # damaged_start NAME: it fails, names the file and keeps it
	local db sum
	db=$(find "$BATS_FILE_TMPDIR/$1/raft" -name 'raft.db')
	sum=$(sha256sum "$db")
	run timeout 20 "$PROCONSUL" agent -server -bootstrap-expect=1 \
		-data-dir="$BATS_FILE_TMPDIR/$1" -bind="$(address)" \
		-client="$(address)" -node="$1"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *raft.db* ]]
	[ "$(sha256sum "$db")" = "$sum" ]
	wait_until none_runs "data-dir=$BATS_FILE_TMPDIR/$1"
}

filled_agent() { # filled_agent NAME: runs an agent with some data, and stops it
	agent_start "$1" -server -bootstrap-expect=1
	for n in 1 2 3 4 5 6 7 8; do
		put "key/$n" "$(head -c 40000 /dev/zero | tr '\0' w)"
	done
	agent_stop "$1"
}

@test "a raft.db that was cut is refused, and kept" {
	filled_agent cut
	local db
	db=$(find "$BATS_FILE_TMPDIR/cut/raft" -name raft.db)
	truncate -s $(($(stat -c %s "$db") / 2)) "$db"
	rm -f "$db-wal"
	damaged_start cut
}

@test "a raft.db with bytes changed is refused, and kept" {
	filled_agent changed
	local db
	db=$(find "$BATS_FILE_TMPDIR/changed/raft" -name raft.db)
	rm -f "$db-wal"
	dd if=/dev/urandom of="$db" bs=4096 seek=1 count=8 conv=notrunc 2>/dev/null
	damaged_start changed
}

@test "a raft.db that is another kind of file is refused, and kept" {
	filled_agent other
	local db
	db=$(find "$BATS_FILE_TMPDIR/other/raft" -name raft.db)
	rm -f "$db-wal"
	echo "this is no database" >"$db"
	damaged_start other
}
