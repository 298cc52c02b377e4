#!/usr/bin/env bats
# Hostile input to port 8301: cut, oversized, nested, malformed, repeated and
# compressed packets, many and slow streams, without a key or with a wrong one.
# gossipd drops and counts all of it, keeps running, and its memory stays
# bounded.

load helpers

KEY=cg8StVXbQJ0gPvMd9o7yrg==
PEAK_KIB=262144 # gossipd's peak, from the limits in net.h and codec.h

setup_file() {
	agent_launch clear -server -bootstrap-expect=1 -node=clear \
		-data-dir="$BATS_FILE_TMPDIR/clear" -bind="$(address 1)" \
		-client="$(address 1)"
	agent_launch sealed -server -bootstrap-expect=1 -node=sealed \
		-data-dir="$BATS_FILE_TMPDIR/sealed" -bind="$(address 2)" \
		-client="$(address 2)" -encrypt="$KEY" \
		-serf-wan-port=-1
	wait_until curl -sSf "http://$(address 1):8500/v1/agent/self"
	wait_until curl -sSf "http://$(address 2):8500/v1/agent/self"
	for name in clear sealed; do
		daemon_pid "$name" gossipd >"$BATS_FILE_TMPDIR/$name.gossipd"
	done
}

teardown_file() {
	agents_stop
}

# holds_at_most PID FIELD KIB: checks the memory of a process. A sanitized build
# is not checked, because it keeps freed memory for a while.
holds_at_most() {
	[[ $BUILD == *-asan ]] ||
		awk -v field="$2:" -v most="$3" \
			'$1 == field { exit $2 > most }' "/proc/$1/status"
}

# attack NAME NUMBER ATTACK [key]: runs an attack; gossipd must survive it.
attack() {
	local name=$1 number=$2 pid
	shift 2
	python3 "$BATS_TEST_DIRNAME/hostile_gossip.py" "$(address "$number")" "$@"
	pid=$(daemon_pid "$name" gossipd)
	[ "$pid" = "$(cat "$BATS_FILE_TMPDIR/$name.gossipd")" ]
	holds_at_most "$pid" VmHWM "$PEAK_KIB"
}

members_of() {
	curl -sS "http://$(address "$1"):8500/v1/agent/members" |
		jq -r '[.[].Name] | sort | join(" ")'
}

@test "packets that are cut anywhere are dropped and counted" {
	attack clear 1 cut
}

@test "random bytes are dropped and counted" {
	attack clear 1 noise
}

@test "lengths beyond the limits are refused" {
	attack clear 1 oversized
}

@test "packets that are nested too deep are dropped" {
	attack clear 1 deep
}

@test "small packets that expand beyond the limit are dropped" {
	attack clear 1 bombs
}

@test "of 200 push/pulls at once at most 128 are served" {
	attack clear 1 crowd
}

@test "all streams together stay within their memory limit" {
	attack clear 1 greedy
}

@test "a slow stream is closed when its time is up" {
	attack clear 1 slow
}

@test "a repeated event counts once, with and without encryption" {
	attack clear 1 replayed
	attack sealed 2 replayed "$KEY"
}

@test "an encrypted pool refuses packets in the clear" {
	attack sealed 2 unsealed "$KEY"
}

@test "packets with another key, or damaged ones, are refused" {
	attack sealed 2 wrong_key "$KEY"
}

@test "without a WAN pool nothing listens on its port" {
	run bash -c "exec 3<>/dev/tcp/$(address 2)/8302"
	[ "$status" -ne 0 ]
	bash -c "exec 3<>/dev/tcp/$(address 1)/8302"
}

@test "no attacker became a member, and the log names the attempts" {
	[ "$(members_of 2)" = sealed ]
	grep -q "memberlist: Packet is malformed" "$BATS_FILE_TMPDIR/clear.log"
	grep -q "Decrypt packet failed" "$BATS_FILE_TMPDIR/sealed.log"
	# The log has at most one line in ten seconds.
	[ "$(grep -c "is malformed" "$BATS_FILE_TMPDIR/clear.log")" -lt 30 ]
}

@test "gossipd frees the memory that the attacks took" {
	local pid
	pid=$(daemon_pid clear gossipd)
	wait_until holds_at_most "$pid" RssAnon 65536
	"$PROCONSUL" info -http-addr="$(address 1):8500" | grep -A9 gossip_lan: |
		grep -q "malformed = [1-9]"
}
