/**
 * Reads the list of hosts from an inventory file (JSON), from the addresses in cluster.yaml, or from the outputs of the
 * AWS stack. All three have this form:
 *
 *     { "cluster": "demo", "nodes": [{ "id": 1, "name": "demo-1", "sshHost": "203.0.113.5", "sshPort": 22,
 *       "sshUser": "ubuntu", "address": "10.20.0.10", "hostKeys": ["ssh-ed25519 AAAA…"], "rack": "us-east-1a",
 *       "dataDevice": "/dev/disk/by-id/…" }] }
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { ValidateFunction } from 'ajv'
import { decodeText } from '../../common/runtime/text-file.ts'
import { MAX_DISKS } from '../commands/data-disks.ts'
import type { ClusterFile } from './cluster-file.ts'
import { disksProblem } from './disks.ts'
import { listenersOf, type ListenerLogin } from './listeners.ts'
import { compileSchema } from './validator.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { quote } from '../commands/shell.ts'
import { sshConfigOf } from '../ssh/ssh-config.ts'

export interface PlannedNode {
  readonly id: number
  /** The address that other nodes use. Clients use it, too, unless there is a hostName. */
  readonly address: string
  /** The name that the broker advertises. */
  readonly hostName?: string
  /** Listeners besides the one on port 9092. */
  readonly listeners?: readonly NodeListener[]
  readonly rack?: string
  /** A separate block device for the records. */
  readonly dataDevice?: string
  /** Several such devices. `dataDevice` is then the first one (commands/data-disks.ts). */
  readonly dataDevices?: readonly string[]
  /** Whether the data device is encrypted. */
  readonly encrypt?: boolean
}

/** A listener of one node. */
export interface NodeListener {
  readonly name: string
  readonly address: string
  readonly port: number
  /** The address for clients: "host:port". */
  readonly advertised: string
  readonly login?: ListenerLogin
}

export interface Inventory {
  readonly cluster: string
  readonly nodes: readonly InventoryNode[]
  /** The URL of the bucket that the stack has made, with the prefix. */
  readonly bucket?: string
}

export interface InventoryNode {
  readonly id: number
  readonly name: string
  readonly sshHost: string
  readonly sshPort: number
  readonly sshUser: string
  /** The address that the other nodes use. Clients use it, too, unless there is a hostName. */
  readonly address: string
  /** The name that the broker advertises to clients and other brokers. With a name, the address may change. */
  readonly hostName?: string
  /** Listeners besides the one on port 9092. They are computed from cluster.yaml. */
  readonly listeners?: readonly NodeListener[]
  /** Accepted host keys ("ssh-ed25519 AAAA…"). If empty, known_hosts files decide. */
  readonly hostKeys: readonly string[]
  readonly rack?: string
  /** A separate block device for the records. */
  readonly dataDevice?: string
  /** Several such devices. `dataDevice` is then the first one (commands/data-disks.ts). */
  readonly dataDevices?: readonly string[]
  /** Whether the data device is encrypted. */
  readonly encrypt?: boolean
}

/** The user in Ubuntu's cloud images. */
export const DEFAULT_USER = 'ubuntu'

/** The name of the Terraform output that has the inventory. */
export const INVENTORY_OUTPUT = 'inventory'
/** The name of the Terraform output that says for how many brokers on each node ports are open. */
export const BROKERS_OUTPUT = 'brokers_per_node'

const text = { type: 'string', minLength: 1 } as const
const SCHEMA = {
  type: 'object',
  required: ['cluster', 'nodes'],
  additionalProperties: false,
  properties: {
    cluster: { type: 'string', pattern: '^[a-z][a-z0-9-]{0,30}$' },
    bucket: text,
    nodes: {
      type: 'array',
      minItems: 1,
      items: {
        type: 'object',
        required: ['id', 'name', 'sshHost', 'sshPort', 'sshUser', 'address', 'hostKeys'],
        additionalProperties: false,
        properties: {
          id: { type: 'integer', minimum: 0 },
          name: text,
          sshHost: text,
          sshPort: { type: 'integer', minimum: 1, maximum: 65535 },
          sshUser: text,
          address: text,
          hostName: text,
          hostKeys: { type: 'array', items: text },
          rack: text,
          dataDevice: text,
          dataDevices: { type: 'array', minItems: 1, maxItems: MAX_DISKS, items: text },
          encrypt: { type: 'boolean' },
        },
      },
    },
  },
}
let validate: ValidateFunction<Inventory> | undefined

