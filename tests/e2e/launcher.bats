#!/usr/bin/env bats
# proconsul agent: start, banner, restarts, signals, and no leftovers.

load helpers

setup() {
	export PROCONSUL_RUN_DIR=$BATS_TEST_TMPDIR
	chmod 711 "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR/test" "$BATS_TEST_TMPDIR"
	LOG=$BATS_TEST_TMPDIR/log
}

teardown() {
	[ -z "$PID" ] || kill -9 "$PID" 2>/dev/null || :
	agents_stop
}

# launch FLAGS: starts an agent in the background; sets PID and LOG.
launch() {
	: >"$LOG" # at once, or the lines of the last start would be found
	"$PROCONSUL" agent -bind="$(address)" -client="$(address)" "$@" \
		>"$LOG" 2>&1 3>&- 4>&- &
	PID=$!
}

launch_dev() {
	launch -dev -node=n1 "$@"
	wait_until grep -q 'Consul agent running!' "$LOG"
}

# ended_with STATUS: the agent ends with this status.
ended_with() {
	local status=0
	wait "$PID" || status=$?
	PID=
	[ "$status" -eq "$1" ] || {
		echo "status $status, not $1" >&2
		cat "$LOG" >&2
		return 1
	}
}

daemon() {
	child_pids "$PID" "$1"
}

no_daemon_runs() {
	! pgrep -f -- "-run-dir $BATS_TEST_TMPDIR/"
}

# replaced DAEMON PID: a new process has replaced PID.
replaced() {
	daemon "$1" | grep -qvx "$2"
}

nothing_is_left() {
	wait_until 15 no_daemon_runs
	[ -z "$(find "$BATS_TEST_TMPDIR" -name 'proconsul-*')" ]
}

