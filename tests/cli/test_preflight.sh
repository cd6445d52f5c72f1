#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# hawser-preflight finds what is missing, and claims nothing about what only a start would bring.
# shellcheck disable=SC1091
OWN_NET=1
. "${srcdir:-.}/tests/cli/expect.sh"

# ask LINE...: the answers in one line. A blank stands for a tab.
ask() {
	printf '%s\n' "$@" | tr ' ' '\t' | PATH=$tmp/bin:$PATH ./hawser-preflight | cut -f "${FIELD:-1}" | tr -d '\n'
}

program() {
	printf '%s\n' "$2" >"$tmp/$1"
	chmod 755 "$tmp/$1"
}

mkdir "$tmp/bin" "$tmp/real"
program good '#!/bin/sh'
program orphan '#!/usr/bin/env no-such-interpreter'
touch "$tmp/plain"
ln -s gone "$tmp/dangling"
expect 0 '^\+ixmmx\+\+$' ask "x $tmp/"{good,orphan,plain,gone,dangling,bin} "x gone sh" "x $tmp/go*"

ln -s real "$tmp/link"
ln -s real/../real/disk/app.conf "$tmp/app.conf"
ln -s loop "$tmp/loop"
expect 0 '^\?\?\?m\?$' ask "f $tmp/"{real/disk/a,app.conf,link/disk,real/disk2,loop} "m $tmp/link/disk/"

program bin/blkid $'#!/bin/sh\necho 1234-abcd; echo >>'"$tmp/runs"
program bin/drbdadm $'#!/bin/sh\necho r0 r10'
expect 0 '^\+m\+m\?\+m$' ask "d "{UUID=1234-abcd,UUID=1234,/dev/null,/dev/gone,tmpfs} "r "{r0,r1}
expect 0 '^1 ' wc -l "$tmp/runs"
expect 0 '^\+m\+m\?m\?$' ask "u "{root,no-such-user} "t "{proc,no-such-type} "g no-such-group" "s "{no-such-unit,a.mount}

echo "	keyfile: $tmp/key" >"$tmp/corosync.conf"
expect 0 '^m\?$' ask "k $tmp/key" "k $tmp/unused"
expect 0 '^(\+[0-9a-f]{8})\1$' ask "c $tmp/good" "c $tmp/./good"
[ "$(ask "c $tmp/good")" != "$(ask "c $tmp/orphan")" ] || failed=1

mkdir -p "$tmp/etc/lvm/backup" "$tmp/dev/disk/by-id"
touch "$tmp/dev/disk/by-id/lvm-pv-uuid-"{B,V}
printf '\tid = "V"\n\tphysical_volumes {\n\tid = "A"\n\tid = "B"\n\tlogical_volumes {\n' >"$tmp/etc/lvm/backup/here"
printf '\tid = "V"\n\tphysical_volumes {\n\tid = "A"\n\tlogical_volumes {\n\tid = "V"\n' >"$tmp/etc/lvm/backup/away"
printf '\tlock_args = "1.0.0:shop"\n\tphysical_volumes {\n\tid = "A"\n' >"$tmp/etc/lvm/backup/shared"
# shellcheck disable=SC2016
expect 0 '^\+m.*vgcfgbackup\?$' unshare -m sh -c 'mount -n --bind "$0/etc" /etc && mount -n --bind "$0/dev" /dev &&
	printf "g\there\ng\taway\ng\tshared\n" | ./hawser-preflight | tr -d "\n"' "$tmp"

ip link add here type veth peer name there && ip addr add 10.0.0.1/24 dev here || exit 77
expect 0 '^dm$' ask "a address="{10.0.0.9,10.0.1.9}
ip link set here up
expect 0 '^c\+m$' ask "a address=10.0.0.9"{," monitor_link=0"," prefer_interface=there"}
expect 0 '^o$' ask "a address=10.0.0.1"

# What is active here. The block device is never opened: it only has the number of a mount.
ip addr add 10.0.0.9/24 dev here
ip addr add 10.0.0.8/32 dev lo
expect 0 '^a\+\+\+$' ask "A address=10.0.0."{9,8,7,1}
FIELD=2 expect 0 'ip address del 10.0.0.9/24 dev here' ask "A address=10.0.0.9"
# A router's addresses are its own, unless the service runs with it.
printf 'floating_address = 10.0.0.7 here\nvirtual v {\nactive = 1\naddress = 10.0.0.9 here:1\nport = 80\n}\n' >"$tmp/lvs.cf"
expect 0 '^RR\+aa$' ask "R with=service:r $tmp/lvs.cf" "A address=10.0.0."{9,7/24,6}" with=service:s" \
	"A address=10.0.0.9 with=service:"{r,s\,service:r}
