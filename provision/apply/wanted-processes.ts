/**
 * Decides how many brokers a run plans for each node (`broker.processes`). A number in cluster.yaml counts as it is. With `auto`,
 * a new cluster gets a number from the cores of its hosts, and an existing cluster keeps its number. So neither an upgrade of
 * brokerkit nor a larger machine adds brokers by itself.
 */
import path from 'node:path'

import { brokerOfFolder } from '../../broker/config/node-brokers.ts'
import { isBrokerOf, processesToRun } from '../../common/broker-ids.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { automaticFor, processesProblem, type Limits } from '../cluster-file/processes.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import type { Facts } from '../commands/facts.ts'
import type { Node } from '../hosts/node.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { processesOf } from '../plan/plan.ts'
import { closedForExtraBrokers } from '../steps/firewall.ts'

/** Few clusters need more brokers, and each costs memory and processor time (docs/design/cores.md). */
const CORES_PER_NEW_BROKER = 4

/** The facts of each host, as preflight has found them. */
export type Surveys = ReadonlyMap<Node, Pick<Facts, 'cores' | 'hasServed' | 'brokerFolders'>>

export interface WantedProcesses {
  readonly processes: number
  /** True if `auto` has chosen the number for a new cluster. A lower number would then do as well. */
  readonly isChosen: boolean
}

/** Without `surveys`, hosts that have no settings get one broker. Throws ProvisionError if the nodes cannot run the number. */
export async function wantedProcesses(
  nodes: readonly Node[],
  file: ClusterFile,
  surveys: Surveys = new Map(),
): Promise<WantedProcesses> {
  const request = file.broker.processes
  const processes = request === 'auto' ? ((await processesOn(nodes)) ?? processesOfRecords(surveys)) : request
  if (processes === undefined) return { processes: automaticOn(surveys, file), isChosen: true }
  const problem = processesProblem(processes, limitsOf(nodes, file))
  if (problem === undefined) return { processes, isChosen: false }
  throw new ProvisionError(
    `${path.basename(file.path)} does not fit the brokers that the hosts run: ${problem}. Nothing was changed. To change the number ` +
      'of brokers, first undo your edit. Then run: npm run provision -- set-brokers N',
  )
}

/**
 * Checks the firewall if some host gets more brokers than it has. If it keeps their ports closed, a new cluster with `auto` begins
 * with fewer brokers. For all other clusters, this throws ProvisionError.
 */
export async function withOpenPorts(
  nodes: readonly Node[],
  file: ClusterFile,
  wanted: WantedProcesses,
  { isSecure, progress }: { readonly isSecure: boolean; readonly progress: Progress },
): Promise<WantedProcesses> {
  const { processes, isChosen } = wanted
  if (processes === 1) return wanted
  const enough = (await propertiesOn(nodes)).filter((settings) => processesOf(settings) >= processes)
  if (enough.length === nodes.length) return wanted
  const closedFor = (count: number) => closedForExtraBrokers(nodes, file, { processes: count, isSecure })
  const closed = await closedFor(processes)
  if (closed === undefined) return wanted
  if (!isChosen) throw new ProvisionError(`${closed}\nNothing was changed.`)
  let open = processes - 1
  while (open > 1 && (await closedFor(open)) !== undefined) open -= 1
  const fewer = `So each node runs only ${open} of ${processes} brokers. Once the ports are open: npm run provision -- set-brokers auto`
  for (const line of [...closed.split('\n'), fewer]) progress.line(`  ${line}`)
  return { processes: open, isChosen }
}

/** The number that `auto` gives on these hosts. A cluster keeps its `present` number if the hosts have room for it. */
export function automaticOn(surveys: Surveys, file: ClusterFile, present = 1): number {
  if (surveys.size === 0) return 1
  const cores = Math.min(...[...surveys.values()].map((facts) => facts.cores))
  const most = automaticFor(cores, limitsOf([...surveys.keys()], file))
  return Math.min(most, Math.max(present, Math.floor(cores / CORES_PER_NEW_BROKER)))
}

/** The highest number in the hosts' settings, so that no node loses a broker. Undefined if no host has settings. */
export async function processesOn(nodes: readonly Node[]): Promise<number | undefined> {
  const numbers = (await propertiesOn(nodes)).map(processesOf)
  return numbers.length === 0 ? undefined : Math.max(...numbers)
}

/** Hosts without settings may have kept their records through `destroy` or a reinstallation. Undefined if none has. */
function processesOfRecords(surveys: Surveys): number | undefined {
  if (![...surveys.values()].some(({ hasServed }) => hasServed)) return undefined
  const numbers = [...surveys].flatMap(([{ inventory }, { brokerFolders }]) =>
    brokerFolders
      .flatMap((name) => brokerOfFolder(name) ?? [])
      .filter((broker) => isBrokerOf(inventory.id, broker))
      .map((broker) => processesToRun(inventory.id, broker)),
  )
  return Math.max(1, ...numbers)
}

/** An inventory file may have nodes that cluster.yaml lacks. */
function limitsOf(nodes: readonly Node[], file: ClusterFile): Limits {
  const others = nodes.filter(({ inventory }) => !file.nodes.some(({ id }) => id === inventory.id))
  return { ...file, nodes: [...file.nodes, ...others.map(({ inventory: { id } }) => ({ id }))] }
}
