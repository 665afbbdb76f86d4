# yaml-language-server: $schema=../provision/cluster-file.schema.json
#
# Machines that exist already: VMs of any provider, or plain hardware, with Ubuntu 22.04.
# docs/cluster-file.md says more. Then run:
#   npm run provision      installs the cluster on them, and applies later changes of this file
name: demo
release: # the nodes keep the one that they use, until upgrade or rollback name another here

nodes:
  - id: 1 # the broker's id; it stays with the machine's data
    address: 10.0.1.11 # its own IP address in the network of the nodes and clients
  - id: 2
    address: 10.0.1.12
  - id: 3
    address: 10.0.1.13
    # For each of them, too:
    # rack: a                     # replicas of a partition are spread over racks
    # hostName: broker.example.com  # a name that clients reach it by: brokers advertise it instead of the address
    # sshAddress: 203.0.113.5     # where this machine reaches the node, when not by its address
    # dataDevice: /dev/disk/by-id/scsi-0DATA   # an empty disk for the data; default: the root file system
    # encrypt: false              # default: an empty dataDevice is encrypted
    # hostKeys: ['ssh-ed25519 AAAA…']          # default: what knownHosts says

ssh:
  # user: ubuntu # may use sudo without a password; default: as ~/.ssh/config says
  identityFile: ~/.ssh/id_ed25519 # default: as ~/.ssh/config says, and the SSH agent
  # port: 22
  # knownHosts: ~/.ssh/known_hosts

# Clients need TLS, authentication and ACLs (docs/security/README.md). The first run prints the password of the first user,
# and adds the user admin if there is none. npm run provision -- add-user adds more.
# users:
#   shop: { write: [orders], read: ['payments-*'], groups: ['shop-*'] }
# topics:                         # created and grown, never deleted
#   orders: { partitions: 12 }
# security: required              # none: plaintext, and every client may do everything

# A continuous backup of all records in S3 (docs/bucket.md).
# bucket: { url: https://s3.example.com/backups, loginFile: ~/bucket-login }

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
