/** The rule that protects a running cluster: a plan deletes or replaces what the cluster needs only if the operator names it. */
import { firstLines } from '../common/runtime/words.ts'
import { isCovered } from '../provision/cluster-file/cidr.ts'
import { ProvisionError } from '../provision/operator/provision-error.ts'

/** deploy.ts passes the request to the programs that cdktf starts. */
export const REQUEST_VARIABLE = 'BROKERKIT_DEPLOY'

/** The name of the data source for `aws.volumeKmsKey`. Terraform shows it if the key does not exist. */
export const VOLUME_KEY = 'volumeKmsKey'

export interface DeployRequest {
  /** Names of nodes, and keys of PARTS. */
  readonly allowDelete?: readonly string[]
  /** The name of a node that gets a new machine. */
  readonly replace?: string
  readonly acceptUnavailable?: boolean
  /** Only a preview. */
  readonly plan?: boolean
}

/** What `terraform show -json` prints. */
export interface Plan {
  readonly resource_changes?: readonly ResourceChange[]
  /** From what the state has stored to what AWS has now. */
  readonly resource_drift?: readonly ResourceChange[]
  /** It also has the data sources. */
  readonly prior_state?: {
    readonly values?: {
      readonly root_module: {
        readonly resources?: readonly { readonly address: string; readonly values: Attributes }[]
      }
    }
  }
}

export interface ResourceChange {
  readonly address: string
  readonly type: string
  readonly change: {
    readonly actions: readonly string[]
    readonly before: Attributes | null
    readonly after?: Attributes | null
  }
}

type Tags = Readonly<Record<string, string>> | null

export interface Attributes {
  readonly id?: string
  readonly arn?: string
  readonly name?: string
  readonly description?: string
  readonly size?: number
  readonly volume_size?: number
  readonly kms_key_id?: string
  readonly root_block_device?: readonly Attributes[]
  readonly instance_type?: string
  readonly instance_state?: string
  readonly from_port?: number
  readonly cidr_ipv4?: string | null
  readonly referenced_security_group_id?: string | null
  readonly vpc_security_group_ids?: readonly string[]
  readonly vpc_id?: string
  readonly vpc?: readonly { readonly vpc_id: string }[]
  readonly tags?: Tags
  readonly tags_all?: Tags
  readonly input?: { readonly names?: readonly string[] } | null
}

const SHOWN_RESOURCES = 6
const CLIENT_PORT = 9092
const VOLUME_KEYS: Readonly<Record<string, string>> = {
  aws_ebs_volume: 'dataVolume',
  aws_instance: 'rootVolume',
}

/** For each shared part, what its loss means and the safe order of steps. */
const PARTS: Readonly<Record<string, readonly string[]>> = {
  dns: [
    'Clients and brokers cannot connect to a broker that still advertises a deleted name. First:',
    '1. Put the addresses of the nodes into bootstrap.servers of your clients.',
    '2. Set aws.privateDns: { enabled: false }, and run: npm run provision',
    '3. For other names, now set aws.privateDns to the new zone, and run npm run provision again after the deploy.',
  ],
  network: [
    'The nodes would lose all connections. If you changed vpcCidr, vpcId or subnetIds, undo that: machines cannot move.',
    'Deploy a second cluster, and migrate to it (docs/mirror.md).',
    'Only if no remaining machine uses these resources, pass --allow-delete network',
  ],
  addresses: [
    'With publicAddresses: false, AWS gives these addresses away. First make sure that SSH reaches the private addresses.',
  ],
  firewall: [
    'The nodes could no longer reach one another on these ports. First stop what uses them:',
    'npm run provision (for a removed service), or npm run provision -- set-brokers N (for fewer brokers).',
  ],
  clients: [
    'Clients there could no longer connect to any port of the cluster. If they still need it, put them back into aws.clientsFrom.',
  ],
  role: [
    'The nodes would lose their permissions for the bucket and the KMS keys. First copy the policies of their present',
    'IAM role to the role of your aws.instanceProfile.',
  ],
}

