#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Validator and rgmanager take a resource for the same thing in each spelling: order, duplicates, parameters, changes.
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
export HAWSER_LIBEXEC_DIR=$tmp/libexec
mkdir -p "$tmp/libexec/fence"
cp -r "$src/agents/resource" "$tmp/libexec/resource"
cp -r "$src/agents/resource/setup" "$tmp/libexec/resource-setup"
cp hawser-mounts "$tmp/libexec/"
cp agents/resource/ip "$tmp/libexec/resource/"
install agents/resource/hawser/lvm "$tmp/libexec/resource/hawser/"

# agent FILE PARAMETERS: an action other than the query for metadata leaves its environment in $tmp/env.
agent() {
	cat >"$tmp/libexec/$1" <<END
#!/bin/sh
case \$* in *meta*) ;; *) exec env >"$tmp/env" ;; esac
echo '<resource-agent name="${1##*/}"><parameters>$2</parameters>
<actions><action name="start"/><action name="stop"/><action name="monitor" interval="20s"/></actions></resource-agent>'
END
	chmod +x "$tmp/libexec/$1"
}
agent resource/hawser/Filesystem '<parameter name="device" required="1"/><parameter name="directory"/><parameter name="fstype"/>
<parameter name="options"/>
<parameter name="force_unmount"><longdesc>Or "safe".</longdesc><content type="boolean" default="true"/></parameter>'
agent resource/hawser/IPaddr2 '<parameter name="ip" unique="1"/><parameter name="nic"/>'
agent resource/shop '<parameter name="name" primary="1"/><parameter name="port" required="1"/>'
agent fence/fence_site '<parameter name="ip" required="1" obsoletes="ipaddr"/><parameter name="passwd2"/>
<parameter name="method"><content type="select"><option value="onoff"/><option value="cycle"/></content></parameter>'

# conf RESOURCES...: writes one service for each argument, s1 first.
conf() {
	local n=0 each
	{
		echo '<cluster name="c" config_version="1"><clusternodes><clusternode name="10.0.0.1" nodeid="1">'
		echo '<fence><method name="m"><device name="f"/></method></fence></clusternode></clusternodes>'
		echo "<fencedevices><fencedevice name='f' agent='fence_site' ${device-ipaddr='a'}/></fencedevices><rm>"
		for each; do
			echo "<service name='s$((n += 1))' ${of_service-}>$each</service>"
		done
		echo '</rm></cluster>'
	} >"$HAWSER_CONF"
}

# finds CODE PATTERN RESOURCES...
finds() {
	conf "${@:3}"
	expect "$1" "$2" ./ccs_config_validate -v -f "$HAWSER_CONF"
}

steps() {
	./rg_test noop "$HAWSER_CONF" "$1" service s1 2>&1 | sed -n "/service:s1/d; s/^\[$1\] \([^:]*\):.*/\1/p"
}

# starts kept|changed TYPES RESOURCES: rgmanager starts them in this order, and the validator says whether that is new.
starts() {
	local said=kept
	conf "$3"
	! ./ccs_config_validate -v -f "$HAWSER_CONF" 2>&1 | grep -q 'it started later' || said=changed
	expect 0 "^$1 $2\$" echo "$said" "$(steps start | xargs)"
	expect 0 "^$2\$" echo "$(steps stop | tac | xargs)"
}

ocf='<ocf provider="hawser" type="Filesystem" name="o" device="/dev/vg/a" directory="/srv/o"'
vip='<ocf provider="hawser" type="IPaddr2" name="v" ip="10.0.0.9"/>'
fs='<fs name="f" device="/dev/b" mountpoint="/srv/f"'
ip='<ip address="10.0.0.9/24"/>'
script='<script name="s" file="/bin/true"/>'
lvm='<lvm name="l" vg_name="vg"/>'
unit='<systemd name="u" unit="u"/>'
drbd='<drbd name="d" resource="r"'

starts kept "lvm fs ip script systemd" "$unit$script$ip$fs/>$lvm"
starts kept "fs script ip" "$ip$fs>$script</fs>"
starts kept "lvm ocf" "$ocf/>$lvm"
starts kept "fs bind-mount" "<bind-mount name='b' source='/srv/f/x' mountpoint='/b'/>$fs/>"
starts kept "mysql ip" "<mysql name='m'>$ip</mysql>"
starts changed "ocf ip script" "$ocf/>$script$ip"
starts changed "systemd ocf script" "$unit$ocf/>$script"
starts changed "drbd lvm fs script" "$script$drbd/>$lvm$fs/>"
starts changed "drbd fs ip script" "$drbd>$fs>$script</fs></drbd>$ip"
starts changed "fs ip mysql script" "$fs><mysql name='m'/>$script</fs>$ip"
starts changed "fs ip systemd" "$ip$fs>$unit</fs>"
starts changed "ocf script" "$vip$script"
starts changed "ocf nginx" "<nginx name='n'/>$vip"
levels=$(sed -n 's/.*<child type="\(.*\)" start="\(.*\)" stop="\(.*\)".*/\1:\2:\3/p' "$src/agents/resource/service" | xargs)
has "$src/conf/cluster.rng" "name=\"service\" .*h:children=\"$levels\""

