# Prometheus for a cluster with TLS and ACLs; see docs/operate/monitoring.md.
# Paths are relative to this file.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - proconsul/alerts.yml

scrape_configs:
  # The alerts and the dashboard expect this name, and the label dc.
  - job_name: proconsul
    scheme: https
    metrics_path: /v1/agent/metrics
    params:
      format: [prometheus]
    authorization:
      credentials_file: proconsul/token
    tls_config:
      ca_file: proconsul/ca.pem
      cert_file: proconsul/cert.pem
      key_file: proconsul/key.pem
    file_sd_configs:
      - files: [proconsul/targets.json]
