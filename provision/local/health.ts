/** Checks whether the local cluster works, as a client sees it. */
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'

import { parseProperties } from '../../common/properties/properties-file.ts'
import { counted } from '../../common/runtime/words.ts'
import { probeCluster } from '../on-host/cluster-probe.ts'
import { readClusterState, type ClusterState } from '../on-host/cluster-state.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { brokersOfNodes } from './broker-settings.ts'
import { brokerNames } from './local-cluster.ts'
import type { LocalBroker, LocalCluster } from './local-cluster.ts'
import { lackOfRoom } from './room-for-records.ts'

const PROBE_TIMEOUT_MS = 60_000
const STATE_TIMEOUT_MS = 3000
const SYNC_TIMEOUT_MS = 15_000
const SYNC_POLL_MS = 100

/** Asks these brokers, one after another. */
export async function stateOf(cluster: LocalCluster, brokers = cluster.brokers): Promise<ClusterState> {
  const { bootstrap, tls } = await cluster.route(brokers)
  return readClusterState(bootstrap, STATE_TIMEOUT_MS, tls)
}

/** Whether a broker of this cluster answers at the node's port. Another cluster may have that port. */
export async function answersAt(cluster: LocalCluster, node: LocalBroker): Promise<boolean> {
  const state = await stateOf(cluster, [node]).catch(() => undefined)
  if (state === undefined) return false
  const meta = await readFile(`${cluster.files(node).logs}/meta.properties`, 'utf8').catch(() => '')
  return parseProperties(meta).get('cluster.id') === state.clusterId
}

/** Writes and reads a record through each broker. Throws ProvisionError with the client's error, or the reason of `cancel`. */
export async function prove(
  cluster: LocalCluster,
  cancel: AbortSignal,
  result: (text: string) => void,
): Promise<void> {
  try {
    const probe = await probeCluster({
      ...(await cluster.route()),
      expectedBrokers: (await brokersOfNodes(cluster)).length,
      timeoutMs: PROBE_TIMEOUT_MS,
      cancel,
    })
    result(
      `written and read through ${brokerNames(probe.brokers)} ` +
        `(a topic of replication factor ${probe.replicationFactor})`,
    )
  } catch (error) {
    cancel.throwIfAborted()
    throw new ProvisionError(
      `the brokers started, but a test record could not be written and read back: ${(error as Error).message}. They were stopped again. ` +
        `Their output is in ${cluster.folder}/broker*/broker.log`,
    )
  }
}

/** Waits until a restarted broker has copied what it missed. With much data this takes long, so a timeout is not an error. */
export async function waitUntilInSync(
  cluster: LocalCluster,
  cancel: AbortSignal,
  result: (text: string) => void,
): Promise<void> {
  const deadline = performance.now() + SYNC_TIMEOUT_MS
  for (;;) {
    const state = await stateOf(cluster).catch(() => undefined)
    const behind = new Set([...(state?.offline ?? []), ...(state?.underReplicated ?? [])]).size
    if (state?.partitions === 0) return result('none yet')
    if (state !== undefined && behind === 0) return result(`${state.partitions} partitions, all in sync`)
    const offline = state?.offline.length ?? 0
    if (performance.now() > deadline)
      return result(offline > 0 ? offlineText(offline) : `${behind} partitions are still catching up`)
    await sleep(SYNC_POLL_MS, undefined, { signal: cancel })
  }
}

function offlineText(count: number): string {
  return `${counted(count, 'partition')} OFFLINE`
}

/** Only reads. If nothing was changed, no test record is needed. */
export async function checkHealth(cluster: LocalCluster, result: (text: string) => void): Promise<void> {
  const state = await stateOf(cluster).catch((error: unknown) => {
    throw new ProvisionError(`the brokers run, but do not answer: ${(error as Error).message}`)
  })
  const absent = cluster.brokers.filter(({ id }) => !state.brokers.some((broker) => broker.id === id))
  if (absent.length > 0) {
    throw new ProvisionError(
      `not registered in the cluster, although running: ${brokerNames(absent)}. ` +
        `See ${absent.map((broker) => cluster.files(broker).output).join(', ')}`,
    )
  }
  const lack = await lackOfRoom(cluster, cluster.brokers)
  if (lack !== undefined) throw new ProvisionError(`the brokers run, but accept no records: ${lack}`)
  if (state.offline.length > 0) return result(offlineText(state.offline.length))
  result(
    `${state.brokers.length} brokers serve ${state.partitions} partitions, ${state.underReplicated.length} behind`,
  )
}
