/**
 * Makes the text of a first cluster.yaml from the answers given to `init`, as a pure function. The text has comments, and shows
 * all values that have defaults. The files in examples/ are written by this.
 */
import { stringify } from 'yaml'

export interface Beginning {
  readonly name: string
  /** The path of the schema, relative to the new file. */
  readonly schema: string
  readonly machines: Machines
  /** The private key for SSH. By default, ~/.ssh/id_ed25519. */
  readonly identityFile?: string
  readonly size?: Size | undefined
}

/** `standard` has the defaults of cluster.yaml. */
const SIZES = {
  standard: {
    values: 'the defaults',
    instanceType: 'c7i.2xlarge # 8 vCPUs, 16 GiB; c8g.2xlarge is the same with arm64',
    volume: 'sizeGiB: 500, iops: 3000, throughputMiBps: 250',
    brokerMiB: 5120,
    quorumMiB: 1024,
    accept: '',
  },
  small: {
    values: 'for 2 cores and 4 GiB',
    instanceType: 'c7i.large # 2 vCPUs, 4 GiB; c8g.large is the same with arm64',
    volume: 'sizeGiB: 100, iops: 3000, throughputMiBps: 125',
    brokerMiB: 2048,
    quorumMiB: 512,
    accept: 'cores',
  },
}
export type Size = keyof typeof SIZES

export type Machines =
  | { readonly kind: 'existing'; readonly nodes: readonly Machine[]; readonly sshUser?: string }
  | {
      readonly kind: 'aws'
      readonly region: string
      readonly sshFrom?: string
      readonly sessionManager?: boolean
    }

export interface Machine {
  readonly address: string
  readonly hostName?: string
}

const OWN_VPC = '10.20.0.0/16'
const DEFAULT_IDENTITY = '~/.ssh/id_ed25519'

export function clusterFileText(beginning: Beginning): string {
  const { name, schema, machines } = beginning
  const parts = machines.kind === 'aws' ? onAws(machines, beginning) : existing(machines, beginning)
  const [what, commands, ...sections] = parts
  return `# yaml-language-server: $schema=${schema}
#
# ${what}
# docs/cluster-file.md says more. Then run:
${commands}
name: ${scalar(name)}
release: # the nodes keep the one that they use, until upgrade or rollback name another here

${sections.join('\n')}`
}

function existing(
  { nodes, sshUser }: Extract<Machines, { kind: 'existing' }>,
  beginning: Beginning,
): string[] {
  const identity = beginning.identityFile ?? DEFAULT_IDENTITY
  return [
    'Machines that exist already: VMs of any provider, or plain hardware, with Ubuntu 22.04.',
    '#   npm run provision      installs the cluster on them, and applies later changes of this file',
    `nodes:
${nodes.map((node, index) => existingNode(node, index)).join('')}    # For each of them, too:
    # rack: a                     # replicas of a partition are spread over racks
    # hostName: broker.example.com  # a name that clients reach it by: brokers advertise it instead of the address
    # sshAddress: 203.0.113.5     # where this machine reaches the node, when not by its address
    # dataDevice: /dev/disk/by-id/scsi-0DATA   # an empty disk for the data; default: the root file system
    # encrypt: false              # default: an empty dataDevice is encrypted
    # hostKeys: ['ssh-ed25519 AAAA…']          # default: what knownHosts says
`,
    `ssh:
  ${sshUser === undefined ? '# user: ubuntu' : `user: ${scalar(sshUser)}`} # may use sudo without a password; default: as ~/.ssh/config says
  identityFile: ${scalar(identity)} # default: as ~/.ssh/config says, and the SSH agent
  # port: 22
  # knownHosts: ~/.ssh/known_hosts
`,
    USERS,
    backup('{ url: https://s3.example.com/backups, loginFile: ~/bucket-login }'),
    services(beginning),
    ENVIRONMENTS,
  ]
}

function existingNode({ address, hostName }: Machine, index: number): string {
  const first = index === 0
  return `  - id: ${index + 1}${first ? " # the broker's id; it stays with the machine's data" : ''}
    address: ${scalar(address)}${first ? ' # its own IP address in the network of the nodes and clients' : ''}
${hostName === undefined ? '' : `    hostName: ${scalar(hostName)}\n`}`
}