FIELD=2 expect 0 '^Rservice:r$' ask "R with=service:r,service:x $tmp/lvs.cf" "A address=10.0.0.7 with=service:s"
FIELD=2 expect 0 '^\+R10.0.0.7/24 of service:s\+$' ask "R with=service:r $tmp/lvs.cf" {E,A}" address=10.0.0.7/24 with=service:s" \
	"O service:"{r,other}
expect 0 '^R$' sh -c 'printf "R\twith=r\t/none floating_address%%20=%%2010.0.0.7%%20here;\nA\taddress=10.0.0.7\twith=s\n" |
	./hawser-preflight | head -1'
mkdir -p "$tmp/run/systemd/units"
ln -s 0123 "$tmp/run/systemd/units/invocation:app.service"
# shellcheck disable=SC2016
expect 0 '^a\+$' unshare -m sh -c 'mount -n --bind "$0/run" /run && printf "S\tapp\nS\tother\n" | ./hawser-preflight | cut -f 1 |
	tr -d "\n"' "$tmp"
if mknod "$tmp/mounted" b "$(stat -c %Hd /proc)" "$(stat -c %Ld /proc)" 2>/dev/null && mknod "$tmp/idle" b 240 99; then
	expect 0 '^a\+\?$' ask "D $tmp/"{mounted,idle,plain}
	expect 0 '^aa00000001$' ask "D $tmp/mounted "{/proc/,/srv}
	# shellcheck disable=SC2016
	expect 0 '^a\?$' unshare -m sh -c 'mount -n -t tmpfs none "$0/real" && mknod "$0/small" b $(stat -c "%Hd %Ld" "$0/real") &&
		for mode in rw ro; do
			mount -n -o remount,$mode "$0/real" && printf "D\t%s\t-\twriters\n" "$0/small" | ./hawser-preflight
		done | cut -f 1 | tr -d "\n"' "$tmp"
fi

# A reader is no obstacle to a mount, and a writer is. A folder with a mount on it is not looked at.
exec 7<"$tmp/plain"
expect 0 '^\+\+$' ask "v $tmp" "v $tmp/gone"
: >"$tmp/real/data"
exec 7>>"$tmp/real/data"
flock 7
expect 0 '^uu\+\+$' ask "v $tmp/real/" "v $tmp/link" "v $tmp/bin" "v /"
exec 7>&-

# Only a mount that no service has is in the way.
mkdir -p "$tmp/top/in"
# shellcheck disable=SC2016
expect 0 '^O\+\+$' unshare -m sh -c 'mount -n -t tmpfs none "$0/top/in" && mkdir "$0/top/in/x" &&
	mount -n -t tmpfs none "$0/top/in/x" && for line in "o\t$0/top/" "o\t$0/top\nm\t$0/top/in" "o\t$0/top/in\ttmpfs"; do
		printf "$line\n" | ./hawser-preflight
	done | cut -f 1 | tr -d "\n"' "$tmp"

# A port counts if the configuration names it without a condition, and a process holds it on all addresses.
program bin/ss $'#!/bin/sh\nprintf "LISTEN 0 5 %s *:*\\n" 0.0.0.0:80 "*:443" 10.0.0.1:81'
mkdir "$tmp/sites"
echo 'http { include sites/*; include nginx.conf; }' >"$tmp/nginx.conf"
echo 'server { listen 81; listen 80 udp; } # listen 80;' >"$tmp/sites/a"
printf '<IfModule ssl>\nListen 443\n</IfModule>\n' >"$tmp/httpd.conf"
expect 0 '^\+\+\?$' ask "p nginx - - $tmp/"{nginx.conf,httpd.conf,gone}
echo 'server { listen 10.0.0.9:80 default_server; }' >"$tmp/sites/b"
echo 'Listen 443' >>"$tmp/httpd.conf"
expect 0 '^p00000050p000001bb$' ask "p nginx - - $tmp/nginx.conf" "p apache - - $tmp/gone $tmp/httpd.conf"

rm "$tmp/sites/b"
expect 0 '^p00000051$' ask "p nginx w - $tmp/nginx.conf"

