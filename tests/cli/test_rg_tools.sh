#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# The command lines of clustat, clusvcadm and rg_test where there is no cluster: words, options, exit codes.
status=0
tmp=$(mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT
export HAWSER_RUN_DIR="$tmp/run" HAWSER_LIBEXEC_DIR="$tmp/libexec"
mkdir -p "$tmp/agents" "$tmp/log"

# expect CODE TEXT COMMAND...: the exit code, and TEXT on stdout or stderr.
expect() {
	code=$1 text=$2
	shift 2
	"$@" >"$tmp/out" 2>&1
	got=$?
	if [ $got -ne "$code" ] || ! grep -qF -- "$text" "$tmp/out"; then
		echo "FAILED: $*: exit $got (expected $code with \"$text\"), said:"
		cat "$tmp/out"
		status=1
	fi
}

# An agent of one type that notes what it was called with.
agent() {
	cat >"$tmp/agents/$1" <<END
#!/bin/sh
case \$1 in
meta-data)
	cat <<'XML'
<resource-agent name="$1"><parameters><parameter name="name" primary="1"/>
<parameter name="extra" inherit="box%name"/></parameters>
<actions><action name="start" timeout="5"/><action name="stop" timeout="5"/><action name="status" interval="5"/></actions>
<special tag="rgmanager"><child type="thing" start="1" stop="2"/></special></resource-agent>
XML
	;;
*) echo "\$1 \$OCF_RESOURCE_INSTANCE extra=\$OCF_RESKEY_extra" >>"$tmp/log/calls"; [ "\$OCF_RESKEY_name" != bad ] ;;
esac
END
	chmod +x "$tmp/agents/$1"
}
agent box
agent thing
printf '#!/bin/sh\nexit 1\n' >"$tmp/agents/broken"
chmod +x "$tmp/agents/broken"

conf() {
	cat >"$tmp/$1" <<END
<cluster name="a" config_version="1"><clusternodes><clusternode name="n1" nodeid="1"/></clusternodes><rm>
<failoverdomains><failoverdomain name="d" ordered="1"><failoverdomainnode name="n1" priority="3"/></failoverdomain></failoverdomains>
$2</rm></cluster>
END
}
conf one '<box name="b"><other name="x"/><thing name="t"/></box>'
conf two '<box name="b"><thing name="t"/><thing name="u"/></box><box name="c"/>'
conf bad '<box name="b"><thing name="bad"/></box>'

expect 0 "Usage: clustat" ./clustat --help
expect 0 "clustat version" ./clustat -v
expect 2 "Usage: clustat" ./clustat --nonsense
expect 1 "mutually exclusive" ./clustat -i 2 -x
expect 0 "Resource Group Control Commands:" ./clusvcadm --help
expect 1 "Resource Group Control Commands:" ./clusvcadm
expect 1 "Cannot use '-F' with '-n' or '-m'" ./clusvcadm -e web -F -m n1
expect 1 "Migration requires a target cluster member" ./clusvcadm -M web
expect 1 "Could not connect to resource group manager" ./clusvcadm -l
expect 1 "Query operation failed" ./clusvcadm -S
expect 1 "rgmanager: not running on this node" ./clusvcadm -l --dry-run
expect 1 "rgmanager: not running on this node" ./clusvcadm -r web -m n1 --dry-run
expect 1 "Resource Group Control Commands:" ./clusvcadm --dry-run
expect 1 "exclude each other" ./clusvcadm --drain n1 -e web
expect 1 "rgmanager: not running on this node" ./clusvcadm --drain n1
expect 1 "rgmanager: not running on this node" ./clustat --history
expect 1 "rgmanager: not running on this node" ./clustat --history web --json

expect 0 "Usage: rgmanager" rgmanager/rgmanager --help
expect 0 "rgmanager " rgmanager/rgmanager -N -w -d -V
expect 2 "cannot be used" rgmanager/rgmanager -a relative
expect 2 "is not an option" rgmanager/rgmanager words

