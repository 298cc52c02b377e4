#!/usr/bin/env bats
# Three servers and a client lose their quorum: the agents that are left serve
# old data, as docs/reference/faults.md says. Each test continues from the one before.
load helpers

setup_file() {
	export CONFIG=$BATS_FILE_TMPDIR/fast.json
	cat >"$CONFIG" <<-EOF
		{"performance": {"raft_multiplier": 2, "rpc_hold_timeout": "1s"},
		"ports": {"serf_wan": -1}, "retry_interval": "1s",
		"retry_join": ["$(address 1)", "$(address 2)", "$(address 3)"]}
	EOF
	local n
	for n in 1 2 3; do
		server "$n"
	done
	agent 4
	settle 1 2 3 4
	wait_until puts 4 a 1
	at 3 PUT /v1/agent/service/register \
		-d '{"Name": "web", "Address": "10.0.0.1"}'
	for n in 1 2 3 4; do
		wait_until serves_all "$n"
	done
}

teardown_file() { agents_stop; }

agent() { # N [flags]: starts agent N
	agent_launch "n$1" -node="n$1" -data-dir="$BATS_FILE_TMPDIR/n$1" \
		-bind="$(address "$1")" -client="$(address "$1")" \
		-config-file="$CONFIG" "${@:2}"
}

server() { agent "$1" -server -bootstrap-expect=3; }

agent_signal() { # N SIGNAL: sends it to all of its processes
	local pid
	pid=$(agent_pid "n$1")
	# shellcheck disable=SC2046 # several pids; one may have ended by itself
	kill -"$2" "$pid" $(pgrep -P "$pid") || true
}

# at N METHOD PATH [curl arguments]: sends a request to agent N.
at() {
	curl -sS --fail -m 10 -X "$2" "http://$(address "$1"):8500$3" "${@:4}"
}

puts() { # N KEY VALUE
	[ "$(at "$1" PUT "/v1/kv/$2" -d "$3")" = true ]
}

has_no_leader() { # N
	[ "$(at "$1" GET /v1/status/leader)" = '""' ]
}

names_leader() { # N
	[ "$(at "$1" GET /v1/status/leader)" = "\"$(address "$leader"):8300\"" ]
}

# Sets $leader to the number of the leader, if all servers name the same.
agree() {
	for leader in 1 2 3; do
		names_leader 1 && names_leader 2 && names_leader 3 && return
	done
	return 1
}

headers() { # N PATH
	at "$1" GET "$2" -o /dev/null -D - | tr -d '\r'
}

contact_of() { # N: prints the age of agent N's answers in ms
	headers "$1" '/v1/kv/a?stale' | sed -n 's/^X-Consul-Lastcontact: //p'
}

has_rows() { # N PATH COUNT
	[ "$(at "$1" GET "$2" | jq length)" = "$3" ]
}

# Agent N answers every kind of request that allows old data.
serves_all() { # N
	[ "$(at "$1" GET '/v1/kv/a?stale&raw')" = 1 ] &&
		has_rows "$1" '/v1/health/service/web?stale' 1 &&
		has_rows "$1" '/v1/health/service/web?cached' 1 &&
		has_rows "$1" /v1/internal/ui/services 2 &&
		[ "$(dig +short +tries=1 +time=3 -p 8600 "@$(address "$1")" \
			web.service.consul)" = 10.0.0.1 ] &&
		[ "$("$PROCONSUL" operator raft list-peers -stale \
			-http-addr="$(address "$1"):8500" | wc -l)" = 4 ]
}

# serve_old N...: these agents serve old data, and say that there is no leader.
serve_old() {
	local n before
	for n in "$@"; do
		serves_all "$n"
		headers "$n" '/v1/kv/a?stale' |
			grep -qx 'X-Consul-Knownleader: false'
		before=$(contact_of "$n")
		sleep 0.1
		[ "$(contact_of "$n")" -gt "$before" ]
		refuses "$n" GET /v1/kv/a
		refuses "$n" PUT /v1/kv/a
	done
}

refuses() { # N METHOD PATH
	curl -sS -m 10 -X "$2" "http://$(address "$1"):8500$3" |
		grep -q 'No cluster leader$'
}

