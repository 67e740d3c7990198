quorate_members: "{{ quorate_answers | selectattr('is_node') | list }}"
# The host that runs the commands for the cluster: a node with a leader, any node, or else the one that creates it.
quorate_delegate: >-
  {{ ((quorate_members | selectattr('leader') | list + quorate_members) | map(attribute='item') | list + ansible_play_batch) | first }}
quorate_format: "{{ 'rpm' if quorate_package.endswith('.rpm') else 'deb' }}"
