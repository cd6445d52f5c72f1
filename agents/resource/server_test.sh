# SPDX-License-Identifier: GPL-2.0-or-later
# Runs a server's own test of its configuration, for hawser-preflight. The test binds no port.
# Not executable, so that nobody takes it for an agent.
#
#   sh server_test.sh nginx|apache|haproxy FILE [NAME [SERVER_ROOT]]     NAME: of an <apache>
# shellcheck shell=sh

export LC_ALL=C
kind=$1 config=$2 name=$3 root=$4

# In its own SELinux domain the server may not write to the caller's output.
if [ -e /sys/fs/selinux/enforce ]; then
	printf %s "$(tr -d '\0' </proc/self/attr/current)" >/proc/self/attr/exec
fi

case $kind in
nginx)
	# After the last line, nginx -t would create its logs and bind its ports. The unknown directive ends it before that.
	exec /usr/sbin/nginx -t -q -e stderr -c "$config" -g "include \"$config\"; hawser_end_of_test;"
	;;
apache)
	export APACHE_CONFDIR="${config%/*}"
	for file in "$APACHE_CONFDIR/envvars" /etc/apache2/envvars; do
		# shellcheck source=/dev/null
		[ -r "$file" ] && { . "$file"; break; }
	done
	# Only a start makes the server's own folder.
	export APACHE_RUN_DIR=/run
	[ -x /usr/sbin/httpd ] && server=/usr/sbin/httpd || server=/usr/sbin/apache2
	# The ServerName spares a DNS query.
	set -- -t -C 'ServerName localhost' ${root:+-d "$root"} -f "$config"
	[ -z "$name" ] || set -- -DSTATUS "-D$name" "$@"
	[ -z "$name" ] || [ "$file" = "$APACHE_CONFDIR/envvars" ] || APACHE_ARGUMENTS=
	# shellcheck disable=SC2086 # as apache2ctl does
	exec $server $APACHE_ARGUMENTS "$@"
	;;
haproxy)
	# The package's unit would read other files.
	grep -qsE '^[[:space:]]*(CONFIG|CFGDIR|EXTRAOPTS|OPTIONS)=.*/' /etc/default/haproxy /etc/sysconfig/haproxy && exit 2
	[ -z "$(ls /etc/haproxy/conf.d 2>/dev/null)" ] || exit 2
	exec /usr/sbin/haproxy -c -f "$config"
	;;
esac
exit 2