/** Reads an inventory file, or a file of stack outputs. */
export async function readInventory(file: string): Promise<Inventory> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw new Error(`the inventory ${file} cannot be read: ${(error as Error).message}`)
  })
  const value = parseJson(decodeText(bytes, file), file)
  return isObject(value) && 'nodes' in value ? checked(value, file) : inventoryFromOutputs(value, file)
}

/** The inventory of a cluster file whose nodes all have addresses. Undefined if a stack creates the machines. */
export function inventoryFromClusterFile(file: ClusterFile): Inventory | undefined {
  if (file.aws !== undefined) return undefined
  const inventory = {
    cluster: file.name,
    nodes: file.nodes.map((node) => {
      const { id, address, sshAddress, hostKeys, listeners: _places, ...rest } = node
      const sshHost = sshAddress ?? address!
      const { port, user } = sshConfigOf(sshHost, file.ssh)
      return {
        ...rest,
        id,
        name: `${file.name}-${id}`,
        sshHost,
        sshPort: port,
        sshUser: user ?? DEFAULT_USER,
        address: address!,
        hostKeys: hostKeys ?? [],
      }
    }),
  }
  return withListeners(withFirstDevices(inventory), file)
}

function withFirstDevices(inventory: Inventory): Inventory {
  const nodes = inventory.nodes.map((node) =>
    node.dataDevices === undefined ? node : { ...node, dataDevice: node.dataDevices[0]! },
  )
  return { ...inventory, nodes }
}

/** Adds to each node the further listeners that cluster.yaml describes. */
export function withListeners(inventory: Inventory, file: ClusterFile): Inventory {
  if (Object.keys(file.listeners).length === 0) return inventory
  const nodes = inventory.nodes.map((node) => {
    const places = file.nodes.find(({ id }) => id === node.id)?.listeners
    return { ...node, listeners: listenersOf(file.listeners, node, places) }
  })
  return { ...inventory, nodes }
}

/**
 * Finds the inventory in a stack's outputs. They may come from `cdktf deploy --outputs-file` (grouped by stack), from
 * `terraform output -json`, or from a Terraform state file. Errors name `source`.
 */
export function inventoryFromOutputs(outputs: unknown, source: string): Inventory {
  const inventory = outputIn(outputs, INVENTORY_OUTPUT)
  if (inventory !== undefined) return checked(inventory, source)
  throw new Error(`${source} has no output "${INVENTORY_OUTPUT}"; has the stack been deployed?`)
}

/** The folder beside cluster.yaml for a cluster's own files: Terraform's state, host keys and locks. */
export function clusterFolder(file: Pick<ClusterFile, 'path' | 'name'>): string {
  return path.join(path.dirname(file.path), '.brokerkit', file.name)
}

/** Terraform's state of a cluster that the AWS stack created. */
export function stateFile(file: Pick<ClusterFile, 'path' | 'name'>): string {
  return path.join(clusterFolder(file), 'terraform.tfstate')
}

/**
 * The hosts of a cluster file. Either the file names them, or its stack created them. Terraform gets the variables of
 * `environment` in addition to those of this process.
 */
export async function inventoryOf(file: ClusterFile, environment?: NodeJS.ProcessEnv): Promise<Inventory> {
  const named = inventoryFromClusterFile(file)
  if (named !== undefined) return named
  const { outputs, source } = await outputsOfStack(file, environment)
  const made = inventoryFromOutputs(outputs, source)
  // A node that left the cluster keeps its machine until the next deploy.
  const nodes = made.nodes.filter(({ id }) => file.nodes.some((node) => node.id === id))
  // Brokers must stop advertising their names before a deploy deletes them.
  const hasNames = file.aws?.privateDns.enabled !== false
  return { ...made, nodes: hasNames ? nodes : nodes.map(withoutName) }
}

function withoutName(node: InventoryNode): InventoryNode {
  const { hostName: _, ...rest } = node
  return rest
}

/**
 * For how many brokers on each node the deployed stack has opened ports. Undefined if the cluster has no stack, or if its state
 * cannot be read here.
 */
