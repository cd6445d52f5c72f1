# SPDX-License-Identifier: GPL-2.0-or-later
# Copies a configuration of statements ("WORD... ;") and blocks ("WORD... { ... }"), as nginx and BIND have them. Only files
# that change are copied, next to ENVIRON["top"]; the others are included in place.
#
# The program that uses this file sets `slashes` if // and /* */ are comments, and defines
#   statement(text, end)   what replaces a statement or the head of a block; word[1..words] are its words, end is ";" or "{"
#   block_end()            what is inserted before a "}"
#   expand(name)           the files that an include names, one a line
#   file_end()             what is appended to the first file
# `context` is the list of the open blocks, such as "/http/server".

function unquoted(text)
{
	return text ~ /^["']/ ? substr(text, 2, length(text) - 2) : text
}

function quoted(text)
{
	gsub(/["\\]/, "\\\\&", text)
	return "\"" text "\""
}

# Returns the length of the token at the start of text, and sets `kind`: blank (also a comment), word or the sign itself.
function token(text,    n)
{
	kind = "blank"
	if (in_comment || slashes && text ~ /^\/\*/) {
		n = index(substr(text, in_comment ? 1 : 3), "*/")
		n = n ? n + (in_comment ? 1 : 3) : 0
		in_comment = !n
		return n ? n : length(text)
	}
	if (!in_string && (match(text, /^[ \t\r\n]+/) || match(text, /^#.*/) || slashes && match(text, /^\/\/.*/)))
		return RLENGTH
	kind = "word"
	if (in_string || text ~ /^["']/) {
		n = !in_string
		if (n)
			in_string = substr(text, 1, 1)
		if (!match(substr(text, n + 1), "^([^\\\\" in_string "]|\\\\.)*" in_string))
			return length(text)
		in_string = ""
		return n + RLENGTH
	}
	if (slashes ? match(text, /^[^ \t\r\n;{}"#]+/) : match(text, /^(\$\{|\\.|[^ \t\r\n;{}])(\$\{|\\.|[^ \t\r\n;{])*/))
		return RLENGTH
	kind = substr(text, 1, 1)
	return 1
}

function include(text,    names, n, i, one, new, differs)
{
	n = split(expand(unquoted(word[2])), names, "\n")
	for (i = 1; i <= n; i++) {
		if (names[i] == "")
			continue
		one = copy(names[i])
		differs = differs || one != names[i]
		new = new " include " quoted(one) ";"
	}
	return differs ? new : text
}

# Returns the path that stands for this file.
function copy(path,    lines, count, at, rest, n, piece, pending, changed, new, name, first)
{
	if (++nesting > 30)
		exit 1
	first = nesting == 1
	while ((n = (getline rest < path)) > 0)
		lines[++count] = rest
	close(path)
	# The server reports a missing include better.
	if (n < 0 && first)
		exit 1
	words = 0
	for (at = 1; at <= count; at++)
		for (rest = lines[at] "\n"; rest != ""; rest = substr(rest, n + 1)) {
			n = token(rest)
			piece = substr(rest, 1, n)
			if (kind == "blank" && !words) {
				new = new piece
				continue
			}
			pending = pending piece
			if (kind == "word")
				word[++words] = piece
			if (kind == "word" || kind == "blank")
				continue
			if (!words)
				word[1] = ""
			if (kind == "}") {
				piece = block_end() pending
				sub(/\/[^\/]*$/, "", context)
			} else if (kind == ";" && word[1] == "include" && words == 2) {
				piece = include(pending)
			} else if (kind == ";") {
				piece = statement(pending, ";")
			} else {
				piece = statement(pending, "{")
				gsub(/\//, "", word[1])
				context = context "/" word[1]
			}
			changed = changed || piece != pending
			new = new piece
			pending = ""
			words = 0
		}
	nesting--
	if (!changed && !first)
		return path
	name = ENVIRON["top"] (first ? "" : "." (++copies))
	piece = first ? file_end() : ""
	printf "%s\n", (changed ? new pending : "include " quoted(path) ";") "\n" piece > name
	if (close(name))
		exit 1
	return name
}
