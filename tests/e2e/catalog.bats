#!/usr/bin/env bats
# Blocking reads, sessions, locks and the death of catalogd, seen through HTTP.
# Source: docs/consul/semantics.md

load helpers

setup_file() {
	echo '{"session_ttl_min": "1s"}' >"$BATS_FILE_TMPDIR/c.json"
	agent_start one -server -bootstrap-expect=1 \
		-config-file="$BATS_FILE_TMPDIR/c.json"
}

teardown_file() {
	agents_stop
}

# index PATH: the X-Consul-Index of an answer.
index() {
	curl -sS -m 20 -o /dev/null -D - "http://$(address):8500$1" |
		sed -n 's/^X-Consul-Index: \([0-9]*\).*/\1/p'
}

# block NAME PATH: starts a blocking read in the background, which waits longer
# than any test.
block() {
	local path=$2 mark='?' index
	index=$(index "$path")
	[[ $path != *\?* ]] || mark='&'
	{
		curl -sS -m 70 -o "$BATS_TEST_TMPDIR/$1.body" \
			"http://$(address):8500$path${mark}index=$index&wait=60s"
		touch "$BATS_TEST_TMPDIR/$1.done"
	} 3>&- 4>&- &
	sleep 0.3
}

came() {
	[ -e "$BATS_TEST_TMPDIR/$1.done" ]
}

register() {
	http PUT /v1/catalog/register -d "$1"
}

@test "a blocking read of a key returns when that key changes, not another" {
	http PUT /v1/kv/watched/a -d 1
	block a /v1/kv/watched/a
	http PUT /v1/kv/watched/b -d 1
	http PUT /v1/kv/watched/a -d 1 # the same value
	sleep 0.3
	run came a
	[ "$status" -ne 0 ]
	http PUT /v1/kv/watched/a -d 2
	wait_until came a
	[ "$(jq -r '.[0].Value' "$BATS_TEST_TMPDIR/a.body")" = Mg== ]
}

@test "a blocking read of a prefix returns on writes and deletes below it only" {
	http PUT /v1/kv/tree/x/1 -d 1
	http PUT /v1/kv/tree/x/2 -d 1
	block x '/v1/kv/tree/x/?recurse'
	block all '/v1/kv/tree/?keys'
	http PUT /v1/kv/tree/y/1 -d 1
	http PUT /v1/kv/treetop -d 1
	wait_until came all
	run came x
	[ "$status" -ne 0 ]
	http DELETE /v1/kv/tree/x/2
	wait_until came x
	[ "$(jq length "$BATS_TEST_TMPDIR/x.body")" = 1 ]
}

@test "a blocking read of a missing key returns when it is created" {
	block new /v1/kv/appears/later
	http PUT /v1/kv/appears/later -d 1
	wait_until came new
	[ "$(jq length "$BATS_TEST_TMPDIR/new.body")" = 1 ]
}

@test "a blocking read with an index in the future waits for its whole time" {
	local writer
	http PUT /v1/kv/future -d 1
	{ sleep 0.3 && http PUT /v1/kv/future -d 2; } 3>&- &
	writer=$!
	run http GET '/v1/kv/future?index=999999&wait=1s' -o /dev/null \
		-w '%{time_total} %header{x-consul-index}'
	wait "$writer"
	[ "${output%%.*}" -ge 1 ]
	[ "${output#* }" -le "$(index /v1/kv/future)" ]
}

@test "a blocking read of a missing service returns for that service only" {
	block none /v1/health/service/ghost
	register '{"Node":"m1","Address":"10.0.0.1","Service":{"Service":"other"}}'
	sleep 0.3
	run came none
	[ "$status" -ne 0 ]
	register '{"Node":"m1","Address":"10.0.0.1","Service":{"Service":"ghost"}}'
	wait_until came none
	[ "$(jq -r '.[0].Service.ID' "$BATS_TEST_TMPDIR/none.body")" = ghost ]
}

@test "a changed check of a node ends the blocking reads of its services" {
	register '{"Node":"m2","Address":"10.0.0.2","Service":{"Service":"s1"}}'
	register '{"Node":"m3","Address":"10.0.0.3","Service":{"Service":"s2"}}'
	block s1 /v1/health/service/s1
	block s2 /v1/health/service/s2
	register '{"Node":"m2","Address":"10.0.0.2","Check":{"Name":"disk","Status":"warning"}}'
	wait_until came s1
	[ "$(jq -r '.[0].Checks[0].Status' "$BATS_TEST_TMPDIR/s1.body")" = warning ]
	run came s2
	[ "$status" -ne 0 ]
	register '{"Node":"m3","Address":"10.0.0.9"}'
	wait_until came s2
}

@test "every read sees the writes that were answered before it" {
	local i
	for i in $(seq 50); do
		http PUT /v1/kv/seen -d "$i" >/dev/null
		[ "$(http GET '/v1/kv/seen?raw')" = "$i" ]
	done
}