const PART_OF_TYPE: Readonly<Record<string, string>> = {
  aws_route53_zone: 'dns',
  aws_route53_record: 'dns',
  aws_vpc: 'network',
  aws_subnet: 'network',
  aws_internet_gateway: 'network',
  aws_route: 'network',
  aws_route_table: 'network',
  aws_route_table_association: 'network',
  aws_eip: 'addresses',
  aws_security_group: 'network',
  aws_vpc_security_group_egress_rule: 'firewall',
  aws_iam_instance_profile: 'role',
}

/** For a stack that was deployed before. Throws ProvisionError. */
export function refuseDeletions({ resource_changes: changes = [] }: Plan, request: DeployRequest): void {
  refuseSecondCluster(changes, request)
  refuseSmallerVolumes(changes)
  refuseSecondOutage(changes, request)
  const deleted = changes.filter(({ change }) => change.actions.includes('delete'))
  const leaving = new Set(deleted.filter(({ type }) => type === 'aws_ebs_volume').map(nodeOf))
  const harmful = deleted.filter((one) => one.type !== 'aws_instance' || nodeOf(one) !== request.replace)
  const cutOff = cutOffClients(changes)
  const byPart = [
    ...Map.groupBy(harmful, (one) => (cutOff.includes(one) ? 'clients' : (partOf(one, leaving) ?? ''))),
  ].filter(([part]) => part !== '')
  const refused = byPart.filter(([part]) => !request.allowDelete?.includes(part))
  if (refused.length === 0) return
  // The rules go with their network, and a command to paste would cut off the machines.
  const losesNetwork = refused.some(([part]) => part === 'network')
  const shown = refused.filter(([part]) => !losesNetwork || part !== 'firewall')
  const parts = byPart.map(([part]) => part)
  const unknown = (request.allowDelete ?? []).filter((part) => !parts.includes(part))
  throw new ProvisionError(
    [
      'This deploy would delete or replace what the cluster needs. Nothing was changed.',
      'If you did not expect that, check whether your cluster.yaml is outdated.',
      ...shown.flatMap(([part, resources]) => [
        `\n${part}:`,
        ...[...resourceLines(resources), ...(PARTS[part] ?? nodeAdvice(part, leaving))].map(
          (line) => `  ${line}`,
        ),
      ]),
      ...unknown.map((part) => `\n--allow-delete ${part} matches nothing in this plan.`),
      ...(losesNetwork
        ? []
        : [`\nWhen nothing needs it any more, repeat the deploy with: --allow-delete ${parts.join()}`]),
    ].join('\n'),
  )
}

/** What the operator must do after the deploy. */
export function planWarnings(plan: Plan): string[] {
  const { resource_changes: changes = [] } = plan
  const machines = machinesIn(changes).filter(({ change }) => change.actions.includes('create'))
  const warnings = machines
    .map(nodeOf)
    .map(
      (node) =>
        `${node} gets a new machine. After the deploy, run: npm run provision -- replace-node --node ${idOf(node)}`,
    )
  if (changes.some(({ type, change }) => type === 'aws_key_pair' && change.actions.includes('delete')))
    warnings.push(
      'This deploy changes the SSH key only for new machines. Running machines keep the former key, and do not get the new one. ' +
        'See docs/runbooks/aws.md#change-the-ssh-key',
    )
  const volumes = volumesWithOtherKey(plan)
  if (volumes.length > 0)
    warnings.push(
      `aws.volumeKmsKey applies only to new volumes. These keep their former key, which must stay enabled: ${volumes.join(', ')}. ` +
        'See docs/company-accounts.md#a-kms-key-for-volumes',
    )
  return warnings
}

function volumesWithOtherKey({ resource_changes: changes = [], prior_state: state }: Plan): string[] {
  const key = state?.values?.root_module.resources?.find(
    ({ address }) => address === `data.aws_kms_key.${VOLUME_KEY}`,
  )
  if (key === undefined) return []
  return changes.flatMap((one) => {
    const { actions, before } = one.change
    if (!(one.type in VOLUME_KEYS) || before === null || actions.includes('delete')) return []
    const root = before.root_block_device?.[0]
    return (root ?? before).kms_key_id === key.values.arn ? [] : `${nodeOf(one)}-${root ? 'root' : 'data'}`
  })
}

