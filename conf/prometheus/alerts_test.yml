# promtool test rules alerts_test.yml
# Each case names a time at which its alert is quiet, then one at which it fires.

rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: no leader, but not for an election or one lost agent
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_has_leader{dc="a", instance="s1"}', values: 1 0 1 1 0 0}
      - {series: 'consul_proconsul_has_leader{dc="a", instance="c1"}', values: 0x5}
      - {series: 'consul_proconsul_has_leader{dc="b", instance="s4"}', values: 1x5}
    alert_rule_test:
      - {alertname: ProconsulNoLeader, eval_time: 1m}
      - alertname: ProconsulNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, dc: a}
            exp_annotations:
              summary: a has no leader, so writes fail
              description: Run proconsul status on a server. It names the servers that are missing, and why.

  - name: all servers are silent, while a client answers
    interval: 1m
    input_series:
      - {series: 'up{dc="a", instance="c1", job="proconsul"}', values: 1x9}
      - {series: 'consul_server_isLeader{dc="a", instance="s1"}', values: 0x3 stale}
    alert_rule_test:
      - {alertname: ProconsulNoServer, eval_time: 3m}
      - alertname: ProconsulNoServer
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, dc: a}
            exp_annotations:
              summary: No server of a gives its metrics
              description: Read the error on Prometheus' page of targets. Check its token and certificate, then the servers.

  - name: a server stays unhealthy while the lead moves
    interval: 1m
    input_series:
      - {series: 'consul_autopilot_healthy{dc="a", instance="s1"}', values: 0x2 stale}
      - {series: 'consul_autopilot_healthy{dc="a", instance="s2"}', values: _ _ _ 0x5}
    alert_rule_test:
      - {alertname: ProconsulServerUnhealthy, eval_time: 4m}
      - alertname: ProconsulServerUnhealthy
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a}
            exp_annotations:
              summary: A server of a is away or lags
              description: Run proconsul status to see which. Restart no other server until it is back.

  - name: an agent is down, and other jobs do not count
    interval: 1m
    input_series:
      - {series: 'up{dc="a", instance="c1", job="proconsul"}', values: 0x5}
      - {series: 'up{dc="a", instance="c1", job="node"}', values: 0x5}
    alert_rule_test:
      - {alertname: ProconsulAgentDown, eval_time: 4m}
      - alertname: ProconsulAgentDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1, job: proconsul}
            exp_annotations:
              summary: Prometheus cannot scrape c1
              description: Run proconsul status there. If the machine is gone for good, remove it from targets.json.

  - name: an agent is cut off only while there is a leader
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_has_leader{dc="a", instance="c1"}', values: 0x9}
      - {series: 'consul_server_isLeader{dc="a", instance="s1"}', values: 0x4 1x4}
      - {series: 'consul_server_isLeader{dc="b", instance="s4"}', values: 1x9}
    alert_rule_test:
      - {alertname: ProconsulAgentCutOff, eval_time: 4m}
      - alertname: ProconsulAgentCutOff
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1}
            exp_annotations:
              summary: c1 does not reach the leader
              description: Run proconsul status there. Check that it can reach the servers' ports 8300 and 8301.

  - name: a daemon is down
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_daemon_up{dc="a", instance="c1", daemon="dnsd"}', values: 1x4 0x5}
    alert_rule_test:
      - {alertname: ProconsulDaemonFails, eval_time: 5m}
      - alertname: ProconsulDaemonFails
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1, daemon: dnsd}
            exp_annotations:
              summary: dnsd on c1 is down, or keeps restarting
              description: Read its log there. See 'A daemon fails' in proconsul help troubleshooting.

  - name: crashes count, and planned restarts do not
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_daemon_restarts{dc="a", instance="c1", daemon="dnsd"}', values: 0+2x10}
      - {series: 'consul_proconsul_daemon_recent_crashes{dc="a", instance="c1", daemon="dnsd"}', values: 0x10}
      - {series: 'consul_proconsul_daemon_recent_crashes{dc="a", instance="c1", daemon="raftd"}', values: 1x2 2x2 3x4}
    alert_rule_test:
      - {alertname: ProconsulDaemonFails, eval_time: 5m}
      - alertname: ProconsulDaemonFails
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1, daemon: raftd}
            exp_annotations:
              summary: raftd on c1 is down, or keeps restarting
              description: Read its log there. See 'A daemon fails' in proconsul help troubleshooting.

  - name: a refused reload is one alert for all daemons
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_daemon_reload_refused{dc="a", instance="c1", daemon="dnsd"}', values: 1x15}
      - {series: 'consul_proconsul_daemon_reload_refused{dc="a", instance="c1", daemon="raftd"}', values: 1x15}
    alert_rule_test:
      - {alertname: ProconsulReloadRefused, eval_time: 14m}
      - alertname: ProconsulReloadRefused
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1}
            exp_annotations:
              summary: c1 has refused its configuration, and may not start again
              description: Run proconsul status there for the error. Fix the file, and reload.

  - name: registrations that stay refused, but not one that was mended
    interval: 1m
    input_series:
      - {series: 'consul_acl_blocked_service_registration{dc="a", instance="c1"}', values: 1+1x20}
      - {series: 'consul_acl_blocked_check_registration{dc="a", instance="c1"}', values: 1+1x20}
      - {series: 'consul_acl_blocked_node_registration{dc="a", instance="c2"}', values: 1 2 3x18}
      - {series: 'consul_proconsul_sync_failures_total{dc="a", instance="c3"}', values: 1+1x20}
    alert_rule_test:
      - {alertname: ProconsulRegistrationRefused, eval_time: 12m}
      - alertname: ProconsulRegistrationRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: c1}
            exp_annotations:
              summary: The catalog refuses a registration of c1
              description: The agent's log names it. Most often its token lacks service:write or node:write.
          - exp_labels: {severity: warning, dc: a, instance: c3}
            exp_annotations:
              summary: The catalog refuses a registration of c3
              description: The agent's log names it. Most often its token lacks service:write or node:write.

  - name: certificates that expire together are one alert
    interval: 1m
    input_series:
      - {series: 'consul_agent_tls_cert_expiry{dc="a", instance="s1"}', values: 2592600-60x20}
      - {series: 'consul_agent_tls_cert_expiry{dc="a", instance="s2"}', values: 2592600-60x20}
    alert_rule_test:
      - {alertname: ProconsulCertificateExpires, eval_time: 10m}
      - alertname: ProconsulCertificateExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a}
            exp_annotations:
              summary: An agent's certificate in a expires within 30 days
              description: Renew as in docs/reference/tls.md, with the certificate of Prometheus. The dashboard shows which agents.

  - name: both authorities expire
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_tls_ca_days_left{dc="a", instance="s1"}', values: 90x9 89x10}
      - {series: 'consul_mesh_active_root_ca_expiry{dc="a", instance="s1"}', values: 7776600-60x20}
    alert_rule_test:
      - {alertname: ProconsulAuthorityExpires, eval_time: 10m}
      - alertname: ProconsulAuthorityExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, ca: TLS}
            exp_annotations:
              summary: The CA of TLS in a expires within 90 days
              description: Replace it as in docs/reference/tls.md, or for Connect as in proconsul-ca(7).
          - exp_labels: {severity: warning, dc: a, ca: Connect}
            exp_annotations:
              summary: The CA of Connect in a expires within 90 days
              description: Replace it as in docs/reference/tls.md, or for Connect as in proconsul-ca(7).

  - name: backups have stopped in a, never ran in b, and go on in c
    interval: 5m
    input_series:
      - {series: 'consul_server_isLeader{dc="a", instance="s1"}', values: 1x60}
      - {series: 'consul_server_isLeader{dc="b", instance="s1"}', values: 1x60}
      - {series: 'consul_server_isLeader{dc="c", instance="s1"}', values: 1x60}
      - {series: 'consul_proconsul_backup_last_success_seconds{dc="a", instance="s1"}', values: 0x60}
      - {series: 'consul_proconsul_backup_last_success_seconds{dc="c", instance="s1"}', values: 0+300x60}
    alert_rule_test:
      - {alertname: ProconsulNoBackup, eval_time: 115m}
      - alertname: ProconsulNoBackup
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, dc: a}
            exp_annotations:
              summary: a has had no good backup for hours
              description: See 'Backups fail' in proconsul help troubleshooting.
          - exp_labels: {severity: warning, dc: b}
            exp_annotations:
              summary: b has had no good backup for hours
              description: See 'Backups fail' in proconsul help troubleshooting.

  - name: a service stays down while the lead moves, another recovers, and some have no name
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_service_down{dc="a", instance="s1", service="web"}', values: 1x2 stale}
      - {series: 'consul_proconsul_service_down{dc="a", instance="s1", service="db"}', values: 1x2 stale}
      - {series: 'consul_proconsul_services_down{dc="a", instance="s1"}', values: 2x2 stale}
      - {series: 'consul_proconsul_service_down{dc="a", instance="s2", service="web"}', values: _ _ _ 1x5}
      - {series: 'consul_proconsul_services_down{dc="a", instance="s2"}', values: _ _ _ 1x5}
      - {series: 'consul_proconsul_service_down{dc="b", instance="s4", service="web"}', values: 1x8}
      - {series: 'consul_proconsul_services_down{dc="b", instance="s4"}', values: 2x8}
      - {series: 'consul_proconsul_services_down{dc="c", instance="s5"}', values: 0x8}
    alert_rule_test:
      - {alertname: ProconsulServiceDown, eval_time: 4m}
      - alertname: ProconsulServiceDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, service: web}
            exp_annotations:
              summary: The service web has no healthy instance in a
              description: Run proconsul why with the name of the service. It shows which checks fail.
          - exp_labels: {severity: warning, dc: b, service: web}
            exp_annotations:
              summary: The service web has no healthy instance in b
              description: Run proconsul why with the name of the service. It shows which checks fail.
          - exp_labels: {severity: warning, dc: b, service: (others)}
            exp_annotations:
              summary: The service (others) has no healthy instance in b
              description: Run proconsul why with the name of the service. It shows which checks fail.

  - name: a service without a passing or warning instance is one alert, whichever metric tells
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_service_instances{dc="a", service="web", state="passing"}', values: 0x8}
      - {series: 'consul_proconsul_service_instances{dc="a", service="web", state="critical"}', values: 2x8}
      - {series: 'consul_proconsul_service_down{dc="a", instance="s1", service="web"}', values: 1x2 stale}
      - {series: 'consul_proconsul_service_instances{dc="a", service="db", state="passing"}', values: 0x8}
      - {series: 'consul_proconsul_service_instances{dc="a", service="db", state="warning"}', values: 1x8}
    alert_rule_test:
      - alertname: ProconsulServiceDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, service: web}
            exp_annotations:
              summary: The service web has no healthy instance in a
              description: Run proconsul why with the name of the service. It shows which checks fail.

  - name: failing requests are one alert, which gives way to that of another task
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="requests", duty="http_read"}', values: 0.5x9}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="requests", duty="dns_query"}', values: 1x9}
      - {series: 'consul_proconsul_condition{dc="a", instance="requests", kind="duty-fails"}', values: 2x9}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="both", duty="http_write"}', values: 1x9}
      - {series: 'consul_proconsul_condition{dc="a", instance="both", kind="duty-fails"}', values: 1 2x8}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="other", duty="sync"}', values: 1x9}
      - {series: 'consul_proconsul_condition{dc="a", instance="other", kind="duty-fails"}', values: 1x9}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="rare", duty="dns_query"}', values: 0.04x9}
      - {series: 'consul_proconsul_condition{dc="a", instance="rare", kind="duty-fails"}', values: 0x9}
    alert_rule_test:
      - {alertname: ProconsulDutyFails, eval_time: 4m}
      - {alertname: ProconsulRequestsFail, eval_time: 5m}
      - alertname: ProconsulRequestsFail
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: requests}
            exp_annotations:
              summary: More than 5 percent of the requests at requests fail
              description: Run proconsul status there. It says whether HTTP, DNS, calls of other agents or new connections fail, and why.
      - alertname: ProconsulDutyFails
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, dc: a, instance: both, kind: duty-fails}
            exp_annotations:
              summary: both keeps failing at a task, such as storing the log or syncing with the catalog
              description: Run proconsul status there. It names the task and the cause.
          - exp_labels: {severity: warning, dc: a, instance: other, kind: duty-fails}
            exp_annotations:
              summary: other keeps failing at a task, such as storing the log or syncing with the catalog
              description: Run proconsul status there. It names the task and the cause.

  - name: requests that fail for want of a leader set off no second alert
    interval: 1m
    input_series:
      - {series: 'consul_proconsul_has_leader{dc="a", instance="s1"}', values: 1x9}
      - {series: 'consul_server_isLeader{dc="a", instance="s1"}', values: 1x9}
      - {series: 'consul_proconsul_has_leader{dc="a", instance="cut"}', values: 0x9}
      - {series: 'consul_proconsul_has_leader{dc="b", instance="s4"}', values: 0x9}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="a", instance="cut", duty="dns_query"}', values: 1x9}
      - {series: 'consul_proconsul_duty_failed_ratio{dc="b", instance="s4", duty="rpc"}', values: 1x9}
    alert_rule_test:
      - {alertname: ProconsulRequestsFail, eval_time: 9m}
      - {alertname: ProconsulDutyFails, eval_time: 9m}
