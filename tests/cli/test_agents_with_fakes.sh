#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Resource agents whose programs need what a test machine lacks (systemd, DRBD, an NFS server, Oracle), with programs in
# their place that keep their state in a file and note how they were called.
status=0
agents=$(cd "${srcdir:-.}/agents/resource" && pwd)
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
mkdir -p "$tmp/resource/hawser" "$tmp/bin" "$tmp/run" "$tmp/home/bin" "$tmp/conf"
export tmp

# The agents set their own PATH; here it begins with the fakes.
sed "s|^PATH=|PATH=$tmp/bin:|" "$agents/agent_shell.sh" >"$tmp/resource/agent_shell.sh"
cp "$agents/agent_server.sh" "$agents/agent_nfsd.sh" "$agents/agent_tpm.sh" "$agents/postgres_programs.sh" "$tmp/resource/"
cp "$agents"/hawser/* "$tmp/resource/hawser/"

# fake NAME: a program; its text comes on standard input, after a line that notes the call.
fake()
{
	{ printf '#!/bin/sh\necho "%s $*" >>"%s/calls"\nstate=%s/%s.state\n' "${1##*/}" "$tmp" "$tmp" "${1##*/}"; cat; } >"$tmp/$1"
	chmod +x "$tmp/$1"
}

# expect CODE TEXT COMMAND...: the exit code, and TEXT on standard error ("" for none).
expect()
{
	code=$1 text=$2
	shift 2
	env "$@" >"$tmp/out" 2>"$tmp/err"
	got=$?
	if [ $got -ne "$code" ] || ! grep -qF -- "$text" "$tmp/err"; then
		[ $got -eq "$code" ] && [ -z "$text" ] && return
		echo "FAILED: $*: exit $got (expected $code with \"$text\"), said:"
		cat "$tmp/err"
		status=1
	fi
}

# called TEXT: the calls since the last time, one a line.
called()
{
	printf '%s\n' "$1" | diff - "$tmp/calls" || { echo "FAILED: called otherwise (above)"; status=1; }
	: >"$tmp/calls"
}

for agent in systemd drbd nfsexport oralistener samba smb apache fs mysql named nginx openldap postgres tomcat vm; do
	expect 0 "" "$tmp/resource/hawser/$agent" meta-data
	name=$(xmllint --xpath 'string(/resource-agent/@name)' "$tmp/out")
	[ "$name" = $agent ] || { echo "FAILED: $agent: metadata"; status=1; }
	expect 3 "usage: " OCF_RESKEY_name=x "$tmp/resource/hawser/$agent" explode
done
: >"$tmp/calls"

fake bin/systemctl <<'END'
# With the file "away", every other call falls into a daemon-reexec.
if [ -e "$tmp/away" ] && ! rm "$tmp/back" 2>/dev/null; then
	: >"$tmp/back"
	echo "Failed to connect to bus: Connection refused" >&2
	exit 1
fi
case $1 in
start) [ -e "$tmp/refuse" ] && exit 1; echo active >$state; [ "$2" != nfs-server ] || echo 8 >"$tmp/threads" ;;
stop) rm -f $state ;;
is-active) cat $state 2>/dev/null || { echo inactive; exit 3; } ;;
is-enabled) cat "$tmp/enabled" ;;
show) [ "$2" = --value ] || echo "ActiveState=$(cat $state 2>/dev/null || echo inactive)" ;;
esac
END
echo disabled >"$tmp/enabled"
set -- HAWSER_SYSTEMD_RUN="$tmp/run" OCF_RESKEY_name=m OCF_RESKEY_unit=mail "$tmp/resource/hawser/systemd"
expect 7 "mail.service does not run" "$@" status
expect 0 "" "$@" start
grep -q '^Restart=no' "$tmp/run/mail.service.d/50-hawser.conf" || { echo "FAILED: systemd would restart the unit by itself"; status=1; }
expect 0 "" "$@" monitor
echo failed >"$tmp/systemctl.state"
expect 1 "mail.service is failed" "$@" status
expect 0 "" "$@" stop
expect 0 "" "$@" stop
[ ! -e "$tmp/run/mail.service.d" ] || { echo "FAILED: the unit stays changed after the stop"; status=1; }
: >"$tmp/away"
for action in start monitor monitor stop; do
	expect 0 "" "$@" $action
