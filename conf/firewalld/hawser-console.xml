<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Hawser console</short>
  <description>The web console and the metrics of a Hawser cluster.</description>
  <port protocol="tcp" port="3636"/>
</service>
