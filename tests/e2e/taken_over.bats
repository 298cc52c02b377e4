#!/usr/bin/env bats
# Daemons under an attacker's control, played by hostile/: whatever they
# send to other daemons or try on the machine, the others keep running and the
# state is unchanged; the log names the attacker, and its connection is cut.

load helpers

# The suite's programs are copied to a folder of their own, where the launcher
# looks for daemons first. So a test can replace a daemon by another program.
setup_file() {
	export SUITE=$BATS_FILE_TMPDIR/suite
	local name
	mkdir "$SUITE"
	chmod 755 "$SUITE"
	cp "$PROCONSUL" "$SUITE/"
	for name in gossipd raftd catalogd healthd httpd dnsd healthd-prober proconsul-parent; do
		ln -s "$(realpath "$BUILD")/$name" "$SUITE/$name"
	done
	PROCONSUL=$SUITE/proconsul
	# With -log-file all log lines pass through the launcher.
	agent_start n1 -server -bootstrap-expect=1 \
		-log-file="$BATS_FILE_TMPDIR/log-of-"
	http PUT /v1/kv/kept -d 'as it was' >/dev/null
	http PUT /v1/agent/service/register -d '{"Name": "web", "Port": 80}'
	wait_until dns_answers
	state >"$BATS_FILE_TMPDIR/state"
	echo 0 >"$BATS_FILE_TMPDIR/replaced"
}

setup() {
	PROCONSUL=$SUITE/proconsul
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || tail -n 30 "$LOG" | cut -c 1-200
}

teardown_file() {
	agents_stop
}

LOG=$BATS_FILE_TMPDIR/n1.log

dns_answers() {
	[ "$(dig +short +time=5 +tries=1 "@$(address)" -p 8600 web.service.consul)" = "$(address)" ]
}

# Prints all data that users have written.
state() {
	http GET '/v1/kv/?recurse' | jq -S 'map({Key, Value, ModifyIndex})'
	http GET /v1/catalog/services | jq -S .
	http GET /v1/catalog/nodes | jq -S 'map({Node, Address, ModifyIndex})'
	http GET /v1/operator/raft/configuration | jq -S '.Servers | length'
}

state_is_as_it_was() {
	state | diff "$BATS_FILE_TMPDIR/state" -
}

is_replaced() {
	local pid
	pid=$(daemon_pid n1 "$1") && [ "$pid" != "$2" ]
}

# replace DAEMON PROGRAM: kills the daemon, and the launcher starts PROGRAM in
# its place.
replace() {
	local old
	ln -sfn "$(realpath "$2")" "$SUITE/$1"
	echo $(($(cat "$BATS_FILE_TMPDIR/replaced") + 1)) \
		>"$BATS_FILE_TMPDIR/replaced.new"
	mv "$BATS_FILE_TMPDIR/replaced.new" "$BATS_FILE_TMPDIR/replaced"
	wait_until kill_daemon "$1"
	wait_until is_replaced "$1" "$old"
}

# kill_daemon DAEMON: sets $old to its pid. It fails between two lives of the
# daemon: the launcher ends one that floods it, and pauses before a restart.
kill_daemon() {
	old=$(daemon_pid n1 "$1") && kill -9 "$old"
}

take_over() {
	local data=$BATS_FILE_TMPDIR/n1
	[ -p "$data.$1.attacks" ] || mkfifo "$data.$1.attacks"
	: >"$data.$1.verdicts"
	chmod 666 "$data.$1.attacks" "$data.$1.verdicts"
	replace "$1" "$BUILD/tests/e2e/hostile/hostile"
}

give_back() {
	replace "$1" "$BUILD/$1"
}

has_verdicts() {
	[ "$(wc -l <"$1")" -gt "$2" ]
}

# attack DAEMON LINE: runs an attack; sets $verdict to its result.
attack() {
	local data=$BATS_FILE_TMPDIR/n1.$1 count
	count=$(wc -l <"$data.verdicts")
	timeout 20 tee "$data.attacks" <<<"$2" >/dev/null # it may have no reader
	wait_until has_verdicts "$data.verdicts" "$count"
	verdict=$(tail -n 1 "$data.verdicts")
}

attack_connects() {
	attack "$@"
	[[ $verdict != *' could not even '* ]]
}

# catalogd_lives: it has not died. It may have restarted on purpose to free an
# edge, once for each process that broke off during a handshake.
catalogd_lives() {
	not grep -aq 'Daemon died, restarting: daemon=catalogd' "$LOG"
	[ "$(grep -ac 'restarting to free it' "$LOG")" -le \
		"$(cat "$BATS_FILE_TMPDIR/replaced")" ]
}

# holds DAEMON LINE: the attack fails, and catalogd survives it.
holds() {
	attack "$1" "$2"
	case $verdict in
	*' could not even '*) # blocked by its last attack
		take_over "$1"
		# The first try may meet catalogd while it restarts to free the edge.
		wait_until 30 attack_connects "$1" "$2" || true
		;;
	esac
	[ "$verdict" = "${2%% *} held" ] || {
		echo "$1: $verdict" >&2
		return 1
	}
	catalogd_lives || {
		echo "$2 of $1 has ended catalogd" >&2
		return 1
	}
}