done
expect 7 "mail.service does not run" "$@" status
rm "$tmp/away"
echo enabled >"$tmp/enabled"
expect 0 "also starts at every boot" "$@" start
: >"$tmp/refuse"
expect 1 "journalctl -u mail.service" "$@" start
rm "$tmp/refuse"
expect 6 "is no unit" OCF_RESKEY_unit=--now "$tmp/resource/hawser/systemd" start
expect 0 "" OCF_RESKEY_unit=--now "$tmp/resource/hawser/systemd" stop
expect 2 '"unit" is missing' "$tmp/resource/hawser/systemd" start
: >"$tmp/calls"

sed "s|/proc/drbd|$tmp/drbd|; s|/sys/block|$tmp/block|" "$agents/hawser/drbd" >"$tmp/resource/hawser/drbd"
fake bin/drbdadm <<'END'
[ ! -e "$tmp/unconfigured" ] || exit 1
[ $1 != secondary ] && [ $1 != primary ] || ! rm "$tmp/open" 2>/dev/null || exit 11
[ ! -e "$tmp/ignore" ] || [ $1 = role ] || [ $1 = dstate ] || exit 0
case $1 in
role) cat $state 2>/dev/null ;;
dstate) cat "$tmp/dstate" 2>/dev/null && [ ! -e "$tmp/dstate-fails" ] ;;
sh-minor) echo 2 ;;
up) echo Secondary >$state ;;
primary) [ -e "$tmp/refuse" ] && exit 1; echo Primary >$state ;;
secondary) [ -e "$tmp/refuse" ] && exit 1; echo Secondary/Unknown >$state ;;
esac
END
set -- OCF_RESKEY_name=d OCF_RESKEY_resource=r0 "$tmp/resource/hawser/drbd"
echo UpToDate/Outdated >"$tmp/dstate"
expect 7 "r0 is not up" "$@" status
expect 0 "" "$@" stop
expect 0 "" "$@" start
expect 0 "" "$@" start
expect 0 "" "$@" status
: >"$tmp/refuse"
expect 1 "still has its device open" OCF_RESKEY_CRM_meta_timeout=0 "$@" stop
rm "$tmp/refuse"
expect 0 "" "$@" stop
expect 7 "r0 is Secondary" "$@" monitor
sed -i '/ role /d; / dstate /d; / sh-minor /d' "$tmp/calls"
called "drbdadm check-resize r0
drbdadm up r0
drbdadm primary r0
drbdadm secondary r0
drbdadm secondary r0"
# drbdadm reports success and changes nothing.
: >"$tmp/ignore"
expect 1 "cannot be made primary" "$@" start
echo Primary >"$tmp/drbdadm.state"
expect 1 "stays primary" OCF_RESKEY_CRM_meta_timeout=0 "$@" stop
rm "$tmp/ignore"
# The device is open during the first demotion.
: >"$tmp/open"
expect 0 "" "$@" stop
expect 7 "r0 is Secondary" "$@" status
# The peer still counts as primary during the first promotion.
: >"$tmp/open"
expect 0 "" "$@" start
expect 0 "" "$@" stop
# A copy without its peer is promoted only if it has been current since it came up.
fake bin/drbdsetup <<'END'
echo "  size:1024 read:8 written:$(cat "$tmp/written") al-writes:1"
END
set -- HAWSER_RESOURCE_RUN="$tmp/run" OCF_RESKEY_CRM_meta_timeout=0 "$@"
# alone WRITTEN: a secondary that has no peer.
alone()
{
	echo Secondary >"$tmp/drbdadm.state"
	echo UpToDate/DUnknown >"$tmp/dstate"
	echo "$1" >"$tmp/written"
}
mkdir -p "$tmp/block/drbd2" "$tmp/block/next"
alone 0
expect 0 "" "$@" stop
expect 1 "may be stale" "$@" start
expect 7 "r0 is Secondary" "$@" status
alone 40
expect 0 "" "$@" start
alone 0
echo UpToDate/UpToDate >"$tmp/dstate"
expect 0 "" "$@" stop
alone 0
expect 0 "" "$@" start
alone 0
mv -T "$tmp/block/next" "$tmp/block/drbd2"
expect 1 "may be stale" "$@" start
echo UpToDate/Outdated >"$tmp/dstate"
# A disk state that cannot be read is no proof that the copy is current.
: >"$tmp/dstate-fails"
expect 1 "drbdadm dstate fails" "$@" start
rm "$tmp/dstate-fails"
: >"$tmp/dstate"
expect 1 "drbdadm dstate fails" "$@" start
expect 7 "r0 is Secondary" "$@" status
echo UpToDate/Outdated >"$tmp/dstate"
expect 0 "" "$@" start
# The configuration is gone, and the kernel (DRBD 8.4) still has the resource.
fake bin/drbdsetup <<'END'
case $* in
status*)
	[ ! -e "$tmp/mute" ] || exit 20
	printf 'r00 role:Primary\n  volume:0 minor:1 disk:UpToDate\n\n'
	printf 'r0 role:%s\n  volume:0 minor:2 disk:UpToDate\n  peer role:Primary\n' "$(cat "$tmp/drbdadm.state")"
	;;
