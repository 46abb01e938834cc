# SPDX-License-Identifier: GPL-2.0 OR MIT
# Gives the group on the hosts of the inventory group "raft" a new key, without an interruption:
#
#   ansible-playbook -i HOSTS rotate-key.yml -e raft_group=demo
#
# If it stops, run it again, but never twice at once. The hosts must be exactly the group's members.
# To go on without node 3, which is down, add: --limit '!node3' -e raft_absent=3
# Once that node is back, run the playbook again.
- name: Rotate the key
  hosts: raft
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    ansible_ssh_pipelining: true  # or else Ansible writes each task, with its keys, to a file
    group_name: "{{ raft_group | default('demo') | quote }}"
    key_file: /etc/raft/{{ group_name }}.key
    nodes: "{{ ansible_play_hosts_all | map('extract', hostvars) | list }}"
    absent: "{{ raft_absent | default('') | string | regex_findall('[0-9]+') }}"
    expected_ids: "{{ (nodes | map(attribute='node.stdout') | list + absent) | sort }}"
    # All working nodes accept the key with which one of them sends, wherever an earlier run stopped.
    old_key: "{{ (nodes | selectattr('members.rc', 'eq', 0) | first).ring.stdout_lines[0] }}"
    list_members: raftctl health {{ group_name }} >&2 && raftctl member list {{ group_name }} | cut -f1
    write_keys: >-
      umask 077; cat >{{ key_file }}.tmp && sync {{ key_file }}.tmp &&
      mv {{ key_file }}.tmp {{ key_file }} && sync /etc/raft
  tasks:
    - name: Check that the node runs, and has the usual key file to itself
      ansible.builtin.shell: |
        set -e
        group={{ group_name }}
        raftctl checkconf $group --strict >&2
        for conf in /etc/raft/*.conf; do
          keys=$(sed -nE 's/^\s*Keys\s*=\s*([^#[:space:]]+).*/\1/Ip' "$conf")
          case $conf:$keys in
          /etc/raft/$group.conf:{{ key_file }} | /etc/raft/$group.conf:/etc/raft/%g.key) ;;
          /etc/raft/$group.conf:*) echo "$conf must have Keys = {{ key_file }}" >&2; exit 1 ;;
          *)
            keys=$(echo "$keys" | sed "s/%g/$(basename "$conf" .conf)/g")
            [ ! "$keys" -ef {{ key_file }} ] || { echo "$conf uses the same key file" >&2; exit 1; } ;;
          esac
        done
        raftctl show $group node
      register: node
      changed_when: false

    # A node that has missed a rotation fails the health check, and knows no current list.
    - name: Check that the hosts are exactly the members
      ansible.builtin.shell: "{{ list_members }}"
      register: members
      changed_when: false
      failed_when: members.rc == 0 and members.stdout_lines | sort != expected_ids

    - name: Require a working group
      ansible.builtin.assert:
        that: nodes | selectattr('members.rc', 'eq', 0) | list | length > 0
        fail_msg: "{{ members.stderr }}"
        quiet: true

    - name: Read the keys
      ansible.builtin.command: grep -Eo '^\s*[A-Za-z0-9+/=]+' {{ key_file }}
      register: ring
      changed_when: false
      no_log: true

    - name: Make the new key
      ansible.builtin.command: raftctl genkey
      run_once: true
      register: new_key
      changed_when: false
      no_log: true

    # An interrupted run can leave the nodes sending with different keys.
    - name: Agree on the old key
      ansible.builtin.shell:
        cmd: "{{ write_keys }}"
        stdin: "{{ ([old_key] + ring.stdout_lines) | map('trim') | unique(case_sensitive=true) | join('\n') }}"
      no_log: true

    # sync refuses to drop a key until it has heard the members send with another.
    - &sync
      name: Load the key file
      ansible.builtin.command: raftctl sync {{ group_name }}
      register: sync
      until: sync.rc == 0

    - name: Accept the new key
      ansible.builtin.shell:
        cmd: "{{ write_keys }}"
        stdin: "{{ old_key }}\n{{ new_key.stdout }}"
      no_log: true
    - *sync

    - name: Send with the new key
      ansible.builtin.shell:
        cmd: "{{ write_keys }}"
        stdin: "{{ new_key.stdout }}\n{{ old_key }}"
      no_log: true
    - *sync

    - name: Drop the old key
      ansible.builtin.shell:
        cmd: "{{ write_keys }}"
        stdin: "{{ new_key.stdout }}"
      no_log: true
    - *sync

    # Until now, anyone with the old key could have added a member.
    - name: Check that every node works, and that no member was added
      ansible.builtin.shell: "{{ list_members }}"
      register: after
      changed_when: false
      failed_when: after.stdout_lines | sort != expected_ids
