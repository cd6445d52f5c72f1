# SPDX-License-Identifier: GPL-2.0-or-later
# With conf_tokens.awk: copies nginx's configuration ENVIRON["config"] so that each listen on a wildcard names
# ENVIRON["addresses"], unless it is one of ENVIRON["wildcard_ports"]. ENVIRON["pid_file"], if set, replaces the pid file.
# Prints the configured one.

function shell_quoted(text)
{
	gsub(/'/, "'\\\\''", text)
	return "'" text "'"
}

function expand(name,    command, one, list)
{
	if (name !~ /^\//)
		name = folder "/" name
	if (name !~ /[*?[]/)
		return name
	command = "IFS=; pattern=" shell_quoted(name) "; for f in $pattern; do [ ! -f \"$f\" ] || printf '%s\\n' \"$f\"; done"
	while ((command | getline one) > 0)
		list = list one "\n"
	close(command)
	return list
}

function protocol(rest)
{
	return rest ~ / (udp|quic)( |$)/ ? "udp" : "tcp"
}

function is_on_wildcard(v6, port, rest)
{
	return index(ENVIRON["wildcard_ports"], " " protocol(rest) (v6 ? 6 : 4) ":" port " ")
}

# A server block may name an address and port only once.
function listen_once(place, rest,    key)
{
	key = servers SUBSEP place SUBSEP protocol(rest)
	if (key in taken)
		return ""
	taken[key]
	return "listen " place rest "; "
}

# The addresses of the wildcard's family, or all if the service has none of it.
function listen_all(v6, port, rest,    i, text, any)
{
	for (i = 1; i <= n_addresses; i++)
		any = any || (address[i] ~ /:/) == v6
	for (i = 1; i <= n_addresses; i++)
		if (!any || (address[i] ~ /:/) == v6)
			text = text listen_once((address[i] ~ /:/ ? "[" address[i] "]" : address[i]) ":" port, rest)
	return text
}

function statement(text, end,    place, port, rest, i, dual)
{
	if (end == "{" && word[1] == "server") {
		servers++
		listens = 0
	}
	if (context == "" && word[1] == "pid") {
		print unquoted(word[2])
		return ENVIRON["pid_file"] ? "" : text
	}
	if (word[1] != "listen" || context !~ /^\/[a-z]+\/server$/ || !n_addresses)
		return text
	listens = 1
	port = place = unquoted(word[2])
	for (i = 3; i <= words; i++)
		if (word[i] ~ /^ipv6only=/)
			dual = word[i] == "ipv6only=off"
		else
			rest = rest " " word[i]
	if (place !~ /^((\*|0\.0\.0\.0|\[::\])(:[0-9-]+)?|[0-9-]+)$/)
		return listen_once(place, rest) ? text : ""
	sub(/^(\*|0\.0\.0\.0|\[::\]):?/, "", port)
	if (port == "")
		port = 80
	if (is_on_wildcard(place ~ /^\[/, port, rest))
		return text
	text = listen_all(place ~ /^\[/, port, rest)
	return text (dual ? listen_all(0, port, rest) : "")
}

# A web server without a listen has *:80.
function block_end()
{
	return context == "/http/server" && !listens && !is_on_wildcard(0, 80, "") ? listen_all(0, 80, "") : ""
}

function file_end()
{
	return ENVIRON["pid_file"] ? "pid " quoted(ENVIRON["pid_file"]) ";" : ""
}

BEGIN {
	n_addresses = split(ENVIRON["addresses"], address, " ")
	folder = ENVIRON["config"]
	sub(/\/[^\/]*$/, "", folder)
	copy(ENVIRON["config"])
}
