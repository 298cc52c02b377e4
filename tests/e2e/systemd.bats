#!/usr/bin/env bats
# The systemd units, run by a real systemd in a container that has the suite
# installed (machine.sh).

load helpers

DAEMONS="gossipd raftd catalogd healthd httpd dnsd"

setup_file() {
	export MACHINE=$BATS_FILE_TMPDIR/machine BOOT_PID LEADER WHY=
	[ "$(id -u)" -eq 0 ] || WHY="needs root"
	[ "${PROCONSUL_BUILD:-}" != "${PROCONSUL_BUILD%-asan}" ] &&
		WHY="AddressSanitizer does not start in units"
	export WHY
	[ -z "$WHY" ] || return 0
	mkdir "$MACHINE"
	MACHINE_BUILD=${PROCONSUL_BUILD:-build} "$BATS_TEST_DIRNAME/machine.sh" "$MACHINE" \
		>"$BATS_FILE_TMPDIR/machine.log" 2>&1 </dev/null 3>&- 4>&- &
	BOOT_PID=$!
	if ! wait_until 60 machine_boots || process_gone "$BOOT_PID"; then
		WHY="systemd does not boot in a namespace here: $(tail -n 3 \
			"$BATS_FILE_TMPDIR/machine.log" | tr -dc '[:print:]')"
	fi
	LEADER=$(machine_leader) || :
}

teardown_file() {
	[ -n "${BOOT_PID:-}" ] || return 0
	in_machine systemctl --force --force poweroff >/dev/null 2>&1 || :
	wait_until 30 process_gone "$BOOT_PID" || pkill -KILL -P "$BOOT_PID" || :
}

setup() {
	[ -z "$WHY" ] || skip "$WHY"
}

teardown() {
	[ -z "${BATS_TEST_COMPLETED:-}" ] && [ -z "$WHY" ] || return 0
	ctl list-units --all --no-pager --plain --no-legend 'proconsul*'
	ctl list-jobs --no-pager
	in_machine journalctl -o short-precise --no-pager -n 40
}

# The pid, seen from here, of the container's process 1.
machine_leader() {
	local nspawn pid
	nspawn=$(pgrep -f "^systemd-nspawn .*-D $MACHINE/root ")
	for pid in $(pgrep -P "$nspawn"); do
		grep -q "^NSpid:.*[[:space:]]1$" "/proc/$pid/status" || continue
		echo "$pid"
		return 0
	done
	return 1
}

in_machine() {
	nsenter -t "${LEADER:-$(machine_leader)}" -m -u -i -n -p -C "$@"
}

machine_boots() {
	process_gone "$BOOT_PID" && return 0
	in_machine systemctl is-system-running | grep -qxE 'running|degraded'
}

# Enters its network only, so programs and files are those of the tests.
at_machine() {
	nsenter -t "$LEADER" -n "$@"
}

api() { # api METHOD PATH [curl arguments]
	at_machine curl -sS --fail -m 20 -X "$1" "${@:3}" "http://127.0.0.1:8500$2"
}

ctl() {
	in_machine systemctl "$@"
}

# A unit that does not run has the pid 0, with which `kill` would end the tests themselves.
pid_of() {
	ctl show -p MainPID --value "proconsul-$1.service" | sed 's/^0$/none/'
}

# all_are STATE: the unit of every daemon has that state.
all_are() {
	# shellcheck disable=SC2046,SC2086 # a list of words
	[ "$(ctl show -p ActiveState --value $(printf 'proconsul-%s ' $DAEMONS) |
		grep -cx "$1")" -eq 6 ]
}

has_no_jobs() {
	[ -z "$(ctl list-jobs --no-legend --no-pager)" ]
}

# The target stops first and proconsul-setup last, which makes its folders again.
stop_all() {
	ctl stop proconsul.target
	wait_until has_no_jobs
	all_are inactive
}

# is_new NAME PID: another process than PID runs daemon NAME, and is ready.
is_new() {
	[ "$(ctl show -p ActiveState --value "proconsul-$1")" = active ] || return 1
	[ "$(pid_of "$1")" -gt 0 ] && [ "$(pid_of "$1")" != "$2" ]
}

