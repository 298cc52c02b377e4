apiVersion: v2
name: proconsul
description: Service discovery, health checks and key/value configuration, the job of Consul 1.8.7
type: application
version: 20.0.0
appVersion: "20.0.0"
kubeVersion: ">=1.21.0-0"
