#!/usr/bin/env bats
# Every daemon ends up with the same privileges, however it is started: by the
# launcher as root, by a service manager as its own user, or by any other user.
# tests/common/privsep_test.c tries what these privileges forbid.

bats_require_minimum_version 1.5.0
load helpers

DAEMONS='gossipd raftd catalogd healthd httpd dnsd'

setup_file() {
	[ "$(id -u)" -eq 0 ] || return 0
	# Short, because it is part of the paths of sockets.
	PLACE=$(mktemp -d /tmp/powers.XXXXXX)
	export PLACE
	chmod 755 "$PLACE"
	export PRIVSEP_TEST=secret
	agent_start one -server -bootstrap-expect=1
	manager_start 2 own
	manager_start 3 nobody -enable-local-script-checks
}

setup() {
	need_root
}

teardown_file() {
	local file
	[ -n "${PLACE:-}" ] || return 0
	agents_stop
	for file in "$PLACE"/*/*.pid; do
		[ -e "$file" ] || continue
		kill "$(cat "$file")" 2>/dev/null || true
	done
	for file in "$PLACE"/*/*.pid; do
		[ -e "$file" ] || continue
		wait_until process_gone "$(cat "$file")"
	done
	rm -rf "$PLACE"
}

# The numbers in wiring.h and privsep.h, for systems without these users.
number_of() {
	local number=61400 name
	for name in $DAEMONS _proconsul runner; do
		[ "$name" = "$1" ] && break
		number=$((number + 1))
	done
	echo $number
}
uid_of() { id -u "_$1" 2>/dev/null || number_of "$1"; }
gid_of() { id -g "_$1" 2>/dev/null || number_of "$1"; }
page_gid() { getent group _proconsul | cut -d: -f3 | grep . || number_of _proconsul; }

# manager_start NUMBER own|nobody [FLAG...]: starts the daemons as a service
# manager does, each as its own user with the capabilities of its unit, or all
# as nobody.
manager_start() {
	local place=$PLACE/$1 who=$2 address name capabilities
	address=$(address "$1")
	local flags=(-server -bootstrap-expect=1 -data-dir="$place/data"
		-bind="$address" -client="$address" -node="node$1" "${@:3}")
	local as=()
	mkdir "$place"
	if [ "$who" = nobody ]; then
		chown 65534:65534 "$place"
		as=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	fi
	"${as[@]}" "$PROCONSUL" setup -run-dir="$place/run" "${flags[@]}"
	for name in $DAEMONS; do
		if [ "$who" = own ]; then
			case $name in
			healthd) capabilities=+setuid,+setgid,+setpcap ;;
			dnsd) capabilities=+net_bind_service ;;
			*) capabilities=-all ;;
			esac
			as=(setpriv --reuid "$(uid_of "$name")"
				--regid "$(gid_of "$name")" --groups "$(page_gid)"
				--inh-caps "$capabilities"
				--ambient-caps "$capabilities")
		fi
		"${as[@]}" "$BUILD/$name" -run-dir "$place/run" "${flags[@]}" \
			>"$place/$name.log" 2>&1 3>&- 4>&- &
		echo $! >"$place/$name.pid"
	done
	wait_until leads "$address"
}

