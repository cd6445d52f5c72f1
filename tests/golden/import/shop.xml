<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<cib validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="cluster-name" value="shop"/>
        <nvpair id="o2" name="no-quorum-policy" value="freeze"/>
        <nvpair id="o3" name="stonith-timeout" value="2min"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3">
        <instance_attributes id="n3a"><nvpair id="n3a1" name="room" value="cellar"/></instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="bmc1" class="stonith" type="fence_ipmilan">
        <instance_attributes id="b">
          <nvpair id="b1" name="ip" value="192.0.2.201"/>
          <nvpair id="b2" name="username" value="admin"/>
          <nvpair id="b3" name="password" value="a&amp;&quot;sesame"/>
          <nvpair id="b4" name="pcmk_host_list" value="n1"/>
          <nvpair id="b5" name="pcmk_delay_base" value="5s"/>
        </instance_attributes>
      </primitive>
      <primitive id="pdu" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="p">
          <nvpair id="p1" name="ip" value="192.0.2.210"/>
          <nvpair id="p2" name="community" value="sesame"/>
          <nvpair id="p3" name="pcmk_host_map" value="n1:1;n2:2;n3:3,4"/>
        </instance_attributes>
      </primitive>
      <template id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="t"><nvpair id="t1" name="cidr_netmask" value="24"/></instance_attributes>
        <operations><op id="t2" name="monitor" interval="10s" timeout="20s"/></operations>
      </template>
      <group id="web" description="The shop's pages">
        <primitive id="web-disk" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="d">
            <nvpair id="d1" name="device" value="/dev/sdb1"/>
            <nvpair id="d2" name="directory" value="/srv/www"/>
            <nvpair id="d3" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op id="d4" name="start" interval="0" timeout="PT2M"/>
            <op id="d5" name="monitor" interval="20s"/>
            <op id="d6" name="monitor" interval="1min" timeout="40s">
              <instance_attributes id="d7"><nvpair id="d8" name="OCF_CHECK_LEVEL" value="20"/></instance_attributes>
            </op>
          </operations>
        </primitive>
        <primitive id="web-ip" template="address">
          <instance_attributes id="w"><nvpair id="w1" name="ip" value="192.0.2.10"/></instance_attributes>
        </primitive>
        <primitive id="nginx" class="systemd" type="nginx">
          <operations><op id="x1" name="monitor" interval="30" timeout="100"/></operations>
        </primitive>
      </group>
      <primitive id="reports" class="lsb" type="reports">
        <meta_attributes id="r"><nvpair id="r1" name="migration-threshold" value="3"/><nvpair id="r2" name="failure-timeout" value="10m"/></meta_attributes>
      </primitive>
      <primitive id="spare-ip" template="address">
        <instance_attributes id="s"><nvpair id="s1" name="ip" value="192.0.2.11"/></instance_attributes>
        <meta_attributes id="s2"><nvpair id="s3" name="target-role" value="Stopped"/></meta_attributes>
      </primitive>
      <clone id="caches">
        <primitive id="cache" class="systemd" type="memcached"/>
      </clone>
      <clone id="pings">
        <primitive id="uplink" class="ocf" provider="pacemaker" type="ping">
          <instance_attributes id="u"><nvpair id="u1" name="host_list" value="192.0.2.1 192.0.2.2"/></instance_attributes>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="web-on-n2" rsc="web" node="n2" score="500"/>
      <rsc_location id="not-in-the-cellar" rsc="web">
        <rule id="c1" score="-INFINITY"><expression id="c2" attribute="room" operation="eq" value="cellar"/></rule>
      </rsc_location>
      <rsc_location id="connected" rsc="web">
        <rule id="c3" score="-INFINITY" boolean-op="or">
          <expression id="c4" attribute="pingd" operation="not_defined"/>
          <expression id="c5" attribute="pingd" operation="lt" value="1"/>
        </rule>
      </rsc_location>
      <rsc_order id="cache-first" first="caches" then="web"/>
      <rsc_colocation id="with-cache" rsc="web" with-rsc="caches" score="INFINITY"/>
      <rsc_colocation id="reports-apart" rsc="reports" with-rsc="web" score="-INFINITY"/>
      <rsc_colocation id="spare-with-web" rsc="spare-ip" with-rsc="web" score="INFINITY"/>
    </constraints>
    <fencing-topology>
      <fencing-level id="l2" target-pattern="n[0-9]" index="2" devices="pdu"/>
      <fencing-level id="l1" target="n1" index="1" devices="bmc1"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="rd"><nvpair id="rd1" name="resource-stickiness" value="100"/></meta_attributes>
    </rsc_defaults>
    <alerts>
      <alert id="mail" path="/var/lib/pacemaker/alert_smtp.sh"><recipient id="m1" value="admin@example.org"/></alert>
    </alerts>
  </configuration>
  <status/>
</cib>
