- name: Ask all hosts whether they are nodes
  quorate.cluster.node_info:
  loop: "{{ quorate_hosts }}"
  delegate_to: "{{ item }}"
  # With run_once, an unreachable host would end the play without a message.
  when: inventory_hostname == ansible_play_batch[0]
  ignore_unreachable: true
  failed_when: false
  register: quorate_survey

- name: Share the answers
  ansible.builtin.set_fact:
    quorate_answers: "{{ quorate_survey.results | selectattr('is_node', 'defined') | list }}"
  run_once: true

- name: Refuse to create a second cluster
  ansible.builtin.assert:
    that: quorate_members | length > 0 or quorate_answers | length == quorate_hosts | length
    fail_msg: >-
      The cluster may exist already on a host that has not answered:
      {{ quorate_hosts | difference(quorate_answers | map(attribute='item')) | join(', ') }}.
    quiet: true
  run_once: true

- name: Refuse nodes of another cluster
  ansible.builtin.assert:
    that:
      - quorate_members | map(attribute='cluster_instance') | unique | length <= 1
      - quorate_members | map(attribute='cluster_name') | map('lower') | reject('eq', quorate_cluster_name | lower) | list == []
    fail_msg: Not all nodes belong to one cluster named {{ quorate_cluster_name }}; run `quorate node status` on each.
    quiet: true
  run_once: true

- name: Read the join code
  quorate.cluster.node_info:
    with_join_code: true
  register: quorate_node
  no_log: true

- name: Create the cluster
  quorate.cluster.node:
    new_cluster: "{{ quorate_cluster_name }}"
    name: "{{ quorate_node_name }}"
    address: "{{ quorate_address }}"
  any_errors_fatal: true
  when: not quorate_node.is_node and inventory_hostname == quorate_delegate

# In a delegated task, ansible_host would be that of the delegate.
- name: Note the address of the node
  ansible.builtin.set_fact:
    quorate_own_address: "{{ quorate_address }}"
  when: not quorate_node.is_node

- name: Add the node
  quorate.cluster.node:
    join_code: "{{ quorate_node.join_code }}"
    name: "{{ quorate_node_name }}"
    address: "{{ quorate_own_address }}"
  delegate_to: "{{ quorate_delegate }}"
  throttle: 1
  when: not quorate_node.is_node and inventory_hostname != quorate_delegate