'secondary 2') [ ! -e "$tmp/refuse" ] && echo Secondary >"$tmp/drbdadm.state" ;;
*) exit 20 ;;
esac
END
echo "version: 8.4.11" >"$tmp/drbd"
touch "$tmp/unconfigured" "$tmp/refuse" "$tmp/mute"
expect 1 "role of r0 is unknown" "$@" stop
rm "$tmp/mute"
expect 0 "" "$@" monitor
expect 1 "stays primary" "$@" stop
rm "$tmp/refuse"
expect 0 "" "$@" stop
expect 7 "r0 is Secondary" "$@" monitor
! grep 'secondary 1' "$tmp/calls" || { echo "FAILED: the stop of r0 demotes r00"; status=1; }
: >"$tmp/calls"

# In a replicated service, a standby is in sync only with a current disk and safe settings.
cp "$agents/agent_replica.sh" "$agents"/drbd_* "$tmp/resource/"
fake bin/drbdadm <<'END'
printf 'common {\n fence-peer %s;\n %s\n}\n' "$tmp/drbd-fence-peer" "$common"
printf '# defined at r0.res:3\nresource r0 {\n fencing resource-and-stonith;\n %s\n}\nresource r1 {\n protocol A;\n}\n' "$own"
END
fake bin/drbdsetup <<'END'
case $1 in
show) printf 'resource r0 {\n meta-disk internal;\n fencing %s;\n}\n' "${kernel:-resource-and-stonith}" ;;
status) echo "r0 role:Primary disk:UpToDate ${peer-connection:Connected peer-disk:${first:-UpToDate} peer-disk:UpToDate}" ;;
esac
END
expect 1 "r0 is disconnected" peer= OCF_RESKEY_RGMANAGER_replication=sync "$@" follow
set -- OCF_RESKEY_RGMANAGER_replication=sync OCF_RESKEY_RGMANAGER_standbys=n2 "$@" sync
expect 0 "" "$@"
expect 0 "" common='protocol A;' own='protocol C;' "$@"
expect 1 "r0.res:3: protocol is A" common='protocol A;' "$@"
expect 1 "allow-two-primaries is yes" own='allow-two-primaries;' "$@"
expect 1 "not the fence-peer handler" own='fence-peer /bin/true;' "$@"
expect 1 "run drbdadm adjust r0" kernel=resource-only "$@"
expect 1 "n2 is Inconsistent" first=Inconsistent "$@"
: >"$tmp/calls"

# The kernel's state is a file.
sed -i "s|/proc/drbd|$tmp/drbd|g" "$tmp/resource/drbd_replica.sh"
mv "$tmp/bin/drbdadm" "$tmp/bin/dump"
fake bin/drbdadm <<'END'
case $* in
dump*) dump ;;
get-gi*) printf '%s:0001000000000004:0000000000000004:1:1:0:1:0:0:0\n' ${generation:-7A52C3D1E0F49B86} ;;
primary*) sed -i '1s/Secondary/Primary/' "$tmp/kernel" ;;
esac
END
fake bin/drbdsetup <<'END'
[ $1 = status ] && cat "$tmp/kernel" || echo "$options"
END
# prints [!] PATTERN: of the last command's output.
prints()
{
	if [ "$1" = ! ]; then ! grep -q "$2" "$tmp/out"; else grep -q "$1" "$tmp/out"; fi ||
		{ echo "FAILED: prints $*: $(cat "$tmp/out")"; status=1; }
}
set -- HAWSER_RESOURCE_RUN="$tmp/copy" HAWSER_STATE_DIR="$tmp" OCF_RESKEY_RGMANAGER_replication=sync OCF_RESKEY_resource=r0 \
	OCF_RESKEY_RGMANAGER_service=files OCF_RESKEY_RGMANAGER_nodes=n2 "$tmp/resource/hawser/drbd"
