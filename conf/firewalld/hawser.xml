<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Hawser</short>
  <description>Traffic between the nodes of a Hawser cluster: set-up, membership, locks, GNBD and LVS routers. Allow it on the networks of the cluster only.</description>
  <port protocol="udp" port="5404-5412"/>
  <port protocol="tcp" port="21064-21065"/>
  <port protocol="tcp" port="3637"/>
  <port protocol="tcp" port="14567"/>
  <port protocol="udp" port="539"/>
  <port protocol="udp" port="8847-8848"/>
</service>
