#!/usr/bin/env bats
# Scripts of checks that misbehave, and the environment that scripts get: each
# rule of healthd(8) has a script that tries it.

# shellcheck disable=SC2016 # scripts of checks expand their own variables

load helpers
bats_require_minimum_version 1.5.0

PROCESSES=400
WHY="Scripts run with the no_new_privs flag, so set-user-ID bits and file capabilities have no effect."

# script NAME: makes a check of that name that runs the script on standard
# input.
script() {
	cat >"$BATS_FILE_TMPDIR/$1"
	chmod 755 "$BATS_FILE_TMPDIR/$1"
	printf '%s{"id": "%s", "name": "n", "interval": "1s", "timeout": "%s", "args": ["%s"]}' \
		"$comma" "$1" "${2:-20s}" "$BATS_FILE_TMPDIR/$1" >>"$BATS_FILE_TMPDIR/n1.json"
	comma=,
}

# program NAME FILE: makes a check of that name that runs a copy of the file.
program() {
	script "$1" <"$2"
}

scripts_write() {
	local comma=''
	script environment <<-'END'
		#!/bin/sh
		exec env
	END
	script itself <<-'END'
		#!/bin/sh
		exec 9</proc/self/stat
		read -r pid _ _ _ group session _ <&9
		exec 9<&-
		[ $$ = "$group" ] && [ $$ = "$session" ] && echo "a session of its own"
		readlink /proc/$$/fd/0
		ls -m /proc/self/fd
		grep -E '^(NoNewPrivs|CapEff|CapPrm):' /proc/self/status
		grep -E 'core|Max file|open|processes' /proc/self/limits
		cat && echo "nothing to read"
	END
	script writer <<-END
		#!/bin/sh
		exec head -c 50000000 /dev/zero >"$BATS_FILE_TMPDIR/out/written"
	END
	script deaf 1s <<-'END'
		#!/bin/sh
		trap '' TERM INT HUP QUIT
		while :; do sleep 4712; done
	END
	script runaway 1s <<-'END'
		#!/bin/sh
		setsid sh -c 'setsid sleep 4713 & setsid sleep 4713 & sleep 4713' </dev/null >/dev/null 2>&1 &
		sleep 4713
	END
	script daemon <<-END
		#!/bin/sh
		mkdir "$BATS_FILE_TMPDIR/out/daemon" 2>/dev/null || exit 0
		setsid sh -c 'echo \$\$ >"$BATS_FILE_TMPDIR/out/pid"; exec sleep 4714' \
			</dev/null >/dev/null 2>&1 &
		echo started
	END
	script flood <<-'END'
		#!/bin/sh
		yes abcdefg | head -c 20000000
		echo the end
	END
	script endless 1s <<-'END'
		#!/bin/sh
		yes 4715
	END
	script silent <<-'END'
		#!/bin/sh
		exec >&- 2>&-
		exit 1
	END
	script holder 1s <<-'END'
		#!/bin/sh
		setsid sleep 4716 &
		echo said this
	END
	script unprivileged <<-'END'
		#!/bin/sh
		echo "ping: socktype: SOCK_RAW"
		echo "ping: socket: Operation not permitted" >&2
		exit 2
	END
	script refuses <<-'END'
		#!/bin/sh
		echo "no such thing"
		exit 2
	END
	program setuid /bin/false
	chmod u+s "$BATS_FILE_TMPDIR/setuid"
	program capable /bin/false
	[ "$(id -u)" -ne 0 ] || setcap cap_net_raw+ep "$BATS_FILE_TMPDIR/capable"
	script killer <<-'END'
		#!/bin/sh
		kill -9 $PPID
		sleep 4717
	END
	script stopper 1s <<-'END'
		#!/bin/sh
		kill -STOP $PPID
		sleep 4718
	END
}

# The agent's environment has secrets, and a variable that scripts may see.
launch() {
	CONSUL_HTTP_TOKEN=secret CONSUL_CLIENT_KEY=secret LISTEN_FDNAMES=secret \
		MY_PASSWORD=secret FOR_SCRIPTS=kept LC_TIME=C TZ=UTC \
		agent_start "$@"
}