# logged TEXT: waits for the text, because log lines come through a pipe.
logged() {
	wait_until grep -aq "$1" "$LOG"
}

@test "bytes that would crash nanomsg do not reach catalogd, and their sender is logged" {
	local pid
	take_over httpd
	# Wait for each line: violations that come together share one cause.
	# The pid is read after each attack, since holds() may replace the process.
	holds httpd bad_type
	pid=$(daemon_pid n1 httpd)
	logged "Another daemon has violated the protocol between the daemons: peer=httpd pid=$pid what=\"malformed nanomsg message\" count="
	dns_answers
	holds httpd huge
	pid=$(daemon_pid n1 httpd)
	logged "pid=$pid what=\"a nanomsg message exceeds the size limit\""
	dns_answers
	for attack in slow descriptors; do
		holds httpd $attack
		dns_answers
	done
	pid=$(daemon_pid n1 httpd)
	logged "pid=$pid what=\"descriptors passed\""
}

@test "repeated violations cut off that process, and its successor is served at once" {
	local pid begun
	holds httpd cut
	pid=$(daemon_pid n1 httpd)
	logged "Disconnecting another daemon, because it keeps violating the protocol between the daemons and may be compromised: peer=httpd pid=$pid violations=8 seconds=10"
	# Its new connections are refused, which affects nobody else.
	attack httpd knock &
	for _ in 1 2 3 4 5; do dns_answers; done
	wait
	http_is_silent
	begun=$(date +%s%3N)
	give_back httpd
	wait_until 10 http GET /v1/kv/kept?raw
	echo "# served again after $(($(date +%s%3N) - begun)) ms" >&3
	state_is_as_it_was
	catalogd_lives
}

kept_is_there() {
	http GET '/v1/kv/kept?raw&stale' | grep -qx 'as it was'
}

http_is_silent() {
	not http GET /v1/status/leader
}

@test "a process that breaks off a message costs catalogd at most a restart" {
	local attack
	take_over httpd
	for attack in truncated truncated; do
		attack httpd $attack
		echo "# $verdict"
		dns_answers
	done
	give_back httpd
	wait_until http GET /v1/kv/kept?raw
	wait_for_leader
	state_is_as_it_was
	catalogd_lives
}

@test "garbage, forged frames and calls that an edge does not allow have no effect" {
	for attacks in garbage frames trespass bodies 'pieces bombs connections'; do
		take_over httpd
		for attack in $attacks; do
			holds httpd "$attack"
			dns_answers
		done
	done
	logged 'what="malformed batch"'
	logged 'what="malformed frame"'
	logged 'what="malformed call"'
	logged 'what="Status.Ping"'
	logged 'what="a request cannot be decoded"'
	logged 'what="the parts of a message exceed the size limit"'
	give_back httpd
	wait_for_leader
	wait_until state_is_as_it_was
}

resident_kb() {
	sed -n 's/^VmHWM:\s*\([0-9]*\) kB/\1/p' "/proc/$(daemon_pid n1 catalogd)/status"
}

# The limits (IPC_CALLS_BYTES_MAX and others) bound each flood, but not their sum:
# large values need not fit into the heap that small requests have left.
@test "floods take bounded memory in catalogd, and others are answered meanwhile" {
	local flood before
	for flood in 'flood wait' 'flood cancel' 'flood' 'flood_writes big'; do
		take_over httpd
		before=$(resident_kb)
		attack httpd "$flood" &
		for _ in $(seq 20); do
			dig +time=10 +tries=1 "@$(address)" -p 8600 \
				"x$RANDOM.service.consul" | grep NXDOMAIN
		done
		wait
		echo "# catalogd at its largest after $flood: $(resident_kb) kB" >&3
		# AddressSanitizer keeps freed memory for a while.
		[[ $BUILD == *asan* ]] || [ $(($(resident_kb) - before)) -lt 600000 ]
	done
	catalogd_lives
	give_back httpd
	wait_for_leader
	# Writes that it sent before its end are applied, as from any client.
	wait_until http DELETE /v1/kv/big
	wait_until state_is_as_it_was
}

# ends DAEMON LINE CALL: the kernel ends the daemon for this system call.
ends() {
	local old
	old=$(daemon_pid n1 "$1")
	timeout 20 tee "$BATS_FILE_TMPDIR/n1.$1.attacks" <<<"$2" >/dev/null
	wait_until is_replaced "$1" "$old"
	logged "System call not allowed, ending this daemon: .*syscall=$3"
	catalogd_lives
}

