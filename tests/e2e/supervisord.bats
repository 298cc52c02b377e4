#!/usr/bin/env bats
# The real supervisord with the programs in conf/supervisord: one program for
# each daemon, each as its own user and all as one; and one program for the
# whole agent, not run by root (python_user.bats runs it as root, under the name
# consul). Users are added in a mount namespace of the test's own.

load helpers
load tools

conf=$BATS_TEST_DIRNAME/../../conf/supervisord

setup_file() {
	local run=$BATS_FILE_TMPDIR
	use supervisor
	mkdir "$run/programs"
	cp "$BUILD"/{proconsul{,-parent},gossipd,raftd,catalogd,healthd,healthd-prober,httpd,dnsd,proconsul-relay} \
		"$BUILD/gossipd-finder" "$conf"/proconsul-{ended,leave} "$run/programs"
	chmod 755 "$run/programs"
}

teardown() { supervisor_stop; }

teardown_file() { agents_stop; }

is_root() { [ "$(id -u)" -eq 0 ]; }

# write_conf FOLDER PROGRAM-FILE: supervisord.conf beside it.
write_conf() {
	cat >"$1/supervisord.conf" <<-END
		[supervisord]
		logfile=$1/supervisord.log
		pidfile=$1/supervisord.pid
		childlogdir=$1
		[unix_http_server]
		file=$1/supervisor.sock
		[rpcinterface:supervisor]
		supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface
		[supervisorctl]
		serverurl=unix://$1/supervisor.sock
		[include]
		files = $2
	END
}

# The shipped programs with this test's folders and address.
write_daemons() { # write_daemons FOLDER [MORE PROGRAM-FILES]
	sed -e "s|/usr/libexec/proconsul|$BATS_FILE_TMPDIR/programs|" \
		-e "s|/usr/bin|$BATS_FILE_TMPDIR/programs|" \
		-e "s|/var/log/supervisor|$1|" \
		-e "s|/run/proconsul|$1/run|; s|/etc/proconsul.d|$1/conf|" \
		"$conf/proconsul-daemons.conf" "${@:2}" >"$1/daemons.conf"
	mkdir "$1/conf"
	cat >"$1/conf/proconsul.json" <<-END
		{"data_dir": "$1/data", "bind_addr": "$(address)", "client_addr": "$(address)",
		 "node_name": "n1", "server": true, "bootstrap_expect": 1, "connect": {"enabled": true}}
	END
	write_conf "$1" "$1/daemons.conf"
}

# supervisor_start FOLDER COMMAND...: runs supervisord through that command.
supervisor_start() {
	echo "$1" >"$BATS_FILE_TMPDIR/folder"
	"${@:2}" supervisord -n -c "$1/supervisord.conf" >"$1/supervisord.out" 2>&1 3>&- 4>&- &
	wait_until test -S "$1/supervisor.sock"
}

# Uses the users in FOLDER/passwd and FOLDER/group, and runs FOLDER/before
# first.
supervisor_start_with_users() { # supervisor_start_with_users FOLDER
	# shellcheck disable=SC2016 # the inner shell's
	supervisor_start "$1" unshare -m sh -ec 'mount --bind "$0/passwd" /etc/passwd
		mount --bind "$0/group" /etc/group
		. "$0/before"
		exec "$@"' "$1"
}

supervisor_stop() {
	local folder pid
	folder=$(cat "$BATS_FILE_TMPDIR/folder" 2>/dev/null) || return 0
	pid=$(cat "$folder/supervisord.pid" 2>/dev/null) || return 0
	kill "$pid" || return 0
	wait_until process_gone "$pid"
}

control() {
	supervisorctl -c "$(cat "$BATS_FILE_TMPDIR/folder")/supervisord.conf" "$@"
}

all_run() {
	[ "$(control status 'proconsul:*' | grep -c RUNNING)" -eq 6 ]
}

# all_stopped: supervisord has six programs, and all of them are stopped.
all_stopped() {
	[ "$(control status 'proconsul:*' | grep -c 'STOPPED\|EXITED')" -eq 6 ]
}

works() {
	http PUT /v1/kv/a -d x | grep -q true &&
		dig +short +time=2 +tries=1 @"$(address)" -p 8600 n1.node.consul | grep -q .
}

