#!/usr/bin/env bats
# Applications register and report to their own agent during an outage of the
# servers. The agent answers at once, and updates the catalog when there is a
# leader again.
load helpers

# A member has 3 s to refute a suspicion. With less, a busy machine makes a client
# take its servers for failed, and it answers 500.
setup_file() {
	export CONFIG=$BATS_FILE_TMPDIR/config
	mkdir "$CONFIG"
	cat >"$CONFIG/agent.json" <<-EOF
		{"performance": {"raft_multiplier": 2}, "ports": {"serf_wan": -1},
		"autopilot": {"cleanup_dead_servers": false},
		"gossip_lan": {"probe_interval": "200ms", "probe_timeout": "100ms",
			"suspicion_mult": 15}}
	EOF
	local n
	for n in 1 2 3; do
		node_launch "$n" -server -bootstrap-expect=3
	done
	mkdir "$BATS_FILE_TMPDIR/services"
	node_launch 4 -config-dir="$BATS_FILE_TMPDIR/services"
	settle 1 2 3 4
}

teardown_file() {
	local n
	for n in 1 2 3; do signal_all "$n" CONT; done
	agents_stop
}

node_launch() { # N flags: starts agent N
	local n=$1
	shift
	agent_launch "n$n" -node="n$n" -data-dir="$BATS_FILE_TMPDIR/n$n" \
		-bind="$(address "$n")" -client="$(address "$n")" \
		-config-dir="$CONFIG" -retry-interval=1s \
		-retry-join="$(address 1)" -retry-join="$(address 2)" "$@"
}

signal_all() { # N SIGNAL: signals all processes of an agent, the launcher first
	local pid children
	pid=$(agent_pid "n$1") || return 0
	children=$(pgrep -P "$pid")
	# shellcheck disable=SC2086 # several
	kill -"$2" "$pid" $children
}

# at N METHOD PATH [curl arguments]: sends a request to agent N, which must
# answer soon.
at() {
	local n=$1 method=$2 path=$3
	shift 3
	curl -sS --fail-with-body -m 5 -X "$method" "$@" \
		"http://$(address "$n"):8500$path"
}

in_catalog_of() { # N NODE
	at "$1" GET /v1/catalog/nodes | jq -e --arg node "$2" 'any(.[]; .Node == $node)'
}

# Sets $first to the number of the leader, if all agents name the same.
agree() {
	local n said
	said=$(for n in 1 2 3 4; do at "$n" GET /v1/status/leader || echo null; done | jq -r . | sort -u)
	for first in 1 2 3; do
		[ "$said" != "$(address "$first"):8300" ] || return 0
	done
	return 1
}

has_no_leader() {
	[ "$(at "$1" GET /v1/status/leader)" = '""' ]
}

# Prints checks and services of agent N in the catalog, as "ID status".
catalog_of() {
	local checks
	checks=$(at 4 GET "/v1/health/node/n$1") || return 1
	jq -r '.[] | select(.CheckID != "serfHealth") | "\(.CheckID) \(.Status)"' <<<"$checks" | sort
}

catalog_is() { # N LINES
	local found
	found=$(catalog_of "$1") && [ "$found" = "$2" ]
}

service_has() { # NAME COUNT
	[ "$(at 4 GET "/v1/catalog/service/$1" | jq length)" = "$2" ]
}

# Sends every kind of write to agent N; each must be answered in time.
tell_all() {
	local n=$1 check
	for check in one two; do
		at "$n" PUT /v1/agent/service/register \
			-d "{\"Name\": \"$check-$n\", \"Check\": {\"CheckID\": \"$check\", \"TTL\": \"1h\"}}"
	done
	at "$n" PUT /v1/agent/check/pass/one
	at "$n" PUT /v1/agent/check/warn/two
	at "$n" PUT /v1/agent/check/register -d '{"Name": "three", "TTL": "1h"}'
	at "$n" PUT "/v1/agent/service/maintenance/one-$n?enable=true"
	at "$n" PUT '/v1/agent/maintenance?enable=true'
	at "$n" PUT '/v1/agent/maintenance?enable=false'
	at "$n" PUT "/v1/agent/service/deregister/before-$n"
}

# Checks that the catalog has all of these writes.
check_all() {
	local n=$1
	wait_until catalog_is "$n" "_service_maintenance:one-$n critical
one passing
three critical
two warning"
	wait_until service_has "before-$n" 0
}

forget_all() {
	local n=$1
	at "$n" PUT "/v1/agent/service/deregister/one-$n"
	at "$n" PUT "/v1/agent/service/deregister/two-$n"
	at "$n" PUT /v1/agent/check/deregister/three
	wait_until catalog_is "$n" ""
}

@test "with a leader, writes to the agent are in the catalog" {
	local n
	for n in 1 4; do
		at "$n" PUT /v1/agent/service/register -d "{\"Name\": \"before-$n\"}"
		service_has "before-$n" 1
	done
}

@test "so is a write to a client that has only just found the servers" {
	agent_launch n5 -node=n5 -data-dir="$BATS_FILE_TMPDIR/n5" -bind="$(address 5)" \
		-client="$(address 5)" -config-dir="$CONFIG"
	wait_until grep -q 'failed to sync remote state' "$BATS_FILE_TMPDIR/n5.log"
	wait_until at 5 PUT "/v1/agent/join/$(address 1)"
	wait_until in_catalog_of 5 n4
	at 5 PUT /v1/agent/service/register -d '{"Name": "early"}'
	service_has early 1
	agent_stop n5 KILL
}

@test "two of three servers hang: the agent answers, and the catalog follows later" {
	local first second third
	wait_until agree
	second=$((first % 3 + 1)) third=$((second % 3 + 1))
	at "$third" PUT /v1/agent/service/register -d "{\"Name\": \"before-$third\"}"
	signal_all "$first" STOP
	signal_all "$second" STOP
	wait_until has_no_leader "$third"
	tell_all 4
	tell_all "$third"
	signal_all "$first" CONT
	signal_all "$second" CONT
	check_all 4
	check_all "$third"
	forget_all 4
	forget_all "$third"
}

@test "two of three servers are dead: the same, and a reload takes no time" {
	local first second third
	wait_until agree
	second=$((first % 3 + 1)) third=$((second % 3 + 1))
	for n in 4 "$third"; do
		at "$n" PUT /v1/agent/service/register -d "{\"Name\": \"before-$n\"}"
	done
	signal_all "$first" KILL
	signal_all "$second" KILL
	wait_until has_no_leader "$third"
	tell_all "$third"
	tell_all 4
	echo '{"service": {"name": "of-file"}}' >"$BATS_FILE_TMPDIR/services/s.json"
	at 4 PUT /v1/agent/reload
	at 4 GET /v1/agent/services | jq -e 'has("of-file")'
	node_launch "$first" -server -bootstrap-expect=3
	node_launch "$second" -server -bootstrap-expect=3
	check_all 4
	check_all "$third"
	wait_until 15 service_has of-file 1
}
