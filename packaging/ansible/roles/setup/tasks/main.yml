- name: Check the variables
  ansible.builtin.assert:
    that:
      - quorate_cluster_name is defined
      - inventory_hostname in quorate_hosts
    fail_msg: Set quorate_cluster_name, and list this host in quorate_hosts.
    quiet: true

- name: Install Quorate
  ansible.builtin.import_tasks: install.yml

- name: Form the cluster
  ansible.builtin.import_tasks: form.yml

- name: Apply the configuration
  quorate.cluster.apply:
    content: "{{ lookup('ansible.builtin.file', quorate_configuration, rstrip=false) }}"
    prune: "{{ quorate_prune }}"
  delegate_to: "{{ quorate_delegate }}"
  run_once: true
  # With `serial`, the file may name the nodes of later batches.
  when: quorate_configuration | length > 0 and ansible_play_hosts[-1] in ansible_play_batch
