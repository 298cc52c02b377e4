#!/usr/bin/env bats
# A data directory is checked before anything in it is changed: a start that is
# refused leaves owners, modes, files and folders as they were.

load helpers

setup() {
	chmod 711 "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR/test" "$BATS_TEST_TMPDIR"
	DATA=$BATS_TEST_TMPDIR/data
	FLAGS=(-bind="$(address)" -client="$(address)" -node=one -data-dir="$DATA")
	SERVER=(-server -bootstrap-expect=1)
	OLD=(-server -bootstrap -node=old) # the server of consul_data
	PIDS=()
}

teardown() {
	local pid
	for pid in "${PIDS[@]}"; do
		kill "$pid" 2>/dev/null || continue
		wait_until process_gone "$pid"
	done
}

# Everything that a refused start must leave unchanged.
picture() {
	find "$DATA" -printf '%p %U:%G %m %y %s\n' 2>/dev/null | sort
}

# refused TEXT flags...: the agent and `setup` exit with 1 and this text, and
# leave the directory unchanged.
refused() {
	local text=$1 before
	shift
	before=$(picture)
	run timeout 20 "$PROCONSUL" agent "$@"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *"$text"* ]]
	[ "$(picture)" = "$before" ]
	run "$PROCONSUL" setup -run-dir="$BATS_TEST_TMPDIR/run" "$@"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *"$text"* ]]
	[ "$(picture)" = "$before" ]
}

# consul FLAGS: starts the real Consul as a user of its own.
consul_start() {
	setpriv --reuid 12345 --regid 12345 --clear-groups "$CONSUL_REAL" agent \
		"${FLAGS[@]}" -hcl 'disable_update_check = true' "$@" \
		>>"$BATS_TEST_TMPDIR/real.log" 2>&1 3>&- 4>&- &
	PIDS+=($!)
	wait_until http GET /v1/agent/self
}

ours_start() {
	"$PROCONSUL" agent "${FLAGS[@]}" "$@" >>"$BATS_TEST_TMPDIR/ours.log" 2>&1 3>&- 4>&- &
	PIDS+=($!)
	wait_until http GET /v1/agent/self
}

last_stop() {
	kill "${PIDS[-1]}"
	wait_until process_gone "${PIDS[-1]}"
	unset 'PIDS[-1]'
}

value_is() {
	[ "$(http GET "/v1/kv/$1?raw")" = "$2" ]
}

