<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Quorate</short>
  <description>Traffic between the nodes of a Quorate cluster, and from clients with a token.</description>
  <port protocol="tcp" port="3343"/>
  <port protocol="udp" port="3343"/>
</service>
