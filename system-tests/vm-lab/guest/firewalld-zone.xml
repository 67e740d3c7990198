<zone>
  <port port="3343" protocol="tcp"/>
  <port port="3343" protocol="udp"/>
</zone>
