# SPDX-License-Identifier: GPL-2.0-or-later
# Filters Tomcat's server.xml: a <Connector> on a wildcard is repeated for each of ENVIRON["addresses"]. The shutdown port is
# turned off, since two servers cannot share it and the agent stops by a signal.

function flush(    n, list, i)
{
	n = split(ENVIRON["addresses"], list, " ")
	for (i = 1; i <= n; i++)
		printf "<Connector address=\"%s\"%s", list[i], connector
	connector = ""
}

# A record is one tag without its "<", and the text that follows.
BEGIN { RS = "<" }

NR == 1 { printf "%s", $0; next }

/^!--/ { comment = 1 }

comment { comment = !/-->/; next }

connector != "" {
	connector = connector "<" $0
	if (/^\/Connector[ \t\r\n>]/)
		flush()
	next
}

/^Server[ \t\r\n>]/ {
	sub(/[ \t\r\n]port *= *("[^"]*"|'[^']*')/, "")
	sub(/^Server/, "Server port=\"-1\"")
}

/^Connector[ \t\r\n]/ {
	sub(/[ \t\r\n]address *= *["'](0\.0\.0\.0|::)["']/, "")
	# Without an address, an AJP connector listens on the loopback address.
	if (!/[ \t\r\n](address|unixDomainSocketPath) *=/ && !/protocol *= *["'][^"']*[Aa][Jj][Pp]/) {
		connector = substr($0, length("Connector") + 1)
		if (/\/>/)
			flush()
		next
	}
}

{ printf "<%s", $0 }
