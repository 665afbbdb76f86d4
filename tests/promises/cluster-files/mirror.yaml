# A standby cluster with a schema registry, with everything that can be said of both.
name: demo
nodes:
  - { id: 1, address: 10.0.1.11 }
  - { id: 2, address: 10.0.1.12 }
  - { id: 3, address: 10.0.1.13 }
users:
  prometheus: { monitor: true }
ui: { canary: false }
schemas:
  port: 8082
  metricsPort: 9419
  memoryMiB: 512
  tls: { certificate: registry-chain.pem, key: registry-key.pem }
mirror:
  from: old.properties
  topics: [orders, 'shop-.*']
  excludeTopics: ['shop-test-.*']
  groups: ['shop-.*']
  excludeGroups: ['shop-test-.*']
  acls: false
  topicSettings: { retention.ms: -1 }
  delay: 30m
  maxRate: 50MiB/s
  port: 9420
  memoryMiB: 640