setup_file() {
	echo '{"enable_local_script_checks": true, "script_environment": ["FOR_SCRIPTS"],
		"limits": {"script_max_processes": '$PROCESSES', "script_max_file_size": 1000000}}' \
		>"$BATS_FILE_TMPDIR/n0.json"
	echo '{"checks": [' >"$BATS_FILE_TMPDIR/n1.json"
	scripts_write
	echo ']}' >>"$BATS_FILE_TMPDIR/n1.json"
	mkdir -m 777 "$BATS_FILE_TMPDIR/out"
	chmod 711 "$BATS_FILE_TMPDIR"
	launch n1 -server -bootstrap-expect=1 \
		-config-file="$BATS_FILE_TMPDIR/n0.json" \
		-config-file="$BATS_FILE_TMPDIR/n1.json"
}

teardown_file() {
	agents_stop
	kill "$(cat "$BATS_FILE_TMPDIR/out/pid")" # left behind by a script
}

output() {
	http GET /v1/agent/checks | jq -r --arg id "$1" '.[$id].Output'
}

# said ID STATUS TEXT: the check has that status, and its output contains TEXT.
said() {
	http GET /v1/agent/checks | jq -ne --arg id "$1" --arg status "$2" \
		--arg text "$3" 'input | .[$id] | .Status == $status and
		(.Output | contains($text))'
}

@test "a script has a clean environment" {
	wait_until said environment passing PATH=
	run output environment
	[[ $output == *$'\n'FOR_SCRIPTS=kept$'\n'* || $output == FOR_SCRIPTS=kept$'\n'* ]]
	[[ $output == *TZ=UTC* && $output == *LC_TIME=C* && $output == *HOME=* ]]
	[[ $output != *secret* && $output != *NOTIFY_SOCKET* && $output != *WATCHDOG* ]]
	[[ $output != *PROCONSUL* && $output != *BATS* ]]
	if [ "$(id -u)" -eq 0 ]; then
		[[ $output == *USER=_runner* && $output == *HOME=/$'\n'* ]]
	fi
}

@test "a script has a session of its own, limits, no open files and no way to privileges" {
	wait_until said itself passing "nothing to read"
	run output itself
	echo "$output"
	[ "${lines[0]}" = "a session of its own" ]
	[ "${lines[1]}" = /dev/null ]
	[ "${lines[2]}" = "0, 1, 2, 3" ] # the last is the listed folder itself
	[[ ${lines[3]} == CapPrm:*0000000000000000 ]]
	[[ ${lines[4]} == CapEff:*0000000000000000 ]]
	[[ ${lines[5]} == NoNewPrivs:*1 ]]
	[[ ${lines[6]} =~ ^Max\ file\ size\ +1000000\ +1000000 ]]
	[[ ${lines[7]} =~ ^Max\ core\ file\ size\ +0\ +0 ]]
	[ "$(id -u)" -ne 0 ] || [[ ${lines[8]} =~ ^Max\ processes\ +$PROCESSES\ +$PROCESSES ]]
	[[ ${lines[9]} =~ ^Max\ open\ files\ +1024\ +4096 ]]
}

@test "a script that fails for lack of privileges says why" {
	wait_until said unprivileged critical "ping: socket: Operation not permitted"$'\n'"$WHY"
	wait_until said refuses critical "no such thing"
	[ "$(output refuses)" = "no such thing" ]
}

@test "so does a program with a set-user-ID bit or with capabilities" {
	need_root
	wait_until said setuid warning "$WHY"
	wait_until said capable warning "$WHY"
}

@test "a script cannot write a file beyond its limit" {
	wait_until test -s "$BATS_FILE_TMPDIR/out/written"
	wait_until written
	said writer critical ""
}

written() {
	[ "$(stat -c %s "$BATS_FILE_TMPDIR/out/written")" -eq 1000000 ]
}

@test "a script that ignores signals is killed" {
	wait_until said deaf critical "Timed out (1s) running check"
	http PUT /v1/agent/check/deregister/deaf
	wait_until 10 none_runs '^sleep 4712'
}

@test "a process that left the script's session is killed at the timeout, too" {
	wait_until said runaway critical "Timed out (1s) running check"
	http PUT /v1/agent/check/deregister/runaway
	wait_until 10 none_runs '^sleep 4713'
}

@test "a background process survives if its script ended in time" {
	wait_until said daemon passing ""
	wait_until test -s "$BATS_FILE_TMPDIR/out/pid"
	kill -0 "$(cat "$BATS_FILE_TMPDIR/out/pid")"
}

