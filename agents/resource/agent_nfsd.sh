# SPDX-License-Identifier: GPL-2.0-or-later
# Makes the kernel's NFS server close the files of the mount on $dir, for the agent "fs". Open files and locks of NFS
# clients outlive their export, and keep the mount busy.
# shellcheck shell=sh disable=SC2154,SC2034

nfsd=/proc/fs/nfsd

# mount_number OPTION PATH: MAJOR:MINOR of a mount.
mount_number()
{
	timeout 5 findmnt -rn -o MAJ:MIN "$1" "$2" | tail -n 1
}

# Sets $exports to "same" if a folder of this file system is still exported, to "other" if only others are, or to nothing.
read_exports()
{
	exports=
	for path in $(exportfs -s | cut -d ' ' -f 1 | sort -u); do
		# exportfs writes a blank as \040.
		[ "$(mount_number --target "$(printf %b "$path")")" != "$number" ] || { exports=same && return; }
		exports=other
	done
}

nfs4_has_files()
{
	grep -qsF "superblock: \"$(printf %02x:%02x "${number%:*}" "${number#*:}"):" $nfsd/clients/*/states
}

# The kernel takes the server's scope from the host name. The agent of an <nfsserver> has recorded another one.
start_threads()
{
	scope=$(sed -n 's/^NFS_SERVER_SCOPE=//p' /run/sysconfig/nfs-server-scope 2>/dev/null)
	if [ -n "$scope" ]; then
		# shellcheck disable=SC2016 # expanded by the inner shell
		unshare --uts sh -c 'hostname "$0" && exec rpc.nfsd "$1"' "$scope" "$threads"
	else
		rpc.nfsd "$threads"
	fi
}

# Sets $nfs_obstacle if files stay open.
release_from_nfsd()
{
	{ read -r threads <$nfsd/threads; } 2>/dev/null && [ "$threads" -gt 0 ] || return 0
	number=$(mount_number --mountpoint "$dir")
	[ -n "$number" ] || return 0
	read_exports
	if [ "$exports" = same ]; then
		# Its clients may be using it through that export, and would lose their locks.
		! nfs4_has_files || nfs_obstacle="its file system is still exported, and NFS clients have files open: see exportfs -s"
		return
	fi
	# Ends the locks of NFSv3, and since Linux 6.9 all state of NFSv4.
	printf '%s\n' "$dir" >$nfsd/unlock_filesystem
	exportfs -f
	nfs4_has_files || return 0
	if [ -n "$exports" ] && ! is_true "$OCF_RESKEY_force_unmount"; then
		nfs_obstacle="NFSv4 clients have files open, and the NFS server has other exports: set force_unmount=\"1\" to restart it"
		return
	fi
	say notice "NFSv4 clients have files open on $dir: the NFS server is restarted"
	rpc.nfsd 0 && start_threads || say warning "the NFS server has not restarted: run rpc.nfsd $threads"
}
