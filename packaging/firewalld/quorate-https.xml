<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Quorate HTTPS</short>
  <description>The web console and the HTTP API of a Quorate cluster.</description>
  <port protocol="tcp" port="3346"/>
</service>
