# yaml-language-server: $schema=../provision/cluster-file.schema.json
#
# Three machines on AWS.
# docs/cluster-file.md says more. Then run:
#   npm run deploy         creates the machines; it shows its plan and asks first
#   npm run provision      installs the cluster on them, and applies later changes of this file
name: demo
release: # the nodes keep the one that they use, until upgrade or rollback name another here

nodes: # one in each of three availability zones; the addresses come from the stack
  - id: 1
  - id: 2
  - id: 3

ssh:
  identityFile: ~/.ssh/id_ed25519 # its .pub is put onto the machines

aws:
  region: eu-central-1
  sshFrom: [203.0.113.0/24] # who may reach port 22: your own range
  clientsFrom: [10.20.0.0/16] # who may reach the brokers: the VPC itself, networks routed to it, and security groups

  # All that follows is optional; the values are the defaults.
  instanceType: c7i.2xlarge # 8 vCPUs, 16 GiB; c8g.2xlarge is the same with arm64
  vpcCidr: 10.20.0.0/16
  allowAnywhere: [] # ssh, clients: allows 0.0.0.0/0 above
  dataVolume: { sizeGiB: 500, iops: 3000, throughputMiBps: 250, protect: true } # protect: no plan destroys it
  rootVolume: { sizeGiB: 30 }
  placementGroup: true # distinct hardware for each node
  publicAddresses: true # for SSH; false: this machine reaches the nodes by their private addresses
  privateDns: { enabled: true } # names in the VPC that brokers advertise: demo-1.demo.internal
  alarms: { recover: true, notify: [] } # recover from failed hardware and hung systems; notify: SNS topics
  snapshots: { keep: 7, at: '03:00' } # of the data volumes, each day, UTC
  sessionManager: false # a way in without port 22
  tags: {} # for everything that is made
  # What exists already:
  # vpcId: vpc-0123456789abcdef0          # vpcCidr is then the free part of its range for three new subnets
  # subnetIds: [subnet-0123456789abcdef0, subnet-0123456789abcdef1, subnet-0123456789abcdef2]
  # imageId: ami-0123456789abcdef0
  # keyName: mine
  # instanceProfile: mine
  # Rules of a company's account (docs/company-accounts.md):
  # permissionsBoundary: arn:aws:iam::123456789012:policy/boundary
  # volumeKmsKey: alias/volumes           # set it before the first deploy: a volume keeps its key
  # Terraform's state, for all who work on the cluster; default: in .brokerkit/ beside this file.
  # state: { bucket: our-terraform-states }

# Clients need TLS, authentication and ACLs (docs/security/README.md). The first run prints the password of the first user,
# and adds the user admin if there is none. npm run provision -- add-user adds more.
# users:
#   shop: { write: [orders], read: ['payments-*'], groups: ['shop-*'] }
# topics:                         # created and grown, never deleted
#   orders: { partitions: 12 }
# security: required              # none: plaintext, and every client may do everything

# A continuous backup of all records in S3 (docs/bucket.md).
# bucket: true

# Each node serves the web UI (npm run provision -- ui opens it), and sends alerts to these channels (docs/alerts.md).
# alerts:
#   channels:
#     ops: { kind: slack, secret: slack-ops }   # then: npm run provision -- alert-secret slack-ops

# All that follows is optional; the values are the defaults.
broker:
  settings: {} # lines for every broker's server.properties, as: log.retention.hours: 72
  processes: auto # brokers on each node; auto: one for four cores, at most 4. To change it later: set-brokers
  memoryMiB: 5120 # for all brokers of a node

quorum:
  memoryMiB: 1024
  # etcd: { file: ./etcd }        # a binary on this machine, instead of the official release

# The user kafka becomes root by sudo with a password, and has none. { sudo: true }: without one; { sudo: false }: not at all.
kafkaUser: {}

# Preflight findings that must not stop provisioning: os, cores, memory, disk, clock, names, public.
accept: []

# Several clusters from this file: each says what differs. Chosen by --environment, and named <name>-<environment>.
# environments:
#   staging: { broker: { memoryMiB: 2048 } }
#   production: {}
