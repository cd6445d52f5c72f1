# SPDX-License-Identifier: GPL-2.0-or-later
# Writes a copy of Apache's configuration to ENVIRON["top"], in which each Listen on a wildcard names ENVIRON["addresses"].
# The input is the output of "httpd -t -D DUMP_INCLUDES". Only files that change are copied; the others are included in place.

# "    (146) /etc/apache2/ports.conf": included by line 146 of the last file that is indented less.
/^ +\([0-9*]+\) / {
	depth = index($0, "(")
	path[++files] = substr($0, index($0, ")") + 2)
	latest[depth] = files
	from = latest[depth - 2] SUBSEP (substr($1, 2) + 0)
	included[from] = included[from] " " files
}

function quoted(text)
{
	gsub(/["\\]/, "\\\\&", text)
	return "\"" text "\""
}

# The lines that replace a Listen, or "" if it names an address, or one of ENVIRON["wildcard_ports"].
function listen(line,    word, place, host, port, list, n, i, v6, text)
{
	split(line, word, " ")
	place = word[2]
	gsub(/"/, "", place)
	if (match(place, /\$\{[A-Za-z_0-9]+\}/) && (substr(place, RSTART + 2, RLENGTH - 3) in ENVIRON))
		place = substr(place, 1, RSTART - 1) ENVIRON[substr(place, RSTART + 2, RLENGTH - 3)] substr(place, RSTART + RLENGTH)
	if (place !~ /^(\*:|0\.0\.0\.0:|\[::\]:)?[0-9]+$/)
		return ""
	host = port = place
	sub(/.*:/, "", port)
	if (ENVIRON["wildcard_ports"] ~ " tcp[46]:" port " ")
		return ""
	sub(/:?[0-9]+$/, "", host)
	n = split(ENVIRON["addresses"], list, " ")
	for (i = 1; i <= n; i++) {
		v6 = list[i] ~ /:/
		# A port may be named once for each family.
		if ((list[i], port) in taken && taken[list[i], port] != host || v6 && host == "0.0.0.0")
			continue
		taken[list[i], port] = host
		text = text "Listen " (v6 ? "[" list[i] "]" : list[i]) ":" port " " word[3] "\n"
	}
	return text ? text : "\n"
}

# Returns the path that stands for this file.
function copy(file,    lines, count, at, text, changed, new, parts, n, i, one, differs, name)
{
	while ((n = (getline one < path[file])) > 0)
		lines[++count] = one
	if (n < 0)
		exit 1
	close(path[file])
	for (at = 1; at <= count; at++) {
		new = differs = ""
		if (tolower(lines[at]) ~ /^[ \t]*listen[ \t]/)
			differs = new = listen(lines[at])
		n = split(included[file, at], parts, " ")
		for (i = 1; i <= n; i++) {
			one = copy(parts[i])
			differs = differs || one != path[parts[i]]
			# A graceful restart would end the server if a2dissite has removed the file.
			new = new "<IfFile " quoted(path[parts[i]]) ">\nInclude " quoted(one) "\n</IfFile>\n"
		}
		changed = changed || differs
		text = text (differs ? new : lines[at] "\n")
	}
	if (!changed && file > 1)
		return path[file]
	name = ENVIRON["top"] (file > 1 ? "." file : "")
	printf "%s", (changed ? text : "Include " quoted(path[file]) "\n") > name
	if (close(name))
		exit 1
	return name
}

END {
	if (!files)
		exit 1
	copy(1)
}
