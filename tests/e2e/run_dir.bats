#!/usr/bin/env bats
# The launcher's own files: the run directory on hosts that have no place for it
# or that clean it away, and files that a script has made in advance.

load helpers

setup() {
	need_root
	chmod 711 "$BATS_TEST_TMPDIR"
	TOP=$BATS_TEST_TMPDIR LOG=$BATS_TEST_TMPDIR/agent.log
	DATA=$TOP/data
	install -d -o 65534 -g 65534 "$DATA"
	install -d -m 1777 "$TOP/tmp"
	FLAGS=(-bind="$(address)" -client="$(address)" -node=one)
	SERVER=(-server -bootstrap -data-dir="$DATA" -hcl='performance { raft_multiplier = 1 }')
	NOBODY=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	export PROCONSUL_RUN_DIR=$TOP/tmp
	unset XDG_RUNTIME_DIR
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || tail -n 40 "$LOG"
	agents_stop
}

# start COMMAND...: runs a command that becomes the agent, and waits for it.
start() {
	"$@" "${FLAGS[@]}" >"$LOG" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/one.pid"
	wait_until has_started_or_ended
	grep -q 'Consul agent running' "$LOG"
}

has_started_or_ended() {
	grep -q 'Consul agent running' "$LOG" || process_gone "$(agent_pid one)"
}

run_dir() {
	tr '\0' '\n' <"/proc/$(daemon_pid one catalogd)/cmdline" | sed -n 3p
}

# is_whole: `status` and `audit` find all daemons, as they are declared.
is_whole() {
	"$PROCONSUL" status -run-dir="$(run_dir)" &&
		{ [[ $BUILD == *san* ]] || "$PROCONSUL" audit -quiet -run-dir="$(run_dir)"; }
}

has_restarted() { # DAEMON PID
	local pid
	pid=$(daemon_pid one "$1") && [ "$pid" != "$2" ]
}

comes_back() {
	local old
	old=$(daemon_pid one httpd)
	kill -KILL "$old"
	wait_until has_restarted httpd "$old"
	wait_for_leader
}

# clean COMMAND...: removes files, and waits until the last daemon has moved.
# The launcher is paused meanwhile, or it could make new files before the command ends.
clean() {
	local old result=0
	old=$(daemon_pid one dnsd)
	kill -STOP "$(agent_pid one)"
	"$@" || result=$?
	kill -CONT "$(agent_pid one)"
	[ "$result" -eq 0 ]
	wait_until has_restarted dnsd "$old"
	wait_until is_whole || is_whole
}

# only_data: sets ONLY_DATA to a command that runs its arguments where nothing
# but the data directory can be written.
only_data() {
	# shellcheck disable=SC2016 # for the inner shell
	ONLY_DATA=(unshare -m sh -ec 'mount --bind "$0" "$0"
		for folder in /run /tmp /dev/shm; do
			mount --rbind "$folder" "$folder"
			mount -o remount,bind,ro "$folder"
		done
		exec "$@"' "$DATA")
	unset PROCONSUL_RUN_DIR
}

@test "a cleaning fails no request, and keeps locks, checks and tokens of the API" {
	local run session writer
	start "${NOBODY[@]}" "$PROCONSUL" agent "${SERVER[@]}" -hcl='acl {
		enabled = true, default_policy = "deny", tokens { master = "root" } }'
	wait_until http PUT '/v1/agent/token/default?token=root' -d '{"Token": "root"}'
	wait_until http PUT /v1/agent/check/register -d '{"Name": "c", "TTL": "1h"}'
	http PUT /v1/agent/check/pass/c
	session=$(http PUT /v1/session/create -d '{"Checks": ["serfHealth", "c"]}' | jq -r .ID)
	[ "$(http PUT "/v1/kv/lock?acquire=$session")" = true ]
	while [ ! -e "$TOP/enough" ] && kill -0 "$(agent_pid one)"; do
		http_status PUT /v1/kv/busy -d x
		echo
		sleep 0.1
	done >"$TOP/answers" 3>&- 4>&- &
	writer=$!
	run=$(run_dir)
	clean rm -rf "$run"
	touch "$TOP/enough"
	wait "$writer"
	[ "$(sort -u "$TOP/answers")" = 200 ]
	[ "$(run_dir)" = "$run" ]
	[ "$(http GET /v1/kv/lock | jq -r '.[0].Session')" = "$session" ]
	[[ $("$PROCONSUL" status) == *raftd* ]]
	not grep 'Daemon died' "$LOG"
	comes_back
	agent_stop one
	[ ! -e "$run" ]
}

