#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# No tool drops a word of its command line. Each row is refused before anything is done, so no daemon is needed.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
cp "$src/conf/cluster.conf.sample" "$HAWSER_CONF"
f=$HAWSER_CONF
many='"b" is one argument too many'
twice='is given twice'
both='exclude each other'
foreign='does not go with'
declare -A tested

while IFS='|' read -r code pattern line; do
	read -r -a words <<<"$line"
	tested[${words[0]}]=1
	expect "$code" "$pattern" "./${words[0]}" "${words[@]:1}" </dev/null
done <<X
1|$many|clusvcadm -Z a b
1|a node is named with -m|clusvcadm -r a b
1|$many|clusvcadm --drain a b
1|$many|clusvcadm -S b
1|-d $twice, with "a" and "b"|clusvcadm -d a -d b
1|--drain $twice|clusvcadm --drain a --drain b
1|$twice|clusvcadm -r a -m n1 -m n2
1|$both|clusvcadm -r a -m n1 -n n2
1|-e and -d $both|clusvcadm -d a -e b
1|$both|clusvcadm -l -d a
1|$both|clusvcadm --why a -d a
1|-m n1 $foreign|clusvcadm -l -m n1
2|$many|clustat b
2|$many|clustat --history a b
2|$many|clustat --history -s a b
2|$twice|clustat -s a -s b
2|$both|clustat --history --resources
2|$both|clustat -x --json
2|$both|clustat --problems --survival
2|$foreign|clustat --problems -s a
2|$many|clustat --survival b
2|$foreign|clustat --test-alerts -s a
2|$foreign|clustat -Q -m b
1|unknown option b|cman_tool status b
1|-n b $foreign leave|cman_tool leave -n b
1|$foreign keygen|cman_tool keygen -k $tmp/key
1|$foreign expected|cman_tool expected -e 1 -v 2
1|$twice|cman_tool join -n a -n b
1|only appropriate with join|cman_tool leave --print-conf
1|warning: -a has no effect with status|cman_tool status -a
1|$many|ccs_tool delnode -C n1 b
1|$many|ccs_tool delfence -C a b
1|$many|ccs_tool delservice -C a b
1|$many|ccs_tool maintenance on b
1|$twice|ccs_tool addservice -C -i 10.0.0.1 -i 10.0.0.2 a
1|$twice|ccs_tool addnode -C -n 9 -f a -f b n9
1|takes no attributes|ccs_tool remove -C service:a b=c
1|$many|cman_tool report a b
1|$many|ccs_tool lsnode b
1|$many|ccs_tool lsservice b
1|$twice|ccs_tool lsfence -c a -c b
1|$many|ccs_tool effective b
1|$many|ccs_tool history 1 b
1|$many|ccs_tool rollback 1 b
1|$many|ccs_tool diff $f $f b
1|$many|ccs_tool create a b
1|$many|ccs_tool addnodeids b
1|$many|ccs_tool upgrade a b
1|$many|ccs_tool edit b
1|$many|ccs_tool backup $tmp/a b
1|$many|ccs_tool restore $tmp/a b
1|$both|ccs_tool update --wait --dry-run $f
1|Too many|ccs_tool update $f b
1|Usage|ccs_tool query a b
1|Usage|ccs_tool query -x a
1|Usage|ccs_tool upgrade -x
1|not compatible|gnbd_export --properties a --json
255|not understood|ccs_config_validate $f b
255|$twice|ccs_config_validate -t a -t b
1|Usage|ccs_config_dump b
1|Usage|ccs_test get 0 a b
1|$many|fence_tool ls b
1|$many|fence_tool plan a b
1|--method 2 $foreign plan|fence_tool plan a --method 2
1|$many|fence_node a b
1|$both|fence_node -S -U a
1|$twice|fence_node -m 1 -m 2 a
1|$many|fence_check b
1|$twice|fence_ack_manual -n a -n b
1|Usage|fence_ack_manual a b
1|$many|dlm_tool leave a b
1|$many|dlm_tool status b
1|is no logical volume|dlm_tool grow a +1G
1|is not mounted here|dlm_tool grow no/such +1G
1|$many|dlm_tool fence_ack a b
1|$many|dlm_tool ls a -- b
1|$twice|mkqdisk -c $tmp/a -c $tmp/b -l a
1|$both|mkqdisk -L -c $tmp/a -l a
1|'b' is not expected|mkqdisk -f a b
1|$twice|gnbd_export -e a -d $tmp/a -d $tmp/b
1|nothing is done with|gnbd_export -l b
1|$twice|gnbd_import -s a -t a -t b
1|nothing is done with|gnbd_import -l b
1|too many words|gnbd_monitor 1 2 a b
2|--name $twice|lvsadm show --name a --name b
2|takes one server|lvsadm drain a b
2|takes one file|lvs_convert a b
2|$twice|lvs_convert --name a --name b $f
2|no arguments|fos -t b
2|$twice|fos -t -c a -c b
2|$twice|send_arp -i a -i b
2|no arguments|lvsd b
2|see|pulse b
2|takes only|nanny b
1|Usage|clufindhostname -n a b
2|$many|hawser apply a b
2|$many|hawser init a b
2|$twice|hawser add web --name a --name b
2|Usage|hawser-console b
2|nothing else is expected|qdiskd b
2|nothing else is expected|cmannotifyd b
1|one argument too many|rg_test $tmp $src rules
X

# The built script reads the installed libraries, so this copy reads those of the source.
sed "s|@agentdir@|$src/agents/resource|" "$src/agents/resource/hawser-postgres.in" >"$tmp/hawser-postgres"
expect 2 'takes one' sh "$tmp/hawser-postgres" --cluster 15/a --cluster 15/b primary n2
expect 2 'full path' sh "$tmp/hawser-postgres" --pgdata data primary n2
expect 2 'not both' sh "$tmp/hawser-postgres" --pgdata /data --cluster 15/a primary n2
expect 2 'primary only' sh "$tmp/hawser-postgres" --empty-unlogged standby n2
tested["hawser-postgres"]=1

cmp "$src/conf/cluster.conf.sample" "$f" || { echo "FAIL: a refused command has changed the file"; failed=1; }
# A new tool needs a row. Every word of clulog is its message; cman_notify is a script that daemons run.
for tool in $(sed -n '/^complete -F/,$p' "$src/conf/completion/hawser" | tr -d '\134'); do
	case $tool in complete | -F | _hawser | clulog | cman_notify | gnbd_serv) continue ;; esac
	[ -n "${tested[$tool]:-}" ] || { echo "FAIL: no row for $tool"; failed=1; }
done
exit $failed
