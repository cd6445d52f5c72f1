#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# embed.sh FILE...: prints the C source of console_files (console_front.h).
set -eu
echo '#include "console_front.h"'
n=0
for file; do
	n=$((n + 1))
	bytes=$(od -An -v -tu1 "$file")
	echo "static const unsigned char file${n}[] = {"
	echo "$bytes" | sed 's/[0-9][0-9]*/&,/g'
	echo '0 };'
	echo "static const unsigned char gzip${n}[] = {"
	gzip -9n <"$file" | od -An -v -tu1 | sed 's/[0-9][0-9]*/&,/g'
	echo '};'
done
echo 'const struct console_file console_files[] = {'
n=0
for file; do
	n=$((n + 1))
	echo "{ \"${file##*/}\", file$n, sizeof(file$n) - 1, gzip$n, sizeof(gzip$n) },"
done
echo '{ 0 } };'
