name: Bug report
description: Something does not work as the manual says, or as it does in Consul.
body:
  - type: markdown
    attributes:
      value: This report is public. For a vulnerability, follow SECURITY.md instead.
  - type: textarea
    id: steps
    attributes:
      label: What did you do, and what happened?
      description: Give the commands or requests and their output, without tokens or keys.
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: What did you expect?
      description: If Consul or an earlier proconsul behaves differently, name its version.
    validations:
      required: true
  - type: textarea
    id: installation
    attributes:
      label: Version and installation
      description: >-
        Give the output of `proconsul version`, the operating system, and what runs the agent,
        such as systemd, supervisord or Kubernetes.
    validations:
      required: true
  - type: textarea
    id: debug
    attributes:
      label: Archive of proconsul debug
      description: >-
        Run `proconsul debug` as root on the affected machine, with `CONSUL_HTTP_TOKEN` set if ACLs
        are on, and attach the archive. The command takes 30 seconds, and also works while daemons
        are down. It leaves out tokens and keys, but not names and addresses, so read the archive
        first. Do not attach snapshots, data directories or core dumps.