mkdir -p "$tmp/copy/drbd-replica-r0"
# Only an operator promotes a copy whose resynchronisation has lost its source, and nobody promotes a new disk.
echo "r0 role:Secondary disk:Inconsistent connection:Connecting" >"$tmp/kernel"
expect 0 "" generation=0000000000000004 "$@" position && prints "copy: empty"
expect 1 "is Inconsistent" generation=0000000000000004 OCF_RESKEY_RGMANAGER_accept_loss=1 "$@" promote
expect 0 "" "$@" position && prints "restored: yes"
expect 1 "is Inconsistent" "$@" promote
expect 0 "" OCF_RESKEY_RGMANAGER_accept_loss=1 "$@" promote
restart_drbd()
{
	: >"$tmp/kernel"
	expect 1 "is not up" "$@" position
	echo "r0 role:Secondary disk:UpToDate connection:Connected role:Primary" >"$tmp/kernel"
}
# Data stays the same through its generations. A mirror that was made anew on the same disk counts once it follows a primary.
restart_drbd "$@"
expect 0 "" generation=1111111111111110:7A52C3D1E0F49B87 "$@" position && prints ! restored
sed -i s/Connected/Connecting/ "$tmp/kernel"
expect 0 "" generation=2222222222222220:1111111111111110 "$@" position && prints ! restored
restart_drbd "$@"
expect 0 "" generation="2222222222222220 3333333333333330" "$@" position && prints "restored: yes"
expect 0 "" "$@" position && prints "restored: yes"
expect 0 "" "$@" position && prints "restored: yes"
expect 0 "" "$@" follow
expect 0 "" "$@" position && prints ! restored
# DRBD 9 with a diskless tie-breaker.
echo "version: 9.2.14" >"$tmp/drbd"
cat >"$tmp/kernel" <<'END'
r0 node-id:0 role:Secondary suspended:no
  volume:0 minor:0 disk:UpToDate quorum:yes blocked:no
  n2 node-id:1 connection:Connected role:Primary congested:no
    volume:0 replication:Established peer-disk:UpToDate resync-suspended:no
  n3 node-id:2 connection:Connected role:Secondary congested:no
    volume:0 replication:Established peer-disk:Diskless peer-client:yes resync-suspended:no
END
expect 0 "" "$@" promote
sed -i '/connect/!d' "$tmp/calls"
called "drbdadm disconnect --force r0:n2"
expect 0 "" "$@" position && prints "standby: n2" && prints "auto-promote no"
expect 0 "" options="auto-promote no;" "$@" position && prints ! auto-promote
expect 0 "" own="fencing dont-care;" "$@" position && prints "in net {}"
sed -i s/quorum:yes/quorum:no/ "$tmp/kernel"
expect 1 "quorum" OCF_RESKEY_RGMANAGER_role=primary "$@" status
: >"$tmp/calls"
# The handler lets writes go on only at the primary, and only when the cluster has agreed.
sed "s|@agentdir@|$tmp/resource|; s|@sbindir@|$tmp/bin|" "$agents/drbd-fence-peer.in" >"$tmp/drbd-fence-peer"
fake bin/clusvcadm <<'END'
! mkdir $state
END
set -- HAWSER_RESOURCE_RUN="$tmp/run" DRBD_RESOURCE=r0 sh "$tmp/drbd-fence-peer"
expect 1 "has not made this node the primary" "$@"
mkdir "$tmp/run/drbd-replica-r0" && echo files >"$tmp/run/drbd-replica-r0/service"
expect 4 "writes to r0 wait" "$@"
called "clusvcadm --drop-standbys files
clusvcadm --drop-standbys files"

