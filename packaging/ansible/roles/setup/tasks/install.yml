- name: Copy the package
  ansible.builtin.copy:
    src: "{{ quorate_package }}"
    dest: /var/cache/quorate.{{ quorate_format }}
    mode: "0644"
  diff: false
  register: quorate_copy
  when: quorate_package | length > 0

- name: Install and start it, unless check mode has skipped the copy
  when: not (ansible_check_mode and quorate_copy is changed)
  block:
    - name: Install the Debian package
      ansible.builtin.apt:
        deb: /var/cache/quorate.deb
      # An upgrade hands the service over to the new program, on one node at a time.
      throttle: 1
      when: quorate_package | length > 0 and quorate_format == 'deb'

    - name: Install the RPM
      ansible.builtin.include_tasks: rpm.yml
      when: quorate_format == 'rpm'

    - name: Start the service
      ansible.builtin.systemd:
        name: quorate
        state: started
        enabled: true
