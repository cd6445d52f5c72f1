# SPDX-License-Identifier: GPL-2.0-or-later
# Where distributions install PostgreSQL. rg_require.c looks in the same folders.
# shellcheck shell=sh disable=SC2034

# find_programs VERSION: sets $bin to the folder of the server's programs. Fails if there is none.
find_programs()
{
	for bin in "/usr/lib/postgresql/$1/bin" "/usr/pgsql-$1/bin" /usr/bin; do
		[ -x "$bin/postgres" ] && return
	done
}
