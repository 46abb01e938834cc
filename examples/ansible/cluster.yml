# SPDX-License-Identifier: GPL-2.0 OR MIT
# Forms a Raft group on the hosts of the inventory group "raft":
#
#   ansible-playbook -i HOSTS cluster.yml -e raft_group=demo
#
# The hosts need raft.ko's packages, and UDP port 7000 open between them. They must reach each other
# by their ansible_host, or else their name. Run it again to add new or reinstalled hosts.
- name: Form a Raft group
  hosts: raft
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    # A default in this section would override the inventory's value.
    group_name: "{{ raft_group | default('demo') }}"
    create_options: "{{ raft_create_options | default('') }}"  # such as --log-size=1G
    members: >-
      {{ groups.raft | map('extract', hostvars) | selectattr('conf.stat.exists')
         | map(attribute='inventory_hostname') | list }}
    contact: "{{ (members + groups.raft) | first }}"
  tasks:
    - name: Look for the group
      ansible.builtin.stat:
        path: /etc/raft/{{ group_name }}.conf
      register: conf

    - name: Require an answer from every host
      ansible.builtin.assert:
        that: groups.raft | difference(ansible_play_hosts) | length == 0
        fail_msg: Run this on all machines. A missing one may have the group, and a second group would begin.
      run_once: true

    # Both commands print the secret token on stdout.
    - name: Create the group, unless a host has it
      ansible.builtin.shell: raftctl create {{ group_name | quote }} {{ create_options }} >/dev/null
      when: not members and inventory_hostname == contact

    - name: Read the token
      ansible.builtin.command: raftctl token {{ group_name | quote }}
      when: inventory_hostname == contact
      register: token
      changed_when: false
      no_log: true

    # On a member, join changes nothing. It also finishes an interrupted join.
    - name: Join the group
      ansible.builtin.command:
        argv: [raftctl, join, "{{ group_name }}", "{{ hostvars[contact].ansible_host | default(contact) }}"]
        stdin: "{{ hostvars[contact].token.stdout }}"
      when: inventory_hostname != contact
      throttle: 1
      register: join
      changed_when: not conf.stat.exists
      failed_when: false
      no_log: true

    - name: Show why a join failed
      ansible.builtin.fail:
        msg: "{{ join.stderr or join.msg }}"
      when: join.rc | default(0) != 0

    - name: Check the group
      ansible.builtin.command: raftctl health {{ group_name | quote }} --cluster --timeout 5m
      changed_when: false