@test "a Consul server's data is taken over once, and its Raft files stay" {
	consul_data server "$DATA"
	cp -r "$DATA" "$BATS_TEST_TMPDIR/before"
	ours_start "${OLD[@]}"
	wait_for_leader
	value_is early/40 40
	value_is late/40 40
	[ "$(http_status GET /v1/kv/early/1)" = 404 ]
	[ "$(http GET /v1/kv/large?raw | wc -c)" = 600000 ]
	http GET /v1/kv/lock | jq -e '.[0].Session'
	http GET /v1/query/find/execute | jq -e '.Nodes[0].Node.Node == "far"'
	http GET /v1/agent/checks | jq -e '."service:web" | .Status == "passing" and .Output == "fine"'
	http GET /v1/operator/keyring | jq -e 'length == 2 and all(.Keys."MDEyMzQ1Njc4OWFiY2RlZg==")'
	for i in 1 2 3; do
		http PUT /v1/kv/new -d $i
		http GET /v1/snapshot -o /dev/null
	done
	# Consul could not start now, but setup may run.
	not flock -n "$DATA/raft/raft.db" true
	run_dir=$(pgrep -axP "${PIDS[-1]}" raftd | sed 's/.* -run-dir \([^ ]*\).*/\1/')
	"$PROCONSUL" setup -run-dir="$run_dir" "${FLAGS[@]}" "${OLD[@]}"
	last_stop
	diff -r -x proconsul "$BATS_TEST_TMPDIR/before/raft" "$DATA/raft"
	cmp "$BATS_TEST_TMPDIR/before/node-id" "$DATA/node-id"
	# Consul's files may go, owners are corrected, and peers.json has its usual
	# place.
	rm -r "$DATA"/raft/{raft.db,snapshots}
	echo "[{\"id\": \"$(cat "$DATA/node-id")\", \"address\": \"$(address):8300\"}]" >"$DATA/raft/peers.json"
	[ "$(id -u)" -ne 0 ] || chown -R 12345 "$DATA"
	ours_start "${OLD[@]}"
	wait_until value_is new 3
	[ ! -e "$DATA/raft/peers.json" ]
	[ "$(grep -c "took over Consul's Raft data.* term=3 vote=127.0.0.1:8300" "$BATS_TEST_TMPDIR/ours.log")" = 1 ]
}

@test "a Consul server's data is refused if it is in use or damaged" {
	local db=$DATA/raft/raft.db
	consul_data config "$DATA"
	exec 7<"$db"
	flock 7
	refused "$db: is locked by a running Consul" "${FLAGS[@]}" "${OLD[@]}"
	exec 7<&-
	truncate -s 20000 "$db"
	refused "$db: is damaged: the file is truncated" "${FLAGS[@]}" "${OLD[@]}"
	consul_data config "$DATA"
	ours_start "${OLD[@]}"
	wait_until value_is started config
}

@test "if Consul has run again after a takeover, the operator chooses the log" {
	consul_data young "$DATA"
	ours_start "${OLD[@]}"
	wait_until value_is started young
	last_stop
	consul_data restored "$DATA"
	refused "$DATA/raft/raft.db: has changed since proconsul took it over" "${FLAGS[@]}" "${OLD[@]}"
	rm -r "$DATA/raft/proconsul"
	ours_start "${OLD[@]}"
	wait_until value_is started restored
}

@test "a real server is taken over when it has stopped, and a snapshot leads back" {
	need_real
	need_root
	local before server=("${SERVER[@]}" -hcl 'performance { raft_multiplier = 1 }')
	install -d -o 12345 -g 12345 "$DATA"
	consul_start "${server[@]}"
	wait_until http PUT /v1/kv/kept -d yes
	before=$(http GET /v1/kv/kept)
	run "$PROCONSUL" setup -run-dir="$BATS_TEST_TMPDIR/run" "${FLAGS[@]}" "${server[@]}"
	[[ "$output" == *"is locked by a running Consul"* ]]
	last_stop
	ours_start "${server[@]}"
	wait_until http PUT /v1/kv/new -d too
	[ "$(http GET /v1/kv/kept)" = "$before" ]
	grep -q 'follow "Back to Consul"' "$BATS_TEST_TMPDIR/ours.log"
	cli snapshot save "$BATS_TEST_TMPDIR/back.snap"
	last_stop
	mv "$DATA/raft" "$DATA/raft.old"
	chown -R 12345:12345 "$DATA"
	consul_start "${server[@]}"
	wait_for_real_leader "$(address)"
	cli snapshot restore "$BATS_TEST_TMPDIR/back.snap"
	value_is kept yes
	value_is new too
}

@test "a Consul client's data is taken over, and the log tells the way back" {
	need_real
	need_root
	install -d -o 12345 -g 12345 "$DATA"
	consul_start
	http PUT /v1/agent/service/register -d '{"Name": "web"}'
	last_stop
	ours_start
	wait_until eval 'http GET /v1/agent/services | grep -q web'
	last_stop
	cat "$BATS_TEST_TMPDIR/ours.log"
	grep -q "Took over $DATA from another agent; .*\`chown -R 12345:12345 $DATA\`" \
		"$BATS_TEST_TMPDIR/ours.log"
	bash -c "$(sed -n 's/.*and run `\(chown .*\)`.*/\1/p' "$BATS_TEST_TMPDIR/ours.log")"
	consul_start
	http GET /v1/agent/services | grep -q web
}

@test "data of an agent that still runs is not taken over" {
	need_real
	need_root
	install -d -o 12345 -g 12345 "$DATA"
	consul_start
	local before
	before=$(stat -c '%n %u' "$DATA"/*)
	run timeout 20 "$PROCONSUL" agent "${FLAGS[@]}"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *"$(address):8301: bind: address already in use (held by consul, pid ${PIDS[-1]})"* ]]
	[ "$(stat -c '%n %u' "$DATA"/*)" = "$before" ]
}

@test "a first start that is refused creates nothing" {
	refused 'key size must be 16, 24 or 32 bytes' "${FLAGS[@]}" -encrypt=YWJj
	[ ! -e "$DATA" ]
	[ ! -e "$BATS_TEST_TMPDIR/run" ]
}

@test "a raft.db that is another kind of file, empty or cut is refused" {
	ours_start "${SERVER[@]}"
	wait_for_leader
	last_stop
	local db=$DATA/raft/raft.db
	cp "$db" "$BATS_TEST_TMPDIR/kept"
	[ "$(id -u)" -ne 0 ] || chown -R 12345:12345 "$DATA"
	truncate -s -4096 "$db"
	refused "$db: is damaged: the file is truncated" "${FLAGS[@]}" "${SERVER[@]}"
	: >"$db"
	refused "$db: is empty" "${FLAGS[@]}" "${SERVER[@]}"
	echo "this is no database" >"$db"
	refused "$db: is not a Raft log in this program's format" "${FLAGS[@]}" "${SERVER[@]}"
	cat "$BATS_TEST_TMPDIR/kept" >"$db"
	ours_start "${SERVER[@]}"
	wait_for_leader
}

@test "if one file can't be taken over, none is" {
	need_root
	mkdir -p "$DATA"/{serf,raft,services}
	chown -R 12345 "$DATA"
	ln -s "$BATS_TEST_TMPDIR" "$DATA/checks"
	refused "$DATA/checks is a symbolic link" "${FLAGS[@]}"
	rm "$DATA/checks"
	touch "$DATA/services/one"
	ln "$DATA/services/one" "$DATA/two"
	refused "chown $DATA/services: too many links" "${FLAGS[@]}"
}

@test "a node-id that is empty, invalid or unreadable is refused" {
	mkdir "$DATA"
	[ "$(id -u)" -ne 0 ] || chown 12345 "$DATA"
	local file=$DATA/node-id
	: >"$file"
	refused "failed to setup node ID: NodeID in $file is invalid: uuid string is wrong length" "${FLAGS[@]}"
	echo 'g0000000-0000-0000-0000-000000000000' >"$file"
	refused "failed to setup node ID: NodeID in $file is invalid: encoding/hex: invalid byte: U+0067 'g'" "${FLAGS[@]}"
	rm "$file"
	mkdir "$file"
	refused "failed to setup node ID: read $file: Is a directory" "${FLAGS[@]}"
	rmdir "$file"
	# Blanks and capitals are fine, as in Consul.
	printf ' ABCDEFAB-1111-2222-3333-444455556666\n' >"$file"
	ours_start
	http GET /v1/agent/self | jq -e '.Config.NodeID == "abcdefab-1111-2222-3333-444455556666"'
}

@test "a server that Raft knows by another ID logs it, and names no leader" {
	ours_start "${SERVER[@]}"
	wait_for_leader
	last_stop
	local id=11111111-2222-3333-4444-555555555555 old
	old=$(cat "$DATA/node-id")
	echo $id >"$DATA/node-id"
	ours_start "${SERVER[@]}"
	wait_until grep -q "This node's ID is not among the Raft peers\. .*id=$id peers=.*ID:$old Address:$(address):8300" \
		"$BATS_TEST_TMPDIR/ours.log"
	run curl -sS -m 20 "http://$(address):8500/v1/kv/x"
	[ "$output" = "No cluster leader" ]
	[ "$(http GET /v1/status/leader)" = '""' ]
	echo "$old" >"$DATA/node-id"
	last_stop
	ours_start "${SERVER[@]}"
	wait_for_leader
}
