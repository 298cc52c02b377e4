#!/usr/bin/env bats
# Daemons that are started one by one after `proconsul setup`, as systemd or
# supervisord do it: in any order, by root, each as its own user, or all as one
# user. If a daemon refuses its directories, the error names the command that
# repairs them, and the tests run that command.
# shellcheck disable=SC2030,SC2031 # each test has its own setup

load helpers

DAEMONS=(gossipd raftd catalogd healthd httpd dnsd)
export PATH="$BATS_FILE_TMPDIR/programs:$PATH"

setup_file() {
	# Each daemon's user must be able to run its program.
	mkdir "$BATS_FILE_TMPDIR/programs" "$BATS_FILE_TMPDIR/up"
	cp "$BUILD"/{proconsul{,-parent},gossipd,raftd,catalogd,healthd,healthd-prober,httpd,dnsd} \
		"$BATS_FILE_TMPDIR/programs"
	chmod 755 "$BATS_FILE_TMPDIR/programs" "$BATS_FILE_TMPDIR/up"
	python3 "$BATS_TEST_DIRNAME/notify_log.py" "$BATS_FILE_TMPDIR/notify" \
		"$BATS_FILE_TMPDIR/notified" 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/notify.pid"
	wait_until test -S "$BATS_FILE_TMPDIR/notify"
}

setup() {
	run_dir=$BATS_FILE_TMPDIR/run
	data=$BATS_FILE_TMPDIR/up/data
	as=own
	flags=(-data-dir="$data" -bind="$(address)" -client="$(address)" -node=n1 -server
		-bootstrap-expect=1 -encrypt=MDEyMzQ1Njc4OWFiY2RlZg==)
	[[ "$BATS_TEST_DESCRIPTION" == *"one user"* ]] || need_root
}

teardown() {
	local name
	for name in "${DAEMONS[@]}"; do
		daemon_stop "$name"
	done
	umount "$data/raft" 2>/dev/null || :
	rm -rf "${run_dir:?}" "${data:?}"
	chmod 755 "$BATS_FILE_TMPDIR/up"
}

teardown_file() { agents_stop; }

is_root() { [ "$(id -u)" -eq 0 ]; }

prepare() {
	proconsul setup -run-dir "$run_dir" "${flags[@]}" 2>&1
}

# as_user runs a command as root (the daemon then changes its user itself), as
# the daemon's own user, or as one user for all, as $as says.
as_user() { # as_user DAEMON COMMAND...
	local number i=0
	case $as in
	own)
		while [ "${DAEMONS[i]}" != "$1" ]; do i=$((i + 1)); done
		number=$(id -u "_$1" 2>/dev/null || echo $((61400 + i)))
		setpriv --reuid "$number" --regid "$(id -g "_$1" 2>/dev/null || echo "$number")" \
			--groups "$(getent group _proconsul | cut -d: -f3 | grep . || echo 61406)" \
			--bounding-set=-all --inh-caps=-all "${@:2}"
		;;
	one) setpriv --reuid 61450 --regid 61450 --clear-groups "${@:2}" ;;
	*) "${@:2}" ;;
	esac
}

# daemon_run DAEMON: runs it in the foreground, for starts that fail.
daemon_run() {
	as_user "$1" timeout 10 "$BATS_FILE_TMPDIR/programs/$1" -run-dir "$run_dir" "${flags[@]}" 2>&1
}

daemon_start() { # daemon_start DAEMON
	NOTIFY_SOCKET=$BATS_FILE_TMPDIR/notify as_user "$1" \
		"$BATS_FILE_TMPDIR/programs/$1" -run-dir "$run_dir" "${flags[@]}" \
		>>"$BATS_FILE_TMPDIR/$1.log" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/$1.alone"
}

daemon_stop() { # daemon_stop DAEMON
	local file=$BATS_FILE_TMPDIR/$1.alone pid
	[ -e "$file" ] || return 0
	pid=$(pid_of "$1")
	rm "$file"
	kill "$pid" 2>/dev/null || return 0
	wait_until process_gone "$pid"
}

# The daemon's own pid; the pid in the file may be that of a shell around it.
pid_of() {
	local pid
	pid=$(cat "$BATS_FILE_TMPDIR/$1.alone")
	child_pids "$pid" "$1" || echo "$pid"
}

is_ready() { # is_ready DAEMON
	grep -qx "$(pid_of "$1") READY=1" "$BATS_FILE_TMPDIR/notified"
}

works() {
	http PUT /v1/kv/a -d x | grep -q true &&
		dig +short +time=2 +tries=1 @"$(address)" -p 8600 n1.node.consul | grep -q . &&
		http PUT /v1/agent/service/register -d '{"Name": "web"}' &&
		http GET /v1/agent/members | jq -e '.[0].Status == 1'
}

