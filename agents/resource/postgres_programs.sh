# SPDX-License-Identifier: GPL-2.0-or-later
# Where distributions install PostgreSQL. rg_require.c looks in the same folders.
# shellcheck shell=sh disable=SC2034,SC2154

# find_programs VERSION: sets $bin to the folder of the server's programs. Fails if there is none.
find_programs()
{
	for bin in "/usr/lib/postgresql/$1/bin" "/usr/pgsql-$1/bin" /usr/bin; do
		[ -x "$bin/postgres" ] && return
	done
}

# The same for the copy with $config and $data, which may be empty. Also sets $version.
find_copy_programs()
{
	case $config in
	/etc/postgresql/*/*/*) version=${config#/etc/postgresql/} && version=${version%%/*} ;;
	*) { read -r version <"$data/PG_VERSION"; } 2>/dev/null ;;
	esac
	[ "${version#*[!0-9.]}" = "$version" ] || version=
	find_programs "$version"
}

# Describes that copy to hawser-pgreplica. The password stays out of the data folder, and so out of backups.
export_copy()
{
	case $config in
	"$data"/*) passfile=$data.pgpass ;;
	*) passfile=${config%/*}/hawser.pgpass ;;
	esac
	export HAWSER_PG_CONFIG="$config" HAWSER_PG_DATA="$data" HAWSER_PG_BIN="$bin" HAWSER_PG_PASSFILE="$passfile"
}