twice='service "s1" has it too'
finds 3 "$twice" "$ocf/>" '<fs name="f" device="/dev/mapper/vg-a" mountpoint="/f"/>'
finds 3 "$twice" "$fs/>" '<clusterfs name="c" device="/dev/b" mountpoint="/c"/>'
finds 3 "$twice" "$ip" "$vip"
finds 3 "$twice" '<lvm name="a" vg_name="vg" lv_name="a"/>' "$lvm"
finds 0 validates "$ocf fstype='gfs2'/>" '<clusterfs name="c" device="/dev/vg/a" mountpoint="/c"/>'
finds 3 'address of a node' "${vip/0.9/0.1}"
finds 3 'name="v" in <ocf>: the one in line 4' "$vip" "${vip/0.9/0.8}"
finds 3 'ip="10.0.0.9" in <ocf>: the one in line 4' "$vip${vip/\"v\"/\"w\"}"

finds 0 'warning: fstpye .* did you mean fstype' "$ocf fstpye='xfs'/>"
finds 0 'warning: force_unmount="maybe" .* write 1 or 0' "$ocf force_unmount='maybe'/>"
finds 0 'note: force_unmount="No" .* as "false"' "$ocf force_unmount='No'/>"
finds 3 'attribute device is missing in <ocf>' '<ocf provider="hawser" type="Filesystem" name="o"/>'
finds 3 'attribute port is missing in <shop>' '<shop name="a"/>'
of_service='replication="sync"' finds 3 'lacks the action position' "$vip"
device='' finds 0 'warning: attribute ipaddr is missing'
device='ip="a" method="off"' finds 0 'write one of onoff, cycle'
device='ip="a" lanplus="1"' finds 0 'warning: lanplus .* no such parameter'
device='ip="a" passwd2="b"' conf "$ocf force_unmount='safe'/>"
expect 1 '^0$' grep -cE 'passwd2|force_unmount' <(./ccs_config_validate -f "$HAWSER_CONF" 2>&1)
sed -i 's/<rm>/<rm disabled="true">/' "$HAWSER_CONF"
expect 0 'warning: disabled="true"' ./ccs_config_validate -f "$HAWSER_CONF"
# A script without metadata might fence when it is asked for them.
printf '#!/bin/sh\n: >%s/env\n' "$tmp" >"$tmp/libexec/fence/fence_site"
finds 0 validates
expect 1 '' test -e "$tmp/env"

conf "$ocf force_unmount='No'/>"
expect 0 '' ./rg_test test "$HAWSER_CONF" status service s1
has "$tmp/env" 'force_unmount=false$' 'INSTANCE=ocf-o$' 'CRM_meta_interval=0$'
conf "$ocf __instance='data'/>"
./ccs_tool put -C - <<<"<service name='s1'>$ocf fstype='xfs'/></service>"
expect 0 '' ./rg_test test "$HAWSER_CONF" start service s1
has "$tmp/env" 'INSTANCE=data$' 'fstype=xfs$'

# What sites with Pacemaker need.
agent resource/hawser/pgsql '<parameter name="rep_mode"/>'
agent resource/hawser/galera ''
sed -i 's|<actions>|&<action name="promote"/>|' "$tmp"/libexec/resource/hawser/{pgsql,galera}
pgsql='<ocf provider="hawser" type="pgsql" name="p"'
finds 0 'warning: <ocf> "g": the agent ocf:hawser:galera would be started and never promoted' "<ocf provider='hawser' type='galera' name='g'/>"
finds 0 'never promoted' "$pgsql rep_mode='sync'/>"
of_service='instances="all"' finds 0 'never promoted' "$pgsql/>"
conf "$pgsql/>"
expect 1 '' grep 'never promoted' <(./ccs_config_validate -f "$HAWSER_CONF" 2>&1)
of_service='instances="all"' finds 0 validates "${vip%/>} nic='lo'/>$ocf options='bind'/>"
of_service='instances="all"' finds 3 'active on one node only' "${vip%/>} nic='eth0'/>"
of_service='instances="1"' conf "$pgsql/>"
sed -i 's|<rm>|<environment><variable name="https_proxy" value="http://p:1"/></environment>&|' "$HAWSER_CONF"
expect 0 '' ./rg_test test "$HAWSER_CONF" start service s1
has "$tmp/env" '^https_proxy=http://p:1$' 'CRM_meta_clone_max=1$'

# restarts COUNT OLD NEW
restarts() {
	conf "$2"
	mv "$HAWSER_CONF" "$tmp/old.conf"
	conf "$3"
	expect 0 "^$1\$" echo "$(./rg_test delta "$tmp/old.conf" "$HAWSER_CONF" 2>&1 | grep -c '^\[stop\]')"
}
restarts 0 "$fs/>$ocf/><mysql name='m'/>" "$fs self_fence='1'/>$ocf force_unmount='0'/><mysql name='m' shutdown_wait='9'/>"
restarts 1 "$ocf/>" "$ocf __instance='o'/>"
restarts 2 "$ocf/>$script" "$ocf fstype='xfs'/>$script"

# Beyond the limit nothing else is checked.
mapfile -t many < <(yes "$ip" | head -n 10000)
conf "${many[@]}"
expect 0 '^1$' grep -c 'cluster.conf:[0-9]' <(./ccs_config_validate -f "$HAWSER_CONF" 2>&1)
exit $failed