answers() {
	[[ "$(api GET /v1/status/leader)" == \"*:*\" ]]
}

configure() { # configure NAME: writes a file of root alone from standard input
	in_machine sh -c "cat >/etc/proconsul.d/$1.hcl && chmod 600 /etc/proconsul.d/$1.hcl && chmod 700 /etc/proconsul.d"
}

drop_in_write() { # drop_in_write UNIT NAME: writes a drop-in from standard input
	in_machine sh -c "mkdir -p /run/systemd/system/$1.d && cat >/run/systemd/system/$1.d/$2.conf"
}

drop_in() { # drop_in UNIT NAME: also puts it into effect
	drop_in_write "$@"
	ctl daemon-reload
}

# journald stores lines after their writer has gone on, so it first has to catch up.
journal() {
	in_machine journalctl --sync
	in_machine journalctl -o cat --no-pager "$@"
}

says() { # says UNIT TEXT
	journal -u "$1" | grep -qF -- "$2"
}

status_text() { # status_text DAEMON
	ctl show -p StatusText --value "proconsul-$1"
}

shows_refusal() { # shows_refusal DAEMON
	[[ "$(status_text "$1")" == "Configuration was not read: "* ]]
}

# systemd closes the sockets that it has held in a thread, after the unit has stopped.
port_is_free() { # port_is_free PORT
	[ -z "$(at_machine ss -Hlntu sport "$1")" ]
}

now_ms() {
	date +%s%3N
}

@test "one command enables and starts all six, each as its own user" {
	local begun daemon status
	# Its address is found by the interface, and its name is the host's.
	# Both can be asked for at the start only, and a reload keeps them.
	configure where <<-'EOF'
		performance { leave_drain_time = "500ms" }
		connect { enabled = true }
		client_addr = "{{ GetAllInterfaces | include \"name\" \"lo\" | include \"type\" \"IPv4\" | join \"address\" \" \" }}"
	EOF
	begun=$(now_ms)
	ctl enable --now proconsul.target
	all_are active
	api PUT /v1/kv/first -d 1 --retry 20 --retry-delay 0 --retry-connrefused
	echo "# figure: from start to the first write: $(($(now_ms) - begun)) ms" >&3
	for daemon in $DAEMONS; do
		status=$(in_machine cat "/proc/$(pid_of "$daemon")/status")
		[ "$(in_machine stat -c %U "/proc/$(pid_of "$daemon")")" = "_$daemon" ]
		grep -qx 'CapEff:	0000000000000000' <<<"$status"
		grep -qx 'CapBnd:	0000000000000000' <<<"$status"
		grep -qx 'NoNewPrivs:	1' <<<"$status"
		grep -qx 'Seccomp:	2' <<<"$status"
	done
	[ "$(in_machine stat -c %U "/proc/$(in_machine pgrep -x healthd-runner)")" = _runner ]
	status=$(in_machine cat "/proc/$(in_machine pgrep -of 'daemon reader')/status")
	grep -qx 'CapPrm:	0000000000000004' <<<"$status" # CAP_DAC_READ_SEARCH
	not says 'proconsul.reader@*' WARN
	[ "$(ctl is-system-running)" = running ]
	api GET /v1/agent/connect/ca/leaf/web >/dev/null
	in_machine proconsul audit -quiet
	# Lines have no time of their own, because the journal adds it.
	journal -u 'proconsul-*' | grep -qx '\[INFO\]  agent.server.raft: election won: tally=1'
	not says 'proconsul-*' "Landlock is not available"
}

@test "each daemon can be restarted alone under load, and no write is lost" {
	local daemon begun load=$BATS_TEST_TMPDIR/load
	mkfifo "$load.in"
	at_machine "$BATS_TEST_DIRNAME/systemd_load.py" 127.0.0.1:8500 \
		<"$load.in" >"$load" 2>&1 3>&- &
	local pid=$!
	exec 7>"$load.in"
	for daemon in $DAEMONS; do
		sleep 0.3
		echo "$daemon" >&7
		begun=$(now_ms)
		ctl restart "proconsul-$daemon"
		echo "# figure: restart of $daemon: $(($(now_ms) - begun)) ms" >&3
		wait_until answers
	done
	sleep 0.5
	exec 7>&-
	wait "$pid"
	sed 's/^/# figure: load while it restarts: /' "$load" >&3
	[ "$(grep -c ' lost=0 ' "$load")" -eq 6 ]
	[ "$(grep -c ' refused=0 ' "$load")" -eq 6 ]
	[ "$(sed -n 's/.*longest_ms=//p' "$load" | sort -n | tail -n 1)" -lt 5000 ]
	all_are active
}

# reader_with SETTING: gives dnsd a new reader with this setting, and runs the audit.
reader_with() {
	drop_in proconsul.reader@.service wide <<<"[Service]"$'\n'"$1"
	ctl reset-failed
	ctl restart proconsul-dnsd
	run in_machine proconsul audit
	grep -E '^reader|writable mounts|^  !' <<<"$output"
}

@test "the audit finds what a reader may write" {
	reader_with ReadWritePaths=/etc
	[ "$status" -eq 1 ]
	grep -Eq '^reader +root .*etc.* +all +DIFFERENT$' <<<"$output"
	reader_with ProtectSystem=no
	[ "$status" -eq 1 ]
	grep -Eq '^reader +root .* everything +all +DIFFERENT$' <<<"$output"
	reader_with ''
	[ "$status" -eq 0 ]
	in_machine rm /run/systemd/system/proconsul.reader@.service.d/wide.conf
	ctl daemon-reload
}

# listeners: the inodes of the sockets of HTTP and DNS.
listeners() {
	at_machine ss -Hlntue | grep -E ':(8500|8600) ' | grep -o 'ino:[0-9]*' | sort
}

@test "systemd holds the sockets through restart and kill -9, but not for a stopped unit" {
	local before pid
	before=$(listeners)
	[ "$(wc -l <<<"$before")" -eq 3 ]
	in_machine proconsul restart | sed 's/^/# figure: /' >&3
	[ "${PIPESTATUS[0]}" -eq 0 ]
	pid=$(pid_of httpd)
	in_machine kill -9 "$pid"
	wait_until is_new httpd "$pid"
	[ "$(listeners)" = "$before" ]
	wait_until answers
	in_machine proconsul audit -summary >"$BATS_TEST_TMPDIR/audit"
	grep -q '^Ports are held by systemd .* does not read from them' "$BATS_TEST_TMPDIR/audit"
	grep -Eq '^reader\*6 +root +1 +- +proconsul +all +ok$' "$BATS_TEST_TMPDIR/audit"
	# The audit goes by the accepted configuration.
	configure zone <<<'ports {'
	in_machine proconsul audit -quiet
	# A new address on the same port takes the place of the held one.
	configure zone <<<'addresses { dns = "0.0.0.0" }'
	ctl reload proconsul.target
	in_machine proconsul restart dnsd
	at_machine dig +short +time=5 @127.0.0.2 -p 8600 consul.service.consul | grep -qx 127.0.0.1
	in_machine rm /etc/proconsul.d/zone.hcl
	ctl reload proconsul.target
	# Clients do not wait for a daemon that cannot start.
	drop_in proconsul-dnsd.service broken <<<$'[Service]\nExecStart=\nExecStart=/bin/false'
	not in_machine proconsul restart -timeout=1s dnsd
	wait_until eval '[ "$(listeners | wc -l)" -eq 1 ]'
	in_machine rm /run/systemd/system/proconsul-dnsd.service.d/broken.conf
	ctl daemon-reload
	ctl stop proconsul-httpd
	wait_until port_is_free 8500
	ctl start proconsul-httpd
	wait_until all_are active
}

@test "a reload of the target reaches all daemons, and a refused one is reported" {
	local daemon
	configure extra <<<'service { name = "reloaded" port = 1 }'
	ctl reload proconsul.target
	api GET /v1/agent/services | jq -e .reloaded
	says proconsul.guard "Reloaded proconsul.guard.service"
	configure extra <<<'log_level = {'
	ctl reload proconsul.target
	for daemon in $DAEMONS; do
		wait_until shows_refusal "$daemon"
	done
	not ctl reload proconsul-httpd
	says proconsul-httpd "Configuration was not read: httpd: "
	shows_refusal httpd
	not ctl reload proconsul-setup
	ctl is-active proconsul-httpd proconsul-setup
	ctl restart proconsul-healthd
	api GET /v1/agent/services | jq -e .reloaded
	wait_until shows_refusal healthd
	configure extra <<<'log_level = "info"'
	ctl reload 'proconsul-*.service'
	api PUT /v1/agent/reload
	wait_until all_are active
	api GET /v1/agent/services | jq -e '.reloaded == null'
	wait_until eval '[ -z "$(status_text httpd)" ]'
}

@test "TLS files may be root's alone, and are watched" {
	local pem=/etc/proconsul.d/pem
	"$BATS_TEST_DIRNAME/../lib/certificates" "$BATS_TEST_TMPDIR/pem"
	tar -C "$BATS_TEST_TMPDIR" --mode=go= -c pem | in_machine tar -C /etc/proconsul.d -x
	configure tls <<<"cert_file=\"$pem/server.pem\" key_file=\"$pem/server-key.pem\""
	ctl reload proconsul-raftd
	wait_until eval "api GET /v1/agent/self | grep 'cert_days_left\":\"365'"
	in_machine sh -c "cd $pem && mv renewed.pem server.pem && mv renewed-key.pem server-key.pem"
	wait_until eval "api GET /v1/agent/self | grep 'cert_days_left\":\"730'"
	in_machine rm -r "$pem" /etc/proconsul.d/tls.hcl
	ctl reload proconsul-raftd
	ctl restart proconsul-raftd
	wait_until answers
}

@test "catalogd gets the tokens of ACLs, and raftd saves them" {
	configure acl <<<'acl { enabled = true, enable_token_persistence = true, tokens { master = "m" } }'
	ctl restart proconsul.target
	wait_until api GET '/v1/acl/tokens?token=m'
	not api GET /v1/acl/tokens
	api PUT /v1/agent/token/default -d '{"Token": "m"}'
	ctl restart proconsul.target
	wait_until api GET /v1/acl/tokens
	in_machine rm /etc/proconsul.d/acl.hcl /var/lib/proconsul/raft/acl-tokens.json
	ctl restart proconsul.target
	wait_until answers
}

# The upstream of `web` leads through both sidecars to the agent's own API.
mesh_answers() {
	at_machine curl -sS --fail -m 5 http://127.0.0.1:9191/v1/status/leader
}

@test "sidecars wait, take the token of their service, and can read no other" {
	local name pid secret=5ec2e700-0000-4000-8000-000000000001
	configure acl <<<'acl { enabled = true, default_policy = "deny", tokens { master = "m", agent = "m" } }'
	ctl start proconsul-sidecar@web-1 proconsul-sidecar@api
	wait_until says proconsul-sidecar@web-1 "no service with the ID web-1 has a sidecar"
	pid=$(pid_of sidecar@web-1)
	ctl restart proconsul.target
	wait_until api GET '/v1/acl/tokens?token=m'
	api PUT '/v1/acl/token?token=m' -d '{"SecretID": "'$secret'", "ServiceIdentities": [{"ServiceName": "web"}]}'
	api POST '/v1/connect/intentions?token=m' -d '{"SourceName": "web", "DestinationName": "api", "Action": "allow"}'
	configure mesh <<-EOF
		services {
		  name = "web", id = "web-1", token = "$secret"
		  connect { sidecar_service { proxy { upstreams = [{ destination_name = "api", local_bind_port = 9191 }] } } }
		}
		services {
		  name = "api", port = 8500, token = "of no use"
		  connect { sidecar_service { token = "m", check { ttl = "1h", status = "passing" } } }
		}
	EOF
	ctl reload 'proconsul-*.service'
	wait_until mesh_answers
	# The proxy and its relay are all that is left of the unit.
	[ "$(in_machine pgrep -cu _sidecar)" -eq 4 ]
	for name in $(in_machine pgrep -u _sidecar); do
		[ "$(in_machine grep -cE '^Cap(Eff|Prm|Inh|Amb):	0+$' "/proc/$name/status")" -eq 4 ]
		[ "$(in_machine stat -c %U "/proc/$name/environ")" = root ]
		not in_machine grep -q "$secret" "/proc/$name/cmdline" "/proc/$name/environ"
	done
	[[ "$(in_machine id _sidecar)" != *_proconsul* ]]
	# A wrong file that was never accepted keeps no sidecar from restarting.
	configure typo <<<'service {'
	ctl restart proconsul-sidecar@api
	in_machine proconsul restart httpd
	wait_until mesh_answers
	[ "$(pid_of sidecar@web-1)" = "$pid" ]
	in_machine proconsul audit -quiet
	ctl stop 'proconsul-sidecar@*'
	in_machine rm /etc/proconsul.d/{acl,mesh,typo}.hcl
	ctl restart proconsul.target
	wait_until answers
}

@test "the timer backs up where the token's file is, which only root may read" {
	local folder=/var/lib/proconsul-backup/ secret=6261636b-7570-4000-8000-000000000000
	not ctl is-active proconsul-backup.timer
	configure acl <<<"acl { enabled = true, tokens { master = \"$secret\" } }"
	in_machine sh -c 'umask 077 && cat >/etc/proconsul.d/backup.token' <<<"$secret"
	ctl restart proconsul.target
	ctl is-active proconsul-backup.timer
	wait_until api GET "/v1/acl/tokens?token=$secret"
	drop_in proconsul-backup.timer soon <<<$'[Timer]\nOnActiveSec=0\nRandomizedDelaySec=0\nAccuracySec=1ms'
	ctl restart proconsul-backup.timer
	wait_until says proconsul-backup "Saved and verified"
	wait_until says proconsul-backup "records load"
	wait_until has_no_jobs
	in_machine sh -c 'echo PROCONSUL_BACKUP_FLAGS=-retain=1 >>/etc/default/proconsul'
	ctl start proconsul-backup
	[ "$(in_machine find "$folder" \( -type d -o -name '*.snap' \) -printf '%m ')" = "700 600 " ]
	[ "$(in_machine find "$folder" -user root)" = "" ]
	api GET /v1/agent/status | grep -q '"OverdueSeconds":10800'
	in_machine proconsul audit -quiet
	in_machine rm /etc/proconsul.d/{acl.hcl,backup.token}
	in_machine sed -i /^PROCONSUL_BACKUP_FLAGS/d /etc/default/proconsul
	ctl restart proconsul.target
	not ctl is-active proconsul-backup.timer
	wait_until answers
}

@test "daemons that are killed or hang are restarted" {
	local daemon begun
	declare -A pids
	for daemon in $DAEMONS; do
		pids[$daemon]=$(pid_of "$daemon")
		begun=$(now_ms)
		in_machine kill -9 "${pids[$daemon]}"
		wait_until is_new "$daemon" "${pids[$daemon]}"
		echo "# figure: killed, $daemon is back after $(($(now_ms) - begun)) ms" >&3
	done
	wait_until answers
	for daemon in $DAEMONS; do
		drop_in_write "proconsul-$daemon.service" watchdog <<<$'[Service]\nWatchdogSec=2s'
	done
	ctl daemon-reload
	ctl restart proconsul.target
	# Only these processes get the short limit, which a busy machine may exceed.
	in_machine sh -c 'rm /run/systemd/system/proconsul-*.service.d/watchdog.conf'
	ctl daemon-reload
	wait_until all_are active
	for daemon in $DAEMONS; do
		pids[$daemon]=$(pid_of "$daemon")
		in_machine kill -STOP "${pids[$daemon]}"
	done
	for daemon in $DAEMONS; do
		wait_until is_new "$daemon" "${pids[$daemon]}"
		says "proconsul-$daemon" "Watchdog timeout"
	done
	wait_until answers
	[ "$(api GET /v1/kv/first?raw)" = 1 ]
}

@test "the steps of dns.md move a running agent to port 53, and may be repeated" {
	local steps

	steps=$(sed -n '/^## Port 53/,/^The reload/p' "$BATS_TEST_DIRNAME/../../docs/use/dns.md" |
		grep -E '^(echo|systemctl) ')
	for _ in first second; do
		in_machine sh -ec "$steps"
		at_machine dig +short +time=5 @127.0.0.1 consul.service.consul | grep -qx 127.0.0.1
	done
	in_machine rm /etc/proconsul.d/port-53.hcl
	ctl reload proconsul-dnsd
	ctl disable --now proconsul-dnsd.socket
	ctl restart proconsul-dnsd
}

@test "ports 53 and 80 come from socket units, without any capability" {
	configure extra <<<'ports { dns = 53 http = 80 }'
	ctl reload proconsul-raftd
	drop_in proconsul-httpd.socket port <<<$'[Socket]\nListenStream=\nListenStream=127.0.0.1:80'
	ctl stop proconsul-httpd proconsul-dnsd
	ctl start proconsul-httpd.socket proconsul-dnsd.socket
	ctl is-active proconsul-httpd.socket proconsul-dnsd.socket
	[ "$(ctl is-active proconsul-dnsd.service)" = inactive ]
	# The first request starts the daemon.
	at_machine dig +short +time=5 @127.0.0.1 consul.service.consul | grep -qx 127.0.0.1
	at_machine dig +short +tcp @127.0.0.1 consul.service.consul | grep -qx 127.0.0.1
	at_machine curl -sS --fail http://127.0.0.1/v1/kv/first?raw | grep -qx 1
	grep -qx 'CapBnd:	0000000000000000' <(in_machine cat "/proc/$(pid_of dnsd)/status")
	in_machine proconsul audit -quiet
	# Connections wait during a restart.
	ctl --no-block restart proconsul-httpd
	at_machine curl -sS --fail -m 10 http://127.0.0.1/v1/kv/first?raw | grep -qx 1
	# A socket that the configuration does not need is refused by name.
	ctl stop proconsul-httpd.socket proconsul-httpd.service proconsul-dnsd.socket \
		proconsul-dnsd.service
	configure extra <<<'ports { dns = 8600 }'
	ctl reload proconsul-raftd
	ctl start proconsul-dnsd.socket
	not ctl start proconsul-dnsd.service
	says proconsul-dnsd "sockets that it is not configured to listen on: "
	says proconsul-dnsd "udp 127.0.0.1:53"
	ctl stop proconsul-dnsd.socket proconsul-dnsd.service
	# Without a socket unit, dnsd gets a capability, which it gives up.
	configure extra <<<'ports { dns = 53 }'
	ctl reload proconsul-raftd
	drop_in proconsul-dnsd.service port <<-'EOF'
		[Service]
		CapabilityBoundingSet=CAP_NET_BIND_SERVICE
		AmbientCapabilities=CAP_NET_BIND_SERVICE
		SystemCallFilter=capset
	EOF
	ctl start proconsul-dnsd.service proconsul-httpd.service
	at_machine dig +short +time=5 @127.0.0.1 consul.service.consul | grep -qx 127.0.0.1
	in_machine cat "/proc/$(pid_of dnsd)/status" >"$BATS_TEST_TMPDIR/status"
	[ "$(grep -cE '^Cap(Eff|Prm|Inh|Amb):	0000000000000000$' "$BATS_TEST_TMPDIR/status")" -eq 4 ]
	in_machine proconsul audit -quiet
	in_machine rm /run/systemd/system/proconsul-dnsd.service.d/port.conf
	ctl daemon-reload
	configure extra <<<'ports { dns = 8600 }'
	ctl reload proconsul-raftd
	ctl restart proconsul-dnsd
	wait_until answers
}

@test "a wrong configuration fails the start, which is retried" {
	stop_all
	configure extra <<<'log_level = {'
	not ctl start proconsul.target
	says proconsul-setup "Config validation failed: failed to parse /etc/proconsul.d/extra.hcl"
	configure extra <<<'log_level = "info"'
	wait_until all_are active
	wait_until answers
	ctl start proconsul.target
}

@test "a daemon that cannot start logs the reason, and is retried until it can" {
	ctl stop proconsul-dnsd
	wait_until port_is_free 8600
	nsenter -t "$LEADER" -n perl -MIO::Socket::INET -e '$| = 1; my $s = IO::Socket::INET->new(LocalAddr =>
		"127.0.0.1:8600", Proto => "udp") or die; print "up\n"; sleep 60' \
		>"$BATS_TEST_TMPDIR/up" 3>&- &
	local holder=$!
	local begun=$SECONDS
	wait_until grep -q up "$BATS_TEST_TMPDIR/up"
	not ctl start proconsul-dnsd
	wait_until says proconsul-dnsd "bind: address already in use"
	# It is tried every two seconds, and each try logs the error once.
	[ "$(journal -u proconsul-dnsd | grep -c 'address already in use')" -le \
		$(((SECONDS - begun) / 2 + 2)) ]
	kill "$holder"
	wait_until all_are active
}

@test "scripts of checks run as _runner, inside healthd's unit" {
	configure script <<-'EOF'
		enable_local_script_checks = true
		check {
		  id = "script" name = "script" interval = "1s"
		  args = ["/bin/sh", "-c", "id -un; head -c 3 /etc/debian_version || head -c 3 /etc/os-release; echo here >/tmp/a && cat /tmp/a; touch /var/lib/x || echo closed"]
		}
	EOF
	ctl reload proconsul-raftd
	ctl restart proconsul-healthd
	wait_until script_passes
	api GET /v1/agent/checks | jq -r .script.Output | tee "$BATS_TEST_TMPDIR/out"
	grep -qx _runner "$BATS_TEST_TMPDIR/out"
	grep -q here "$BATS_TEST_TMPDIR/out"
	grep -qx closed "$BATS_TEST_TMPDIR/out"
	# The manual's drop-in that lifts the limits is no difference.
	drop_in proconsul-healthd.service lifted <<-'EOF'
		[Service]
		ReadWritePaths=/opt
		DevicePolicy=auto
		ProtectClock=no
		ProtectKernelModules=no
		ProtectKernelLogs=no
		SystemCallFilter=@resources syslog adjtimex clock_adjtime
	EOF
	ctl restart proconsul-healthd
	in_machine proconsul audit -quiet
	in_machine rm /etc/proconsul.d/script.hcl /run/systemd/system/proconsul-healthd.service.d/lifted.conf
	ctl daemon-reload
	ctl reload proconsul-raftd
	ctl restart proconsul-healthd
}

@test "with script_user and the manual's drop-in, scripts work as root" {
	configure script <<-'EOF'
		enable_local_script_checks = true
		script_user = "root"
		check {
		  id = "script" name = "script" interval = "1s"
		  args = ["/bin/sh", "-ec", "touch /opt/by-script; chown 4321 /opt/by-script; echo >>/opt/by-script"]
		}
	EOF
	drop_in proconsul-healthd.service root <<-'EOF'
		[Service]
		CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL
		AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL
		SystemCallFilter=@chown
		ReadWritePaths=/opt
	EOF
	ctl reload proconsul-raftd
	ctl restart proconsul-healthd
	wait_until in_machine test -s /opt/by-script
	in_machine proconsul audit -quiet
	in_machine rm /etc/proconsul.d/script.hcl /run/systemd/system/proconsul-healthd.service.d/root.conf
	ctl daemon-reload
	ctl reload proconsul-raftd
	ctl restart proconsul-healthd
}

script_passes() {
	[ "$(api GET /v1/agent/checks | jq -r .script.Status)" = passing ]
}

@test "a look-up in the cloud has a unit of its own, which reads root's credentials" {
	local stand_in=$BATS_TEST_DIRNAME/cloud_stand_in.py config=$BATS_TEST_TMPDIR/cloud.json safe pid
	nsenter -t "$LEADER" -n "$stand_in" "$config" sleep 120 3>&- 4>&- &
	pid=$!
	# All units get these from systemd, so no mistake in one of them leads to a cloud.
	mapfile -t safe < <("$stand_in")
	[ "${#safe[@]}" -gt 0 ]
	ctl set-environment "${safe[@]}"
	in_machine sh -c 'umask 077 && mkdir /root/.aws && cat >/root/.aws/credentials &&
		echo AWS_PROFILE=cluster >/etc/default/proconsul-cloud' <<-'EOF'
		[cluster]
		aws_access_key_id = AKIDFILE
		aws_secret_access_key = hidden
	EOF
	wait_until test -s "$config"
	# The second line has no key.
	jq -r '.retry_join[0] | "retry_join = \([., sub(" access_key_id=.*"; "")])"' "$config" |
		configure cloud
	ctl reload proconsul-raftd
	ctl restart proconsul-gossipd
	wait_until has_discovered 127.0.0.8
	wait_until has_discovered 127.0.0.9
	[ "$(in_machine stat -c '%U %a' /run/proconsul/finder)" = "root 600" ]
	in_machine proconsul audit -quiet
	in_machine rm -r /etc/proconsul.d/cloud.hcl /etc/default/proconsul-cloud /root/.aws
	ctl reload proconsul-raftd
	ctl restart proconsul-gossipd
	kill "$pid"
	wait "$pid"
}

has_discovered() { # has_discovered ADDRESS
	journal -u proconsul-gossipd | grep -q "Discovered servers.*$1"
}

@test "the target stops cleanly, and starts again with its data" {
	local begun
	begun=$(now_ms)
	stop_all
	echo "# figure: stop of all: $(($(now_ms) - begun)) ms" >&3
	[ "$(ctl is-system-running)" = running ]
	# Readers end after their daemons, without a job.
	wait_until not in_machine pgrep -f /usr/libexec/proconsul
	wait_until not in_machine test -e /run/proconsul/accepted
	ctl start proconsul.target
	wait_until answers
	[ "$(api GET /v1/kv/first?raw)" = 1 ]
}

# By default, systemd leaves a unit failed after its sixth start in ten seconds.
@test "no part of the target limits how often it may be restarted" {
	local unit parts
	parts=$(in_machine sh -c 'cd /usr/lib/systemd/system && grep -lx PartOf=proconsul.target proconsul*')
	[[ $parts == *proconsul-leave.service*proconsul.reader.socket* ]]
	for unit in $parts; do
		echo "$unit"
		[ "$(ctl show -p StartLimitIntervalUSec --value "$unit")" = 0 ]
	done
}

@test "the units take over a Consul server's data" {
	local data=/var/lib/proconsul
	stop_all
	in_machine sh -c "mv $data $data.kept && mkdir $data &&
		tar -C $data --strip-components=1 -xz server && chown -R 12345 $data/*" \
		<"$BATS_TEST_DIRNAME/../vectors/consul-1.8.7-data.tar.gz"
	ctl start proconsul.target
	wait_until answers
	[ "$(api GET /v1/kv/late/40?raw)" = 40 ]
	in_machine proconsul audit -quiet
	stop_all
	in_machine sh -c "rm -r $data && mv $data.kept $data"
	ctl start proconsul.target
	wait_until answers
}

@test "a daemon whose unit names other files than the reader's reads them itself" {
	in_machine sh -c 'cat /etc/proconsul.d/proconsul.hcl - >/srv/dns.hcl' <<<'ports { dns = 8653 }'
	drop_in proconsul-dnsd.service files <<-'EOF'
		[Service]
		ExecStart=
		ExecStart=/usr/libexec/proconsul/dnsd -run-dir /run/proconsul -config-file=/srv/dns.hcl
	EOF
	ctl restart proconsul-dnsd
	at_machine dig +short +time=5 @127.0.0.1 -p 8653 consul.service.consul | grep -qx 127.0.0.1
	wait_until says proconsul-dnsd "flags that name different configuration files"
	in_machine rm /run/systemd/system/proconsul-dnsd.service.d/files.conf
	ctl daemon-reload
}

@test "the data may be below a folder that only root can enter" {
	ctl stop proconsul.target 'proconsul-*'
	wait_until not in_machine pgrep -f 'daemon reader'
	in_machine sh -c 'mkdir -m 700 /srv/private && cp -a /var/lib/proconsul /srv/private/consul'
	configure zone <<<'data_dir = "/srv/private/consul"'
	drop_in proconsul-.service data <<-'EOF'
		[Service]
		TemporaryFileSystem=/srv/private:ro
		BindPaths=/srv/private/consul
	EOF
	ctl start proconsul.target
	wait_until answers
	[ "$(api GET /v1/kv/first?raw)" = 1 ]
	api PUT /v1/kv/closed -d behind-a-closed-folder
	in_machine grep -rq behind-a-closed-folder /srv/private/consul/raft
	ctl reload 'proconsul-*.service'
	in_machine proconsul audit -quiet
	in_machine rm /run/systemd/system/proconsul-.service.d/data.conf /etc/proconsul.d/zone.hcl
	ctl daemon-reload
	ctl restart proconsul.target
	wait_until answers
}

@test "consul leave stops all units for good" {
	api PUT /v1/agent/leave
	wait_until all_are inactive
	wait_until unit_is proconsul.target inactive
	wait_until has_no_jobs
	sleep 1
	all_are inactive
	[ "$(ctl is-system-running)" = running ]
	ctl start proconsul.target
	wait_until answers
}

unit_is() { # unit_is NAME STATE
	[ "$(ctl show -p ActiveState --value "$1")" = "$2" ]
}

# join_fails: starts the units with a join that cannot succeed, and sees them stop.
join_fails() {
	configure extra <<<'retry_join = ["127.0.0.9"] retry_max = 1 retry_interval = "1s"'
	ctl --no-block restart proconsul.target
	wait_until unit_is proconsul-gossipd failed
	wait_until unit_is proconsul.target inactive
	wait_until has_no_jobs
	unit_is proconsul-gossipd failed
	unit_is proconsul-httpd inactive
	unit_is proconsul-raftd inactive
	configure extra <<<'log_level = "info"'
}

@test "a failed join stops all units, and gossipd's unit is failed" {
	join_fails
	ctl start proconsul.target
	wait_until answers
}

@test "a failed join also stops the units while one of them is still starting" {
	drop_in proconsul-dnsd.service slow <<<$'[Service]\nExecStartPre=-/bin/sleep infinity\nTimeoutStartSec=infinity'
	join_fails
	in_machine rm /run/systemd/system/proconsul-dnsd.service.d/slow.conf
	ctl daemon-reload
	ctl start proconsul.target
	wait_until answers
}

@test "a client leaves when the target is stopped, not when it or a daemon restarts" {
	export PROCONSUL_RUN_DIR=$BATS_TEST_TMPDIR
	chmod 711 "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR/test" "$BATS_TEST_TMPDIR"
	stop_all
	in_machine sh -c 'rm -r /var/lib/proconsul/*'
	nsenter -t "$LEADER" -n "$PROCONSUL" agent -server -bootstrap-expect=1 -node=server \
		-bind=127.0.0.2 -client=127.0.0.2 -data-dir="$BATS_TEST_TMPDIR/data" \
		>"$BATS_TEST_TMPDIR/log" 2>&1 3>&- 4>&- &
	local server=$!
	configure proconsul <<-'EOF'
		data_dir = "/var/lib/proconsul"
		bind_addr = "127.0.0.1"
		node_name = "client"
		retry_join = ["127.0.0.2"]
	EOF
	ctl start proconsul.target
	wait_until have_joined
	ctl restart proconsul-gossipd
	wait_until have_joined
	not grep -q 'EventMemberLeave: client' "$BATS_TEST_TMPDIR/log"
	ctl restart proconsul.target
	all_are active
	wait_until have_joined
	not grep -q 'EventMemberLeave: client' "$BATS_TEST_TMPDIR/log"
	stop_all
	wait_until member_is 127.0.0.2 client left
	kill "$server"
	wait "$server" || :
}

member_is() { # member_is ADDRESS NAME alive|left: for the agent at that address
	at_machine curl -sS "http://$1:8500/v1/agent/members" |
		jq -e --arg name "$2" --argjson status "$([ "$3" = left ] && echo 3 || echo 1)" \
			'.[] | select(.Name == $name) | .Status == $status' >/dev/null
}

# For the server, a restarted client is alive all along. But the client can tell it of
# a leave only after it has joined again.
have_joined() {
	member_is 127.0.0.2 client alive && member_is 127.0.0.1 server alive
}

# Puts the packages of this build and one of a later version into the machine's
# /tmp.
packages_make() {
	local out=$BATS_TEST_TMPDIR/deb file
	# The strongest compression would take most of this case's time.
	env -u MAKEFLAGS -u MAKELEVEL -u MFLAGS DPKG_DEB_COMPRESSOR_LEVEL=0 \
		make -s -C "$BATS_TEST_DIRNAME/../.." \
		deb DEB_DIR="$out" BUILD="$(realpath --relative-to="$BATS_TEST_DIRNAME/../.." "$BUILD")"
	dpkg-deb -R "$out"/proconsul_*.deb "$out/next"
	sed -i 's/^Version: .*/Version: 99/' "$out/next/DEBIAN/control"
	dpkg-deb --root-owner-group -Znone --build "$out/next" "$out/proconsul_99.deb" >/dev/null
	for file in "$out"/*.deb; do
		in_machine sh -c 'cat >"/tmp/$0"' "${file##*/}" <"$file"
	done
	# The machine's list of packages is empty, so dependencies can't be
	# checked. Packages may restart daemons, which images of Docker's
	# forbid.
	in_machine sh -c 'mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates
		touch /var/lib/dpkg/status /var/lib/dpkg/available
		rm -f /usr/sbin/policy-rc.d'
}