/** The instances of the nodes that were deployed before. The state forgets a terminated instance, but not the rest of its node. */
function machinesIn(changes: readonly ResourceChange[]): ResourceChange[] {
  const known = new Set(changes.filter(({ change }) => change.before !== null).map(nodeOf))
  return changes.filter((one) => one.type === 'aws_instance' && known.has(nodeOf(one)))
}

/** In another region or account, Terraform finds nothing. It then forgets the running cluster, and plans no deletion. */
function refuseSecondCluster(changes: readonly ResourceChange[], { allowDelete }: DeployRequest): void {
  const volumes = changes.filter(({ type }) => type === 'aws_ebs_volume')
  if (volumes.length === 0 || volumes.some(({ change }) => change.before !== null)) return
  if (allowDelete?.includes('cluster')) return
  throw new ProvisionError(
    [
      'AWS finds none of the data volumes of this cluster. Nothing was changed.',
      'Check aws.region in cluster.yaml, and the account of your credentials: aws sts get-caller-identity',
      'Terraform would forget the present nodes, and create empty ones. A cluster cannot move: deploy a second one, and migrate (docs/mirror.md).',
      'If the volumes are really gone, repeat the deploy with: --allow-delete cluster',
    ].join('\n'),
  )
}

/** AWS would refuse only after Terraform has made the other changes. */
function refuseSmallerVolumes(changes: readonly ResourceChange[]): void {
  for (const { type, address, change } of changes) {
    const key = VOLUME_KEYS[type]
    const [before = 0, after = Infinity] = [change.before, change.after].map(
      (one) => one?.size ?? one?.root_block_device?.[0]?.volume_size,
    )
    if (key === undefined || change.actions.includes('delete') || after >= before) continue
    throw new ProvisionError(
      `aws.${key}.sizeGiB is ${after}, but the volume of ${nodeOf({ address })} has ${before} GiB and cannot shrink. Nothing was changed.\n` +
        `Check whether your cluster.yaml is outdated, and set at least ${before}.`,
    )
  }
}

/** one-at-a-time.ts lets one machine stop for a new type, even if another one is down. It does not see replacements. */
function refuseSecondOutage(changes: readonly ResourceChange[], request: DeployRequest): void {
  const staying = machinesIn(changes).filter(({ change }) => change.actions.join() !== 'delete')
  const isNew = ({ change }: ResourceChange): boolean => change.actions.includes('create')
  const isRunning = ({ change: { before } }: ResourceChange): boolean =>
    before !== null && (before.instance_state ?? 'running') === 'running'
  const running = staying.filter(isRunning)
  const resized = running.find(
    (one) =>
      !isNew(one) && one.change.after && one.change.before?.instance_type !== one.change.after.instance_type,
  )
  // A replacement that nobody has asked for has a refusal of its own.
  const named = [request.replace, ...(request.allowDelete ?? [])]
  const stopping = resized ?? running.find((one) => isNew(one) && named.includes(nodeOf(one)))
  const down = staying.filter((one) => one !== stopping && (isNew(one) || !isRunning(one)))
  if (stopping === undefined || down.length === 0 || request.acceptUnavailable) return
  const deed = resized
    ? `stop ${nodeOf(stopping)} for a new instance type`
    : `replace the machine of ${nodeOf(stopping)}`
  throw new ProvisionError(
    [
      `This deploy would ${deed}, while ${down.map(nodeOf).join(', ')} is down or gets a new machine. Nothing was changed.`,
      'Two missing nodes of three stop all writes. Make one change at a time (docs/runbooks/aws.md):',
      ...(resized
        ? [
            `If all running machines are ${resized.change.before?.instance_type}, set aws.instanceType to that until all nodes serve again.`,
          ]
        : [...down.map(howToBringBack), 'Then wait until all is well: npm run provision -- status']),
      'To accept an outage of a few minutes, repeat the deploy with: --accept-unavailable',
    ].join('\n'),
  )
}

