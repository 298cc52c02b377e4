apiVersion: v2
name: proconsul
description: Service discovery, health checks and key/value configuration, the job of Consul 1.8.7
type: application
version: 19.4.0
appVersion: "19.4.0"
kubeVersion: ">=1.21.0-0"
