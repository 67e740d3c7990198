# The package needs only the C library, so rpm serves systems with dnf and with zypper alike.
- name: Identify the copied package
  ansible.builtin.command: rpm --query --queryformat %{SHA256HEADER} --package /var/cache/quorate.rpm
  register: quorate_copied
  changed_when: false
  check_mode: false

- name: Identify the installed package
  ansible.builtin.command: rpm --query --queryformat %{SHA256HEADER} --all quorate
  register: quorate_installed
  changed_when: false
  check_mode: false

- name: Install or upgrade it
  ansible.builtin.command: rpm --upgrade --replacepkgs --replacefiles {{ '--test' if ansible_check_mode else '' }} /var/cache/quorate.rpm
  # An upgrade hands the service over to the new program, on one node at a time.
  throttle: 1
  changed_when: true
  check_mode: false
  when: quorate_copied.stdout != quorate_installed.stdout
