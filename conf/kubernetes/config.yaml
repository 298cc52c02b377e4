# The configuration of all servers. The gossip key is not here: server.yaml takes it
# from the secret. The headless service is found by the pod's search path, so
# no namespace is written down.
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-server-config
  labels: {app: consul, component: server}
data:
  server.json: |
    {
      "server": true,
      "bootstrap_expect": 3,
      "retry_join": ["consul"],
      "retry_interval": "3s",
      "bind_addr": "0.0.0.0",
      "client_addr": "0.0.0.0",
      "leave_on_terminate": false,
      "limits": {"http_max_conns_per_client": 1000},
      "ui": true
    }
