# SPDX-License-Identifier: GPL-2.0-or-later
# Keeps the state of a guest's emulated TPM, for the agent "vm". libvirt keeps it in a folder named after the guest's UUID.
# It erases that folder when a transient guest ends, unless the definition has persistent_state='yes'.
# shellcheck shell=sh disable=SC2154

tpm_states=/var/lib/libvirt/swtpm

# Copies a definition from standard input, with persistent_state on each emulated TPM. Fails if it has none.
with_persistent_tpm()
{
	awk 'BEGIN { RS = "<"; ORS = ""; quoted = "[[:space:]]*=[[:space:]]*[\"\047]" }
		/^!--/ { comment = 1 }
		!comment && /^tpm[[:space:]>]/ { tpm = 1 }
		!comment && /^\/tpm/ { tpm = 0 }
		tpm && !comment && /^backend[[:space:]]/ && $0 ~ "type" quoted "emulator" {
			sub("persistent_state" quoted "[a-z]*[\"\047]", "")
			sub(/^backend/, "& persistent_state=\047yes\047")
			found = 1
		}
		comment { comment = !/-->/ }
		{ print (NR > 1 ? "<" : "") $0 }
		END { exit !found }'
}

# libvirt would give a guest without a UUID a new one at each start, and with it an empty TPM.
uuid_from_name()
{
	printf %s "$guest" | md5sum | sed -E 's/(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/\1-\2-3\3-8\4-\5/'
}

warn_of_local_tpm()
{
	case $(findmnt -n -o FSTYPE -T "$tpm_states" | tail -n 1) in
	ext[234] | xfs | btrfs | zfs | tmpfs | overlay | '')
		# A <bind-mount> or <fs> there may move with the guest.
		mountpoint -q "$tpm_states" || say warning \
			"$guest has its TPM keys in $tpm_states, and a start on another node does not find them: put that folder on shared storage"
		;;
	esac
}

# For a running guest that an earlier release or an operator has started: its definition cannot be changed any more.
back_up_tpm()
{
	[ -n "$uuid" ] && [ -d "$tpm_states/$uuid" ] && [ ! -e "$run.tpm" ] || return 0
	(umask 077 && mkdir -p "$tpm_states/.$id") && cp -au -- "$tpm_states/$uuid" "$tpm_states/.$id/"
}

# The backup stays until the next start, since libvirt may erase the state a moment after the guest has ended.
restore_tpm()
{
	for backup in "$tpm_states/.$id"/*; do
		[ -d "$backup" ] && [ ! -d "$tpm_states/${backup##*/}" ] || continue
		cp -aT -- "$backup" "$tpm_states/.$id/.copy" && mv -T -- "$tpm_states/.$id/.copy" "$tpm_states/${backup##*/}" || return
	done
}
