<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<cib validate-with="pacemaker-1.2" epoch="7" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="stonith-enabled" value="false"/>
        <nvpair id="o2" name="no-quorum-policy" value="ignore"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1" type="normal"/>
      <node id="2" uname="n2" type="normal"/>
    </nodes>
    <resources>
      <master id="db">
        <primitive id="postgres" class="ocf" provider="heartbeat" type="pgsqlms">
          <instance_attributes id="p">
            <nvpair id="p1" name="bindir" value="/usr/lib/postgresql/15/bin"/>
            <nvpair id="p2" name="pgdata" value="/var/lib/postgresql/15/main"/>
            <nvpair id="p3" name="start_opts" value="-c config_file=/etc/postgresql/15/main/postgresql.conf"/>
          </instance_attributes>
          <operations><op id="p4" name="monitor" interval="15s" role="Master"/></operations>
        </primitive>
      </master>
      <primitive id="db-ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="a"><nvpair id="a1" name="ip" value="192.0.2.10"/><nvpair id="a2" name="netmask" value="24"/></instance_attributes>
      </primitive>
      <master id="mirror0">
        <primitive id="r0" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="b"><nvpair id="b1" name="drbd_resource" value="r0"/></instance_attributes>
        </primitive>
      </master>
      <master id="mirror1">
        <primitive id="r1" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="c"><nvpair id="c1" name="drbd_resource" value="r1"/></instance_attributes>
        </primitive>
      </master>
      <group id="mail">
        <primitive id="spool" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="d">
            <nvpair id="d1" name="device" value="/dev/drbd0"/>
            <nvpair id="d2" name="directory" value="/var/spool/mail"/>
            <nvpair id="d3" name="fstype" value="ext4"/>
          </instance_attributes>
        </primitive>
        <primitive id="postfix" class="lsb" type="postfix"/>
      </group>
    </resources>
    <constraints>
      <rsc_colocation id="ip-at-primary" rsc="db-ip" with-rsc="db" with-rsc-role="Master" score="INFINITY"/>
      <rsc_order id="ip-up" first="db" first-action="promote" then="db-ip" then-action="start" symmetrical="false"/>
      <rsc_order id="ip-down" first="db" first-action="demote" then="db-ip" then-action="stop" symmetrical="false"/>
      <rsc_location id="mail-on-n2" rsc="mail" node="n2" score="INFINITY"/>
      <rsc_colocation id="mail-on-mirrors" score="INFINITY">
        <resource_set id="s1"><resource_ref id="mail"/></resource_set>
        <resource_set id="s2" role="Master"><resource_ref id="mirror0"/><resource_ref id="mirror1"/></resource_set>
      </rsc_colocation>
      <rsc_order id="mirrors-first">
        <resource_set id="s3" action="promote" sequential="false"><resource_ref id="mirror0"/><resource_ref id="mirror1"/></resource_set>
        <resource_set id="s4" action="start"><resource_ref id="mail"/></resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status/>
</cib>
