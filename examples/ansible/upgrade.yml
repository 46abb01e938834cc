# SPDX-License-Identifier: GPL-2.0 OR MIT
# Upgrades the hosts of the inventory group "raft" one at a time, and REBOOTS each to load the new module:
#
#   ansible-playbook -i HOSTS upgrade.yml \
#     -e '{"raft_install": "apt-get install -y --only-upgrade /root/deb/*_0.14*.deb"}'
#
# Name the new version in that command, because apt would otherwise prefer older packages in the folder.
# First read the notes for your version, copy the packages to each host, and take a backup.
# If it stops, run it again once all hosts are up: it reboots no host that is done. If apt was interrupted,
# first run dpkg --configure -a there. The playbook needs restart.yml beside it, and takes its variables too.
#
#   raft_install     a shell command that installs the new version, and does no harm if it is repeated
- name: Check before the upgrade
  hosts: raft
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that every host works, and that the groups can do without it
      ansible.builtin.shell: >-
        raftctl health --timeout {{ raft_timeout | default('5m') }}
        {{ '--cluster && sh -c ' ~ raft_own_check | quote if raft_own_check is defined else '--programs --may-stop' }}
      register: gate
      changed_when: false
      failed_when: gate.rc != 0 or 'fewer than three voters' in gate.stderr

- name: Upgrade the hosts
  ansible.builtin.import_playbook: restart.yml
  vars:
    raft_upgrading: true  # so that a raft_install in the inventory does not change a plain restart.yml

- name: Check the result
  hosts: raft
  become: true
  gather_facts: false
  tasks:
    - name: Check that all hosts have loaded the same module as their raftctl
      ansible.builtin.shell: raftctl --version | grep -F "raftctl $(cat /sys/module/raft/version),"
      register: result
      changed_when: false

    - name: Show the version
      ansible.builtin.assert:
        that: result.stdout == hostvars[ansible_play_hosts[0]].result.stdout
        success_msg: "{{ result.stdout }}"
        fail_msg: "{{ result.stdout }} differs from the first host's version"