is_replaced() { # N DAEMON PID
	local now
	now=$(daemon_pid "n$1" "$2")
	[ -n "$now" ] && [ "$now" != "$3" ]
}

@test "a leader without followers serves old data" {
	local n leader
	wait_until agree
	echo "$leader" >"$BATS_FILE_TMPDIR/alone"
	for n in 1 2 3; do
		[ "$n" = "$leader" ] || agent_kill "n$n"
	done
	wait_until has_no_leader "$leader"
	serve_old "$leader" 4
}

@test "it still does while its daemons are restarted one by one" {
	local alone daemon pid
	alone=$(cat "$BATS_FILE_TMPDIR/alone")
	for daemon in gossipd raftd catalogd healthd httpd dnsd; do
		pid=$(daemon_pid "n$alone" "$daemon")
		kill -KILL "$pid"
		wait_until is_replaced "$alone" "$daemon" "$pid"
		wait_until serves_all "$alone"
	done
	serve_old "$alone" 4
}

# The log on disk tells what was committed, and a lower limit of its age.
@test "it still does after a restart of the whole agent" {
	local alone
	alone=$(cat "$BATS_FILE_TMPDIR/alone")
	agent_kill "n$alone"
	server "$alone"
	wait_until serves_all "$alone"
	[ "$(contact_of "$alone")" -gt 1000 ]
	serve_old "$alone" 4
}

@test "a stale blocking read goes on under a new leader" {
	local alone index other reader
	alone=$(cat "$BATS_FILE_TMPDIR/alone")
	index=$(headers "$alone" '/v1/kv/a?stale' |
		sed -n 's/^X-Consul-Index: //p')
	at "$alone" GET "/v1/kv/a?stale&raw&index=$index&wait=60s" -m 60 \
		>"$BATS_FILE_TMPDIR/blocked" 3>&- &
	reader=$!
	sleep 1
	not process_gone "$reader"
	for other in 1 2 3; do
		[ "$other" = "$alone" ] || server "$other"
	done
	wait_until puts "$alone" a 2
	wait "$reader"
	[ "$(cat "$BATS_FILE_TMPDIR/blocked")" = 2 ]
	wait_until puts "$alone" a 1
}

@test "a follower without other servers serves old data" {
	local leader alone n
	wait_until agree
	alone=$((leader % 3 + 1))
	for n in 1 2 3; do
		[ "$n" = "$alone" ] || agent_signal "$n" STOP
	done
	wait_until has_no_leader "$alone"
	serve_old "$alone"
	for n in 1 2 3; do
		[ "$n" = "$alone" ] || agent_signal "$n" CONT
	done
	wait_until puts "$alone" a 1
}

# This is how an operator ends such an outage: one server goes on with its own
# data.
@test "writes that the recovered cluster never had are removed from old servers" {
	local ahead behind other leader
	wait_until agree
	ahead=$leader
	behind=$((ahead % 3 + 1))
	other=$((behind % 3 + 1))
	agent_kill "n$behind"
	wait_until puts "$ahead" lost x
	sleep 1.5 # until the commit is noted on disk
	agent_kill "n$other"
	agent_kill "n$ahead"
	printf '[{"id": "%s", "address": "%s:8300"}]' \
		"$(cat "$BATS_FILE_TMPDIR/n$behind/node-id")" \
		"$(address "$behind")" \
		>"$BATS_FILE_TMPDIR/n$behind/raft/peers.json"
	server "$behind"
	wait_until puts "$behind" found y
	server "$ahead"
	# A server forwards stale reads while it builds its state, so only an
	# answer without a leader is known to be its own.
	wait_until has_log_of "$ahead" "$behind"
	agent_kill "n$behind"
	wait_until has_keys "$ahead" '["a","found"]'
}

raft_state() { # N
	at "$1" GET /v1/agent/self |
		jq -ne 'input.Stats.raft | [.last_log_term, .last_log_index, .commit_index]'
}

has_log_of() { # N OTHER
	local state
	state=$(raft_state "$2") && [ "$(raft_state "$1")" = "$state" ]
}

has_keys() { # N LIST
	[ "$(at "$1" GET '/v1/kv/?keys&stale')" = "$2" ]
}
