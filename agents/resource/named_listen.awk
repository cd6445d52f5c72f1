# SPDX-License-Identifier: GPL-2.0-or-later
# With conf_tokens.awk: copies BIND's configuration ENVIRON["config"] so that the server listens on ENVIRON["addresses"] in
# place of "any". Prints the configured pid file. Unless ENVIRON["alone"] is set, another server has that file, and this one
# gives up what they would share: the pid file, the session key and the default control channel.

function expand(name)
{
	return name ~ /^\// || directory == "" ? name : directory "/" name
}

function addresses(family,    i, text)
{
	for (i = 1; i <= n_addresses; i++)
		if ((address[i] ~ /:/) == (family == "listen-on-v6"))
			text = text address[i] "; "
	return text
}

function statement(text, end,    family)
{
	if (context == "" || context == "/options")
		has[word[1]]++
	if (context == "/options" && word[1] == "directory")
		directory = unquoted(word[2])
	if (context == "/options" && word[1] == "pid-file") {
		print unquoted(word[2])
		return ENVIRON["alone"] ? text : ""
	}
	if (!n_addresses)
		return text
	# The first list of each family gets the addresses, whatever else it names.
	if (context == "/options" && word[1] ~ /^listen-on(-v6)?$/ && end == "{" && has[word[1]] == 1)
		return text " " addresses(word[1])
	if (context ~ /^\/options\/listen-on(-v6)?$/ && words == 1 && unquoted(word[1]) ~ /^(any|0\.0\.0\.0\/0|::\/0)$/) {
		family = substr(context, length("/options/") + 1)
		return addresses(family) "none;"
	}
	return text
}

function more_options(    text)
{
	if (n_addresses && !has["listen-on"])
		text = text "listen-on { " addresses("listen-on") "none; }; "
	if (n_addresses && !has["listen-on-v6"])
		text = text "listen-on-v6 { " addresses("listen-on-v6") "none; }; "
	if (ENVIRON["alone"])
		return text
	return text "pid-file none; " (has["session-keyfile"] ? "" : "session-keyfile " quoted(ENVIRON["id"] ".session.key") "; ")
}

function block_end()
{
	return context == "/options" ? more_options() : ""
}

function file_end()
{
	return (has["options"] ? "" : "options { " more_options() "};\n") (ENVIRON["alone"] || has["controls"] ? "" : "controls { };")
}

BEGIN {
	slashes = 1
	n_addresses = split(ENVIRON["addresses"], address, " ")
	copy(ENVIRON["config"])
}