fake bin/exportfs </dev/null
ln -s /bin/true "$tmp/bin/pidof"
set -- HAWSER_SYSTEMD_RUN="$tmp/run" HAWSER_NFSD_THREADS="$tmp/threads" OCF_RESKEY_name=e "$tmp/resource/hawser/nfsexport"
expect 7 "does not run" "$@" status
expect 0 "" "$@" start
expect 0 "" "$@" start
expect 0 "" "$@" status
expect 0 "" "$@" stop
echo 0 >"$tmp/threads"
expect 7 "does not run" "$@" status
expect 0 "" "$@" recover
ln -sf /bin/false "$tmp/bin/pidof"
expect 7 "rpc.mountd" "$@" status
rm "$tmp/bin/pidof"
called "systemctl start nfs-server
systemctl start nfs-server"

fake bin/runuser <<'END'
[ "$1 $2 $3" = "-u oracle --" ] && shift 3 && exec "$@"
END
fake home/bin/lsnrctl <<'END'
[ "$TNS_ADMIN" = "$ORACLE_HOME/network/admin" ] || exit 9
case $1 in
status) [ -e $state ] ;;
start) : >$state ;;
stop) rm $state ;;
esac
END
set -- OCF_RESKEY_name=L OCF_RESKEY_user=oracle OCF_RESKEY_home="$tmp/home"
expect 7 "listener L does not run" "$@" "$tmp/resource/hawser/oralistener" status
expect 0 "" "$@" "$tmp/resource/hawser/oralistener" start
expect 0 "" "$@" "$tmp/resource/hawser/oralistener" status
expect 0 "" "$@" "$tmp/resource/hawser/oralistener" stop
expect 0 "" "$@" "$tmp/resource/hawser/oralistener" stop
expect 0 "" OCF_RESKEY_name=L OCF_RESKEY_user=oracle OCF_RESKEY_home=/gone "$tmp/resource/hawser/oralistener" stop

# What stands between rgmanager and the distribution's agents.
mkdir -p "$tmp/resource-setup"
for f in nfsclient nfsserver oracle sybase; do
	cp "$agents/setup/$f" "$tmp/resource-setup/"
done
: >"$tmp/calls"
# An agent that tells what it was given of the parameters that $want names.
cat >"$tmp/telling" <<'END'
#!/bin/sh
echo "$*" >>"$tmp/calls"
for k in $want; do
	eval "echo \"\$k=\$OCF_RESKEY_$k\"" >>"$tmp/calls"
done
END
chmod +x "$tmp/telling"
run=$tmp/resource-setup
export HA_RSCTMP="$tmp/marks"
expect 0 "" want="fsid options" OCF_RESKEY_directory=/e OCF_RESKEY_options=ro,fsid=7,sync "$run/nfsclient" "$tmp/telling" start
expect 0 "" want=fsid OCF_RESKEY_directory=/e "$run/nfsclient" "$tmp/telling" monitor
expect 0 "" want="" OCF_RESKEY_directory=/e "$run/nfsclient" "$tmp/telling" recover
expect 1 "" want="" OCF_RESKEY_directory=/e OCF_RESKEY_allow_recover=0 "$run/nfsclient" "$tmp/telling" recover
called "start
fsid=7
options=ro,fsid=7,sync
monitor
fsid=$(printf /e | md5sum | cut -c 1-32)
stop
start"
expect 0 "" want="nfs_shared_infodir nfs_ip nfs_server_scope" OCF_RESKEY_path=/srv OCF_RESKEY_RGMANAGER_ip="10.0.0.1 10.0.0.2" \
	"$run/nfsserver" "$tmp/telling" start
called "start
nfs_shared_infodir=/srv/.clumanager/nfs
nfs_ip=10.0.0.1,10.0.0.2
nfs_server_scope=10.0.0.1"
# The listeners come up before the database, and go after it.
set -- want="" OCF_RESKEY_sid=S OCF_RESKEY_listeners="A B" OCF_RESKEY_user=oracle OCF_RESKEY_home="$tmp/home" "$run/oracle" "$tmp/telling"
expect 0 "" "$@" start
expect 0 "" "$@" monitor
expect 0 "" "$@" stop
grep -v -e runuser -e status "$tmp/calls" >"$tmp/some" && mv "$tmp/some" "$tmp/calls"
called "lsnrctl start A
start
monitor
stop
lsnrctl stop A"
echo 'normal sa/s/ecret' >"$tmp/login"
expect 0 "" want="db_user db_passwd start_timeout" OCF_RESKEY_start_timeout=0 OCF_RESKEY_login_file="$tmp/login" "$run/sybase" "$tmp/telling" monitor
called "monitor
db_user=sa
db_passwd=s/ecret
start_timeout="
echo 'sa/secret' >"$tmp/login"
expect 6 'must be "normal USER/PASSWORD"' OCF_RESKEY_login_file="$tmp/login" "$run/sybase" "$tmp/telling" monitor