export async function brokersOpenedByStack(file: ClusterFile): Promise<number | undefined> {
  const found = file.aws === undefined ? undefined : await outputsOfStack(file).catch(() => undefined)
  if (found === undefined) return undefined
  // A stack from before this output has the ports of one broker.
  return Number(outputIn(found.outputs, BROKERS_OUTPUT) ?? 1)
}

async function outputsOfStack(
  file: ClusterFile,
  environment?: NodeJS.ProcessEnv,
): Promise<{ readonly outputs: unknown; readonly source: string }> {
  if (file.aws?.state !== undefined) {
    const { askRemoteState } = await import('./remote-state.ts')
    const source = `the state in S3 (${file.aws.state.bucket})`
    return {
      outputs: parseJson(await askRemoteState(file, ['output', '-json'], environment), source),
      source,
    }
  }
  const state = stateFile(file)
  const bytes = await readFile(state).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    throw new Error(
      `${path.basename(file.path)} has no addresses, and ${state} does not exist. Make the machines first: npm run deploy`,
    )
  })
  return { outputs: parseJson(decodeText(bytes, state), state), source: state }
}

function outputIn(outputs: unknown, name: string): unknown {
  const candidates = isObject(outputs) ? [outputs, outputs['outputs'], ...Object.values(outputs)] : []
  const output = candidates.filter(isObject).find((candidate) => name in candidate)?.[name]
  return isObject(output) && 'value' in output ? output['value'] : output
}

function checked(value: unknown, source: string): Inventory {
  const given = withoutNulls(value)
  validate ??= compileSchema<Inventory>(SCHEMA, { allErrors: true })
  if (validate(given)) return withFirstDevices(rightDisks(uniqueIds(given, source), source))
  const problems = (validate.errors ?? []).map(
    ({ instancePath, message, params }) =>
      `${instancePath === '' ? 'the inventory' : instancePath.slice(1).replaceAll('/', '.')} ${message}` +
      ('additionalProperty' in params ? ` ("${String(params['additionalProperty'])}")` : ''),
  )
  throw new Error(`${source} is not an inventory: ${problems.join('; ')}`)
}

function uniqueIds(inventory: Inventory, source: string): Inventory {
  const ids = inventory.nodes.map(({ id }) => id)
  const twice = ids.find((id, index) => ids.indexOf(id) !== index)
  if (twice !== undefined)
    throw new Error(`${source}: node id ${twice} is used twice; node ids must be unique`)
  return inventory
}

function rightDisks(inventory: Inventory, source: string): Inventory {
  for (const { id, dataDevice, dataDevices } of inventory.nodes) {
    const problem = disksProblem({ dataDevices, ...(dataDevice !== dataDevices?.[0] && { dataDevice }) })
    if (problem !== undefined) throw new Error(`${source}: dataDevices of node ${id}: ${problem}`)
  }
  return inventory
}

/** Terraform writes null for absent fields. */
function withoutNulls(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, (_, field: unknown) => field ?? undefined) ?? 'null')
}

function parseJson(json: string, file: string): unknown {
  try {
    return JSON.parse(json) as unknown
  } catch (error) {
    throw new Error(`${file} is not JSON: ${(error as Error).message}`, { cause: error })
  }
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** `address:9092` of every node, with the host name if there is one. */
export function bootstrapOf({ nodes }: Inventory): string[] {
  return nodes.map(({ hostName, address }) => hostAndPort(hostName ?? address, 9092))
}

/** The addresses for clients of each further listener, by the listener's name. */
export function bootstrapByListener({ nodes }: Inventory): Readonly<Record<string, readonly string[]>> {
  const byName = Object.groupBy(
    nodes.flatMap(({ listeners = [] }) => listeners),
    ({ name }) => name,
  )
  return Object.fromEntries(
    Object.entries(byName).map(([name, all = []]) => [name, all.map(({ advertised }) => advertised)]),
  )
}

/** The command with which a person logs in to the node: "ssh -i KEY -p 2222 ubuntu@203.0.113.5". */
export function sshCommandOf({ sshUser, sshHost, sshPort }: InventoryNode, identityFile?: string): string {
  const key = identityFile === undefined ? [] : ['-i', identityFile]
  const port = sshPort === 22 ? [] : ['-p', String(sshPort)]
  return ['ssh', ...key.map(quote), ...port, `${sshUser}@${sshHost}`].join(' ')
}
