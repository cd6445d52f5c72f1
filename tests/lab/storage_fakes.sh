#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for the programs that need a driver which the lab's kernel may lack. A link gives it the name of each.
# What is active is a file in $k/active. While $k/hang exists, a program that has activated something hangs.
k=/var/fake
for last; do :; done

activate()
{
	: >"$k/active/$1"
	[ ! -e $k/hang ] || { : >$k/hung && sleep 1000; }
}

# While $k/ignore exists, the programs report a deactivation that has not happened.
deactivate()
{
	[ -e $k/ignore ] || rm -f "$k/active/$1"
}

active()
{
	find $k/active -name "$1" -printf '%f\n'
}

case ${0##*/}:$* in
grep:*' /proc/misc' | grep:*' /proc/drbd') ;;
grep:*' /proc/mdstat')
	active 'md*' | sed 's/$/ : active raid1\n      1024 blocks/' >$k/mdstat
	for word; do
		shift
		[ "$word" = /proc/mdstat ] || set -- "$@" "$word"
	done
	exec /bin/grep "$@" $k/mdstat
	;;
grep:*) exec /bin/grep "$@" ;;

# LVM's metadata is real.
lvm:*--test*) exec /sbin/lvm "$@" ;;
lvm:'lvchange -ay'*) /sbin/lvm "$@" && activate "${last#*/}" ;;
lvm:'lvchange -an'*) deactivate "${last#*/}" ;;
lvm:*) exec /sbin/lvm "$@" ;;
dmsetup:*lv_name=*) name=${last%\"} && active "${name##*\"}" ;;
dmsetup:*) active 'data*' ;;

drbdadm:*)
	[ -e /etc/storage.conf ] || exit 1
	case $1 in
	role) [ -e "$k/active/$2" ] && echo Primary/Secondary || echo Secondary/Secondary ;;
	dstate) echo UpToDate/UpToDate ;;
	primary) activate "$2" ;;
	secondary) deactivate "$2" ;;
	esac
	;;
drbdsetup:status*) active 'r*' | sed 's/r\(.*\)/& role:Primary\n  volume:0 minor:\1/' ;;
drbdsetup:secondary*) deactivate "r$2" ;;

blkid:*) ;;
mdadm:--assemble*) ln -s "$k/${2##*/}" "$2" && activate "${2##*/}" ;;
mdadm:--detail*) [ -e "$last" ] || exit 4 ;;
mdadm:--stop*) deactivate "${2##*/}" && rm -f "/dev/shm/${2##*/}" ;;

iscsiadm:'-m session') active 'iqn*' | sed 's/.*disk\(.*\)/tcp: [\1] 127.0.0.1:3260,1 & (non-flash)/' ;;
iscsiadm:*' -P 1') echo 'iSCSI Connection State: LOGGED IN' ;;
iscsiadm:*' -u') deactivate "$(active "iqn*disk$4")" ;;
iscsiadm:*' -l') activate "$6" ;;
iscsiadm:'-m node'*) ;;

# The table of exports is real.
exportfs:*-o\ *) /usr/sbin/exportfs "$@" && activate export ;;
exportfs:*-u\ *) [ -e $k/ignore ] || exec /usr/sbin/exportfs "$@" ;;
exportfs:*) exec /usr/sbin/exportfs "$@" ;;

rpc.nfsd:*) echo "$1" >$k/threads && activate nfsd ;;
rpcbind:* | rpc.mountd:*) : >"$k/active/${0##*/}" ;;
nfs-kernel-server:start) echo 8 >$k/threads && activate nfsd ;;
nfs-kernel-server:stop) echo 0 >$k/threads && deactivate nfsd ;;
nfs-kernel-server:status) [ -e $k/active/nfsd ] || exit 3 ;;
rpc.statd:*) cp /bin/sleep $k/rpc.statd && setsid -f $k/rpc.statd 1000 >/dev/null 2>&1 ;;
sm-notify:* | modprobe:*) ;;
pidof:*) [ -e "$k/active/$1" ] ;;
*) echo "${0##*/} $*: not imitated" >&2 && exit 99 ;;
esac
