#!/usr/bin/env bats
# Cloned machines: clients that have the name or the ID of another one.

load helpers

# client_start AGENT NUMBER flags: a client whose votes take about a second.
client_start() {
	agent_launch "$1" -data-dir="$BATS_FILE_TMPDIR/$1" -bind="$(address "$2")" \
		-client="$(address "$2")" -retry-join="$(address)" -retry-interval=1s \
		-hcl='gossip_lan { gossip_interval = "80ms" }' "${@:3}"
}

logs() { # logs AGENT TEXT
	grep -qF -- "$2" "$BATS_FILE_TMPDIR/$1.log"
}

is_alive_at() { # is_alive_at NAME NUMBER
	cli members | grep -qE "^$1 +$(address "$2"):8301 +alive"
}

# The server probes nobody, so it goes on taking a killed client for alive.
setup_file() {
	agent_start server -server -bootstrap-expect=1 -retry-join="$(address)" \
		-retry-interval=100ms -hcl='gossip_lan { probe_interval = "1000h" }'
}

teardown_file() {
	agents_stop
}

@test "the second client with a name quits the gossip, and the first one stays" {
	client_start first 2 -node=c
	wait_until is_alive_at c 2
	client_start second 3 -node=c
	wait_until logs second 'minority in name conflict resolution, quitting [0 / 1]'
	logs second '(Resolution enabled: true)'
	wait_until logs first 'majority in name conflict resolution [1 / 1]'
	run cli join -http-addr="$(address 3):8500" "$(address)"
	[[ "$output" == *"another node has the same name as this agent"* ]]
	cli kv put -http-addr="$(address 3):8500" still served
	agent_stop second
	logs second 'Graceful exit completed'
	is_alive_at c 2
	not logs server 'EventMemberLeave: c'
}

@test "a client that replaces a dead one of its name stays" {
	agent_stop first KILL
	client_start third 4 -node=c
	wait_until logs third "the other node that has this agent's name does not respond, so this agent stays"
	cli join -http-addr="$(address 4):8500" "$(address)"
	agent_stop third KILL
}

@test "a server that joins itself does not warn of clients with the same ID" {
	local id=11111111-2222-3333-4444-555555555555
	client_start one 5 -node=one -node-id=$id
	wait_until is_alive_at one 5
	client_start two 6 -node=two -node-id=$id
	wait_until logs two 'conflicting node ID'
	sleep 0.5 # five times retry_interval
	not logs server 'Join cluster failed'
	cli join "$(address)"
	agent_stop one KILL
	agent_stop two KILL
}
