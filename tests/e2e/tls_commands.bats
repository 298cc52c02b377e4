#!/usr/bin/env bats
# `tls init`, and what `tls ca create` and `tls cert create` do beyond Consul's.
# tests/compat/cli_tls.py has the comparison with it.

load helpers

setup() {
	mkdir "$BATS_TEST_TMPDIR/here"
	cd "$BATS_TEST_TMPDIR/here" || return 1
}

tls() {
	"$PROCONSUL" tls "$@"
}

contents() {
	find . \( -type f -exec cksum {} + \) -o -print | sort
}

# refused TEXT ARGUMENTS: the command fails with this text, and changes nothing.
refused() {
	local before said code=0
	before=$(contents)
	said=$(tls "${@:2}" 2>&1) || code=$?
	echo "$said"
	[ "$code" -eq 1 ]
	[[ $said == *"$1"* ]]
	[ "$(contents)" = "$before" ]
}

names_of() {
	openssl x509 -in "$1" -noout -ext subjectAltName | sed -n '2s/^ *//p'
}

@test "only its owner may read a key, whatever the umask" {
	umask 0
	tls ca create
	tls cert create -client
	tls init -server=s1
	[ "$(grep -rl 'PRIVATE KEY' . | xargs stat -c %a | xargs)" = "600 600 600 600 600" ]
}

@test "init: several datacenters, and more agents later" {
	run tls init -server=s1,DC2/s1@10.1.0.4@s1.example.com -client=$'c1\r\nc2, c3'
	[ "$status" -eq 0 ]
	[[ $output == *"scp -r tls/dc1/s1/* root@s1:/etc/proconsul.d"* ]]
	[ "$(names_of tls/dc2/s1/certs/agent.pem)" = "DNS:s1.example.com, DNS:server.dc2.consul, DNS:localhost, DNS:s1, IP Address:10.1.0.4, IP Address:127.0.0.1" ]
	grep -q '"/etc/proconsul.d/certs/agent-key.pem"' tls/dc1/c2/tls-1-certificates.hcl
	before=$(contents)
	tls init -dc=dc3 -client=c4
	[ "$(contents | grep -v dc3)" = "$before" ]
	[ "$(names_of tls/dc3/c4/certs/agent.pem)" = "DNS:client.dc3.consul, DNS:localhost, DNS:c4, IP Address:127.0.0.1" ]
	[ "$(openssl verify -x509_strict -CAfile tls/dc1/c3/certs/agent-ca.pem tls/cli.pem tls/*/*/certs/agent.pem | grep -c OK)" -eq 7 ]
}

# is_packed: tls/cli.p12 holds the command line's certificate and key.
is_packed() {
	openssl pkcs12 -in tls/cli.p12 -passin pass:proconsul -nodes -out ../unpacked
	cmp <(openssl x509 -in ../unpacked) tls/cli.pem
	cmp <(openssl pkey -in ../unpacked) <(openssl pkey -in tls/cli-key.pem)
}

@test "init: the command line's certificate is packed for a browser" {
	umask 0
	[[ $(tls init -server=s1) == *"tls/cli.p12 (the CLI certificate, for import into a browser; password: proconsul)"* ]]
	[ "$(stat -c %a tls/cli.p12)" = 600 ]
	is_packed
	rm tls/cli.pem tls/cli-key.pem
	[[ $(tls init) == *"Kept tls/cli.p12, which still contains the old certificate"* ]]
	rm tls/cli.p12
	tls init
	is_packed
	rm tls/cli.p12
	cp tls/consul-agent-ca-key.pem tls/cli-key.pem
	refused "Error making tls/cli.p12: the private key does not match the certificate" init
}

@test "init: bad input is named, and leaves nothing" {
	refused "Please name agents" init
	refused 'Unexpected argument "s2"' init -server s1 s2
	refused '"," contains no agent name' init -server=,
	refused '"-client" is not a valid name' init -server -client
	refused '".." is not a valid datacenter' init -server=s1,../s2
	refused '"b/c" is not a valid name' init -server=a/b/c
	refused '"10.0.0.256" is not an IP address' init -server=s1@10.0.0.256
	refused '"S1" is listed more than once' init -server=s1 -client=S1
	refused "impersonate a server" init -client=c1@server.dc2.consul
	refused "is not a valid name" init -client='c1@*.dc1.consul'
	refused "at least 1" init -server=s1 -days=0
	refused "out of range" init -server=s1 -days=9223372036854775807
	refused "-domain must be" init -server=s1 -domain=a/b
	refused "absolute" init -server=s1 -config-dir=etc
	refused "line break or any of" init -server=s1 -dir='a"b'
	refused "mkdir no/such: no such file" init -server=s1 -dir=no/such
}

@test "nothing is overwritten or half-written" {
	tls init -server=s1
	refused "tls/dc1/s1 already exists" init -server=s2,s1
	refused "Use the same -domain" init -server=s2 -domain=other
	touch tls/dc3
	refused "Nothing was saved: mkdir tls/dc3/s3: not a directory" init -server=dc2/s2,dc3/s3
	cat tls/consul-agent-ca-key.pem >>tls/consul-agent-ca.pem
	refused "contains a private key" init -server=s2
	rm tls/consul-agent-ca-key.pem
	refused "Error reading CA key" init -server=s2
	ln -s elsewhere consul-agent-ca-key.pem
	refused "consul-agent-ca-key.pem already exists." ca create
}

@test "init: an authority with name constraints" {
	tls ca create -name-constraint
	refused 'DNS name "s1.example.com" is not permitted' init -dir=. -server=s1@s1.example.com
	tls init -dir=. -server=s1
	[ "$(names_of dc1/s1/certs/agent.pem)" = "DNS:server.dc1.consul, DNS:localhost, IP Address:127.0.0.1" ]
}

@test "authorities from elsewhere: other keys, Windows files, a password" {
	for kind in rsa ed25519; do
		openssl req -x509 -newkey "$kind" -nodes -subj /CN=own -keyout key -out ca
		sed 's/$/\r/; 1s/^/\xef\xbb\xbf/' ca >windows-ca
		sed 's/$/\r/; 1s/^/\xef\xbb\xbf/' key >windows-key
		tls cert create -server -dc="$kind" -ca=windows-ca -key=windows-key
		openssl verify -CAfile ca "$kind-server-consul-0.pem"
	done
	tr '\n' '\r' <ca >mac-ca
	tls cert create -cli -dc=mac -ca=mac-ca -key=key
	openssl pkey -in key -aes128 -passout pass:secret -out locked
	refused "password" cert create -cli -ca=ca -key=locked
	refused "ASCII" cert create -client -ca=ca -key=key -additional-dnsname=bücher
}

@test "the shell completes the commands" {
	[ "$(COMP_LINE='proconsul tls ' "$PROCONSUL" | xargs)" = "ca cert check init" ]
}

@test "ca create takes a name and a cluster's ID" {
	refused "at most 64" ca create -common-name="$(printf '%065d' 0)"
	refused "is not a valid SPIFFE trust domain" ca create -cluster-id=a/b
	tls ca create -common-name="Our CA" -cluster-id=1234
	sed /-----/d consul-agent-ca.pem | base64 -d >der
	grep -aq "Our CA" der
	grep -aq "spiffe://1234.consul" der
	tls cert create -server
}
