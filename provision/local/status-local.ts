/** Shows the state of the local cluster. Changes nothing and needs no lock. */
import type { ClusterState } from '../../tools/cluster-state.ts'
import { formatTable } from '../operator/table.ts'
import { runningBroker } from './broker-process.ts'
import { stateOf } from './health.ts'
import { CLUSTER_NAME, readLocalCluster } from './local-cluster.ts'
import { lackOfRoom } from './room-for-records.ts'

/** serving: the process runs and the cluster lists the broker. running: only the process runs. */
export type BrokerRunState = 'serving' | 'running' | 'stopped'

export interface LocalBrokerStatus {
  readonly id: number
  readonly port: number
  readonly state: BrokerRunState
  readonly pid: number | null
  /** The number of partitions that this broker leads. Like the next two numbers, null if no broker answers. */
  readonly leads: number | null
  readonly replicas: number | null
  readonly inSync: number | null
}

export interface LocalStatus {
  readonly cluster: string
  readonly folder: string
  /** True if all brokers serve and have room for records, and all partitions have a leader and all their replicas in sync. */
  readonly healthy: boolean
  readonly secure: boolean
  readonly clusterId: string | null
  readonly bootstrap: readonly string[]
  /** The bootstrap servers for containers and other machines. Empty if no broker listens for them. */
  readonly bootstrapForOthers: readonly string[]
  readonly brokers: readonly LocalBrokerStatus[]
  readonly underReplicated: readonly string[]
  readonly offline: readonly string[]
  /** Why no running broker answers, or why the brokers accept no records. */
  readonly problem: string | null
}

/** Undefined if there is no cluster. Throws ProvisionError if the files in the folder are damaged. */
export async function localStatus(folder: string): Promise<LocalStatus | undefined> {
  const cluster = await readLocalCluster(folder)
  if (cluster === undefined) return undefined
  const processes = await Promise.all(
    cluster.brokers.map(async (broker) => ({
      ...broker,
      process: await runningBroker(cluster.files(broker)),
    })),
  )
  const running = processes.filter(({ process }) => process !== undefined)
  let state: ClusterState | undefined
  let problem: string | null = null
  if (running.length > 0) {
    try {
      state = await stateOf(cluster, running)
    } catch (error) {
      problem = (error as Error).message
    }
  }
  const brokers = processes.map(({ id, port, process }): LocalBrokerStatus => {
    const counted = state?.brokers.find((broker) => broker.id === id)
    const { leads = null, replicas = null, inSync = null } = counted ?? {}
    const runState = process === undefined ? 'stopped' : counted === undefined ? 'running' : 'serving'
    return { id, port, state: runState, pid: process?.pid ?? null, leads, replicas, inSync }
  })
  problem ??= (await lackOfRoom(cluster, running)) ?? null
  const underReplicated = state?.underReplicated ?? []
  const offline = state?.offline ?? []
  return {
    cluster: CLUSTER_NAME,
    folder: cluster.folder,
    healthy:
      problem === null &&
      brokers.every((broker) => broker.state === 'serving') &&
      underReplicated.length + offline.length === 0,
    secure: cluster.security !== undefined,
    clusterId: state?.clusterId ?? null,
    bootstrap: cluster.bootstrap,
    bootstrapForOthers: cluster.bootstrapForOthers,
    brokers,
    underReplicated,
    offline,
    problem,
  }
}

/** Formats the status as a table, with the problems below it. */
export function formatLocalStatus(status: LocalStatus): string {
  const serving = status.brokers.filter(({ state }) => state === 'serving').length
  const rows = [
    ['broker', 'state', 'port', 'pid', 'leads', 'in sync'],
    ...status.brokers.map(({ id, state, port, pid, leads, replicas, inSync }) => [
      String(id),
      state,
      String(port),
      String(pid ?? '-'),
      String(leads ?? '-'),
      inSync === null ? '-' : `${inSync} of ${replicas}`,
    ]),
  ]
  const lines = [
    `cluster ${status.clusterId ?? '(not answering)'} in ${status.folder}: ${serving} of ${status.brokers.length} brokers serve`,
    '',
    formatTable(rows),
  ]
  if (status.bootstrapForOthers.length > 0) {
    lines.push('', `containers and other machines connect to ${status.bootstrapForOthers.join(',')}`)
  }
  if (status.secure) lines.push('', 'clients need TLS and a login: npm run provision -- connect')
  const findings = [
    ...describePartitions('without a leader', status.offline),
    ...describePartitions('with a replica behind', status.underReplicated),
    ...(status.problem === null ? [] : [status.problem]),
  ]
  return [...lines, ...(findings.length === 0 ? [] : ['', ...findings])].join('\n')
}

function describePartitions(what: string, names: readonly string[]): string[] {
  if (names.length === 0) return []
  const shown = names.slice(0, 5).join(', ')
  return [`${names.length} partitions ${what}: ${shown}${names.length > 5 ? ', …' : ''}`]
}