expect 0 "Usage: rg_test" ./rg_test --help
expect 1 "Usage: rg_test" ./rg_test
expect 255 "Operation requires two arguments" ./rg_test delta "$tmp/one"
expect 0 "Resource Rules for \"thing\"" ./rg_test "$tmp/agents" rules thing
expect 1 "exit code is not 0" ./rg_test "$tmp/agents" rules broken
expect 1 "no resource agent" ./rg_test "$tmp/agents" rules nothing
mkdir "$tmp/mixed" && cp "$tmp/agents/thing"* "$tmp/mixed/"
printf '#!/bin/sh\n: >"%s"\n' "$tmp/log/reset" >"$tmp/mixed/fence_scsi_check_hardreboot"
chmod +x "$tmp/mixed/fence_scsi_check_hardreboot"
./rg_test "$tmp/mixed" rules 2>&1 | grep -q 'Rules for "thing"' || { echo "FAILED: rules lists no agent"; status=1; }
expect 1 "may reset the node" ./rg_test "$tmp/mixed" rules fence_scsi_check_hardreboot
printf '#!/bin/sh\necho "%s"\n' "<resource-agent name='fence_door'><parameters><parameter name='name' primary='1'/>
</parameters></resource-agent>" >"$tmp/mixed/fence_door"
chmod +x "$tmp/mixed/fence_door"
expect 0 'Rules for "fence_door"' ./rg_test "$tmp/mixed" rules fence_door
./rg_test "$tmp/mixed" rules 2>&1 | grep -q 'Rules for "fence_door"' || { echo "FAILED: rules lacks fence_door"; status=1; }
[ ! -e "$tmp/log/reset" ] || { echo "FAILED: rules has run a watchdog check of fence-agents"; status=1; }
expect 0 "extra = \"b\";" ./rg_test "$tmp/agents" test "$tmp/one"
expect 0 "this node has no resource agent \"other\"; the service cannot run on it" ./rg_test "$tmp/agents" test "$tmp/one"
expect 0 "  Node n1 (id 1, priority 3)" ./rg_test "$tmp/agents" test "$tmp/one"
expect 0 "Error parsing" ./rg_test "$tmp/agents" test "$tmp/none"
expect 0 "No resource x of type box found" ./rg_test "$tmp/agents" noop "$tmp/one" start box x
expect 0 "Start of b complete" ./rg_test "$tmp/agents" noop "$tmp/one" start box b
[ ! -e "$tmp/log/calls" ] || { echo "FAILED: noop has run something"; status=1; }
expect 0 "Start of b complete" ./rg_test "$tmp/agents" test "$tmp/one" start box b
expect 0 "Stop of b complete" ./rg_test "$tmp/agents" test "$tmp/one" stop box b
expect 0 "Status of t is good" ./rg_test "$tmp/agents" test "$tmp/one" status thing t
expect 255 "Failed to start b" ./rg_test "$tmp/agents" test "$tmp/bad" start box b
expect 1 "Status check of b failed" ./rg_test "$tmp/agents" test "$tmp/bad" status box b
expect 0 "[start] thing:u" ./rg_test "$tmp/agents" delta "$tmp/one" "$tmp/two"
expect 0 "[init] [stop] box:c" ./rg_test "$tmp/agents" delta "$tmp/one" "$tmp/two"
expect 0 "[kill] [stop] box:c" ./rg_test "$tmp/agents" delta "$tmp/two" "$tmp/one"
cat >"$tmp/wanted" <<'END'
start box:b extra=
start thing:t extra=b
stop thing:t extra=b
stop box:b extra=
status thing:t extra=b
END
head -5 "$tmp/log/calls" | diff "$tmp/wanted" - || { echo "FAILED: the agents were called otherwise"; status=1; }

