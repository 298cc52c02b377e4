#!/usr/bin/env bats
# Snapshots that users save, restore and inspect: by the command line, over
# HTTP, between agents, and with files and agents of the real Consul.

load helpers

setup_file() {
	chmod 755 "$BATS_FILE_TMPDIR"
	agent_start one -server -bootstrap-expect=1
	http PUT /v1/kv/first -d 1
	http PUT /v1/kv/dir/second -d two
	cli snapshot save "$BATS_FILE_TMPDIR/base.snap"
}

teardown_file() {
	agents_stop
}

# refuses FILE TEXT: the restore fails, the error ends with TEXT, no key
# changes.
refuses() {
	http PUT /v1/kv/marker -d still >/dev/null
	run cli snapshot restore "$1"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ $output == "Error restoring snapshot: "*"$2)" ]]
	[ "$(http GET '/v1/kv/marker?raw')" = still ]
}

# repack NAME: writes NAME, which is base.snap changed by the Python on standard
# input. That may change `files` (name to bytes) or set the archive as `tar`.
repack() {
	{
		cat <<-'EOF'
			import gzip, hashlib, io, sys, tarfile
			source, target = sys.argv[1:]
			raw = gzip.decompress(open(source, "rb").read())
			archive = tarfile.open(fileobj=io.BytesIO(raw))
			files = {m.name: archive.extractfile(m).read() for m in archive}
			tar = None
			def sums():
			    return "".join("%s  %s\n" % (hashlib.sha256(files[n]).hexdigest(), n)
			                   for n in ("meta.json", "state.bin")).encode()
			def pack():
			    out = io.BytesIO()
			    for name, body in files.items():
			        info = tarfile.TarInfo(name)
			        info.size = len(body)
			        out.write(info.tobuf(tarfile.USTAR_FORMAT) + body)
			        out.write(b"\0" * (-len(body) % 512))
			    return out.getvalue() + b"\0" * 1024
		EOF
		cat
		cat <<-'EOF'
			open(target, "wb").write(gzip.compress(tar or pack()))
		EOF
	} | python3 - "$BATS_FILE_TMPDIR/base.snap" "$BATS_TEST_TMPDIR/$1"
}

has_no_draft() {
	[ -z "$(find "$BATS_FILE_TMPDIR/one/raft/snapshots" -name '*.tmp')" ]
}

@test "save, inspect and restore" {
	run cli snapshot save "$BATS_TEST_TMPDIR/a.snap"
	[ "$status" -eq 0 ]
	[[ $output =~ ^"Saved and verified snapshot to index "[0-9]+$ ]]
	[ "$(stat -c %a "$BATS_TEST_TMPDIR/a.snap")" = 600 ]
	[ "$(ls "$BATS_TEST_TMPDIR")" = a.snap ]
	run cli snapshot inspect "$BATS_TEST_TMPDIR/a.snap"
	[ "$status" -eq 0 ]
	[[ ${lines[0]} =~ ^"ID           "[0-9]+-[0-9]+-[0-9]+$ ]]
	[ "${lines[4]}" = "Version      1" ]
	http PUT /v1/kv/later -d x
	http DELETE /v1/kv/first
	[ "$(cli snapshot restore "$BATS_TEST_TMPDIR/a.snap")" = "Restored snapshot" ]
	[ "$(http GET '/v1/kv/?keys' | jq -c 'map(select(. != "marker"))')" = \
		'["dir/second","first"]' ]
	[ "$(http GET '/v1/kv/first?raw')" = 1 ]
	http PUT /v1/kv/after -d x
}

