#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ccs_tool backup and restore on a node where no daemon runs.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
t=./ccs_tool etc=$tmp/etc saved=$tmp/saved.tar.gz
export HAWSER_CONF=$etc/cluster/cluster.conf HAWSER_KEY_DIR=$etc/cluster/keys HAWSER_RUN_DIR=$tmp/run HAWSER_STATE_DIR=$tmp/state
key=$HAWSER_KEY_DIR/corosync.key
mkdir -p "$etc/cluster" "$etc/default"
cp "$src/tests/golden/ccs-diff/base.conf" "$HAWSER_CONF"
expect 0 'Made the key' ./cman_tool keygen
cp "$key" "$tmp/key"
echo CMAN_JOIN_OPTS=-P >"$etc/default/hawser"

expect 0 '^Saved version 4 in' $t backup "$saved"
expect 0 '^600$' stat -c %a "$saved"
expect 1 'is no regular file' $t backup "$tmp"
expect 1 'cannot be written' $t backup "$tmp/none/saved"

# A new machine gets everything, under the old number.
rm -r "$etc"
expect 1 'Nothing was changed' $t restore "$saved" </dev/null
[ ! -e "$etc" ] || { echo "FAIL: a restore that was declined has written files"; failed=1; }
expect 0 'as version 4\.' $t restore -y "$saved"
cmp "$HAWSER_CONF" "$src/tests/golden/ccs-diff/base.conf" && cmp "$key" "$tmp/key" || failed=1
expect 0 '^700 600 640$' xargs <<<"$(stat -c %a "$HAWSER_KEY_DIR" "$key" "$HAWSER_CONF")"
has "$etc/default/hawser" CMAN_JOIN_OPTS

# Over later files: a higher number, nothing is lost, and maintenance mode stays.
expect 0 '' $t addip -C 10.9.9.9
expect 0 '' $t maintenance -C on
echo other >"$key"
expect 0 'as version 7\.' $t restore -y "$saved"
has "$HAWSER_CONF" 'config_version="7"' 'maintenance="1"'
has "$HAWSER_CONF.old" '10\.9\.9\.9'
has "$key.old" other
grep -q '10\.9\.9\.9' "$HAWSER_CONF" && { echo "FAIL: the later address is still there"; failed=1; }
cmp "$key" "$tmp/key" || failed=1

# A copy from before maintenance mode does not end it along with another change.
sed 's/config_version="4"/config_version="8"/' "$src/tests/golden/ccs-diff/base.conf" >"$tmp/only.conf"
sed 's/post_join_delay="20"/post_join_delay="21"/' "$tmp/only.conf" >"$tmp/stale.conf"
expect 1 'would also end maintenance mode' $t update --dry-run "$tmp/stale.conf"
expect 0 '^Maintenance mode ends' $t update --dry-run --force "$tmp/stale.conf"
expect 0 '^Maintenance mode ends' $t update --dry-run "$tmp/only.conf"

# An archive that tar has made is taken, but only its known parts.
touch "$tmp/stray"
tar -C / -czf "$tmp/plain.tar.gz" "${etc#/}/cluster" "${tmp#/}/stray"
rm -r "$etc" "$tmp/stray"
expect 0 'as version 7\.' $t restore -y "$tmp/plain.tar.gz"
[ ! -e "$tmp/stray" ] || { echo "FAIL: a foreign file was unpacked"; failed=1; }

cp "$HAWSER_CONF" "$tmp/before"
head -c 300 "$saved" >"$tmp/cut.tar.gz"
expect 1 'cannot be unpacked' $t restore -y "$tmp/cut.tar.gz"
tar -C "$tmp" -czf "$tmp/other.tar.gz" key
expect 1 'holds no .*cluster.conf' $t restore -y "$tmp/other.tar.gz"
cmp "$HAWSER_CONF" "$tmp/before" || failed=1
[ -z "$(ls -A "$tmp/run")" ] || { echo "FAIL: unpacked secrets are left in $tmp/run"; failed=1; }
exit $failed
