#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Programs of the original suite find the libraries by pkg-config, compile against their headers, and fence by libfence.
set -u
status=0
src=${HAWSER_SRCDIR:-$srcdir}
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

for name in cman ccs fence fenced; do
	sed -e "s|^libdir=.*|libdir=$PWD/.libs|" -e "s|^includedir=.*|includedir=$tmp/include|" "lib$name.pc" >"$tmp/lib$name.pc" || status=1
done
mkdir -p "$tmp/include" "$tmp/sbin" "$tmp/agents/fence"
cp "$src/cman/lib/libcman.h" "$src/ccsd/lib/ccs.h" "$src/fenced/lib/libfence.h" "$src/fenced/lib/libfenced.h" "$tmp/include" || exit 1
PKG_CONFIG_PATH=$tmp
export PKG_CONFIG_PATH
pkg-config --exists 'libcman >= 3' 'libccs >= 3' 'libfence >= 3' 'libfenced >= 3' || { echo "FAILED: pkg-config"; status=1; }

# A program that uses a library with a sanitizer in it needs that sanitizer from its start.
sanitizer=
readelf -d .libs/libfence.so | grep -q 'NEEDED.*libasan' && sanitizer=-fsanitize=address

# The constants by the names that programs use.
cat >"$tmp/states.c" <<'END'
#include <libcman.h>
#include <ccs.h>
_Static_assert(CLUSTER_NODESTATE_JOINING == 1 && CLUSTER_NODESTATE_MEMBER == 2 && CLUSTER_NODESTATE_DEAD == 3 &&
	CLUSTER_NODESTATE_LEAVING == 4 && CLUSTER_NODESTATE_DISALLOWED == 5, "states");
_Static_assert(CLUSTER_LEAVEREASON_DOWN == 0 && CLUSTER_LEAVEREASON_KILLED == 1 && CLUSTER_LEAVEREASON_PANIC == 2 &&
	CLUSTER_LEAVEREASON_REMOVED == 3 && CLUSTER_LEAVEREASON_REJECTED == 4 && CLUSTER_LEAVEREASON_INCONSISTENT == 5 &&
	CLUSTER_LEAVEREASON_DEAD == 6 && CLUSTER_LEAVEREASON_NORESPONSE == 7, "reasons");
int main(void) { return cman_finish(0) == 0 && ccs_connect() > 0; }
END
# shellcheck disable=SC2046,SC2086
${CC:-cc} -std=gnu11 $sanitizer -o "$tmp/states" "$tmp/states.c" $(pkg-config --cflags --libs libcman libccs) || { echo "FAILED: states.c"; status=1; }
# shellcheck disable=SC2046,SC2086
${CC:-cc} -std=gnu11 $sanitizer -o "$tmp/user" "$src/tests/cli/fence_user.c" $(pkg-config --cflags --libs libfence) || exit 1
readelf -d .libs/libfence.so | grep -q 'SONAME.*\[libfence\.so\.4\]' || { echo "FAILED: soname"; status=1; }

# An agent that notes what it is told, and fails for the first device.
cat >"$tmp/agents/fence/fence_note" <<END
#!/bin/sh
cat >"$tmp/told"
! grep -q '^ipaddr=dead' "$tmp/told"
END
chmod 755 "$tmp/agents/fence/fence_note"
cat >"$tmp/cluster.conf" <<'END'
<?xml version="1.0"?>
<cluster name="shop" config_version="1">
  <clusternodes>
    <clusternode name="n1" nodeid="1"><fence>
      <method name="a"><device name="first"/></method>
      <method name="b"><device name="second"/></method>
    </fence></clusternode>
    <clusternode name="n2" nodeid="2"/>
  </clusternodes>
  <fencedevices>
    <fencedevice name="first" agent="fence_note" ipaddr="dead" passwd="secret"/>
    <fencedevice name="second" agent="fence_note" ipaddr="good" passwd="secret"/>
  </fencedevices>
</cluster>
END
HAWSER_SBIN_DIR=$PWD HAWSER_CONF=$tmp/cluster.conf HAWSER_LIBEXEC_DIR=$tmp/agents HAWSER_RUN_DIR=$tmp/run LD_LIBRARY_PATH=$PWD/.libs
export HAWSER_SBIN_DIR HAWSER_CONF HAWSER_LIBEXEC_DIR HAWSER_RUN_DIR LD_LIBRARY_PATH
"$tmp/user" fence n1 >"$tmp/out"
grep -q '^result 0, 2 devices$' "$tmp/out" && grep -q '^error 2 method 0 device 0 agent fence_note args .*ipaddr=dead' "$tmp/out" &&
	grep -q '^error 1 method 1 device 0 agent fence_note args .*ipaddr=good' "$tmp/out" || { echo "FAILED: fence_node()"; cat "$tmp/out"; status=1; }
grep -q secret "$tmp/out" && { echo "FAILED: a password is in the log"; status=1; }
for row in 0:0:12 2:2:13 1:-1:14; do # the agent's exit code, the result, each device's error
	printf '#!/bin/sh\ncat >/dev/null\nexit %s\n' "${row%%:*}" >"$tmp/agents/fence/fence_note"
	row=${row#*:}
	"$tmp/user" status n1 >"$tmp/out"
	grep -q "^result ${row%:*}, 2 devices$" "$tmp/out" && grep -q "^error ${row#*:} method 1 " "$tmp/out" ||
		{ echo "FAILED: fence_node_status()"; cat "$tmp/out"; status=1; }
done
for what in fence unfence status; do
	"$tmp/user" "$what" n2 >"$tmp/out"
	grep -q '^result -2, 0 devices$' "$tmp/out" || { echo "FAILED: $what without a device"; cat "$tmp/out"; status=1; }
done
exit $status