# A guest's migration: which name and which options virsh gets.
fake bin/timeout <<'END'
shift 3 && exec "$@"
END
fake bin/virsh <<'END'
case $4 in
list) [ -e $state ] || echo "00000000-0000-0000-0000-000000000001 g   " ;;
migrate) [ -e "$tmp/refuse" ] && echo "error: no route" && exit 1; : >$state ;;
esac
END
set -- HAWSER_RESOURCE_RUN="$tmp/run" OCF_RESKEY_name=g OCF_RESKEY_hypervisor=qemu OCF_RESKEY_migration_mapping=n1:h1,n2:h2
: >"$tmp/refuse"
expect 1 "runs on here: error: no route" "$@" OCF_RESKEY_migration_uri=qemu+tls://%s/system "$tmp/resource/hawser/vm" migrate n3
rm "$tmp/refuse"
expect 0 "" "$@" OCF_RESKEY_migrate=pause OCF_RESKEY_migrate_options=--unsafe OCF_RESKEY_migration_uri=tcp:%s \
	"$tmp/resource/hawser/vm" migrate n2
expect 7 "does not run" "$@" "$tmp/resource/hawser/vm" migrate n2
sed -n 's/.*--desturi //p' "$tmp/calls" >"$tmp/some" && mv "$tmp/some" "$tmp/calls"
called "qemu+tls://n3/system --live
qemu+ssh://h2/system --live --migrateuri tcp:h2 --timeout 1 --timeout-suspend --unsafe"

# A guest that is defined on this node: which definition starts.
fake bin/virsh <<'END'
case $4 in
list) [ ! -e $state ] && [ "$7" != --all ] || echo "00000000-0000-0000-0000-000000000001 g   " ;;
start | create) : >$state ;;
esac
END
sed "s|/etc/libvirt/qemu|$tmp/conf|" "$agents/hawser/vm" >"$tmp/resource/hawser/vm"
# boots CODE TEXT CALLS VARIABLE...
boots()
{
	rm -f "$tmp/virsh.state" "$tmp"/run/vm-g.*
	code=$1 text=$2 calls=$3
	shift 3
	expect "$code" "$text" HAWSER_RESOURCE_RUN="$tmp/run" HAWSER_SYSTEMD_RUN=/none OCF_RESKEY_name=g OCF_RESKEY_hypervisor=qemu "$@" \
		"$tmp/resource/hawser/vm" start
	got=$(sed -n '/ list /d; s/^virsh -q -c [^ ]* \([^ ]*\).*/\1/p; /^systemctl/p' "$tmp/calls" | xargs)
	[ "$got" = "$calls" ] || { echo "FAILED: the start with \"$*\" calls \"$got\", not \"$calls\""; status=1; }
	: >"$tmp/calls"
}
boots 0 "" start
echo '<domain><name>g</name><uuid>00000000-0000-0000-0000-000000000001</uuid></domain>' >"$tmp/conf/g.xml"
boots 0 "" "managedsave-remove create"
boots 0 "" "systemctl start --no-block virt-guest-shutdown.target managedsave-remove create" HAWSER_SYSTEMD_RUN="$tmp/run"
boots 5 "/gone.xml does not exist" "" OCF_RESKEY_xmlfile=/gone.xml

# Saved memory is restored at most once, and never over disks that have changed since.
fake bin/virsh <<'END'
case $4 in
list) [ ! -e $state ] || echo "00000000-0000-0000-0000-000000000001 g   " ;;
restore) [ -s "$6" ] && : >$state && [ ! -e "$tmp/refuse" ] ;;
create) : >$state ;;
save) [ ! -e "$tmp/refuse" ] && echo memory >"$8" && rm $state ;;
shutdown) rm $state ;;
save-image-dumpxml) echo "<domain><disk type='file' device='disk'><source file='$tmp/a&amp;b'/></disk>
	<disk type='file' device='disk'><source file='$tmp/calls'/><shareable/></disk></domain>" ;;
