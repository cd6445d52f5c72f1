#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# hawser without a cluster: its command line, help and completion, and the inventory of a machine with RHEL's paths.
# shellcheck disable=SC1091,SC2317
OWN_NET=1
. "${srcdir:-.}/tests/cli/expect.sh"
. "$src/conf/completion/hawser"
PATH=$PWD:$PATH

expect 2 'no command "wbe"' hawser add wbe
expect 2 'no option --adress' hawser add web --adress 192.0.2.1
expect 2 '^hawser: there is no option --passwd;' hawser add fencing --passwd=open
expect 2 'takes ADDRESS' hawser add web --address --yes
expect 2 'given twice' hawser add web --name a --name b
expect 2 'one argument too many' hawser apply a b
expect 2 'NAME is missing' hawser init
expect 2 'from 1 to 65535' hawser join --port 65536
expect 1 'in no cluster' hawser status
expect 1 'nothing to take over' hawser takeover
expect 2 'takes only' hawser takeover --offer --back
expect 2 'go with --offer' hawser takeover --back --port 1
expect 1 'cannot be read' hawser apply "$tmp/none"
printf '<cluster>\n<rm>\n</cluster>\n' >"$tmp/broken"
expect 1 'broken:[0-9]' hawser apply "$tmp/broken"
expect 1 'loopback address' hawser join --node localhost
touch "$HAWSER_CONF"
expect 1 'has a cluster.conf' hawser init shop

expect 0 'pcs node standby +clusvcadm --drain' hawser help pcs standby
expect 0 'address ADDRESS' hawser help add web
# Each verb and option that the list of tasks names is in that tool's own help.
while read -r tool word _; do
	[[ ! -x $tool || $word != [-[:lower:]]* ]] || expect 0 "[ |]$word\b" "$tool" --help
done < <(hawser help | cut -c 43-)

offered() {
	COMP_WORDS=(hawser "$@") COMP_CWORD=$#
	_hawser
	echo "${COMPREPLY[*]}"
}
expect 0 '^add apply$' offered a
expect 0 '^balancer$' offered add b
expect 0 '^--servers --scheduler$' offered add balancer --s
expect 0 "^$tmp/broken$" offered apply "$tmp/br"

mkdir -p "$tmp/"{sbin,etc/httpd/conf,units/system,lib/pgsql/data/base/1}
touch "$tmp/"{sbin/{httpd,smbd},etc/httpd/conf/httpd.conf,units/system/{httpd,smb}.service,lib/pgsql/data/postgresql.conf}
on_rhel() {
	# shellcheck disable=SC2016
	echo "{\"name\": \"inventory\", \"arguments\": {\"kind\": \"$1\"}}" | unshare -m sh -ec 'exec 3<./hawser-tasks
		for pair in sbin:/usr/sbin units:/usr/lib/systemd lib:/var/lib etc:/etc; do
			mount -n --bind "$0/${pair%:*}" "${pair#*:}"
		done; /proc/self/fd/3 --ask' "$tmp"
}
expect 0 '"unit":"httpd","config":"/etc/httpd/conf/httpd.conf".*"unit":"smb"' on_rhel servers
expect 0 '"data":"/var/lib/pgsql/data","content":"new"' on_rhel databases
exit $failed
