#!/usr/bin/env bats
# The hash by which daemons recognize another build changes with every column of
# the method and struct tables. upgrade.bats tests the refusal itself.

# hash_with FILE EDIT: prints the hash of a build in which sed has edited FILE.
hash_with() {
	local top=$BATS_TEST_DIRNAME/../.. copy
	copy=$(mktemp -d -p "$BATS_TEST_TMPDIR")
	mkdir "$copy/common"
	cp -r "$top"/common/{base,codec,data,ipc,model} "$copy/common"
	cd "$copy" && sed -i -E "$2" "common/$1" || return 1
	cat >main.c <<-'END'
		#include "common/ipc/rpc_methods.c"
		int main(void) { printf("%u\n", method_table_hash()); }
	END
	gcc -Werror -D_GNU_SOURCE -I. -ffunction-sections -fdata-sections -Wl,--gc-sections \
		-o hash main.c common/base/bytes.c && ./hash
}

changes_hash() {
	local edited
	edited=$(hash_with "$@")
	[ "$edited" != "$original" ]
}

setup() {
	original=$(hash_with model/rpc_types.h '')
}

@test "comments and layout do not change the hash" {
	[ "$(hash_with model/rpc_types.h 's|F\(STR, |F(STR, /* text */  |')" = "$original" ]
}

@test "a field's kind, inner type, name, limit and flags change the hash" {
	changes_hash model/rpc_types.h 's/F\(STR(, _, key,)/F(BYTES\1/'
	changes_hash model/rpc_types.h 's/F\(INC, query_options,/F(INC, query_meta,/'
	changes_hash model/rpc_types.h 's/"Datacenter"/"Datacentre"/'
	changes_hash base/limits.h 's/(define KEY_BYTES_MAX).*/\1 7/'
	changes_hash model/rpc_types.h 's/("Key", KEY_BYTES_MAX,) 0/\1 WIRE_SKIP/'
}

@test "a method's name and edges change the hash" {
	changes_hash ipc/rpc_methods.h 's/(X\(KVS,\s*)Get,/\1Got,/'
	changes_hash ipc/rpc_methods.h 's/FROM\(dnsd\)/FROM(httpd)/'
}
