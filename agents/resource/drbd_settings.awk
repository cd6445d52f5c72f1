# SPDX-License-Identifier: GPL-2.0-or-later
# Prints each setting of a DRBD resource with which a failover can lose an acknowledged write.
# Input: "drbdadm dump all", a line KERNEL, "drbdsetup show RESOURCE". The variable handler is the path of drbd-fence-peer.
# fencing_in is the section that has the setting "fencing" in this version of DRBD.

function need(name, safe, fallback, section,    value) {
	value = (0, name) in set ? set[0, name] : fallback
	if (value !~ "^(" safe ")$") {
		sub(/\|.*/, "", safe)
		print place ": " name " is " value ", so a failover can lose writes: set \"" name " " safe ";\" in " section " {}"
		return
	}
	value = (1, name) in set ? set[1, name] : fallback
	if ((1, "meta-disk") in set && value !~ "^(" safe ")$")
		print "the kernel still has \"" name " " value "\", so a failover can lose writes: run drbdadm adjust " resource
}

BEGIN { kernel = 0; place = "/etc/drbd.d"; resource = ENVIRON["OCF_RESKEY_resource"] }
$0 == "KERNEL" { kernel = 1 }
/^# defined at / { defined = $4 }
/^[a-z]/ {
	gsub(/"/, "")
	applies = $1 == "common" || ($1 == "resource" && $2 "" == resource "")
	if (applies && !kernel && defined != "")
		place = defined
}
applies && /;/ {
	name = $1
	sub(/;$/, "", name)
	sub(/^[ \t]*[^ \t;]+[ \t]*"?/, "")
	sub(/"?;[^;]*$/, "")
	set[kernel, name] = $0 == "" ? "yes" : $0
}

END {
	if (!kernel) {
		print "drbdadm cannot read the settings of " resource ": see drbdadm dump " resource
		exit
	}
	need("protocol", "C", "C", "net")
	need("fencing", "resource-and-stonith", "dont-care", fencing_in)
	if (set[0, "fence-peer"] != handler)
		print place ": Hawser is not the fence-peer handler: set \"fence-peer " handler ";\" in handlers {}"
	need("allow-two-primaries", "no", "no", "net")
	need("on-congestion", "block", "block", "net")
	need("after-sb-0pri", "disconnect|discard-zero-changes", "disconnect", "net")
	need("after-sb-1pri", "disconnect|consensus|discard-secondary", "disconnect", "net")
}