esac
END
saved=OCF_RESKEY_snapshot=$tmp/conf
: >"$tmp/virsh.state"
set -- HAWSER_RESOURCE_RUN="$tmp/run" HAWSER_SYSTEMD_RUN=/none OCF_RESKEY_name=g OCF_RESKEY_hypervisor=qemu "$saved" "$tmp/resource/hawser/vm"
expect 0 "" "$@" stop
touch -d '-2 hours' "$tmp/a&b"
touch -d '-1 hour' "$tmp/conf/g.state"
: >"$tmp/calls"
boots 0 "" "save-image-dumpxml restore" "$saved"
boots 0 "" create "$saved"
# The guest has run, and the agent has not learnt it.
expect 0 "" "$@" stop
: >"$tmp/refuse" && : >"$tmp/calls"
boots 1 "cannot be restored" "save-image-dumpxml restore" "$saved"
boots 0 "" create "$saved"
# The guest was started by hand. At the stop, it cannot be saved.
for action in start monitor stop; do
	rm -f "$tmp"/run/vm-g.*
	echo memory >"$tmp/conf/g.state"
	expect 0 "" "$@" $action
	: >"$tmp/calls"
	boots 0 "" create "$saved"
done
rm "$tmp/refuse"
# It was also shut down by hand.
expect 0 "" "$@" stop
touch -d '-1 hour' "$tmp/conf/g.state"
touch "$tmp/a&b" && : >"$tmp/calls"
boots 0 "a&b has changed" "save-image-dumpxml create" "$saved"
rm "$tmp/bin/timeout"

# Java takes its encoding from the locale, so the agent's own LC_ALL must not override a LANG of the site.
fake bin/setpriv <<'END'
shift 6 && exec "$@"
END
fake home/bin/catalina.sh <<'END'
echo "locale ${LC_ALL:-$LANG}"
END
: >"$tmp/conf/server.xml"
echo "CATALINA_HOME=$tmp/home CATALINA_OUT=$tmp/catalina.out LANG=C.UTF-8" >"$tmp/conf/tomcat"
expect 1 "locale C.UTF-8" HAWSER_RESOURCE_RUN="$tmp/run" OCF_RESKEY_name=locale OCF_RESKEY_config_file="$tmp/conf/tomcat" \
	OCF_RESKEY_catalina_base="$tmp" OCF_RESKEY_tomcat_user="$(id -un)" "$tmp/resource/hawser/tomcat" start

# Who may have a volume group. Files hold its tags (TAG on the group, VOLUME:TAG on a volume) and its active volumes.
echo '236 device-mapper' >"$tmp/misc"
sed "s|@sbindir@|$tmp/bin|; s|/proc/misc|$tmp/misc|" "$agents/hawser/lvm.in" >"$tmp/resource/hawser/lvm"
chmod +x "$tmp/resource/hawser/lvm"
fake bin/cman_tool <<'END'
case $1 in
status) printf '"quorate": %s,\n"node_name": "n1.example",\n' "$(grep -s . $state || echo true)" ;;
nodes) printf 'M n1.example \nM n2.example \nX n3.example \n' ;;
esac
END
fake bin/dmsetup <<'END'
for selection; do :; done
grep -x "vg-$(echo "$selection" | sed -n 's/.*lv_name="\(.*\)"/\1/p' | grep . || echo '.*')" "$tmp/active" || echo No devices found
END
fake bin/lvm <<'END'
for target; do :; done
[ "$target" = vg ] && volumes='data other pool' || volumes=${target#vg/}
group=$(grep -v : $state | paste -sd ,)
case $* in
vgs*) echo "  ||wz-$(cat "$tmp/partial" 2>/dev/null || echo -)n-|$group" ;;
lvs*pool_lv*) [ ! -e "$tmp/thin" ] || printf '  data|pool\n  other|pool\n  pool|\n' ;;
lvs*lv_name*) for v in $volumes; do echo "  $v|$group|$(sed -n "s/^$v://p" $state | paste -sd ,)"; done ;;
lvs*) for v in $volumes; do echo "  $group,$(sed -n "s/^$v://p" $state | paste -sd ,)"; done ;;
lvmconfig*) cat "$tmp/volume_list" 2>/dev/null || echo 'volume_list="root"' ;;
lvchange*-ay*)
	[ ! -e "$tmp/partial" ] || { [ -e "$tmp/mirrored" ] && echo "$*" | grep -q 'activationmode degraded'; } || exit 5
	echo "$*" | grep -q -e --test || printf 'vg-%s\n' $volumes $(cat "$tmp/thin" 2>/dev/null) >>"$tmp/active"
	;;