@test "output is bounded, and a script that writes without end is killed" {
	local size
	wait_until said flood passing "Captured 4096 of 20000008 bytes"
	size=$(output flood | wc -c)
	[ "$size" -le 4200 ]
	said flood passing "the end"
	wait_until said endless critical "Timed out (1s) running check"
	http PUT /v1/agent/check/deregister/endless
	wait_until 10 none_runs '^yes 4715'
}

@test "a script may close its output" {
	wait_until said silent warning ""
	[ -z "$(output silent)" ]
}

@test "a background process that holds the output keeps the check running until the timeout" {
	wait_until said holder critical "said this"
	said holder critical "Timed out (1s) running check"
	http PUT /v1/agent/check/deregister/holder
	wait_until 10 none_runs '^sleep 4716'
}

@test "a script that kills or stops its parent is killed in time all the same" {
	wait_until said killer critical ""
	wait_until said stopper critical "Timed out (1s) running check"
	http PUT /v1/agent/check/deregister/killer
	http PUT /v1/agent/check/deregister/stopper
	wait_until 10 none_runs '^sleep 471[78]'
}

@test "with enable_local_script_checks the API accepts no script in any form" {
	local body path
	body='"Args": ["touch", "'$BATS_FILE_TMPDIR'/out/hit"], "Interval": "1s"'
	for path in "check/register {\"Name\": \"x\", $body}" \
		"service/register {\"Name\": \"x\", \"Check\": {$body}}" \
		"service/register {\"Name\": \"x\", \"Checks\": [{$body}]}"; do
		run curl -sS -X PUT "http://$(address):8500/v1/agent/${path%% *}" -d "${path#* }"
		[ "$output" = "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true" ]
	done
	http PUT /v1/catalog/register -d '{"Node": "n1", "Address": "'"$(address)"'", "Check":
		{"Node": "n1", "CheckID": "x", "Name": "x", "Definition": {"ScriptArgs": ["touch", "'"$BATS_FILE_TMPDIR"'/out/hit"], "Interval": "1s"}}}'
	http PUT /v1/txn -d '[{"Check": {"Verb": "set", "Check": {"Node": "n1", "CheckID": "y", "Name": "y",
		"Definition": {"ScriptArgs": ["touch", "'"$BATS_FILE_TMPDIR"'/out/hit"], "Interval": "1s"}}}}]'
	[ "$(http GET /v1/agent/checks | jq 'has("x") or has("y")')" = false ]
	[ ! -e "$BATS_FILE_TMPDIR/out/hit" ]
}

# only NAME [TIMEOUT]: replaces all checks by one that runs the script on
# standard input.
only() {
	local comma=''
	echo '{"checks": [' >"$BATS_FILE_TMPDIR/n1.json"
	script "$@"
	echo ']}' >>"$BATS_FILE_TMPDIR/n1.json"
	http PUT /v1/agent/reload
}

sleepers() {
	[ "$(pgrep -c -f '^sleep 4719')" -eq "$1" ]
}

@test "scripts are killed when healthd dies" {
	local pid pids
	only long 100s <<-'END'
		#!/bin/sh
		setsid sh -c 'setsid sleep 4719 & sleep 4719' &
		sleep 4719
	END
	wait_until sleepers 3
	pids=$(pgrep -f '^sleep 4719')
	kill -9 "$(daemon_pid n1 healthd)"
	for pid in $pids; do
		wait_until 10 process_gone "$pid"
	done
}

# Comes last, because meanwhile no other script of this user can start a
# process.
@test "a fork bomb is bounded, and is killed at its timeout" {
	local most=0 now
	need_root # only a user of their own gives scripts a limit
	only bomb 2s <<-'END'
		#!/bin/sh
		"$0" & "$0" &
		sleep 40
	END
	for _ in $(seq 40); do
		now=$(pgrep -c -f "$BATS_FILE_TMPDIR/bomb" || true)
		[ "$now" -le "$most" ] || most=$now
		sleep 0.05
	done
	echo "at most $most processes"
	[ "$most" -gt 20 ]
	[ "$most" -le $PROCESSES ]
	wait_until said bomb critical "Timed out (2s) running check"
	only calm <<-'END'
		#!/bin/sh
		echo calm
	END
	wait_until none_runs "$BATS_FILE_TMPDIR/bomb"
	wait_until said calm passing calm
}
