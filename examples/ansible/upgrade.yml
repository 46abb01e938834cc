# SPDX-License-Identifier: GPL-2.0 OR MIT
# Upgrades the hosts of the inventory group "raft" one at a time, and REBOOTS each to load the new module:
#
#   ansible-playbook -i HOSTS upgrade.yml \
#     -e '{"raft_install": "apt-get install -y --only-upgrade /root/deb/*_0.14*.deb"}'
#
# Name the new version in that command, because apt would otherwise prefer older packages in the folder.
# First read the notes for your version, copy the packages to each host, and take a backup.
# It changes no host while one has backups that 0.13 has set up, and fails at the end until you enable them again.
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

    - name: Check that no host has backups which the new version would stop
      ansible.builtin.shell: |
        raftctl --version | grep -qE '^raftctl 0\.([0-9]|1[0-3])([^0-9]|$)' || exit 0
        {
          for timer in /etc/systemd/system/*.wants/raft-backup@*.timer; do
            [ ! -L "$timer" ] || [ -e "/etc/raft/$(basename "${timer##*/raft-backup@}" .timer).backups" ] || echo "$timer"
          done
          find /etc/systemd/system/raft-backup@* -xtype f \( -name '*.conf' -o -name 'raft-backup@*' \) 2>/dev/null
        } | grep . || exit 0
        echo 'Follow the section "Backups that 0.13 has set up" of the release notes.' >&2
        exit 1
      changed_when: false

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

    - name: Check that no backups have stopped
      ansible.builtin.shell: "! raftctl status | grep -A 1 'backups on this machine have stopped'"
      changed_when: false