lvchange*-an*) for v in $volumes; do sed -i "/^vg-$v\$/d" "$tmp/active"; done ;;
??change*)
	[ $1 = vgchange ] && level= || level=$volumes:
	while shift && [ $# -gt 1 ]; do
		case $1 in
		--addtag) grep -qx "$level$2" $state || echo "$level$2" >>$state ;;
		--deltag) sed -i "/^$level$2\$/d" $state ;;
		esac
	done
	;;
esac
END
# tags BEFORE AFTER CODE TEXT ACTION [VOLUME]
tags()
{
	printf '%s\n' "$1" | tr , '\n' | grep . >"$tmp/lvm.state"
	expect "$3" "$4" HAWSER_RESOURCE_RUN="$tmp/run" OCF_RESKEY_name="l$6" OCF_RESKEY_vg_name=vg OCF_RESKEY_lv_name="$6" \
		"$tmp/resource/hawser/lvm" "$5"
	[ "$(paste -sd , "$tmp/lvm.state")" = "$2" ] || { echo "FAILED: $5 with the tags $1 leaves $(cat "$tmp/lvm.state")"; status=1; }
}
: >"$tmp/active"
echo false >"$tmp/cman_tool.state"
tags n3.example n3.example 1 "no quorum" start
: >"$tmp/cman_tool.state"
tags n2.example n2.example 1 "belongs to n2.example" start
tags n2 n2 1 "belongs to n2" start
tags n2.example,pacemaker n2.example,pacemaker 0 "" stop
tags n1.example '' 0 "" stop
tags '' '' 7 "not active" monitor
tags backup,n3.example,pacemaker backup,n1.example 0 "taken over from n3.example" start
tags n1.example n1.example 0 "" monitor
tags backup,n1.example,pacemaker backup 0 "" stop
# A mistake fails no stop.
tags n1.example n1.example 6 "no name of LVM" start 'a,b'
tags n1.example n1.example 0 "" stop 'a,b'
export OCF_RESKEY_activation_mode=both
tags n1.example n1.example 6 "neither exclusive nor shared" start
tags n1.example '' 0 "" stop
unset OCF_RESKEY_activation_mode
# Tags go from the level that has them.
tags data:n3.example n1.example 0 "taken over" start
tags n1.example,data:n1.example '' 0 "" stop
tags n3.example,other:n3.example data:n1.example 0 "taken over" start data
tags n1.example,data:n1.example,other:n1.example '' 0 "" stop data
# All volumes of a group are on one node.
tags other:n2.example other:n2.example 1 "belongs to n2.example" start data
# No volume of the resource may be activated at boot.
echo 'volume_list=["root","vg/data"]' >"$tmp/volume_list"
tags '' '' 6 "volume_list in lvm.conf names vg or" start
tags '' '' 6 "volume_list in lvm.conf names vg or" start data
echo 'volume_list=["root","vg/data2"]' >"$tmp/volume_list"
tags '' data:n1.example 0 "" start data
tags data:n1.example '' 0 "" stop data
rm "$tmp/volume_list"
# A thin pool is deactivated with its last volume.
echo pool >"$tmp/thin"
tags '' other:n1.example 0 "" start other
tags other:n1.example other:n1.example,data:n1.example 0 "" start data
tags other:n1.example,data:n1.example other:n1.example 0 "" stop data
tags other:n1.example other:n1.example 0 "" monitor pool
tags other:n1.example '' 0 "" stop other
tags '' '' 7 "not active" monitor
rm "$tmp/thin"
# With a missing disk, only complete data starts. Otherwise the metadata is not written.
echo p >"$tmp/partial"
tags n3.example n3.example 1 "disks of vg are missing" start
: >"$tmp/mirrored"
tags n3.example n1.example 0 "disks of vg are missing" start
tags n1.example '' 0 "" stop
exit $status
