#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# libdlm as programs see it: layouts, sonames and symbols, beside the distribution's where that is installed. A program
# that was compiled and linked there runs on ours.
status=0
src=${HAWSER_SRCDIR:-$srcdir}
tmp=$(mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT
mkdir "$tmp/include" "$tmp/run"
cp "$src/dlm/lib/libdlm.h" "$tmp/include" || exit 1
fail() { echo "FAILED: $*"; status=1; }
symbols() { nm -D --defined-only "$1" | sed 's/.* //' | LC_ALL=C sort; }

for mode in "-x c -std=c99" "-x c -std=gnu11" "-x c++ -std=c++11"; do
	# shellcheck disable=SC2086
	echo '#include <libdlm.h>' | ${CC:-cc} $mode -D_DEFAULT_SOURCE -D_REENTRANT -Wall -Wextra -pedantic -Werror \
		-fsyntax-only "-I$tmp/include" - || fail "libdlm.h with $mode"
done
layouts() { ${CC:-cc} -std=gnu11 -Wall -Wextra -Werror "$@" -c -o "$tmp/abi.o" "$src/tests/cli/libdlm_abi.c"; }
layouts "-I$tmp/include" || fail "layouts"
for name in libdlm libdlm_lt; do
	readelf -d ".libs/$name.so" | grep -q "SONAME.*\[$name\.so\.3\]" || fail "soname of $name"
	[ "$(symbols ".libs/$name.so" | grep -vc '^\(dlm_\|lock_resource\|unlock_resource\)')" = 0 ] || fail "$name shows more than its own"
done

theirs=$(${CC:-cc} -print-file-name=libdlm_lt.so)
if [ ! -e "$theirs" ] || [ ! -e /usr/include/libdlm.h ]; then
	echo "without a comparison: libdlm-dev is not installed"
	exit $status
fi
layouts || fail "the layouts that this test wants are not those of the distribution"
for name in libdlm libdlm_lt; do
	symbols "$(${CC:-cc} -print-file-name=$name.so)" >"$tmp/wanted"
	symbols ".libs/$name.so" | diff "$tmp/wanted" - || fail "symbols of $name (< the distribution's, > ours)"
done
# Both headers in one program: the compiler compares each declaration and each constant.
sed '/^struct dlm_lksb {/,/^};/d' "$src/dlm/lib/libdlm.h" >"$tmp/ours.h"
printf '#include <sys/types.h>\n#include </usr/include/libdlm.h>\n#include "ours.h"\n' >"$tmp/both.c"
${CC:-cc} -std=gnu11 -D_REENTRANT -Wall -Wextra -Werror -fsyntax-only "$tmp/both.c" || fail "a declaration differs"

# A program that uses a library with a sanitizer in it needs that sanitizer from its start.
sanitizer=
readelf -d .libs/libdlm_lt.so | grep -q 'NEEDED.*libasan' && sanitizer=-fsanitize=address
${CC:-cc} -std=gnu11 -D_GNU_SOURCE $sanitizer -o "$tmp/client" "$src/tests/lab/dlm_client.c" -ldlm_lt || fail "a program for the distribution's library"
# No dlmd runs there: EUNATCH (49), which the distribution's library does not know.
answer=$(echo "new s" | HAWSER_RUN_DIR=$tmp/run LD_LIBRARY_PATH=$PWD/.libs "$tmp/client")
[ "$answer" = "= -1 49" ] || fail "it answers '$answer' on our library"
exit $status