@test "it can't use the files and processes of other daemons" {
	local daemon call
	need_root
	take_over httpd
	for attack in files genpage edges; do
		holds httpd $attack
	done
	for daemon in raftd gossipd dnsd; do
		holds httpd "process $(daemon_pid n1 $daemon)"
	done
	holds httpd "process $(agent_pid n1)"
	ends httpd "write_file $BATS_FILE_TMPDIR/n1/mine" openat
	for call in fork kill socket rt_sigaction; do
		ends httpd "call $call" $call
	done
	# A daemon that may write some files can write no others.
	take_over healthd
	for file in "$BATS_FILE_TMPDIR/n1/raft/raft.db" \
		"$BATS_FILE_TMPDIR/n1/serf/mine" "$BATS_FILE_TMPDIR/n1/node-id"; do
		holds healthd "write_file $file"
	done
	give_back healthd
}

@test "it can't connect to other programs" {
	take_over httpd
	python3 - "taken-over-$(address)" 3>&- 4>&- <<-'END' &
		import socket, sys, time
		s = socket.socket(socket.AF_UNIX)
		s.bind("\0" + sys.argv[1])
		s.listen(1)
		time.sleep(60)
	END
	wait_until grep -q "taken-over-$(address)" /proc/net/unix
	holds httpd "abstract taken-over-$(address)"
	kill $!
}

@test "messages to the launcher in another daemon's name are not believed" {
	local before
	before=$(grep -ac 'Daemon died' "$LOG")
	holds httpd "notify $(daemon_pid n1 raftd)"
	holds httpd "log_lines daemon=raftd"
	dns_answers
	# The log has no control characters and no endless lines.
	logged 'forged: daemon=raftd'
	not grep -aqP '[\x00-\x08\x0b-\x1f\x7f]' "$LOG"
	awk 'length > 100000 { exit 1 }' "$LOG"
	[ "$(grep -ac 'Daemon died' "$LOG")" -eq "$before" ]
	give_back httpd
	wait_for_leader
	wait_until state_is_as_it_was
}

@test "a daemon that floods the launcher is killed, and no other" {
	local before pid
	before=$(grep -ac 'Daemon died' "$LOG" || :)
	take_over httpd
	pid=$(daemon_pid n1 httpd)
	attack httpd notify_flood
	[ "$verdict" = "notify_flood held" ]
	logged "a daemon floods the notify socket, killing it: daemon=httpd"
	wait_until is_replaced httpd "$pid"
	# One death is by the test itself, one by the launcher.
	[ "$(grep -ac 'Daemon died' "$LOG")" -eq $((before + 2)) ]
	give_back httpd
	wait_for_leader
}

@test "of the daemons that strangers reach, only httpd can write keys" {
	take_over httpd
	attack httpd "write_key forged"
	# Without ACLs every client may write any key, so httpd can, too.
	[ "$verdict" = "write_key BROKEN the key was written" ]
	give_back httpd
	wait_for_leader
	http DELETE /v1/kv/forged
	take_over dnsd
	holds dnsd "write_key forged"
	give_back dnsd
	take_over gossipd
	holds gossipd "write_key forged"
	give_back gossipd
	http GET '/v1/kv/?keys' | jq -e '. == ["kept"]'
}

@test "catalogd survives attacks by each other daemon, and cuts it off" {
	local daemon
	for daemon in dnsd gossipd healthd raftd; do
		take_over $daemon
		holds $daemon trespass
		replace $daemon "$BUILD/tests/e2e/hostile/hostile"
		holds $daemon genpage
		if [ "$(id -u)" = 0 ]; then # else all daemons have one user
			holds $daemon edges
			holds $daemon files
			holds $daemon "process $(daemon_pid n1 httpd)"
		fi
		holds $daemon cut
		logged "Disconnecting another daemon.*peer=$daemon"
		# Without raftd catalogd has only its memory, which is empty if
		# it had to restart.
		[ $daemon = raftd ] || wait_until kept_is_there
		give_back $daemon
	done
	wait_for_leader
	wait_until state_is_as_it_was
	wait_until dns_answers
	catalogd_lives
}

@test "with ACLs, a daemon finds no token, and has no rights of its own" {
	local daemon master=5ec4e700-0000-4000-8000-000000000000
	local config=$BATS_FILE_TMPDIR/n1.hcl
	agent_stop n1
	install -m 600 /dev/stdin "$config" <<-EOF
		acl {
			enabled = true
			default_policy = "deny"
			enable_token_persistence = true
			tokens { master = "$master" }
		}
	EOF
	agent_start n1 -server -bootstrap-expect=1 -config-file="$config"
	# Even an agent token with all rights serves only the agent's own work.
	wait_until http PUT "/v1/agent/token/agent?token=$master" -d "{\"Token\": \"$master\"}"
	not dns_answers
	for daemon in httpd dnsd gossipd healthd; do
		take_over $daemon
		[ "$(id -u)" != 0 ] || holds $daemon "secret $master"
		holds $daemon tokenless
		holds $daemon "write_key forged"
		give_back $daemon
	done
	wait_until http PUT "/v1/agent/token/default?token=$master" -d "{\"Token\": \"$master\"}"
	wait_until kept_is_there
	wait_until dns_answers
}
