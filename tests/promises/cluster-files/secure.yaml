# A secure cluster with users, encrypted topics and extra brokers, with everything that can be said of them.
name: demo
release: 0123456789abcdef
security: required
nodes:
  - id: 1
    address: 10.0.1.11
    dataDevice: /dev/disk/by-id/scsi-0DATA-1
    encrypt: true
    listeners: { EXTERNAL: { address: 192.168.7.11, advertised: '203.0.113.11:19094' } }
  - { id: 2, address: 10.0.1.12, listeners: { EXTERNAL: { advertised: 203.0.113.12 } } }
  - { id: 3, address: 10.0.1.13, listeners: { EXTERNAL: { advertised: 203.0.113.13 } } }
listeners:
  EXTERNAL: { port: 9094, login: password }
  MTLS: { port: 9095, login: certificate }
broker: { processes: 2 }
users:
  admin: { admin: true }
  shop: { write: [orders], read: ['payments-*'], groups: [shop], transactions: ['shop-*'] }
  sensor: { login: certificate, write: [readings] }
  reports: { login: oauth, read: ['*'] }
  deploy:
    create: ['shop-*']
    delete: ['shop-*']
    alter: [orders]
    describeConfigs: [orders]
    alterConfigs: [orders]
topics:
  orders: { partitions: 6, replicas: 3, settings: { encryption.key: main, retention.ms: -1 } }
queues:
  jobs: { partitions: 3, group: { share.delivery.count.limit: 10 }, workers: [shop], producers: [shop] }
oauth: { issuer: 'https://login.example.com', audience: kafka, jwksUrl: 'https://login.example.com/keys' }
tls: { certificate: kafka-chain.pem, key: kafka-key.pem, authority: company-ca.pem }