leads() {
	[[ "$(curl -s -m 5 "http://$1:8500/v1/status/leader")" == \"*:*\" ]]
}

pid_of() { # pid_of WAY DAEMON
	if [ "$1" = 1 ]; then daemon_pid one "$2"; else cat "$PLACE/$1/$2.pid"; fi
}

run_dir() {
	tr '\0' '\n' <"/proc/$(pid_of "$1" catalogd)/cmdline" |
		sed -n '/^-run-dir$/{n;p}'
}

# Privileges of all threads; a single line, because they must be the same.
status_of() {
	local task
	for task in "/proc/$1/task/"*; do
		grep -E '^(Uid|Gid|Groups|CapInh|CapPrm|CapEff|CapAmb|NoNewPrivs|Seccomp):' \
			"$task/status" | tr -s '\t ' ' ' | sed 's/ $//' | tr '\n' ';'
		echo
	done | sort -u
}

expected_of() { # expected_of UID GID GROUPS SECCOMP
	echo "Uid: $1 $1 $1 $1;Gid: $2 $2 $2 $2;Groups:${3:+ $3};CapInh:" \
		"0000000000000000;CapPrm: 0000000000000000;CapEff: 0000000000000000;CapAmb:" \
		"0000000000000000;NoNewPrivs: 1;Seccomp: $4;"
}

is_equal() {
	[ "$1" = "$2" ] || {
		printf '%s\n%s\n' "got      $1" "expected $2"
		return 1
	}
}

@test "users, groups and capabilities of every thread, started in three ways" {
	local name
	for name in $DAEMONS; do
		for way in 1 2; do
			is_equal "$(status_of "$(pid_of $way "$name")")" \
				"$(expected_of "$(uid_of "$name")" "$(gid_of "$name")" "$(page_gid)" 2)"
		done
		is_equal "$(status_of "$(pid_of 3 "$name")")" \
			"$(expected_of 65534 65534 '' 2)"
	done
}

@test "the runner of scripts has a user of its own if healthd may change users" {
	local runner
	for way in 1 2; do
		runner=$(pgrep -P "$(pid_of $way healthd)" healthd-runner)
		is_equal "$(status_of "$runner")" \
			"$(expected_of "$(uid_of runner)" "$(gid_of runner)" '' 0)"
	done
	runner=$(pgrep -P "$(pid_of 3 healthd)" healthd-runner)
	is_equal "$(status_of "$runner")" "$(expected_of 65534 65534 '' 0)"
	# healthd warns of this if scripts are allowed.
	grep -q 'WARN.*Script checks run as the same user as healthd' "$PLACE/3/healthd.log"
	run ! grep -q 'Script checks run as the same user' "$PLACE/2/healthd.log"
}

@test "the bounding set is empty if the daemon may drop it" {
	local name
	for name in $DAEMONS; do
		grep -q $'^CapBnd:\t0000000000000000$' "/proc/$(pid_of 1 "$name")/status"
	done
	grep -q $'^CapBnd:\t0000000000000000$' "/proc/$(pid_of 2 healthd)/status"
}

@test "the environment of every daemon is empty" {
	local name
	for name in $DAEMONS; do
		for way in 1 2 3; do
			is_equal "$(tr -d '\0' <"/proc/$(pid_of $way "$name")/environ")" ''
		done
	done
}

@test "no daemon is dumpable, so its files in /proc belong to root" {
	local name
	for name in $DAEMONS; do
		for way in 1 2 3; do
			is_equal "$(stat -c %u "/proc/$(pid_of $way "$name")/environ")" 0
		done
	done
}

@test "resource limits of every daemon" {
	local limits name
	for way in 1 2 3; do
		for name in $DAEMONS; do
			limits=$(tr -s ' ' <"/proc/$(pid_of $way "$name")/limits")
			grep -q '^Max core file size 0 0 ' <<<"$limits"
			grep -q '^Max locked memory 0 0 ' <<<"$limits"
		done
		for name in catalogd healthd httpd dnsd; do
			grep -Eq '^Max processes +0 +0 ' "/proc/$(pid_of $way "$name")/limits"
		done
		limits=$(tr -s ' ' <"/proc/$(pid_of $way catalogd)/limits")
		grep -q '^Max open files 256 256 ' <<<"$limits"
	done
}

# Prints a record without lines that name users, folders or the log.
powers_of() { # powers_of WAY DAEMON
	grep -Ev '^(user|groups|rlimit (fsize|nofile)|landlock (unix|notify)) ' "$(run_dir "$1")/powers/$2" |
		sed -E "s!$(run_dir "$1")!RUN!; s!$BATS_FILE_TMPDIR/one!DATA!; s!$PLACE/$1/data!DATA!"
}

@test "the record of each daemon is the same in three ways, and it can't change it" {
	local name way
	for name in $DAEMONS prober runner; do
		# Under the launcher a daemon gets the node ID as a flag, and may not read it.
		is_equal "$(powers_of 1 "$name")" \
			"$(powers_of 2 "$name" | grep -vx 'landlock fs read DATA/node-id')"
		is_equal "$(powers_of 2 "$name")" "$(powers_of 3 "$name")"
		run ! grep -q "powers" <(powers_of 1 "$name" | grep '^landlock fs')
	done
	for name in $DAEMONS; do
		is_equal "$(sed -n 's/^user //p' "$(run_dir 2)/powers/$name")" \
			"$(uid_of "$name") $(gid_of "$name")"
	done
	# gossipd writes the finder's record only if a line names a provider.
	[ ! -e "$(run_dir 1)/powers/finder" ]
	is_equal "$(powers_of 2 catalogd | grep -cE ' (socket AF_INET|execve|fork|bind|connect)')" 0
}

@test "writes and reads work in all three ways" {
	local address
	for way in 1 2 3; do
		address=$(address $way)
		[ "$(curl -sS -m 20 -X PUT -d yes "http://$address:8500/v1/kv/key")" = true ]
		[ "$(curl -sS -m 20 "http://$address:8500/v1/kv/key?raw")" = yes ]
	done
	run ! grep -h 'not allowed' "$PLACE"/*/*.log "$BATS_FILE_TMPDIR/one.log"
}

breach_is_told() {
	grep -q 'System call not allowed, ending this daemon: syscall=ptrace' \
		"$BATS_FILE_TMPDIR/breached.log"
}
is_back() { # is_back PID: a new process has replaced it
	local pid
	pid=$(daemon_pid breached healthd) && [ -n "$pid" ] && [ "$pid" != "$1" ]
}

@test "a forbidden system call in nanomsg's thread, which blocks signals, is logged" {
	local address before
	address=$(address 4)
	cc -shared -fPIC -D_GNU_SOURCE -o "$PLACE/breach.so" "$BATS_TEST_DIRNAME/breach.c"
	LD_PRELOAD=$PLACE/breach.so BREACH=healthd agent_launch breached -server \
		-bootstrap-expect=1 -data-dir="$BATS_FILE_TMPDIR/breached" \
		-bind="$address" -client="$address" -node=breached
	wait_until daemon_pid breached healthd
	before=$(daemon_pid breached healthd)
	wait_until breach_is_told
	# It ends the whole process, and no other daemon.
	wait_until is_back "$before"
	wait_until grep -q 'Daemon died, restarting: daemon=healthd status="exit status 159"' \
		"$BATS_FILE_TMPDIR/breached.log"
	run ! grep 'Daemon died' <(grep -v daemon=healthd "$BATS_FILE_TMPDIR/breached.log")
}

gossipd_is_new() { # gossipd_is_new PID
	local pid
	pid=$(daemon_pid named gossipd) && [ -n "$pid" ] && [ "$pid" != "$1" ]
}

@test "gossipd restarts to read a replaced /etc/hosts" {
	local address before pid join
	need_namespaces -m
	address=$(address 5)
	join=http://$address:8500/v1/agent/join/surely-new
	unshare -m "$PROCONSUL" agent -server -bootstrap-expect=1 \
		-data-dir="$BATS_FILE_TMPDIR/named" -bind="$address" \
		-client="$address" -node=named \
		>"$BATS_FILE_TMPDIR/named.log" 2>&1 3>&- 4>&- &
	pid=$!
	echo $pid >"$BATS_FILE_TMPDIR/named.pid"
	wait_until leads "$address"
	before=$(daemon_pid named gossipd)
	# An unknown name is no reason to restart.
	run ! curl -sS --fail -m 20 -X PUT "$join"
	[ "$(daemon_pid named gossipd)" = "$before" ]
	echo "$address surely-new" >"$PLACE/hosts"
	nsenter -t $pid -m mount --bind "$PLACE/hosts" /etc/hosts
	# The request that finds this out is answered by the new gossipd.
	curl -sS --fail-with-body -m 20 -X PUT "$join"
	gossipd_is_new "$before"
	grep -q 'resolver files were replaced' "$BATS_FILE_TMPDIR/named.log"
	run ! grep 'not allowed' "$BATS_FILE_TMPDIR/named.log"
}

@test "one user cannot start another's daemon" {
	# raftd, started as dnsd's user, can't use raftd's files.
	run ! setpriv --reuid "$(uid_of dnsd)" --regid "$(gid_of dnsd)" \
		--groups "$(page_gid)" timeout 10 "$BUILD/raftd" -run-dir \
		"$PLACE/2/run" -server -data-dir="$PLACE/2/data" \
		-bind="$(address 9)" -client="$(address 9)" -node=thief
	[ -n "$output" ]
}

@test "a user's launcher passes an ambient capability on, until the port is bound" {
	local address name
	address=$(address 6)
	setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps +net_bind_service \
		--ambient-caps +net_bind_service "$PROCONSUL" agent -dev -dns-port=953 \
		-bind="$address" -client="$address" -node=low \
		>"$BATS_FILE_TMPDIR/low.log" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/low.pid"
	wait_until leads "$address"
	wait_until grep -q 'agent running' "$BATS_FILE_TMPDIR/low.log"
	dig +time=5 -p 953 "@$address" low.node.consul
	for name in $DAEMONS; do
		is_equal "$(status_of "$(daemon_pid low "$name")")" \
			"$(expected_of 65534 65534 '' 2)"
	done
}