@test "/v1/snapshot: headers, chunked bodies, the next request on a connection" {
	curl -sS -D "$BATS_TEST_TMPDIR/head" -o "$BATS_TEST_TMPDIR/b.snap" \
		"http://$(address):8500/v1/snapshot"
	grep -qi '^content-type: application/x-gzip' "$BATS_TEST_TMPDIR/head"
	grep -qi '^x-consul-index: [1-9]' "$BATS_TEST_TMPDIR/head"
	grep -qi '^x-consul-knownleader: true' "$BATS_TEST_TMPDIR/head"
	# With Content-Length, chunked, and after "100 Continue".
	http PUT /v1/snapshot -T "$BATS_TEST_TMPDIR/b.snap"
	http PUT /v1/snapshot -T - <"$BATS_TEST_TMPDIR/b.snap"
	http PUT /v1/snapshot -T "$BATS_TEST_TMPDIR/b.snap" \
		-H 'Expect: 100-continue'
	run curl -sS -X PUT "http://$(address):8500/v1/snapshot?stale" \
		-T "$BATS_TEST_TMPDIR/b.snap"
	[ "$output" = "stale not allowed for restore" ]
	run curl -sS "http://$(address):8500/v1/snapshot?dc=nowhere"
	[[ $output == *"No path to datacenter" ]]
	# The next request on the same connection is read correctly.
	run curl -sS -X PUT -T "$BATS_TEST_TMPDIR/b.snap" \
		"http://$(address):8500/v1/snapshot" \
		--next -sS "http://$(address):8500/v1/kv/first?raw"
	[ "$output" = 1 ]
}

@test "blocking reads return when a snapshot is restored" {
	local index
	index=$(curl -sS -D - -o /dev/null \
		"http://$(address):8500/v1/kv/first" |
		tr -d '\r' | sed -n 's/^X-Consul-Index: //Ip')
	http GET "/v1/kv/first?index=$index&wait=60s" \
		>"$BATS_TEST_TMPDIR/blocked" 3>&- &
	local reader=$!
	sleep 0.3
	cli snapshot restore "$BATS_FILE_TMPDIR/base.snap"
	wait "$reader"
	[ "$(jq -r '.[0].Key' "$BATS_TEST_TMPDIR/blocked")" = first ]
}

@test "cut, altered and other files are refused and change nothing" {
	local dir=$BATS_TEST_TMPDIR size
	size=$(stat -c %s "$BATS_FILE_TMPDIR/base.snap")
	: >"$dir/empty"
	refuses "$dir/empty" "failed to decompress snapshot: EOF"
	echo hello world >"$dir/text"
	refuses "$dir/text" "failed to decompress snapshot: gzip: invalid header"
	head -c $((size / 2)) "$BATS_FILE_TMPDIR/base.snap" >"$dir/half"
	refuses "$dir/half" "unexpected EOF"
	head -c $((size - 1)) "$BATS_FILE_TMPDIR/base.snap" >"$dir/one"
	refuses "$dir/one" "unexpected EOF"
	repack hash <<<'files["state.bin"] += b"x"'
	refuses "$dir/hash" 'hash check failed for "state.bin"'
	repack padded <<<'tar = pack() + b"x" * 512'
	refuses "$dir/padded" "512 unread uncompressed bytes remain"
	repack more <<<'files["etc/passwd"] = b"x"'
	refuses "$dir/more" 'unexpected file "etc/passwd" in snapshot'
	repack none <<<'del files["SHA256SUMS"]'
	refuses "$dir/none" 'file missing for "meta.json"' ||
		refuses "$dir/none" 'file missing for "state.bin"'
}

@test "a snapshot in the data directory is packed by tar, and restored" {
	local name
	cd "$BATS_TEST_TMPDIR"
	http PUT /v1/kv/packed -d before
	cli snapshot save saved.snap
	name=$(tar -xOf saved.snap meta.json | jq -r .ID)
	cp -r "$BATS_FILE_TMPDIR/one/raft/snapshots/$name" copy
	(cd copy && sha256sum -- * >SHA256SUMS && tar -czf ../packed.snap -- *)
	http PUT /v1/kv/packed -d after
	cli snapshot restore packed.snap
	[ "$(http GET '/v1/kv/packed?raw')" = before ]
	http DELETE /v1/kv/packed
}