# A plain OCF agent, which lists both "status" and "monitor", needs OCF_ROOT and knows its defaults.
mkdir -p "$tmp/agents/site"
cat >"$tmp/agents/site/Thing" <<'END'
#!/bin/sh
[ "$OCF_ROOT" = /usr/lib/ocf ] || exit 1
case $1 in
meta-data)
	cat <<'XML'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Thing"><parameters><parameter name="addr" unique="1" required="1"><content type="string" default=""/></parameter>
<parameter name="nic"><content type="string" default="eth7"/></parameter></parameters>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="status" interval="10s"/>
<action name="monitor" depth="0" interval="10s"/><action name="monitor" depth="30"/></actions></resource-agent>
XML
	;;
*) exec >>"$0.calls"
	echo "$1 $OCF_RESOURCE_PROVIDER:$OCF_RESOURCE_TYPE $OCF_RESOURCE_INSTANCE $OCF_CHECK_LEVEL $OCF_RESKEY_CRM_meta_timeout"
	env | grep -E '^OCF_RESKEY_(name|type|provider|addr|nic)=' | sort ;;
esac
END
chmod +x "$tmp/agents/site/Thing"
conf ocf '<resources><ocf name="t/1" provider="site" type="Thing" addr="x"/></resources><box name="b"><ocf ref="t/1"/></box>'
expect 0 "Start of b complete" ./rg_test "$tmp/agents" test "$tmp/ocf" start box b
expect 0 "Status of t/1 is good" ./rg_test "$tmp/agents" test "$tmp/ocf" status ocf t/1
diff "$tmp/agents/site/Thing.calls" - <<'END' || { echo "FAILED: the OCF agent was called otherwise"; status=1; }
start site:Thing ocf-t-1 0 20000
OCF_RESKEY_addr=x
monitor site:Thing ocf-t-1 0 300000
OCF_RESKEY_addr=x
END
expect 0 "monitor" ./rg_test "$tmp/agents" rules ocf:site:Thing

# Types of the catalogue: the schema names their agent, and their defaults.
src=$(cd "${srcdir:-.}" && pwd)
export HAWSER_DATA_DIR="$src/conf"
mkdir -p "$tmp/agents/hawser" "$tmp/libexec/resource/hawser"
cp -r "$src/agents/resource/setup" "$tmp/libexec/resource-setup"
cp "$src/agents/resource/agent_shell.sh" "$tmp/libexec/resource/"
cat >"$tmp/agents/hawser/fs" <<'END'
#!/bin/sh
case $1 in
meta-data)
	echo '<resource-agent name="fs"><parameters/><actions><action name="start"/><action name="stop"/>'
	echo '<action name="monitor" depth="0" interval="20s"/></actions></resource-agent>'
	;;