pid_of() { control pid "proconsul:$1"; }

# identity DAEMON: its user, group, supplementary groups and capabilities.
identity() {
	awk '/^Uid/ { u = $2 } /^Gid/ { g = $2 } /^Groups/ { $1 = ""; s = $0 }
		/^CapPrm/ { c = $2 } END { print u ":" g ":" s ":" c }' "/proc/$(pid_of "$1")/status"
}

has_service() { http GET /v1/agent/services | jq -e --arg id "$1" 'has($id)'; }

# The steps of an operator, the same for all users.
operate() { # operate FOLDER
	local pid
	wait_until all_run
	wait_until works
	pid=$(pid_of httpd)
	http PUT /v1/kv/before -d kept
	control restart proconsul:catalogd
	control restart proconsul:raftd
	[ "$(http GET '/v1/kv/before?raw')" = kept ]
	http GET /v1/agent/connect/ca/leaf/web | grep -q CertPEM
	kill -9 "$(pid_of gossipd)"
	wait_until all_run
	[ "$(pid_of httpd)" = "$pid" ]
	echo '{"service": {"name": "added"}}' >"$1/conf/service.json"
	control signal HUP 'proconsul:*'
	wait_until has_service added
}

# listener: the inode of the socket of HTTP.
listener() { ss -Hlnte src "$(address):8500" | grep -o 'ino:[0-9]*'; }

sidecar_listens() { ss -Hlnt src "$(address):21000" | grep -q .; }

is_new() { [ "$(pid_of "$1")" -gt 0 ] && [ "$(pid_of "$1")" != "$2" ]; } # is_new DAEMON PID

keeper_said() { grep -q "$2" "$1/proconsul-keeper.log"; } # keeper_said FOLDER TEXT

# The keeper holds sockets and kills a daemon that hangs, also after its own
# restart.
keeper_works() { # keeper_works FOLDER
	local socket pid
	socket=$(listener)
	"$PROCONSUL" restart -run-dir="$1/run" >"$1/restart.out"
	sed 's/^/# figure: /' "$1/restart.out" >&3
	kill -9 "$(pid_of httpd)"
	wait_until works
	pid=$(pid_of dnsd)
	# Neither the next keeper nor the daemons that it renews read this.
	echo '{' >"$1/conf/typo.hcl"
	kill -9 "$(control pid proconsul-keeper)"
	wait_until keeper_said "$1" 'dnsd: restarted'
	rm "$1/conf/typo.hcl"
	is_new dnsd "$pid"
	[ "$(listener)" = "$socket" ]
	http PUT /v1/agent/reload
	pid=$(pid_of dnsd)
	kill -STOP "$pid"
	wait_until is_new dnsd "$pid"
	keeper_said "$1" 'Daemon hangs, killing it: daemon=dnsd'
	wait_until works
}