@test "a session that is not renewed ends, and its key is deleted" {
	local id
	register '{"Node":"m4","Address":"10.0.0.4"}'
	id=$(http PUT /v1/session/create \
		-d '{"Node":"m4","Checks":[],"TTL":"3s","LockDelay":"0s","Behavior":"delete"}' |
		jq -r .ID)
	[ "$(http PUT "/v1/kv/ttl/lock?acquire=$id" -d x)" = true ]
	block gone /v1/kv/ttl/lock
	wait_until came gone
	[ "$(http GET "/v1/session/info/$id" | jq length)" = 0 ]
	[ "$(http_status GET /v1/kv/ttl/lock)" = 404 ]
	[ "$(http_status PUT "/v1/session/renew/$id")" = 404 ]
}

acquires() { # KEY SESSION
	[ "$(http PUT "/v1/kv/$1?acquire=$2" -d x)" = true ]
}

@test "a lock stays delayed after its session was destroyed" {
	local id other
	register '{"Node":"m5","Address":"10.0.0.5"}'
	id=$(http PUT /v1/session/create \
		-d '{"Node":"m5","Checks":[],"LockDelay":"6s"}' | jq -r .ID)
	other=$(http PUT /v1/session/create \
		-d '{"Node":"m5","Checks":[],"LockDelay":"6s"}' | jq -r .ID)
	[ "$(http PUT "/v1/kv/delayed?acquire=$id" -d x)" = true ]
	[ "$(http PUT "/v1/kv/delayed?acquire=$other" -d x)" = false ]
	http PUT "/v1/session/destroy/$id"
	[ "$(http PUT "/v1/kv/delayed?acquire=$other" -d x)" = false ]
	run curl -sS -X PUT "http://$(address):8500/v1/txn" \
		-d "[{\"KV\":{\"Verb\":\"lock\",\"Key\":\"delayed\",\"Session\":\"$other\"}}]"
	[[ $output == *'failed to lock key \"delayed\" due to lock delay'* ]]
	wait_until acquires delayed "$other"
}

# refused PATH BODY TEXT: PUT fails with this text.
refused() {
	local body=$BATS_TEST_TMPDIR/refused status
	status=$(curl -sS -o "$body" -w '%{http_code}' -X PUT -d "$2" \
		"http://$(address):8500$1")
	[ "$status" -ge 400 ]
	grep -qF "$3" "$body"
}

@test "a service or a check without a name is refused" {
	local path=/v1/catalog/register why='object missing primary index'
	local node='"Node":"nameless","Address":"10.0.0.7"'
	refused $path "{$node,\"Service\":{\"Port\":80}}" \
		"failed inserting service: failed inserting service: $why"
	refused $path "{$node,\"Check\":{\"Status\":\"passing\"}}" \
		"failed inserting check: failed inserting check: $why on node"
	register "{$node}"
	refused /v1/txn \
		'[{"Service":{"Verb":"set","Node":"nameless","Service":{}}}]' \
		"failed inserting service: $why"
	refused /v1/txn '[{"Check":{"Verb":"set","Check":{"Node":"nameless"}}}]' \
		"failed inserting check: $why"
	http GET /v1/catalog/services | jq -e 'has("") | not'
}

@test "other datacenters are refused in Consul's words" {
	run curl -sS "http://$(address):8500/v1/kv/a?dc=elsewhere"
	[ "$output" = 'No path to datacenter' ]
	run curl -sS -X PUT "http://$(address):8500/v1/catalog/register" \
		-d '{"Node":"x","Address":"1.1.1.1","Datacenter":"elsewhere"}'
	[ "$output" = 'No path to datacenter' ]
}

@test "catalogd is killed: blocking reads go on and the catalog is unchanged" {
	local before nodes
	http PUT /v1/kv/kept -d "still here"
	before=$(index /v1/health/service/consul)
	nodes=$(http GET /v1/catalog/nodes)
	block cut /v1/kv/kept
	kill -9 "$(daemon_pid one catalogd)"
	# The new catalogd answers when it has read the log again, not before.
	[ "$(http GET '/v1/kv/kept?raw')" = "still here" ]
	[ "$(index /v1/health/service/consul)" = "$before" ]
	[ "$(http GET /v1/catalog/nodes)" = "$nodes" ]
	run came cut
	[ "$status" -ne 0 ]
	[ "$(http PUT /v1/kv/kept -d again)" = true ]
	wait_until came cut
	[ "$(jq -r '.[0].Value' "$BATS_TEST_TMPDIR/cut.body")" = YWdhaW4= ]
}

@test "raftd is killed: reads go on, and writes when it is back" {
	http PUT /v1/kv/kept -d 1
	kill -9 "$(daemon_pid one raftd)"
	[ "$(http GET '/v1/kv/kept?raw')" = 1 ]
	# A write on its way may fail, with unknown outcome.
	wait_until http PUT /v1/kv/kept -d 2
	[ "$(http GET '/v1/kv/kept?raw')" = 2 ]
}