function onAws(
  { region, sshFrom, sessionManager = false }: Extract<Machines, { kind: 'aws' }>,
  beginning: Beginning,
): string[] {
  const identity = beginning.identityFile ?? DEFAULT_IDENTITY
  const size = SIZES[beginning.size ?? 'standard']
  const range = sessionManager ? '' : scalar(sshFrom ?? OWN_VPC)
  const own =
    sshFrom === undefined ? "CHANGE THIS to your own range; so far it is the VPC's" : 'your own range'
  const whose = sessionManager ? 'nobody, because SSH goes through Session Manager' : own
  return [
    'Three machines on AWS.',
    `#   npm run deploy         creates the machines; it shows its plan and asks first
#   npm run provision      installs the cluster on them, and applies later changes of this file`,
    `nodes: # one in each of three availability zones; the addresses come from the stack
  - id: 1
  - id: 2
  - id: 3
`,
    `ssh:
  identityFile: ${scalar(identity)} # its .pub is put onto the machines
`,
    `aws:
  region: ${scalar(region)}
  sshFrom: [${range}] # who may reach port 22: ${whose}
  clientsFrom: [${OWN_VPC}] # who may reach the brokers: the VPC itself, networks routed to it, and security groups

  # All that follows is optional; the values are ${size.values}.
  instanceType: ${size.instanceType}
  vpcCidr: ${OWN_VPC}
  allowAnywhere: [] # ssh, clients: allows 0.0.0.0/0 above
  dataVolume: { ${size.volume}, protect: true } # protect: no plan destroys it
  rootVolume: { sizeGiB: 30 }
  placementGroup: true # distinct hardware for each node
  publicAddresses: true # for SSH; false: this machine reaches the nodes by their private addresses
  privateDns: { enabled: true } # names in the VPC that brokers advertise: demo-1.demo.internal
  alarms: { recover: true, notify: [] } # recover from failed hardware and hung systems; notify: SNS topics
  snapshots: { keep: 7, at: '03:00' } # of the data volumes, each day, UTC
  sessionManager: ${sessionManager} # a way in without port 22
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
`.replace('demo-1.demo.internal', `${beginning.name}-1.${beginning.name}.internal`),
    USERS,
    backup('true'),
    services(beginning),
    ENVIRONMENTS,
  ]
}

const USERS = `# Clients need TLS, authentication and ACLs (docs/security/README.md). The first run prints the password of the first user,
# and adds the user admin if there is none. npm run provision -- add-user adds more.
# users:
#   shop: { write: [orders], read: ['payments-*'], groups: ['shop-*'] }
# topics:                         # created and grown, never deleted
#   orders: { partitions: 12 }
# security: required              # none: plaintext, and every client may do everything
`

function backup(value: string): string {
  return `# A continuous backup of all records in S3 (docs/bucket.md).
# bucket: ${value}
`
}

function services(beginning: Beginning): string {
  const size = SIZES[beginning.size ?? 'standard']
  return `# Each node serves the web UI (npm run provision -- ui opens it), and sends alerts to these channels (docs/alerts.md).
# alerts:
#   channels:
#     ops: { kind: slack, secret: slack-ops }   # then: npm run provision -- alert-secret slack-ops

# All that follows is optional; the values are ${size.values}.
broker:
  settings: {} # lines for every broker's server.properties, as: log.retention.hours: 72
  processes: auto # brokers on each node; auto: one for four cores, at most 4. To change it later: set-brokers
  memoryMiB: ${size.brokerMiB} # for all brokers of a node

quorum:
  memoryMiB: ${size.quorumMiB}
  # etcd: { file: ./etcd }        # a binary on this machine, instead of the official release

# The user kafka becomes root by sudo with a password, and has none. { sudo: true }: without one; { sudo: false }: not at all.
kafkaUser: {}

# Preflight findings that must not stop provisioning: os, cores, memory, disk, clock, names, public.
accept: [${size.accept}]
`
}

const ENVIRONMENTS = `# Several clusters from this file: each says what differs. Chosen by --environment, and named <name>-<environment>.
# environments:
#   staging: { broker: { memoryMiB: 2048 } }
#   production: {}
`

/** Quotes the text if YAML would read it as something else. */
function scalar(text: string): string {
  return stringify(text, { lineWidth: 0 }).trimEnd()
}
