# Machines in a company's AWS account.
name: shop
nodes: [{ id: 1 }, { id: 2 }, { id: 3 }]
aws:
  region: eu-central-1
  sshFrom: []
  sessionManager: true
  permissionsBoundary: arn:aws:iam::123456789012:policy/boundary
  clientsFrom: [10.20.0.0/16, sg-0123456789abcdef0]
  volumeKmsKey: alias/volumes