@test "under root, a cleaner that removes only files, or takes the name" {
	local run
	chown root "$DATA"
	start "$PROCONSUL" agent "${SERVER[@]}"
	run=$(run_dir)
	clean find "$run" -type f -delete
	[ "$(run_dir)" = "$run" ]
	take() {
		rm -rf "$run" && "${NOBODY[@]}" mkdir "$run"
	}
	clean take
	[ "$(run_dir)" != "$run" ]
	[ -z "$(ls -A "$run")" ]
	comes_back
}

@test "-dev keeps its data, and until the daemons have moved status names the cause" {
	start "$PROCONSUL" agent -dev
	http PUT /v1/kv/kept -d yes
	remove() {
		rm -rf "$(run_dir)"
		cli status >"$TOP/status" 2>&1 || true
	}
	clean remove
	grep "run directory $(run_dir) was removed" "$TOP/status"
	not grep "does not run" "$TOP/status"
	grep 'Files of the run directory, .* were removed' "$LOG"
	[ "$(http GET /v1/kv/kept?raw)" = yes ]
	comes_back
}

@test "the data directory is the only place that can be written" {
	need_namespaces -m
	only_data
	start "${ONLY_DATA[@]}" "${NOBODY[@]}" "$PROCONSUL" agent "${SERVER[@]}"
	[[ $(run_dir) == "$DATA"/proconsul-* ]]
	wait_until is_whole || is_whole
	comes_back
	agent_stop one
	[ -z "$(find "$DATA" -name 'proconsul-*')" ]
	run timeout 20 "${ONLY_DATA[@]}" "$PROCONSUL" agent "${SERVER[@]}" "${FLAGS[@]}"
	[[ $output == *"$DATA belongs to user 65534, so root's sockets are not safe there"* ]]
	chown -R root "$DATA"
	start "${ONLY_DATA[@]}" "$PROCONSUL" agent "${SERVER[@]}"
	wait_until is_whole || is_whole
}

@test "without any place, the error names the folders and the variable" {
	need_namespaces -m
	only_data
	run "${ONLY_DATA[@]}" "$PROCONSUL" agent -dev "${FLAGS[@]}"
	[ "$status" -eq 1 ]
	[[ $output == *"Set PROCONSUL_RUN_DIR"*"mkdir in /tmp: read-only file system"* ]]
}

@test "a pid file in a closed folder is written, and emptied at the end" {
	install -o 65534 -m 644 /dev/stdin "$TOP/consul.pid" <<<"a text that is longer than any pid"
	start "${NOBODY[@]}" "$PROCONSUL" agent -dev -pid-file="$TOP/consul.pid"
	[ "$(cat "$TOP/consul.pid")" = "$(agent_pid one)" ]
	agent_stop one
	[ ! -s "$TOP/consul.pid" ]
	run "${NOBODY[@]}" "$PROCONSUL" agent -dev "${FLAGS[@]}" -pid-file="$TOP/other.pid"
	[ "$output" = "==> open $TOP/other.pid: permission denied" ]
}

@test "a pid file and a node-id may be mount points" {
	need_namespaces -m
	local id=abcdefab-1111-2222-3333-444455556666
	echo $id >"$TOP/id"
	touch "$TOP/outside" "$TOP/inside" "$DATA/node-id"
	# shellcheck disable=SC2016 # for the inner shell
	start unshare -m sh -ec 'mount --bind "$0/outside" "$0/inside"
		mount --bind -o ro "$0/id" "$0/data/node-id"
		exec "$@"' "$TOP" "$PROCONSUL" agent "${SERVER[@]}" -pid-file="$TOP/inside"
	[ "$(cat "$TOP/outside")" = "$(agent_pid one)" ]
	[ "$(http GET /v1/agent/self | jq -r .Config.NodeID)" = $id ]
	[ -z "$(find "$TOP" -name '*.new')" ]
}

@test "a file, a link or an empty folder at the path of a Unix socket is replaced" {
	local name
	touch "$TOP/file" "$TOP/target"
	ln -s target "$TOP/link"
	mkdir "$TOP/folder"
	start "$PROCONSUL" agent -dev \
		-hcl="addresses { http = \"unix://$TOP/file unix://$TOP/link unix://$TOP/folder\" }"
	for name in file link folder; do
		curl -sSf -m 20 --unix-socket "$TOP/$name" http://localhost/v1/status/leader
		grep "Replacing socket: path=$TOP/$name" "$LOG"
	done
	[ -f "$TOP/target" ]
}