@test "one program a daemon, each as its own user" {
	is_root || skip "needs root"
	unshare -m true || skip "needs namespaces"
	local folder=$BATS_FILE_TMPDIR/own i=0 name
	mkdir "$folder"
	chmod 755 "$folder"
	cp /etc/passwd /etc/group "$folder"
	for name in _gossipd _raftd _catalogd _healthd _httpd _dnsd _runner _finder; do
		sed -i "/^$name:/d" "$folder/passwd" "$folder/group"
		echo "$name:x:$((61460 + i)):$((61460 + i))::/:/usr/sbin/nologin" >>"$folder/passwd"
		echo "$name:x:$((61460 + i)):" >>"$folder/group"
		i=$((i + 1))
	done
	sed -i '/^_proconsul:/d' "$folder/group"
	echo '_proconsul:x:61470:_gossipd,_raftd,_catalogd,_healthd,_httpd,_dnsd' >>"$folder/group"
	write_daemons "$folder" "$conf/sidecar.conf"
	cat >"$folder/conf/web.hcl" <<-END
		service {
		  name = "web"
		  connect { sidecar_service { address = "$(address)" } }
		}
	END
	: >"$folder/before"
	# The configuration and the key of TLS are root's alone.
	"$BATS_TEST_DIRNAME/../lib/certificates" "$folder/conf/pem"
	cat >"$folder/conf/tls.hcl" <<-END
		cert_file = "$folder/conf/pem/server.pem"
		key_file = "$folder/conf/pem/server-key.pem"
		ports { https = 8501 }
	END
	chmod -R go= "$folder/conf"
	PROCONSUL_WATCHDOG=6 supervisor_start_with_users "$folder"
	operate "$folder"
	keeper_works "$folder"
	curl -sS --fail -k "https://$(address):8501/v1/status/leader"
	nsenter -m -t "$(cat "$folder/supervisord.pid")" "$PROCONSUL" audit -summary \
		-run-dir="$folder/run" | tee "$folder/audit"
	[ "${PIPESTATUS[0]}" -eq 0 ]
	grep -q '^Ports are held by keeper .* does not read from them' "$folder/audit"
	grep -Eq '^keeper +root +[0-9]+ +holds ports +everything +all +ok$' "$folder/audit"
	# Each has only its own groups, and none has a capability.
	[[ "$(identity raftd)" =~ ^61461:61461:[\ 0-9]*61470:0+$ ]]
	[[ "$(identity healthd)" == "61463:61463: 61470:0000000000000000" ]]
	# The sidecar has waited for the agent, and is root no longer.
	wait_until sidecar_listens
	[ "$(grep -cE '^(Uid:(	[1-9][0-9]*){4}|Groups:\s*|CapPrm:	0+)$' \
		"/proc/$(control pid sidecar-web)/status")" -eq 3 ]
	# After `leave` all daemons end with status 64 and are not restarted.
	cli leave
	wait_until all_stopped
	control status proconsul:gossipd | grep -q 'EXITED\|STOPPED'
	grep -q 'exited: gossipd (exit status 64; expected)' "$folder/supervisord.log"
	wait_until not listener
}

@test "one program a daemon, all as one user" {
	local folder=$BATS_FILE_TMPDIR/one
	mkdir "$folder"
	write_daemons "$folder"
	sed -i '/^user=/d' "$folder/daemons.conf"
	if is_root; then
		chown -R 61450:61450 "$folder"
		supervisor_start "$folder" setpriv --reuid 61450 --regid 61450 --clear-groups \
			env HOME="$folder"
	else
		supervisor_start "$folder"
	fi
	wait_until works
	wait_until all_run
	[[ "$(identity catalogd)" == "$(stat -c %u:%g "$folder"):"*":0000000000000000" ]]
	"$PROCONSUL" restart -run-dir="$folder/run" httpd catalogd
	wait_until works
	not is_root || "$PROCONSUL" audit -quiet -run-dir="$folder/run"
}

# client_is STATUS: as the server at the second address sees it.
client_is() { "$PROCONSUL" members -http-addr="$(address 2):8500" | grep "^n1 .* $1 "; }

@test "a client leaves when supervisord shuts down, but not when its programs restart" {
	local folder=$BATS_FILE_TMPDIR/client
	mkdir "$folder"
	write_daemons "$folder"
	sed -i '/^user=/d' "$folder/daemons.conf"
	sed -i "s/\"server\".*/\"retry_join\": [\"$(address 2)\"], \"retry_interval\": \"1s\"}/" \
		"$folder/conf/proconsul.json"
	chmod -R go+rX "$folder"
	agent_launch s1 -dev -node=s1 -bind="$(address 2)" -client="$(address 2)"
	supervisor_start "$folder"
	wait_until works
	control restart 'proconsul:*'
	control restart all
	wait_until works
	wait_until client_is alive
	not grep 'EventMemberLeave: n1' "$BATS_FILE_TMPDIR/s1.log"
	supervisor_stop
	wait_until client_is left
	agent_stop s1
}

@test "with -dev, the keeper holds the data of the daemons" {
	local folder=$BATS_FILE_TMPDIR/dev
	mkdir "$folder"
	write_daemons "$folder"
	sed -i -e '/^user=/d' \
		-e '/^command=.*-run-dir/s/$/ -dev -node-id=abcdefab-1111-2222-3333-444455556666/' \
		"$folder/daemons.conf"
	sed -i 's/, "bootstrap_expect": 1//' "$folder/conf/proconsul.json"
	chmod -R go+rX "$folder"
	supervisor_start "$folder"
	wait_until works
	http PUT /v1/kv/before -d kept
	http PUT /v1/agent/service/register -d '{"Name": "web"}'
	kill -9 "$(pid_of raftd)" "$(pid_of healthd)"
	wait_until works
	wait_until has_service web
	kill -9 "$(control pid proconsul-keeper)"
	wait_until keeper_said "$folder" 'dnsd: restarted'
	[ "$(http GET '/v1/kv/before?raw')" = kept ]
	has_service web
	[ ! -e "$folder/data" ]
}

