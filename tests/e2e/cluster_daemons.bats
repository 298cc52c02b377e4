#!/usr/bin/env bats
# Each of the six daemons of a cluster member is killed while a client writes:
# on the leader, on a follower and on a client agent. The launcher restarts it,
# the other daemons keep running, no member counts as failed, and no
# acknowledged write is lost.

load helpers

setup_file() {
	local number
	for number in 1 2 3; do
		member_launch $number -server -bootstrap-expect=3
	done
	member_launch 4
	settle 1 2 3 4
}

teardown_file() {
	agents_stop
}

member_launch() { # member_launch NUMBER FLAGS
	local number=$1
	shift
	agent_launch "m$number" -node="m$number" -bind="$(address "$number")" \
		-client="$(address "$number")" -retry-join="$(address 1)" \
		-retry-interval=1s -data-dir="$BATS_FILE_TMPDIR/m$number" "$@"
}

# The number of the leading member, as the client agent knows it.
leader() {
	local where
	where=$(curl -sS -m 5 "http://$(address 4):8500/v1/status/leader") || return 1
	for number in 1 2 3; do
		[ "$where" != "\"$(address $number):8300\"" ] || echo $number
	done | grep .
}

kv() { # kv NUMBER ARGUMENTS of kv
	local number=$1
	shift
	"$PROCONSUL" kv "$@" -http-addr="$(address "$number"):8500"
}

put() { # put NUMBER KEY VALUE
	curl -sS --fail -m 10 -X PUT -d "$3" -o /dev/null \
		"http://$(address "$1"):8500/v1/kv/$2"
}

is_back() { # is_back NUMBER DAEMON PID
	daemon_pid "m$1" "$2" | grep -qvx "$3"
}

# That member sees all others alive.
are_alive() { # are_alive NUMBER
	[ "$("$PROCONSUL" members -http-addr="$(address "$1"):8500" \
		-status='^alive$' | tail -n +2 | wc -l)" -eq 4 ]
}

# kill_each NUMBER BY: kills its daemons one by one; member BY takes writes.
kill_each() {
	local number=$1 by=$2 name old
	for name in gossipd raftd catalogd healthd httpd dnsd; do
		old=$(daemon_pid "m$number" $name)
		kill -9 "$old"
		wait_until is_back "$number" $name "$old"
		wait_until put "$by" "killed/$number/$name" "$name"
		wait_until put "$number" "back/$number/$name" "$name"
	done
	wait_until are_alive "$by"
	wait_until are_alive "$number"
}

@test "daemons of a follower are killed" {
	local number=$(($(leader) % 3 + 1))
	kill_each $number 4
}

@test "daemons of the leader are killed" {
	kill_each "$(leader)" 4
}

@test "daemons of a client agent are killed" {
	kill_each 4 "$(leader)"
}

@test "each server has every acknowledged write" {
	local number
	for number in 1 2 3; do
		wait_until has_keys $number
	done
	not grep -hE 'EventMember(Leave|Failed)' "$BATS_FILE_TMPDIR"/m?.log
}

has_keys() { # two keys for each kill, in that server's own state
	[ "$(curl -sS -m 10 "http://$(address "$1"):8500/v1/kv/?keys&stale" |
		jq length)" -eq 36 ]
}