# Writes archives as other programs pack them.
repack_variants() {
	repack no-padding <<-'EOF'
		files["SHA256SUMS"] = files.pop("SHA256SUMS")
		tar = pack()[:-1024 - -len(files["SHA256SUMS"]) % 512]
	EOF
	repack cut-padding <<<'tar = pack()[:-1034]'
	repack pax <<-'EOF'
		out = io.BytesIO()
		for name, body in files.items():
		    info = tarfile.TarInfo("x" if name == "meta.json" else name)
		    info.size = len(body)
		    info.pax_headers = {"mtime": "1700000000.5", "comment": "=\n ",
		                        "path": name, "size": str(len(body))}
		    out.write(info.tobuf(tarfile.PAX_FORMAT) + body)
		    out.write(b"\0" * (-len(body) % 512))
		tar = out.getvalue() + b"\0" * 1024
	EOF
	repack one-space <<<'files["SHA256SUMS"] = sums().replace(b"  ", b" ")'
	repack spaces <<<'files["SHA256SUMS"] = sums().replace(b"  ", b" \t  ").replace(b"\n", b" \r\n")'
}

@test "archives that other programs have packed again are restored" {
	repack_variants
	for file in "$BATS_TEST_TMPDIR"/*; do
		cli snapshot inspect "$file"
		[ "$(cli snapshot restore "$file")" = "Restored snapshot" ]
	done
	http PUT /v1/kv/marker -d still
}

@test "the real Consul takes these archives too" {
	need_real
	repack_variants
	for file in "$BATS_TEST_TMPDIR"/*; do
		"$CONSUL_REAL" snapshot inspect "$file"
	done
}

@test "hostile archives: wrong sizes, a bomb, unknown types" {
	local dir=$BATS_TEST_TMPDIR raftd
	repack huge <<-'EOF'
		info = tarfile.TarInfo("meta.json")
		info.size = 1 << 33
		tar = info.tobuf(tarfile.GNU_FORMAT) + b"\0" * 4096
	EOF
	refuses "$dir/huge" "this file in the archive exceeds the maximum size"
	repack version <<-'EOF'
		files["meta.json"] = files["meta.json"].replace(b'"Version":1', b'"Version":9')
		files["SHA256SUMS"] = sums()
	EOF
	refuses "$dir/version" "unsupported snapshot version 9"
	repack size <<-'EOF'
		files["state.bin"] += b"\x02"
		files["SHA256SUMS"] = sums()
	EOF
	refuses "$dir/size" ")"
	repack unknown <<-'EOF'
		old = len(files["state.bin"])
		files["state.bin"] += b"\x63\x80"
		files["meta.json"] = files["meta.json"].replace(
		    b'"Size":%d' % old, b'"Size":%d' % (old + 2))
		files["SHA256SUMS"] = sums()
	EOF
	refuses "$dir/unknown" "Unrecognized msg type: 99"
	repack deep <<-'EOF'
		old = len(files["state.bin"])
		files["state.bin"] += b"\x02" + b"\x91" * 100000 + b"\xc0"
		files["meta.json"] = files["meta.json"].replace(
		    b'"Size":%d' % old, b'"Size":%d' % len(files["state.bin"]))
		files["SHA256SUMS"] = sums()
	EOF
	refuses "$dir/deep" "the snapshot is corrupt"
	# 200 MiB of zeros in 200 KiB: unpacked to the disk, then refused.
	repack bomb <<-'EOF'
		files["state.bin"] = bytes(200 << 20)
		files["SHA256SUMS"] = sums()
	EOF
	raftd=$(daemon_pid one raftd)
	refuses "$dir/bomb" ")"
	[ "$(awk '/VmHWM/ { print $2 }' "/proc/$raftd/status")" -lt 60000 ]
	wait_until has_no_draft
}

@test "the snapshot RPC (first byte 5): good and bad requests" {
	local raftd
	raftd=$(daemon_pid one raftd)
	python3 - "$(address)" <<-'EOF'
		import os, socket, sys
		def ask(data, finish=True):
		    s = socket.create_connection((sys.argv[1], 8300))
		    s.settimeout(20)
		    out = b""
		    try:
		        s.sendall(b"\x05" + data)
		        if not finish:
		            return out
		        s.shutdown(socket.SHUT_WR)
		        while piece := s.recv(65536):
		            out += piece
		    except OSError as error: # closed before everything was sent
		        assert not isinstance(error, TimeoutError)
		    finally:
		        s.close()
		    return out
		def raw(text):
		    return bytes([0xa0 | len(text)]) + text
		def request(op, stale=False, dc=b"dc1"):
		    return (b"\x84" + raw(b"AllowStale") + (b"\xc3" if stale else b"\xc2")
		            + raw(b"Datacenter") + raw(dc) + raw(b"Op") + bytes([op])
		            + raw(b"Token") + raw(b""))
		def expect(data, text):
		    out = ask(data)
		    assert text in out, (text, out[:200])
		expect(request(0), b"\x1f\x8b\x08")
		expect(request(0, dc=b"xx"), b"No path to datacenter")
		expect(request(7), b"unrecognized snapshot op")
		expect(request(1, True), b"stale not allowed for restore")
		expect(request(1), b"failed to decompress snapshot: EOF")
		expect(request(1) + b"garbage" * 9, b"gzip: invalid header")
		for bad in b"", b"\x91" * 70000, b"\xdb\x7f\xff\xff\xff" + b"a" * 200000:
		    assert ask(bad) == b"", bad[:9]
		for _ in range(40):
		    ask(request(0), False)
		    ask(request(1) + os.urandom(100000), False)
		expect(request(0), b"\x1f\x8b\x08")
	EOF
	[ "$(daemon_pid one raftd)" = "$raftd" ]
}

@test "ours and the real Consul restore each other's snapshots" {
	need_real
	local dir=$BATS_TEST_TMPDIR theirs
	theirs=$(address 7)
	http PUT /v1/catalog/register -d '{"Node":"n9","Address":"10.0.0.9",
		"Service":{"Service":"web","Port":80},
		"Check":{"Name":"up","Status":"passing"}}'
	http PUT /v1/kv/ours -d mine
	cli snapshot save "$dir/ours.snap"
	"$CONSUL_REAL" snapshot inspect "$dir/ours.snap" >"$dir/theirs.txt"
	cli snapshot inspect "$dir/ours.snap" | sed -n 1,6p | diff - "$dir/theirs.txt"

	real_launch real -server -bootstrap -node=real -bind="$theirs" \
		-client="$theirs" -data-dir="$dir/real"
	export CONSUL_HTTP_ADDR=$theirs:8500
	wait_for_real_leader "$theirs"
	"$CONSUL_REAL" kv put before restore
	"$CONSUL_REAL" snapshot restore "$dir/ours.snap"
	[ "$("$CONSUL_REAL" kv get ours)" = mine ]
	[ "$(curl -sS "http://$theirs:8500/v1/health/service/web?passing" |
		jq -r '.[0].Node.Node')" = n9 ]
	# A prepared query survives both ways.
	curl -sSf -X POST "http://$theirs:8500/v1/query" \
		-d '{"Name":"q","Service":{"Service":"web"}}' >"$dir/query"
	"$CONSUL_REAL" kv put theirs yours
	"$PROCONSUL" snapshot save "$dir/theirs.snap"
	unset CONSUL_HTTP_ADDR

	"$CONSUL_REAL" snapshot restore -http-addr="$(address):8500" \
		"$dir/theirs.snap"
	[ "$(http GET '/v1/kv/theirs?raw')" = yours ]
	[ "$(http GET '/v1/kv/ours?raw')" = mine ]
	[ "$(http GET '/v1/health/service/web?passing' | jq length)" = 1 ]
	cli snapshot save "$dir/back.snap"
	"$CONSUL_REAL" snapshot restore -http-addr="$theirs:8500" "$dir/back.snap"
	[ "$(curl -sS "http://$theirs:8500/v1/query/$(jq -r .ID "$dir/query")" |
		jq -r '.[0].Name')" = q ]
	kill "$(cat "$BATS_FILE_TMPDIR/real.pid")"
	rm "$BATS_FILE_TMPDIR/real.pid"
	cli snapshot restore "$BATS_FILE_TMPDIR/base.snap"
}

@test "a restore that is killed leaves the old state or the new one" {
	local dir=$BATS_TEST_TMPDIR daemon n keys
	python3 -c 'import json
print(json.dumps([{"KV":{"Verb":"set","Key":"many/%d" % n,"Value":"YWJj"}} for n in range(64)]))' \
		>"$dir/txn"
	http PUT /v1/txn --data-binary "@$dir/txn" >/dev/null
	cli snapshot save "$dir/many.snap"
	for daemon in raftd catalogd httpd; do
		for n in 1 2 3; do
			wait_until cli snapshot restore "$BATS_FILE_TMPDIR/base.snap"
			cli snapshot restore "$dir/many.snap" >/dev/null 2>&1 3>&- &
			sleep "0.0$((n * 2))"
			kill -9 "$(daemon_pid one $daemon)"
			wait $! || true
			wait_until http GET '/v1/kv/?keys'
			keys=$(http GET '/v1/kv/?keys' |
				jq 'map(select(startswith("many"))) | length')
			echo "$daemon $n: $keys"
			[ "$keys" -eq 0 ] || [ "$keys" -eq 64 ]
			wait_until http PUT /v1/kv/goes/on -d x
		done
	done
}

# saves_and_restores PROGRAM N...: this command line does so through agents N.
saves_and_restores() {
	local dir=$BATS_TEST_TMPDIR i api client=$1
	for i in "${@:2}"; do
		api=$(address "$i"):8500
		wait_until curl -sSf -m 5 "http://$api/v1/kv/kept"
		"$PROCONSUL" snapshot save -http-addr="$api" "$dir/$i.snap"
		"$client" snapshot inspect "$dir/$i.snap"
		curl -sSf -X PUT -d x "http://$api/v1/kv/gone"
		"$client" snapshot restore -http-addr="$api" "$dir/$i.snap"
		run curl -sS -m 10 "http://$api/v1/kv/?keys"
		[ "$output" = '["kept"]' ]
		head -c 300 "$dir/$i.snap" >"$dir/cut"
		run "$client" snapshot restore -http-addr="$api" "$dir/cut"
		[ "$status" -eq 1 ]
		[[ $output == *"unexpected EOF)" ]]
	done
}

only_kept_at() { # N
	[ "$(curl -sS "http://$(address "$1"):8500/v1/kv/?keys&stale")" = '["kept"]' ]
}

@test "followers and clients save and restore" {
	local dir=$BATS_FILE_TMPDIR i api
	agents_stop
	for i in 11 12 13 14; do
		local role=()
		[ "$i" = 14 ] || role=(-server -bootstrap-expect=3)
		agent_launch "a$i" -node="a$i" -bind="$(address "$i")" \
			-client="$(address "$i")" -data-dir="$dir/a$i" \
			-retry-interval=1s -retry-join="$(address 11)" \
			-retry-join="$(address 12)" "${role[@]}"
	done
	settle 11 12 13 14
	wait_until curl -sSf -m 5 -X PUT -d 1 \
		"http://$(address 14):8500/v1/kv/kept"
	saves_and_restores "$PROCONSUL" 11 12 13 14
	# Every server has the state itself.
	for i in 11 12 13; do
		api=$(address "$i"):8500
		wait_until only_kept_at "$i"
		"$PROCONSUL" snapshot save -stale -http-addr="$api" "$dir/stale"
	done
	curl -sSf -X PUT -d x "http://$(address 14):8500/v1/kv/goes/on"
	curl -sSf -X DELETE "http://$(address 14):8500/v1/kv/goes/on"
}

@test "so do a real client and the real command line" {
	need_real
	real_launch a15 -node=a15 -bind="$(address 15)" -client="$(address 15)" \
		-data-dir="$BATS_FILE_TMPDIR/a15" -retry-join="$(address 11)"
	saves_and_restores "$CONSUL_REAL" 11 12 13 14 15
}