*) echo "$1 $OCF_RESOURCE_INSTANCE $OCF_RESKEY_mountpoint $OCF_RESKEY_fstype $OCF_RESKEY_force_unmount" >>"$0.calls" ;;
esac
END
chmod +x "$tmp/agents/hawser/fs"
conf mounts '<box name="b"><netfs name="n" host="h" export="/e" mountpoint="/n" fstype="nfs4" force_unmount="1"/>
<clusterfs name="c" device="/dev/y" mountpoint="/c"/></box>'
expect 0 "Start of n complete" ./rg_test "$tmp/agents" test "$tmp/mounts" start netfs n
expect 0 "Stop of c complete" ./rg_test "$tmp/agents" test "$tmp/mounts" stop clusterfs c
diff "$tmp/agents/hawser/fs.calls" - <<'END' || { echo "FAILED: the agent fs was called otherwise"; status=1; }
start netfs-n /n nfs4 1
stop clusterfs-c /c gfs2 0
END
# Also with an agent of the site's own: two resources may name one disk.
sed 's/<parameters>/&<parameter name="device" unique="1"\/>/; s/name="box"/name="fs"/' "$tmp/agents/box" >"$tmp/agents/fs.sh"
chmod +x "$tmp/agents/fs.sh"
conf disks '<box name="b"><fs name="x" device="/d"/></box><box name="c"><fs name="y" device="/d"/></box>'
expect 0 'name = "y";' ./rg_test "$tmp/agents" test "$tmp/disks"
# Such an agent has its own attributes.
echo '<cluster name="c" config_version="1"><clusternodes><clusternode name="n1" nodeid="1"/></clusternodes>
<rm><service name="a"><fs name="x" device="/d" colour="red" force_fsck="weekly"/></service></rm></cluster>' >"$tmp/site"
expect 3 "unknown attribute colour" ./ccs_config_validate "$tmp/site"
mv "$tmp/agents/fs.sh" "$tmp/libexec/resource/"
expect 0 "validates" ./ccs_config_validate "$tmp/site"
rm "$tmp/libexec/resource/fs.sh"
# The manual names each type with its agent.
sed -n 's/.*<element name="\([^"]*\)".* h:agent="\([^"]*\)".*/\1 \2/p' "$src/conf/cluster.rng" | while read -r type agent; do
	grep -q "^.\(It\|Ss\).* $type\( \|\$\)" "$src/man/hawser-resource-agents.7" &&
		{ grep -q "$agent" "$src/man/hawser-resource-agents.7" || [ "${agent##*:}" = "$type" ]; } &&
		(cd "$src" && grep -qF "\`$type\`" doc/resource-types.md) || echo "$type ($agent)"
done >"$tmp/out"
[ ! -s "$tmp/out" ] || { echo "FAILED: hawser-resource-agents(7) or resource-types.md lacks:"; cat "$tmp/out"; status=1; }
# Each program that the schema names is there.
grep -o 'h:setup="[^"]*"' "$src/conf/cluster.rng" | cut -d'"' -f2 | while read -r name; do
	[ -x "$src/agents/resource/setup/$name" ] || echo "agents/resource/setup/$name"
done >"$tmp/out"
[ ! -s "$tmp/out" ] || { echo "FAILED: missing, though conf/cluster.rng names them:"; cat "$tmp/out"; status=1; }
conf ocf '<box name="b"><ocf name="x" type="NoSuch"/></box>'
expect 0 "this node has no resource agent \"ocf:heartbeat:NoSuch\" (package resource-agents)" ./rg_test "$tmp/agents" test "$tmp/ocf"
# A file from before there were node ids, with the fence agents of that time.
cat >"$tmp/old" <<'END'
<cluster name="c" config_version="1"><clusternodes><clusternode name="n1"/></clusternodes>
<fencedevices><fencedevice name="x" agent="fence_xvm"/><fencedevice name="m" agent="fence_manual"/></fencedevices>
<rm><failoverdomains><failoverdomain name="d"><failoverdomainnode name="n1"/><failoverdomainnode name="n9"/>
</failoverdomain></failoverdomains></rm></cluster>
END
expect 0 '"n1" has no nodeid in its <clusternode>: "ccs_tool addnodeids"' ./rg_test "$tmp/agents" test "$tmp/old"
expect 0 '"n9" is no cluster node' ./rg_test "$tmp/agents" test "$tmp/old"
expect 3 'fence_ack_manual NODE' ./ccs_config_validate "$tmp/old"
[ -e /usr/sbin/fence_xvm ] || expect 3 'install the package fence-virt' ./ccs_config_validate "$tmp/old"
expect 1 'reason goes with -d or -Z only' ./clusvcadm -e web --reason why
expect 1 'of 200 bytes at most' ./clusvcadm -d web --reason "$(printf '%0201d' 0)"

# Rules ask rg_has(), in rg_cluster.c. Besides it only rg_proto.c compares protocol versions.
if grep -rl --include='*.c' group_version "${srcdir:-.}/rgmanager" | grep -Ev '/rg_(proto|cluster)\.c$'; then
	echo "FAILED: these files read the group's protocol version"
	status=1
fi
exit $status
