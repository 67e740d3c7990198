quorate_hosts: "{{ groups['quorate'] }}"
quorate_package: ""
quorate_node_name: "{{ inventory_hostname_short }}"
quorate_address: "{{ ansible_facts.default_ipv4.address }}"
quorate_configuration: ""
quorate_prune: false