# in_order PAUSE DAEMON...: starts each when the one before is ready.
in_order() {
	local pause=$1 name
	shift
	prepare
	for name; do
		daemon_start "$name"
		wait_until is_ready "$name"
		sleep "$pause"
	done
	wait_until works
}

@test "daemons with users of their own take over a Consul server's data" {
	consul_data server "$data"
	in_order 0 "${DAEMONS[@]}"
	[ "$(http GET /v1/kv/late/40?raw)" = 40 ]
}

@test "TLS files of root alone are read at the start, and watched once they are readable" {
	as=root pem=$BATS_FILE_TMPDIR/pem
	"$BATS_TEST_DIRNAME/../lib/certificates" "$pem"
	chmod -R go= "$pem"
	flags+=(-hcl="ca_path=\"$pem\" cert_file=\"$pem/server.pem\" key_file=\"$pem/server-key.pem\"")
	in_order 0 "${DAEMONS[@]}"
	proconsul daemon reload -run-dir="$run_dir"
	grep 'cannot read the files again until it is restarted' "$BATS_FILE_TMPDIR/raftd.log"
	cli info | grep 'cert_days_left = 365'
	mv "$pem/renewed.pem" "$pem/server.pem"
	mv "$pem/renewed-key.pem" "$pem/server-key.pem"
	chmod -R go=rX "$pem"
	wait_until eval "cli info | grep 'cert_days_left = 730'"
	[ "$(grep -l "$pem" "$run_dir"/powers/*)" = "$run_dir/powers/raftd" ] ||
		grep -q 'landlock missing all' "$run_dir/powers/raftd"
}

@test "daemons start in any order, by root" {
	as=root
	mapfile -t order < <(printf '%s\n' "${DAEMONS[@]}" | shuf)
	echo "${order[@]}"
	in_order 0 "${order[@]}"
}

@test "daemons start in any order, each as its own user, catalogd a second after the last" {
	mapfile -t order < <(printf '%s\n' gossipd raftd healthd httpd dnsd | shuf)
	echo "${order[@]}"
	in_order 1 "${order[@]}" catalogd
}

@test "a request that comes before catalogd runs is answered once it does" {
	prepare
	daemon_start httpd
	wait_until is_ready httpd
	curl -sS -m 25 -o "$BATS_FILE_TMPDIR/early" -X PUT -d x "http://$(address):8500/v1/kv/early" 3>&- &
	asker=$!
	for name in dnsd healthd raftd catalogd gossipd; do
		daemon_start $name
	done
	wait $asker
	[ "$(cat "$BATS_FILE_TMPDIR/early")" = true ]
}

@test "daemons start in any order, all as one user that is not root" {
	as=none
	if is_root; then
		as=one
		install -d -o 61450 -g 61450 "$BATS_FILE_TMPDIR/mine"
		data=$BATS_FILE_TMPDIR/mine/data run_dir=$BATS_FILE_TMPDIR/mine/run
		flags[0]=-data-dir=$data
		prepare() { as_user none "$BATS_FILE_TMPDIR/programs/proconsul" setup -run-dir "$run_dir" "${flags[@]}" 2>&1; }
	fi
	mapfile -t order < <(printf '%s\n' "${DAEMONS[@]}" | shuf)
	echo "${order[@]}"
	in_order 0 "${order[@]}"
}

