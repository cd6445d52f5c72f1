#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# root.sh FOLDER LOWER [SEEN PLACE]...: make a Debian root that is thrown away, in our own mount namespace. LOWER is a disk
# or a folder with Debian; a tmpfs takes what is changed.
set -e
top=$1/top lower=$2
shift 2
mkdir -p "$top"
mount -t tmpfs -o mode=755 hawser-root "$top"
cd "$top"
mkdir upper work root
if [ -f "$lower" ]; then
	mkdir disk
	mount -o loop,ro "$lower" disk
	lower=disk
fi
# xino: all files have one device number, as on a disk.
mount -t overlay -o "xino=on,lowerdir=$lower,upperdir=upper,workdir=work" overlay root
mount -t proc proc root/proc
mount -t tmpfs tmpfs root/run
mount -t sysfs -o ro sysfs root/sys
mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/dev/shm
while [ $# -gt 0 ]; do
	mkdir -p "root$2"
	mount --bind "$1" "root$2"
	shift 2
done
ip link set lo up
# Not chroot: a process in a chroot may make no user namespace, and leaves it when it enters a mount namespace.
cd root
pivot_root . mnt
umount -l /mnt
echo ready
# As process 1 it reaps the daemons that end: the shell does so while it waits.
sleep infinity &
wait