@test "one program a daemon, without a keeper" {
	local folder=$BATS_FILE_TMPDIR/bare
	mkdir "$folder"
	write_daemons "$folder"
	sed -i -e '/^user=/d; /^environment=/d; s/^startsecs=0/startretries=1000/' \
		-e '/^\[program:proconsul-keeper/,/^$/s/^autorestart=.*/autorestart=false\nstartsecs=0/' \
		-e 's/ daemon keeper / setup /' "$folder/daemons.conf"
	# catalogd has a file of its own, as for tokens.
	mkdir "$folder/own"
	echo '{}' >"$folder/own/tokens.json"
	sed -i "/^command=.*catalogd /s|\$| -config-file=$folder/own/tokens.json|" "$folder/daemons.conf"
	chmod -R go+rX "$folder"
	supervisor_start "$folder"
	wait_until works
	"$PROCONSUL" restart -run-dir="$folder/run" dnsd
	wait_until works
	not is_root || "$PROCONSUL" audit -quiet -run-dir="$folder/run"
}

@test "the keeper starts the finder for a look-up in the cloud" {
	need_namespaces -n
	local folder=$BATS_FILE_TMPDIR/cloud
	mkdir "$folder"
	write_daemons "$folder"
	sed -i '/^user=/d' "$folder/daemons.conf"
	supervisor_start "$folder" unshare -n sh -c 'ip link set lo up && exec "$@"' - \
		"$BATS_TEST_DIRNAME/cloud_stand_in.py" "$folder/conf/cloud.json"
	wait_until grep -r 'Discovered servers.*127.0.0.8' "$folder" --include='proconsul-gossipd.log' || {
		cat "$folder"/proconsul-gossipd.log
		return 1
	}
}

# uids PID: users of that process and its children, as COUNT:UID.
uids() { ps -o uid= --pid "$1" --ppid "$1" | sort | uniq -c | awk '{ print $1 ":" $2 }'; }

@test "one program for the whole agent, not as root" {
	local folder=$BATS_FILE_TMPDIR/whole
	mkdir "$folder"
	chmod 755 "$folder"
	# Folders and address are replaced; the rest is as shipped, like the
	# command in its head that makes these folders.
	sed -e "s|=proconsul agent|=$BATS_FILE_TMPDIR/programs/proconsul agent|" \
		-e "s|/data/consul|$folder|g; s|127\.0\.0\.1|$(address)|g" \
		"$conf/consul.conf" >"$folder/program.conf"
	sed -n 's/^;   \(install -d \)/\1/p' "$folder/program.conf" >"$folder/before"
	[ "$(wc -l <"$folder/before")" -eq 1 ]
	write_conf "$folder" "$folder/program.conf"
	if is_root; then
		unshare -m true || skip "needs namespaces"
		for name in passwd group; do
			sed '/^consul:/d' "/etc/$name" >"$folder/$name"
		done
		echo 'consul:x:61450:61450::/:/usr/sbin/nologin' >>"$folder/passwd"
		echo 'consul:x:61450:' >>"$folder/group"
		supervisor_start_with_users "$folder"
	else
		sed -i '/^user=/d' "$folder/program.conf"
		mkdir "$folder/data" "$folder/logs"
		supervisor_start "$folder"
	fi
	wait_until works
	[ "$(uids "$(control pid consul)")" = "7:$(stat -c %u "$folder/data")" ]
	not is_root || [ "$(stat -c %u:%a "$folder/data")" = 61450:750 ]
	http PUT /v1/kv/before -d kept
	control restart consul
	wait_until works
	[ "$(http GET '/v1/kv/before?raw')" = kept ]
	kill -9 "$(control pid consul)"
	wait_until works
	grep -q 'Consul agent running!' "$folder/logs/consul.log"
}