function howToBringBack(machine: ResourceChange): string {
  const { actions, before } = machine.change
  const node = nodeOf(machine)
  return actions.includes('create')
    ? `First give only ${node} its new machine, with a deploy without --replace. After it: npm run provision -- replace-node --node ${idOf(node)}`
    : `First start ${node}: aws ec2 start-instances --region ${regionOf(before!)} --instance-ids ${before!.id}`
}

export function regionOf({ arn }: Attributes): string | undefined {
  return arn?.split(':')[3]
}

/**
 * The rules for clients whom no remaining rule admits. The first port stands for all, because the others also go with a listener
 * or a broker. SSH needs no such check: the addresses of operators change, and the cluster runs on.
 */
function cutOffClients(changes: readonly ResourceChange[]): ResourceChange[] {
  const rules = changes.filter(({ address, change }) => isForClients(address, change.before ?? change.after))
  const ranges = rules.flatMap(({ change }) => change.after?.cidr_ipv4 ?? [])
  return rules.filter(
    ({ change: { before, after } }) => !after && !(before?.cidr_ipv4 && isCovered(before.cidr_ipv4, ranges)),
  )
}

function isForClients(address: string, rule: Attributes | null | undefined): boolean {
  return address.includes('.firewall_clients-') && rule?.from_port === CLIENT_PORT
}

/** `addresses` are those of Terraform's state. Throws ProvisionError if the node has no machine. */
export function instanceAddress(node: string, addresses: readonly string[]): string {
  const instances = addresses.filter((address) => address.startsWith('aws_instance.'))
  const names = instances.map((address) => nodeOf({ address }))
  if (names.includes(node)) return instances[names.indexOf(node)]!
  throw new ProvisionError(`--replace: there is no machine ${node}. The machines are ${names.join(', ')}`)
}

/** Undefined for a resource that the cluster can do without. The name and the address of a leaving node go with that node. */
function partOf(resource: ResourceChange, leaving: ReadonlySet<string>): string | undefined {
  const { type, change } = resource
  const node = nodeOf(resource)
  if (type === 'aws_instance' || type === 'aws_ebs_volume') return node
  // A rule for a security group of clients has that group in its name.
  if (change.before?.referenced_security_group_id && node === 'firewall')
    return resource.address.includes('-sg-') ? undefined : 'firewall'
  // The endpoint of KMS has a security group of its own.
  if (type === 'aws_security_group' && node !== 'firewall') return undefined
  return type in PART_OF_TYPE && leaving.has(node) ? node : PART_OF_TYPE[type]
}

/** "demo-2" of aws_instance.demo-2_instance_B8830D46, and of aws_route53_record.names_demo-2_1C2D3E4F. */
export function nodeOf({ address }: Pick<ResourceChange, 'address'>): string {
  return /\.(?:names_)?([^_]*)/.exec(address)![1]!
}

function idOf(node: string): string {
  return node.split('-').at(-1)!
}

function resourceLines(resources: readonly ResourceChange[]): string[] {
  const lines = resources.map(({ address, change: { actions, before } }) => {
    if (isForClients(address, before))
      return `close port ${CLIENT_PORT} to ${before!.cidr_ipv4 ?? before!.referenced_security_group_id}`
    const label = before?.name ?? before?.description
    return `${actions.includes('create') ? 'replace' : 'delete'} ${address}${label ? ` (${label})` : ''}`
  })
  return firstLines(lines, SHOWN_RESOURCES).map((line) => `- ${line}`)
}

function nodeAdvice(node: string, leaving: ReadonlySet<string>): string[] {
  const id = idOf(node)
  return leaving.has(node)
    ? [
        `Its replicas would be lost. First, with the node still in cluster.yaml: npm run provision -- remove-node --node ${id}`,
      ]
    : [
        `Replace one machine at a time. Before the deploy: npm run provision -- stop --node ${id}`,
        `After it: npm run provision -- replace-node --node ${id}`,
      ]
}