mkdir "$tmp/conf"
printf "port = 5432\ninclude_dir = 'conf'\n" >"$tmp/pg"
echo 'port=80 # was 443' >"$tmp/conf/a.conf"
printf '[mysqld]\n!includedir %s\n[client]\nport = 443\n' "$tmp/conf/" >"$tmp/my"
printf '[server]\nport = 80\n' >"$tmp/conf/a.cnf"
printf 'options { listen-on port 80 { any; }; };\n// x; port 443;\n' >"$tmp/dns"
echo 'smb ports = 80 139' >"$tmp/smb"
printf 'listen 443\n bind :80 ssl\n' >"$tmp/ha"
echo '<Server><Service><!-- <Connector port="443"/> --><Connector port="80"/></Service></Server>' >"$tmp/conf/server.xml"
expect 0 '^(p00000050){7}$' ask "p "{postgres\ -\ -\ "$tmp/pg",mysql\ -\ -\ "$tmp/my",named\ -\ -\ "$tmp/dns"} \
	"p samba - - $tmp/smb" "p haproxy - - $tmp/ha" "p tomcat - - $tmp" "p slapd - ldap://:80/ $tmp"
# Options go first, and a file on a service's disk may set any port.
expect 0 '^\+p000001bb$' ask "p postgres - -p5433 $tmp/pg" "p mysql - --port=443 $tmp/gone"
echo 'port = 80' >>"$tmp/pg"
expect 0 '^\+$' ask "m $tmp/conf" "p postgres - - $tmp/pg"
# A start takes over its own server, but no other.
program bin/ss $'#!/bin/sh\necho \'LISTEN 0 5 *:80 *:* users:(("postgres",pid='$$$',fd=3))\''
expect 0 '^\+p00000050\?p00000050$' ask "p postgres "{a,s}" - $tmp/pg" "p postgres s -p80 $PWD/pg" "p mysql a - $tmp/my"

# ask_with_sysfs LINE...: /etc and /sys are those below $tmp.
ask_with_sysfs() {
	# shellcheck disable=SC2016
	printf '%s\n' "$@" | tr ' ' '\t' | unshare -m sh -c 'mount -n --bind "$0/etc" /etc && mount -n --bind "$0/sys" /sys &&
		./hawser-preflight' "$tmp" | cut -f 1 | tr -d '\n'
}

mkdir -p "$tmp/sys/dev/block/240:99/"{dm,md}
echo LVM-1 >"$tmp/sys/dev/block/240:99/dm/uuid"
echo my--vg-my--lv >"$tmp/sys/dev/block/240:99/dm/name"
printf '/dev/a /a ext4 defaults 0 0\n/dev/b /b ext4 noauto 0 0\n' >"$tmp/etc/fstab"
expect 0 '^b\+$' ask_with_sysfs "F /dev/"{a,b}
expect 0 '^aa\+\+a$' ask_with_sysfs "V lvm:"{my-vg,my-vg/my-lv,my,my-vg/my,"my-vg ambiguous"}
if [ -b "$tmp/idle" ]; then
	echo read-auto >"$tmp/sys/dev/block/240:99/md/array_state"
	expect 0 '^\?a$' ask_with_sysfs "V mdraid:$tmp/idle" "D $tmp/mounted /proc ambiguous"
	echo clean >"$tmp/sys/dev/block/240:99/md/array_state"
	# Outside of the domain, what fstab lists is the node's own.
	printf '%s /own ext4 defaults 0 0\n' "$tmp/"{idle,mounted} >"$tmp/etc/fstab"
	expect 0 '^a\?\+\?$' ask_with_sysfs "V mdraid:$tmp/idle"{," ambiguous"} "V lvm:my-vg ambiguous" "D $tmp/mounted /proc ambiguous"
fi
mkdir -p "$tmp/etc/libvirt/qemu/autostart"
touch "$tmp/etc/libvirt/qemu/autostart/mail.xml"
expect 0 '^b\+$' ask_with_sysfs "G "{mail,web}

# An agent gets its parameters as they are.
program agent $'#!/bin/sh\n[ "$A" = "a b%" ]'
expect 0 '^a\+$' ask "P $tmp/agent A="{a%20b%25,a}

# It ends before its output outgrows what rgmanager keeps of it.
mapfile -t many < <(yes 'f /' | head -n 3000)
expect 0 '^1750$' wc -c < <(ask "${many[@]}")
expect 2 'takes no arguments' ./hawser-preflight word
exit $failed
