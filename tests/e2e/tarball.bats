#!/usr/bin/env bats
# The source tarball, of a small repository. tests/system/install/release_files_test.py makes a
# whole release.

load helpers

TREE=$BATS_TEST_DIRNAME/../..

setup() {
	command -v git >/dev/null || skip "needs git"
	export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE=2026-01-02T03:04:05Z
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p one/tests/lib/runner one/build one/a/build
	cp "$TREE/.gitignore" one
	cp "$TREE/tests/lib/runner/sources.py" one/tests/lib/runner
	cd one || return
	echo text | tee a/build/b.c a/c.h tests/d.c a/ignored.o >build/ignored.c
	git init -q
	git add .
	git -c user.name=a -c user.email=a@b commit -q -m a
}

tarball() {
	"$TREE/conf/dist/tarball" p-1 build
}

@test "two clones write the same tarball, with fixed owners, modes and times" {
	tarball
	umask 077
	git clone -q -c tar.umask=user -c core.autocrlf=true . ../two
	(cd ../two && TZ=Asia/Tokyo tarball)
	cmp build/p-1.tar.gz ../two/build/p-1.tar.gz
	[ "$(TZ=UTC tar -tvf build/p-1.tar.gz | awk '{ print $1, $2, $4, $5 }' | LC_ALL=C sort -u)" = \
		"$(printf '%s root/root 2026-01-02 03:04\n' -rw-r--r-- -rwxr-xr-x drwxr-xr-x)" ]
}

@test "a changed or new file is refused by its name" {
	local file
	git config status.showUntrackedFiles no
	for file in a/c.h new.c; do
		echo more >>"$file"
		run tarball
		[[ $status -eq 1 && $output == *"Commit or remove"*"$file" ]]
		[ ! -e build/p-1.tar.gz ]
		git checkout -q .
	done
}

@test "an unpacked tarball is not taken for the repository around it" {
	tarball
	tar -xf build/p-1.tar.gz -C build
	cd build/p-1
	run tarball
	[[ $status -eq 1 && $output == *"not a git checkout"* ]]
	mkdir build build-asan
	touch build/x.c build-asan/x.c a/x.o
	[ "$(tests/lib/runner/sources.py)" = "$(git -C ../.. ls-files)" ]
	[ "$(tests/lib/runner/sources.py '*.[ch]' ':!tests' | xargs)" = "a/build/b.c a/c.h" ]
}

@test "the source package depends on all that the build installs" {
	diff <("$TREE/conf/packages" -list build | grep -vxE 'gcc|make|libc6-dev' | sort) \
		<(sed -n '/^Build-Depends:/,/[^,]$/p' "$TREE/conf/debian/control" |
			sed 's/ |[^,]*//' | tr -s ', ' '\n' | tail -n +2 | sort)
}

# Writes a command NAME that expands the macros of a compiler's version to WORDS.
compiler_fake() { # NAME WORDS
	mkdir -p "$BATS_TEST_TMPDIR/bin"
	cat >"$BATS_TEST_TMPDIR/bin/$1" <<-END
		#!/bin/sh
		case \$1 in
		-E) cat >/dev/null && echo $2 ;;
		--version) echo $1 ${2#* }.0 ;;
		esac
	END
	chmod +x "$BATS_TEST_TMPDIR/bin/$1"
}

@test "make takes GCC 16, or else clang 22, and refuses older compilers before it compiles" {
	local build=$BATS_TEST_TMPDIR/build
	local make=(env -i PATH="$BATS_TEST_TMPDIR/bin:$PATH" make -s -C "$TREE" V=1 BUILD="$build")
	compiler_fake gcc "__clang_major__ 16"
	compiler_fake clang-22 "22 4"
	run "${make[@]}" -n CFLAGS=-O2 "$build/obj/dnsd/serve.o"
	[[ $status -eq 0 && $output == *$'\ngcc -std=gnu23 '* ]]
	compiler_fake gcc "__clang_major__ 15"
	run "${make[@]}" -n CFLAGS=-O2 "$build/obj/dnsd/serve.o"
	[[ $status -eq 0 && $output == *$'\nclang-22 -std=gnu23 '* ]]
	run "${make[@]}" CC=gcc
	[[ $status -eq 2 && $output == *"needs GCC 16 or later, but \`gcc\` is gcc 15.0."*"make packages"* ]]
	run "${make[@]}" CC=absent
	[[ $status -eq 2 && $output == *"\`absent\` is not installed."* ]]
	compiler_fake clang-22 "21 4"
	run "${make[@]}"
	[[ $status -eq 2 && $output == *"\`gcc\` is gcc 15.0."* && ! -e $build ]]
	"${make[@]}" help uninstall DESTDIR="$build"
	"${make[@]}" -n clean
}

