- name: Set up a Quorate cluster
  hosts: quorate
  roles:
    - role: quorate.cluster.setup
      # A machine on which root logs in may have no sudo.
      become: "{{ ansible_facts.effective_user_id != 0 }}"