@test "a package upgrade restarts the daemons one by one, and no write is lost" {
	local install="dpkg --force-depends --force-confold -i" daemon pid
	local load=$BATS_TEST_TMPDIR/load
	stop_all
	in_machine sh -c 'rm -rf /var/lib/proconsul/* /etc/proconsul.d/*'
	packages_make
	in_machine sh -c "$install /tmp/proconsul_*_*.deb"
	all_are inactive
	ctl start proconsul.target
	wait_until answers
	ctl stop proconsul-dnsd
	ctl start proconsul-sidecar@web
	local -A before
	for daemon in $DAEMONS sidecar@web; do
		before[$daemon]=$(pid_of "$daemon")
	done
	mkfifo "$load.in"
	at_machine "$BATS_TEST_DIRNAME/systemd_load.py" 127.0.0.1:8500 \
		<"$load.in" >"$load" 2>&1 3>&- &
	pid=$!
	exec 7>"$load.in"
	echo upgrade >&7
	in_machine sh -c "$install /tmp/proconsul_99.deb"
	wait_until answers
	exec 7>&-
	wait "$pid"
	sed 's/^/# figure: load while it is upgraded: /' "$load" >&3
	grep -q '^upgrade writes=[1-9].* lost=0 ' "$load"
	for daemon in $DAEMONS sidecar@web; do
		[ "$daemon" = dnsd ] || is_new "$daemon" "${before[$daemon]}"
	done
	[ "$(ctl is-active proconsul-dnsd)" = inactive ]
	# If the configuration is wrong, an upgrade leaves the old daemons
	# running.
	for daemon in $DAEMONS; do
		before[$daemon]=$(pid_of "$daemon")
	done
	in_machine sh -c 'echo "bootstrap_expect = [" >/etc/proconsul.d/z.hcl'
	run in_machine sh -c "$install /tmp/proconsul_99.deb"
	[[ "$output" == *"the configuration is refused"* ]]
	in_machine rm /etc/proconsul.d/z.hcl
	for daemon in $DAEMONS; do
		[ "$(pid_of "$daemon")" = "${before[$daemon]}" ]
	done
	# After a purge nothing runs, and only the users are left.
	ctl enable --now proconsul-sidecar@web
	in_machine dpkg --force-depends -P proconsul
	unit_is proconsul-sidecar@web inactive
	[ -z "$(in_machine find /etc/systemd -name '*sidecar*')" ]
	all_are inactive
	[ -z "$(in_machine sh -c 'ls -d /var/lib/proconsul /etc/proconsul.d /run/proconsul 2>/dev/null')" ]
	in_machine getent passwd _raftd
}

