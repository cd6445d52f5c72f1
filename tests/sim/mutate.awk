# SPDX-License-Identifier: GPL-2.0-or-later
# awk -f mutate.awk MUTATIONS SOURCE: prints SOURCE with its planted bugs. Fails where a mutation no longer applies.
BEGIN { base = ARGV[2]; sub(/.*\//, "", base); n = 0 }
FILENAME == ARGV[1] {
	if ($1 == "@")
		wanted = $2 == base
	else if (wanted && $1 == "-") {
		from[++n] = substr($0, 3)
		at[n] = FNR
	} else if (wanted && $1 == "+")
		to[n] = substr($0, 3)
	next
}
FNR == 1 {
	header = base ~ /^rg_/ ? "rg_bugs.h" : base ~ /fence/ ? "fenced_bugs.h" : "clu_planted.h"
	printf "#include \"%s\"\n#line 1 \"%s\"\n", header, FILENAME
}
{
	for (i = 1; i <= n; i++)
		if ((k = index($0, from[i])) > 0) {
			$0 = substr($0, 1, k - 1) to[i] substr($0, k + length(from[i]))
			found[i]++
		}
	print
}
END {
	for (i = 1; i <= n; i++)
		if (found[i] != 1) {
			printf "%s:%d: this text occurs %d times in %s, and must occur once; adapt the mutation to the source\n",
				ARGV[1], at[i], found[i], ARGV[2] > "/dev/stderr"
			failed = 1
		}
	exit failed
}