# refused_and_mended DAEMON TEXT: the start fails with TEXT; the command that
# the message names between backquotes is run, and the next start succeeds.
refused_and_mended() {
	local command
	run daemon_run "$1"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *"==> "*"$2"*": run \`"*\` ]]
	command=${output##*": run \`"}
	bash -c "${command%\`}"
	daemon_start "$1"
	wait_until is_ready "$1"
	daemon_stop "$1"
}

# first_run DAEMON...: runs them once, so that their files exist.
first_run() {
	prepare
	for name; do
		daemon_start "$name"
		wait_until is_ready "$name"
	done
	for name; do
		daemon_stop "$name"
	done
}

@test "refused: folders and files in the data directory of another user" {
	refused_and_mended raftd "$data is missing"
	first_run raftd gossipd
	chown root "$data/raft"
	refused_and_mended raftd "$data/raft is owned by root, not by "
	chown root "$data/raft/raft.db"
	refused_and_mended raftd "$data/raft/raft.db is owned by root, not by "
	chown -R root "$data/serf"
	refused_and_mended gossipd "$data/serf is owned by root, not by "
	chown -R 12345 "$data/services"
	refused_and_mended healthd "$data/services is owned by 12345, not by "
	# A daemon that root starts changes no owners either.
	as=root
	chown root "$data/raft"
	refused_and_mended raftd "$data/raft is owned by root, not by "
}

@test "refused: modes that are too wide or too narrow" {
	first_run raftd gossipd
	chmod 755 "$data/raft"
	refused_and_mended raftd "$data/raft is accessible to other users (mode 0755)"
	chmod 400 "$data/raft/raft.db"
	refused_and_mended raftd "$data/raft/raft.db is not accessible to its owner (mode 0400)"
	chmod 644 "$data/serf/local.keyring"
	refused_and_mended gossipd "$data/serf/local.keyring contains keys, but other users can read it (mode 0644)"
	chmod 700 "$BATS_FILE_TMPDIR/up"
	refused_and_mended gossipd "$BATS_FILE_TMPDIR/up is not accessible to "
	# A daemon that root starts opens its folders before it becomes its user.
	as=root
	chmod 700 "$BATS_FILE_TMPDIR/up"
	daemon_start gossipd
	wait_until is_ready gossipd
}

@test "refused: a read-only file system" {
	prepare
	mount -t tmpfs -o mode=700,uid="$(stat -c %u "$data/raft")",gid="$(stat -c %g "$data/raft")" \
		none "$data/raft" || skip "needs namespaces"
	mount -o remount,ro "$data/raft"
	refused_and_mended raftd "$data/raft is on a file system that is mounted read-only"
}

@test "refused: missing or foreign parts of the run directory" {
	refused_and_mended httpd "$run_dir is missing"
	chmod 700 "$run_dir/httpd"
	refused_and_mended httpd "$run_dir/httpd has the wrong owner or mode"
	chown root:root "$run_dir/genpage"
	refused_and_mended dnsd "$run_dir/genpage has the wrong owner or mode (it has 0:0 "
	rm -rf "$run_dir/metrics"
	refused_and_mended raftd "$run_dir/metrics is missing"
	# As after root has run the daemons by hand.
	touch "$run_dir/metrics/raftd" "$run_dir/powers/prober.new"
	chown root "$run_dir/metrics/raftd" "$run_dir/powers/prober.new"
	refused_and_mended raftd "$run_dir/metrics/raftd was left behind by another user"
	refused_and_mended healthd "$run_dir/powers/prober.new was left behind by another user"
	touch "$run_dir/metrics/raftd" "$run_dir/powers/prober.new"
	chown root "$run_dir/metrics/raftd" "$run_dir/powers/prober.new"
	prepare
	[ "$(stat -c %u "$run_dir/metrics/raftd" "$run_dir/powers/prober.new")" = \
		"$(stat -c %u "$data/raft" "$data/services")" ]
	rm -rf "$run_dir/dnsd"
	refused_and_mended catalogd "$run_dir/dnsd is missing"
	rm -f "$run_dir/httpd/s"
	touch "$run_dir/httpd/s"
	refused_and_mended catalogd "$run_dir/httpd/s was left behind by another user"
}

@test "refused: a configuration that the daemon's user can't read" {
	local folder="$BATS_FILE_TMPDIR/it's here"
	mkdir "$folder"
	echo 'log_level = "debug"' >"$folder/one.hcl"
	flags+=(-config-dir="$folder")
	prepare
	chmod 600 "$folder/one.hcl"
	refused_and_mended httpd "$folder/one.hcl can't be read by the daemons"
	chmod 700 "$folder"
	refused_and_mended httpd "$folder can't be read by the daemons"
}

@test "the launcher, as root, takes over files of another user, and logs it" {
	first_run raftd
	chown -R 12345:12345 "$data/raft"
	agent_launch n1 "${flags[@]}"
	wait_until works
	agent_stop n1
	grep -q "agent: Took over $data/raft for raftd: [0-9]* files and folders of user 12345" \
		"$BATS_FILE_TMPDIR/n1.log"
	# Without root it refuses, and names the command to run.
	as=one
	run as_user none timeout 10 "$BATS_FILE_TMPDIR/programs/proconsul" agent "${flags[@]}"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ "$output" == *"==> $data/"*" is owned by "*", not by 61450: run \`chown -R 61450:61450 $data\`" ]]
}

bootstrap_says() { # bootstrap_says PATTERN: prints the match
	curl -s -m 10 -X PUT "http://$(address):8500/v1/acl/bootstrap" | grep -o "$1"
}

@test "without a reader, catalogd sees the ACL reset file after a restart" {
	local name
	flags+=('-hcl=acl { enabled = true }')
	prepare
	for name in "${DAEMONS[@]}"; do
		daemon_start "$name"
	done
	wait_until bootstrap_says SecretID
	bootstrap_says '[0-9]*)' >"$data/acl-bootstrap-reset"
	chmod 644 "$data/acl-bootstrap-reset"
	daemon_stop catalogd
	daemon_start catalogd
	wait_until bootstrap_says SecretID
	bootstrap_says 'Invalid bootstrap reset index'
}
