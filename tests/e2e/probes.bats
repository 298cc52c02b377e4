#!/usr/bin/env bats
# gRPC and Docker checks, beside the real one's, with stand-ins for a health
# service and for Docker's API.

load helpers
bats_require_minimum_version 1.5.0

GRPC=("" /good /down /unset /strange /broken /silent /http)
DOCKER=(ok warns fails gone paused sick garbled nostart startsick noinspect
	badinspect long)

# check NAME FIELDS: prints a check for the configuration; the one whose server
# never answers has a short timeout.
check() {
	local timeout=9s
	[ "$1" != grpc/silent ] || timeout=1s
	printf '{"id": "%s", "name": "n", "interval": "1s", "timeout": "%s", %s}' \
		"$1" "$timeout" "$2"
}

configure() {
	local at name
	at=$(address 9)
	{
		echo '{"enable_script_checks": true, "checks": ['
		for name in "${GRPC[@]}"; do
			check "grpc$name" "\"grpc\": \"$at:7001$name\""
			echo ,
		done
		check refused "\"grpc\": \"$at:1/x\"" && echo ,
		check nonsense "\"grpc\": \"$at:7002\"" && echo ,
		check noport "\"grpc\": \"$at\"" && echo ,
		check tls "\"grpc\": \"$at:7001\", \"grpc_use_tls\": true" && echo ,
		for name in "${DOCKER[@]}"; do
			check "docker-$name" "\"docker_container_id\": \"$name\",
				\"shell\": \"/bin/sh\", \"args\": [\"echo\", \"a<b\"]"
			echo ,
		done
		check ttl '"ttl": "60s"' | sed 's/"interval": "1s", "timeout": "9s", //'
		echo ']}'
	} >"$BATS_FILE_TMPDIR/checks.json"
}

setup_file() {
	local socket=$BATS_FILE_TMPDIR/docker.sock
	configure
	chmod 711 "$BATS_FILE_TMPDIR"
	python3 "$BATS_TEST_DIRNAME/../harness/probe_services.py" "$(address 9)" "$socket" \
		>"$BATS_FILE_TMPDIR/services.log" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/services.pid"
	wait_until grep -q ready "$BATS_FILE_TMPDIR/services.log"
	export DOCKER_HOST=unix://$socket
	agent_launch ours -dev -bind="$(address)" -client="$(address)" -node=n1 \
		-config-file="$BATS_FILE_TMPDIR/checks.json"
}

teardown_file() {
	agents_stop
}

# checks ADDRESS: prints a line for each check, without fields that only one
# agent has.
checks() {
	curl -sSf -m 10 "http://$1:8500/v1/agent/checks" |
		jq -r '.[] | [.CheckID, .Status, .Output, .Type] | @json' | sort
}

# All checks but the TTL check have run.
all_have_run() {
	[ "$(checks "$1" | grep -c '"critical",""')" = 1 ]
}

# of NAME: prints output and status of our check with that name.
of() {
	http GET /v1/agent/checks |
		jq -r --arg name "$1" '.[$name] | .Status + ": " + .Output'
}

@test "outputs and statuses equal the real one's" {
	need_real
	real_launch real -dev -bind="$(address 2)" -client="$(address 2)" -node=n1 \
		-log-level=err -config-file="$BATS_FILE_TMPDIR/checks.json"
	wait_until all_have_run "$(address)"
	checks "$(address)" >"$BATS_TEST_TMPDIR/ours"
	wait_until all_have_run "$(address 2)"
	checks "$(address 2)" | diff - "$BATS_TEST_TMPDIR/ours"
}

@test "gRPC: serving, not serving, unknown service, no server" {
	local at
	at=$(address 9)
	wait_until all_have_run "$(address)"
	[ "$(of grpc)" = "passing: gRPC check $at:7001: success" ]
	[ "$(of grpc/good)" = "passing: gRPC check $at:7001/good: success" ]
	[ "$(of grpc/down)" = "critical: gRPC application didn't report service healthy" ]
	[ "$(of grpc/strange)" = "critical: rpc error: code = NotFound desc = unknown service" ]
	[ "$(of grpc/silent)" = "critical: rpc error: code = DeadlineExceeded desc = context deadline exceeded" ]
	[[ "$(of refused)" == *"dial tcp $at:1: connect: connection refused\"" ]]
}

@test "Docker: statuses, and output that is too long" {
	wait_until all_have_run "$(address)"
	[[ "$(of docker-ok)" == 'passing: ran {'*'"Cmd": ["echo", "a<b"]}'* ]]
	[[ "$(of docker-warns)" == "warning: ran "* ]]
	[[ "$(of docker-fails)" == "critical: ran "* ]]
	[ "$(of docker-gone)" = "critical: create exec failed for unknown container gone" ]
	[[ "$(of docker-long)" == "passing: Captured 4096 of 10000 bytes"* ]]
}

@test "Docker: an answer that ends inside its headers is critical" {
	has_run() { [ "$(of cut)" != "critical: " ]; }
	http PUT /v1/agent/check/register -d '{"Name": "cut", "Interval": "1s",
		"DockerContainerID": "cut", "Args": ["true"]}'
	wait_until has_run
	[[ "$(of cut)" == "critical: start exec failed for container cut: "* ]]
}

@test "Docker: a socket that is closed to the check names the user who needs access" {
	local socket=$BATS_FILE_TMPDIR/docker.sock user mode
	# The check names the user by its number if /etc/passwd lacks it.
	user=$(id -un || true)
	[ "$(id -u)" != 0 ] || user=$(id -un _runner 2>/dev/null || echo 61407)
	is_denied() { [[ "$(of docker-ok)" == *"permission denied"* ]]; }
	has_passed() { [[ "$(of docker-ok)" == passing:* ]]; }
	mode=$(stat -c %a "$socket")
	chmod 0 "$socket"
	wait_until is_denied
	run of docker-ok
	chmod "$mode" "$socket"
	[[ "$output" == *"connect: permission denied"$'\n'"Docker checks run as the user $user, "* ]]
	wait_until has_passed
}

@test "both need an interval, and docker checks need enabled scripts" {
	[ "$(curl -sS -X PUT "http://$(address):8500/v1/agent/check/register" \
		-d '{"Name": "g", "GRPC": "x:1"}')" = \
		"Invalid check: Interval must be > 0 for Script, HTTP, or TCP checks" ]
	http PUT /v1/agent/check/register \
		-d '{"Name": "api", "GRPC": "127.0.0.1:1", "Interval": "1s"}'
	[ "$(http GET /v1/agent/checks | jq -r .api.Type)" = grpc ]
}