@test "consul.service runs as the user consul, and never beside the target" {
	in_machine sh -c 'dpkg --force-depends -i /tmp/proconsul_*_*.deb /tmp/proconsul-consul_*.deb'
	[ "$(in_machine stat -c '%U:%G %a' /etc/consul.d /opt/consul | uniq)" = "consul:consul 750" ]
	in_machine consul validate /etc/consul.d
	ctl start proconsul.target
	not ctl start consul
	all_are active
	stop_all
	# Installers delete consul.hcl, and replace the condition and the command.
	in_machine rm /etc/consul.d/consul.hcl
	drop_in consul.service own <<-EOF
		[Unit]
		ConditionFileNotEmpty=
		[Service]
		ExecStart=
		ExecStart=/usr/bin/consul agent -server -bootstrap -bind=127.0.0.1 -data-dir=/opt/consul
	EOF
	ctl enable --now consul
	wait_until answers
	[ "$(in_machine pgrep -cxu consul raftd)" -eq 1 ]
	ctl reload consul
	not ctl start proconsul.target
	all_are inactive
	in_machine consul audit -quiet
	in_machine sh -c 'dpkg --force-depends -i /tmp/proconsul-consul_*.deb'
	not in_machine test -e /etc/consul.d/consul.hcl
	in_machine dpkg -P proconsul-consul
	not in_machine pgrep -u consul
	[ -z "$(in_machine find /etc/systemd -name consul.service)" ]
	in_machine test -d /opt/consul/raft
}
