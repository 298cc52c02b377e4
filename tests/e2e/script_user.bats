#!/usr/bin/env bats
# Checks on a host whose /etc/passwd lacks the user of scripts, as where only
# the single file was installed.

# shellcheck disable=SC2016 # the inner shells expand their own variables

load helpers
bats_require_minimum_version 1.5.0

USERADD="useradd -r -u 61407 -d / -s /sbin/nologin _runner"

# The agent sees a passwd of its own.
setup_file() {
	has_namespaces -m || return 0
	cd "$BATS_FILE_TMPDIR" || return 1
	chmod 755 .
	mkdir -p root/etc
	grep -v '^_runner:' /etc/passwd | tee passwd >root/etc/passwd
	grep -v '^_runner:' /etc/group >root/etc/group
	cat >checks.json <<-'END'
		{"enable_local_script_checks": true, "checks": [
		  {"name": "name", "interval": "1s", "args": ["id", "-un"]},
		  {"name": "database", "interval": "1s",
		   "args": ["sh", "-c", "echo 127.0.0.1:5432 - no attempt; exit 3"]},
		  {"name": "other", "interval": "1s", "args": ["sh", "-c", "echo down; exit 2"]}]}
	END
	unshare -m sh -ec 'mount --bind passwd /etc/passwd; exec "$@"' - \
		"$PROCONSUL" agent -dev -bind="$(address)" -client="$(address)" \
		-config-file=checks.json >agent.log 2>&1 3>&- 4>&- &
	echo $! >agent.pid
	wait_for_leader
}

setup() {
	need_namespaces -m
}

teardown_file() {
	agents_stop
}

# says CHECK PATTERN: the whole output of the check matches.
says() {
	# shellcheck disable=SC2053 # it is a pattern
	[[ "$(http GET /v1/agent/checks | jq -r --arg id "$1" '.[$id].Output')" == $2 ]]
}

@test "the start and the scripts that miss their user name the command that adds it" {
	grep -F "$USERADD" "$BATS_FILE_TMPDIR/agent.log" | grep -F '[WARN]'
	wait_until says name "*is not in /etc/passwd*$USERADD"
	wait_until says database "*no attempt*$USERADD"
	wait_until says other down
}

@test "that command mends the scripts without a restart" {
	PATH=$PATH:/usr/sbin $USERADD --prefix "$BATS_FILE_TMPDIR/root"
	cat "$BATS_FILE_TMPDIR/root/etc/passwd" >"$BATS_FILE_TMPDIR/passwd"
	wait_until says name _runner
	wait_until says database "127.0.0.1:5432 - no attempt"
}
