# Single sign-on for people, tokens of workloads on the same port, and a proxy to the identity providers.
name: demo
security: required
nodes:
  - { id: 1, address: 10.0.1.11 }
  - { id: 2, address: 10.0.1.12 }
  - { id: 3, address: 10.0.1.13 }
proxy: { url: 'http://proxy.example.com:3128', except: [.corp.example.com] }
ui: { url: 'https://kafka.example.com/', listen: 'node:8443' }
oauth:
  - issuer: https://login.example.com
    prefix: 'sso:'
    userClaim: email
    teamsClaim: groups
    ui: { clientId: kafka-ui, scope: email groups }
  - {
      issuer: 'https://pods.example.com',
      audience: kafka,
      prefix: 'eks:',
      jwksUrl: 'https://pods.example.com/keys',
    }
teams:
  'sso:payments': { role: reader, read: ['payments-*'] }
  'sso:platform': { role: administrator, admin: true }
users:
  admin: { admin: true }
  'eks:system:serviceaccount:shop:app': { login: oauth, write: [orders] }
