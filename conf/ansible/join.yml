# Tasks of cluster.yml that enroll a machine, or bring an enrolled one up to date.

- name: Run the join command
  vars:
    results: "{{ hostvars[groups.servers[0]].tokens.results }}"
    token: "{{ results[0 if 'servers' in group_names else 1].stdout | from_json }}"
  ansible.builtin.command:
    cmd: >-
      {{ proconsul }} enroll join -format=json -server={{ token.Servers | join(',') }}
      -dc={{ token.Datacenter }} -domain={{ token.Domain }} -fingerprint={{ token.Fingerprint }}
      -join-token-file=- {{ proconsul_flags | default('') }}
    stdin: "{{ token.JoinToken }}"
  register: join
  changed_when: join.rc == 0 and (join.stdout | from_json).Changed
  failed_when: false
  no_log: true

# no_log hides the command's messages, although they never contain the token.
- name: Report a failure to join
  ansible.builtin.fail:
    msg: "{{ join.stderr }}"
  when: join.rc != 0 or (join.stdout | from_json).Action == 'manual'
