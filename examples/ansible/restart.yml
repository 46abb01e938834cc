# SPDX-License-Identifier: GPL-2.0 OR MIT
# Reboots the hosts of the inventory group "raft" one at a time, as the runbook "Rolling reboot" does:
#
#   ansible-playbook -i HOSTS restart.yml
#
# It stops at the first failure, so that no reboot costs a group its quorum.
- name: Rolling reboot
  hosts: raft
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    raft_etcd_url: http://127.0.0.1:2379  # with TLS, the address of --listen-metrics-urls
  tasks:
    - name: Check that the newest kernel has the module
      ansible.builtin.shell: modinfo -F version -k "$(ls -v /boot/vmlinuz-* | tail -n 1 | cut -d- -f2-)" raft
      changed_when: false

    - name: List the programs that must come back
      ansible.builtin.command: systemctl list-units --plain --state=active raft-lead@* raft-etcd@*
      register: units
      changed_when: false

    - name: Check that the groups can do without this host
      ansible.builtin.command: raftctl health --cluster
      register: health
      changed_when: false
      failed_when: health.rc != 0 or 'fewer than three voters' in health.stderr

    - name: Reboot
      ansible.builtin.reboot:

    - name: Wait until the nodes have caught up
      ansible.builtin.command: raftctl health --cluster --timeout 5m
      changed_when: false

    - name: Wait for the services
      ansible.builtin.shell: systemctl is-active raft-lead@{{ item }} && raftctl lead {{ item }} --status
      loop: "{{ units.stdout | regex_findall('raft-lead@([\\w.-]+)[.]service') }}"
      register: service
      until: service.rc == 0
      retries: 60
      changed_when: false

    - name: Wait for raft-etcd
      ansible.builtin.uri:
        url: "{{ raft_etcd_url }}/readyz"
        use_proxy: false
      when: "'raft-etcd@' in units.stdout"
      register: etcd
      until: etcd.status == 200
      retries: 60
