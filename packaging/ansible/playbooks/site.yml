- name: Set up a Quorate cluster
  hosts: quorate
  become: true
  roles:
    - quorate.cluster.setup