@test "make names all libraries that are missing, and no others" {
	local fake=$BATS_TEST_TMPDIR/fake
	mkdir -p "$fake/bin"
	echo '#error' | tee "$fake/sqlite3.h" >"$fake/yaml.h"
	run env -i PATH="$PATH" make -C "$TREE" BUILD="$fake" CFLAGS="-I$fake" \
		"$fake/obj/raftd/store/db_open.o"
	[[ $status -eq 2 && $output == *$'headers:\n  SQLite (sqlite3.h)\n  LibYAML (yaml.h)\nmake'* ]]
	# This distribution has neither apt nor dnf.
	ln -s /usr/bin/gcc "$(command -v uname)" "$fake/bin"
	run env -i PATH="$fake/bin" CFLAGS="-I$fake" "$TREE/conf/packages" build
	[[ $status -eq 0 && $output == *"LibYAML (yaml.h)" && $output != *dnf* ]]
	[ -z "$("$TREE/conf/packages" -missing gcc 2>&1)" ]
}

@test "conf/packages prints what it runs as root, and waits only for apt's locks" {
	local bin=$BATS_TEST_TMPDIR/bin
	mkdir "$bin"
	printf '#!/bin/sh\n%s\n' 'exit 1' >"$bin/dpkg-query"
	printf '#!/bin/sh\n%s\n' 'echo 1000' >"$bin/id"
	printf '#!/bin/sh\n%s\n' 'exec "$@"' >"$bin/sudo"
	printf '#!/bin/sh\n' >"$bin/sleep"
	# Each command fails twice with $ERROR.
	cat >"$bin/apt-get" <<-'END'
		#!/bin/sh
		echo "$1" >>calls
		[ "$(grep -c "$1" calls)" -gt 2 ] || { echo "E: $ERROR" >&2 && exit 100; }
	END
	chmod +x "$bin"/*
	run env PATH="$bin:$PATH" ERROR="Could not get lock /a. It is held by process 7" \
		"$TREE/conf/packages" rpm
	[[ $status -eq 0 && ${#lines[@]} -eq 5 ]]
	[ "${lines[1]}" = "running as root: sudo apt-get update -q" ]
	[ "${lines[3]}" = "running as root: sudo apt-get install -y -q --no-install-recommends rpm" ]
	[[ ${lines[2]} == waiting*"held by process 7" && ${lines[4]} == "${lines[2]}" ]]
	[ "$(xargs <calls)" = "update update update install install install" ]
	rm calls
	run env PATH="$bin:$PATH" ERROR="Could not open lock file /a" "$TREE/conf/packages" rpm
	[[ $status -eq 100 && $output == *"E: Could not open lock file /a" && $(<calls) == update ]]
}

@test "a precompiled header changes no machine code, and hides no dependency" {
	local build=$BATS_TEST_TMPDIR/build object=obj/dnsd/serve.o
	local make=(env -i PATH="$PATH" CCACHE_DISABLE=1 make -C "$TREE" V=1 BUILD="$build")
	[ "$(gcc -dumpversion | cut -d . -f 1)" -ge 16 ] || skip "needs GCC 16"
	run "${make[@]}" "$build/$object"
	[[ $status -eq 0 && $output == *"-include $build/obj/usual/common/daemon/daemon.h"* ]]
	run "${make[@]}" BUILD="$build-full" CFLAGS='-O2 -g' PRELUDE= PRELUDES= "$build-full/$object"
	[[ $status -eq 0 && $output != *-include* ]]
	diff <(cd "$build" && objdump -dr $object) <(cd "$build-full" && objdump -dr $object)
	"${make[@]}" -q "$build/$object"
	run "${make[@]}" -n -W common/log/log.h "$build/$object"
	[[ $output == *"daemon.h.gch"*" dnsd/serve.c"* ]]
}

@test "with all symbols and a precompiled header, another folder builds the same object" {
	local object=build/obj/dnsd/serve.o folder
	[ "$(gcc -dumpversion | cut -d . -f 1)" -ge 16 ] || skip "needs GCC 16"
	cd "$BATS_TEST_TMPDIR"
	for folder in short much-longer; do
		mkdir $folder
		cp -r "$TREE"/{Makefile,conf,common,catalogd,dnsd} $folder
		mkdir $folder/tests && touch $folder/tests/tests.mk
		run env -i PATH="$PATH" CCACHE_DISABLE=1 make -C $folder V=1 CFLAGS='-O2 -g' $object
		[[ $status -eq 0 && $output == *"-include build/obj/usual/common/daemon/daemon.h"* ]]
	done
	cmp short/$object much-longer/$object
}