@test "the banner, character by character" {
	launch_dev -node-id=599a6f93-e9c4-8bae-acdc-6177949377b0
	run head -13 "$LOG"
	[ "$output" = "==> Starting Consul agent...
           Version: '1.8.7'
           Release: '$("$PROCONSUL" version | tail -n 1)'
           Node ID: '599a6f93-e9c4-8bae-acdc-6177949377b0'
         Node name: 'n1'
        Datacenter: 'dc1' (Segment: '<all>')
            Server: true (Bootstrap: false)
       Client Addr: [$(address)] (HTTP: 8500, HTTPS: -1, gRPC: 8502, DNS: 8600)
      Cluster Addr: $(address) (LAN: 8301, WAN: 8302)
           Encrypt: Gossip: false, TLS-Outgoing: false, TLS-Incoming: false, Auto-Encrypt-TLS: false

==> Log data will now stream in as it occurs:" ]
	[ "$(grep -c '^==> Consul agent running!$' "$LOG")" -eq 1 ]
}

@test "the usage lists every flag" {
	run "$PROCONSUL" agent -h
	[ "$status" -eq 0 ]
	[ "${lines[0]}" = "Usage: proconsul agent [options]" ]
	[ "$(grep -c '^  -' <<<"$output")" -eq 68 ]
	# Each is also in the manual page.
	for flag in $(grep -o '^  -[a-z_-]*' <<<"$output"); do
		grep -q "^\.It Fl ${flag#-}\( \|$\)" \
			"$BUILD/man/proconsul-agent.8" || {
			echo "man page lacks $flag" >&2
			return 1
		}
	done
}

@test "wrong flags end it with 1 and one clear error" {
	run "$PROCONSUL" agent -server
	[ "$status" -eq 1 ]
	run "$PROCONSUL" agent -server -bind=127.0.0.1
	[ "$status" -eq 1 ]
	[ "$output" = "==> data_dir cannot be empty" ]
	run "$PROCONSUL" agent -dev extra
	[ "$status" -eq 1 ]
	[ "$output" = "==> Unexpected extra arguments: [extra]" ]
	run "$PROCONSUL" agent -foo
	[ "$status" -eq 1 ]
	[ "${lines[0]}" = "flag provided but not defined: -foo" ]
	[ "${lines[1]}" = "Usage:" ]
	run "$PROCONSUL" agent -dev -log-file=/proc/nosuch/x
	[ "$status" -eq 1 ]
	[[ $output == "==> Failed to setup logging: open /proc/nosuch/x-"*".log: no such file or directory" ]]
	run "$PROCONSUL" agent -server -data-dir=/proc/nosuch -bind=127.0.0.1
	[ "$status" -eq 1 ]
	[[ $output == "==> failed to setup node ID: mkdir /proc/nosuch: "* ]]
}

@test "a daemon that is killed is restarted, and the log says so" {
	launch_dev
	for name in gossipd raftd catalogd healthd httpd dnsd; do
		local old
		old=$(daemon $name)
		kill -9 "$old"
		wait_until replaced $name "$old"
		grep -q "agent: Daemon died, restarting: daemon=$name status=\"signal 9\"" "$LOG"
	done
	wait_for_leader
	http PUT /v1/kv/x -d 1
}

@test "with -dev, keys stay and writes go on when raftd was killed" {
	local pid
	agent_launch dev -dev -bind="$(address 5)" -client="$(address 5)"
	wait_until dev_put a
	pid=$(daemon_pid dev raftd)
	kill -KILL "$pid"
	wait_until dev_put b
	[ "$(curl -sS -m 20 "http://$(address 5):8500/v1/kv/a?raw")" = 1 ]
	agent_stop dev
}

dev_put() { # KEY
	curl -sS --fail -m 3 -X PUT "http://$(address 5):8500/v1/kv/$1" -d 1
}

@test "TERM ends a server with 1, and leaves no process or file" {
	launch_dev -pid-file="$BATS_TEST_TMPDIR/pid"
	[ "$(cat "$BATS_TEST_TMPDIR/pid")" = "$PID" ]
	kill -TERM "$PID"
	ended_with 1
	grep -q 'agent: Caught: signal=terminated' "$LOG"
	grep -q 'agent: Graceful shutdown disabled. Exiting' "$LOG"
	[[ $(tail -1 "$LOG") == *"[INFO]  agent: Exit code: code=1" ]]
	nothing_is_left
	[ ! -e "$BATS_TEST_TMPDIR/pid" ]
}

@test "with leave_on_terminate, TERM leaves and ends with 0" {
	echo '{"leave_on_terminate":true,"skip_leave_on_interrupt":false}' \
		>"$BATS_TEST_TMPDIR/leave.json"
	launch_dev -config-file="$BATS_TEST_TMPDIR/leave.json"
	kill -TERM "$PID"
	ended_with 0
	grep -q 'agent: Gracefully shutting down agent' "$LOG"
	grep -q 'agent: Graceful exit completed' "$LOG"
	nothing_is_left
}

@test "a client agent leaves on TERM and on INT, and ends with 0" {
	local signal
	for signal in TERM INT; do
		launch -data-dir="$BATS_TEST_TMPDIR/data"
		wait_until grep -q 'Consul agent running!' "$LOG"
		grep -q 'Server: false (Bootstrap: false)' "$LOG"
		kill -$signal "$PID"
		ended_with 0
		grep -q 'agent: Gracefully shutting down agent' "$LOG"
		grep -q 'agent: Graceful exit completed' "$LOG"
		grep -q 'agent: consul client down' "$LOG"
		nothing_is_left
	done
}

# launch_group: a server, and a client that joins it in a process group of its
# own, as supervisors start agents.
launch_group() {
	agent_start server -server -bootstrap-expect=1
	setsid "$PROCONSUL" agent -node=c -bind="$(address 2)" \
		-client="$(address 2)" -data-dir="$BATS_TEST_TMPDIR/data" \
		-retry-join="$(address)" >"$LOG" 2>&1 3>&- 4>&- &
	PID=$!
	wait_until grep -q 'Consul agent running!' "$LOG"
	wait_until member_is alive
}

# member_is STATUS: so the server lists the client.
member_is() {
	cli members -status="^$1\$" | grep -q '^c '
}

@test "a client leaves if its whole process group gets TERM" {
	launch_group
	kill -TERM -- "-$PID"
	ended_with 0
	wait_until member_is left
	not grep -q 'Daemon died' "$LOG"
}

@test "USR1 to the whole process group prints the metrics once" {
	local before
	launch_group
	before=$(pgrep -g "$PID" | sort)
	sleep 10 # until the first interval is complete
	kill -USR1 -- "-$PID"
	wait_until grep -q "'consul.runtime.alloc_bytes'" "$LOG"
	sleep 4 # longer than a leave takes
	member_is alive
	[ "$(pgrep -g "$PID" | sort)" = "$before" ]
	[ -z "$(grep "'consul.runtime.alloc_bytes'" "$LOG" | sort | uniq -d)" ]
}

@test "daemon leave makes an agent with a launcher leave" {
	launch_group
	"$PROCONSUL" daemon leave -run-dir="$(run_dir)"
	ended_with 0
	wait_until member_is left
}

# run_dir: that of the agent with the process PID.
run_dir() {
	tr '\0' '\n' <"/proc/$(daemon httpd)/cmdline" | sed -n 3p
}

@test "TERM to one daemon restarts it" {
	local old
	launch_dev
	old=$(daemon httpd)
	kill -TERM "$old"
	wait_until replaced httpd "$old"
	wait_for_leader
	not grep -q 'Daemon died' "$LOG"
}

# listeners: the sockets on the ports of HTTP, gRPC and DNS, with their inodes.
listeners() {
	ss -Hlntue src "$(address)" | awk '/:(8500|8502|8600) / { print $1, $5, $0 }' |
		sed -E 's/^([^ ]+ [^ ]+) .*(ino:[0-9]+).*/\1 \2/' | sort
}

@test "the sockets of httpd and dnsd outlive them, also after kill -9" {
	local before name old unix=$BATS_TEST_TMPDIR/http
	launch_dev -hcl="addresses { http = \"$(address) unix://$unix\" }"
	wait_for_leader
	before=$(listeners && stat -c %i.%y "$unix")
	[ "$(wc -l <<<"$before")" -eq 5 ]
	for name in httpd dnsd; do
		old=$(daemon $name)
		kill -9 "$old"
		wait_until replaced $name "$old"
	done
	http GET /v1/status/leader
	curl -sS --fail --unix-socket "$unix" http://x/v1/status/leader
	dig +short +time=20 +tries=1 @"$(address)" -p 8600 n1.node.consul | grep -q .
	[ "$(listeners && stat -c %i.%y "$unix")" = "$before" ]
	# A socket whose file is gone is made anew.
	rm "$unix"
	"$PROCONSUL" restart -run-dir="$(run_dir)" httpd
	curl -sS --fail --unix-socket "$unix" http://x/v1/status/leader
}

@test "a held socket that the configuration no longer names is closed" {
	echo 'ports { dns = 8600 }' >"$BATS_TEST_TMPDIR/c.hcl"
	launch_dev -config-file="$BATS_TEST_TMPDIR/c.hcl"
	echo 'ports { dns = 8653 }' >"$BATS_TEST_TMPDIR/c.hcl"
	kill -HUP "$PID"
	wait_until grep -q 'agent: Reloading configuration' "$LOG"
	"$PROCONSUL" restart -run-dir="$(run_dir)" dnsd
	dig +short +time=20 +tries=1 @"$(address)" -p 8653 n1.node.consul | grep -q .
	not grep -q :8600 <(listeners)
}

@test "a held Unix socket gets the mode of the present configuration" {
	local unix=$BATS_TEST_TMPDIR/http
	echo 'unix_sockets { mode = "666" }' >"$BATS_TEST_TMPDIR/c.hcl"
	launch_dev -config-file="$BATS_TEST_TMPDIR/c.hcl" \
		-hcl="addresses { http = \"unix://$unix\" }"
	echo 'unix_sockets { mode = "600" }' >"$BATS_TEST_TMPDIR/c.hcl"
	kill -HUP "$PID"
	wait_until grep -q 'agent: Reloading configuration' "$LOG"
	"$PROCONSUL" restart -run-dir="$(run_dir)" httpd
	[ "$(stat -c %a "$unix")" = 600 ]
}

@test "restart renews the daemons in turn, without an error or a delay" {
	local before
	launch -server -bootstrap-expect=1 -data-dir="$BATS_TEST_TMPDIR/data"
	wait_until grep -q 'Consul agent running!' "$LOG"
	wait_for_leader
	http PUT /v1/kv/a -d kept
	before=$(pgrep -P "$PID")
	run "$PROCONSUL" restart -run-dir="$(run_dir)"
	[ "$status" -eq 0 ]
	[ "$(cut -d: -f1 <<<"$output" | xargs)" = "raftd catalogd gossipd healthd httpd dnsd" ]
	[[ ${lines[5]} == "dnsd: restarted in "*" ms, pid $(daemon dnsd)" ]]
	not grep -qxF "$before" <(pgrep -P "$PID")
	[ "$(http GET '/v1/kv/a?raw')" = kept ]
	"$PROCONSUL" restart -run-dir="$(run_dir)" dnsd dnsd dnsd dnsd
	[ "$(grep -c 'Daemon is restarting, as requested' "$LOG")" -eq 10 ]
	not grep -q 'Daemon died\|has violated' "$LOG"
}

@test "restart names what is wrong, and stops at a daemon that fails" {
	local httpd
	run "$PROCONSUL" restart -run-dir=/nosuch
	[ "$status" -eq 1 ]
	[ "$output" = "Cannot restart: no daemon is running with the run directory /nosuch" ]
	run "$PROCONSUL" restart httpd nosuch
	[ "$status" -eq 1 ]
	[ "$output" = 'No daemon is called "nosuch"' ]
	launch_dev
	httpd=$(daemon httpd)
	kill -STOP "$(daemon dnsd)"
	run "$PROCONSUL" restart -run-dir="$(run_dir)" -timeout=200ms dnsd httpd
	[ "$status" -eq 1 ]
	[ "$output" = "Restart failed: dnsd: did not exit before the timeout" ]
	[ "$(daemon httpd)" = "$httpd" ]
}

@test "the agent stops catalogd last, and its ports first" {
	local raftd
	launch_dev
	raftd=$(daemon raftd)
	kill -STOP "$raftd"
	kill -TERM "$PID"
	wait_until not daemon httpd
	wait_until not daemon dnsd
	[ -z "$(listeners)" ]
	daemon catalogd
	kill -CONT "$raftd"
	ended_with 1
}

@test "TERM right after consul leave does not change the status 0" {
	local pause
	for pause in 0 0.05 0.2; do
		launch -server -bootstrap-expect=1 -data-dir="$BATS_TEST_TMPDIR/data"
		wait_for_leader
		cli leave
		sleep $pause
		kill -TERM "$PID" || :
		ended_with 0
	done
}

@test "a second signal ends an agent that leaves with 1, at once" {
	agent_start other -server -bootstrap-expect=1
	launch -data-dir="$BATS_TEST_TMPDIR/data" -bind="$(address 2)" \
		-client="$(address 2)" -join="$(address)"
	wait_until grep -q 'adding server' "$LOG"
	kill -TERM "$PID"
	wait_until grep -q 'client starting leave' "$LOG"
	kill -INT "$PID"
	ended_with 1
	grep -q 'agent: Caught second signal, Exiting: signal=interrupt' "$LOG"
	not grep -q 'Graceful exit completed' "$LOG"
}

@test "a signal during the start ends the agent, too" {
	launch -data-dir="$BATS_TEST_TMPDIR/data"
	wait_until grep -q 'Log data will now stream' "$LOG"
	kill -TERM "$PID"
	ended_with 0
	nothing_is_left
}

@test "consul leave ends the agent with 0" {
	launch_dev
	wait_for_leader
	run cli leave
	[ "$status" -eq 0 ]
	[ "$output" = "Graceful leave complete" ]
	ended_with 0
	nothing_is_left
}

@test "HUP reloads, and a broken file changes nothing" {
	echo '{"log_level":"INFO"}' >"$BATS_TEST_TMPDIR/c.json"
	launch_dev -config-file="$BATS_TEST_TMPDIR/c.json"
	kill -HUP "$PID"
	wait_until grep -q 'agent: Reloading configuration' "$LOG"
	echo '{"log_level":' >"$BATS_TEST_TMPDIR/c.json"
	kill -HUP "$PID"
	wait_until grep -q 'agent: Failed to reload configs: error="failed to parse .*c.json: unexpected end of JSON input.*c.json:1: Close every open' "$LOG"
	wait_for_leader
	not grep -q 'Daemon died' "$LOG"
}

@test "the error for a port in use names the process that holds it" {
	launch_dev
	run "$PROCONSUL" agent -dev -bind="$(address)" -client="$(address)" \
		-dns-port=8601 -server-port=8310 -serf-lan-port=8311 -serf-wan-port=8312
	[ "$status" -eq 1 ]
	[[ $output == *"$(address):8500"*"in use"* ]]
	[ "$(find "$BATS_TEST_TMPDIR" -maxdepth 1 -name 'proconsul-*' | wc -l)" -eq 1 ]
}

@test "daemons do not survive the launcher" {
	launch_dev
	kill -9 "$PID"
	wait_until 15 no_daemon_runs
	# The next start removes the old run directory.
	[ -n "$(find "$BATS_TEST_TMPDIR" -name 'proconsul-*')" ]
	launch_dev
	[ "$(find "$BATS_TEST_TMPDIR" -maxdepth 1 -name 'proconsul-*' | wc -l)" -eq 1 ]
}

@test "a folder that is only named like a run directory keeps its files" {
	mkdir "$PROCONSUL_RUN_DIR/proconsul-backup"
	touch "$PROCONSUL_RUN_DIR/proconsul-backup/"{kept,notify}
	launch_dev
	[ -e "$PROCONSUL_RUN_DIR/proconsul-backup/kept" ]
}

@test "NOTIFY_SOCKET gets READY=1" {
	python3 - "$BATS_TEST_TMPDIR/ready" >"$BATS_TEST_TMPDIR/heard" 3>&- 4>&- <<-'END' &
		import socket, sys
		s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		s.bind(sys.argv[1])
		s.settimeout(10)
		print(s.recv(100).decode())
	END
	wait_until test -S "$BATS_TEST_TMPDIR/ready"
	NOTIFY_SOCKET=$BATS_TEST_TMPDIR/ready launch_dev
	wait_until grep -q READY=1 "$BATS_TEST_TMPDIR/heard"
}

@test "NOTIFY_SOCKET gets WATCHDOG=1 if WATCHDOG_USEC is set" {
	python3 - "$BATS_TEST_TMPDIR/ears" >"$BATS_TEST_TMPDIR/heard" 3>&- 4>&- <<-'END' &
		import socket, sys
		s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		s.bind(sys.argv[1])
		s.settimeout(20)
		while True:
		    print(s.recv(100).decode(), flush=True)
	END
	local ears=$!
	wait_until test -S "$BATS_TEST_TMPDIR/ears"
	WATCHDOG_USEC=1000000 NOTIFY_SOCKET=$BATS_TEST_TMPDIR/ears launch_dev
	wait_until has_lines "$BATS_TEST_TMPDIR/heard" 3 WATCHDOG=1
	kill "$ears"
}

has_lines() { # has_lines FILE COUNT LINE
	[ "$(grep -cx "$3" "$1")" -ge "$2" ]
}

@test "sockets from a service manager are refused" {
	# shellcheck disable=SC2016 # $$ of the inner shell
	run bash -c 'LISTEN_PID=$$ LISTEN_FDS=1 exec "$@"' sh "$PROCONSUL" agent -dev
	[ "$status" -eq 1 ]
	[[ "$output" == *"does not support socket activation"*"proconsul-httpd.socket"* ]]
}

@test "the node ID is kept, and the parts of the data directory are private" {
	local data=$BATS_TEST_TMPDIR/data id
	launch -server -bootstrap-expect=1 -data-dir="$data"
	wait_until grep -q 'Consul agent running!' "$LOG"
	id=$(cat "$data/node-id")
	grep -q "Node ID: '$id'" "$LOG"
	[ "$(stat -c %a "$data/node-id")" = 644 ]
	[ "$(stat -c %a "$data/raft" "$data/serf" "$data/services" "$data/checks" | sort -u)" = 700 ]
	kill -TERM "$PID"
	ended_with 1
	launch -server -bootstrap-expect=1 -data-dir="$data"
	wait_until grep -q 'Consul agent running!' "$LOG"
	grep -q "Node ID: '$id'" "$LOG"
}

@test "a configuration file that an editor replaced is read by a reload" {
	echo '{"services":[{"name":"first"}]}' >"$BATS_FILE_TMPDIR/edited.json"
	agent_start edited -server -bootstrap-expect=1 -config-file="$BATS_FILE_TMPDIR/edited.json"
	wait_until service_is_there first
	echo '{"services":[{"name":"second"}]}' >"$BATS_FILE_TMPDIR/new.json"
	mv "$BATS_FILE_TMPDIR/new.json" "$BATS_FILE_TMPDIR/edited.json"
	http PUT /v1/agent/reload
	wait_until service_is_there second
	not service_is_there first
	agent_stop edited
}

service_is_there() {
	http GET /v1/agent/services | jq -e ".$1"
}
