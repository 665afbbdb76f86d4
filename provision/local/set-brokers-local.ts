/**
 * `set-brokers` on this machine changes how many brokers each of the three nodes runs, while clients keep working.
 * Replicas leave the brokers that go, the nodes restart one at a time, and the new brokers get their share. Each part
 * looks at what is there, so the next run completes an interrupted one.
 */
import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { brokerIdsOf, isBrokerOf } from '../../common/broker-ids.ts'
import { brokerOfFolder } from '../../broker/config/node-brokers.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { electLeaders } from '../../client/admin/elections.ts'
import { alterReassignments } from '../../client/admin/reassignments.ts'
import { Cluster } from '../../client/cluster.ts'
import { newBrokers } from '../../common/replica-moves.ts'
import { movesWithinNodes } from '../membership/within-nodes.ts'
import { tellNowAndThen } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { restartBroker } from './bring-up.ts'
import { automaticLocalProcesses, processesOfNode, writeProcesses } from './broker-settings.ts'
import { ensureConsole, stopConsole } from './console-local.ts'
import { withFolderLock } from './folder-lock.ts'
import { type LocalBroker, type LocalCluster, presentCluster, writing } from './local-cluster.ts'
import { assertPortsFree } from './preflight.ts'
import { provisionLocal, type ProvisionLocalOptions } from './provision-local.ts'
import { readImage } from './users-local.ts'
import { isCanaryFolder } from '../../common/canary.ts'
import { counted } from '../../common/runtime/words.ts'

/** These partitions are on the disk twice. */
const MOVED_AT_ONCE = 20
const POLL_MS = 200
const WAIT_MS = 60 * 60_000

export interface LocalBrokersSet {
  readonly processes: number
  /** The nodes that were restarted. */
  readonly restarted: readonly number[]
  readonly moved: { readonly replicas: number }
}

/** Starts the cluster first, if it is stopped. Throws ProvisionError. */
export async function setBrokersLocal(
  options: ProvisionLocalOptions,
  wanted: number | 'auto',
): Promise<LocalBrokersSet> {
  const processes = wanted === 'auto' ? automaticLocalProcesses() : wanted
  await presentCluster(options.folder)
  await provisionLocal(options)
  return withFolderLock(options.folder, async () => {
    const cluster = await presentCluster(options.folder)
    const image = await imageOf(cluster)
    const running = ({ id }: LocalBroker): number[] =>
      [...image.brokers.keys()].filter((broker) => isBrokerOf(id, broker))
    const coming = (node: LocalBroker): number[] =>
      brokerIdsOf(node.id, processes).filter((id) => !running(node).includes(id))
    await assertPortsFree(cluster.brokers.flatMap((node) => cluster.listenersOfBrokers(node, coming(node))))
    // It expects the brokers that it was started with.
    if (cluster.brokers.some((node) => running(node).length !== processes)) await stopConsole(cluster)
    const mustEmpty = cluster.brokers.some((node) => running(node).length > processes)
    let replicas = mustEmpty ? await spread(cluster, processes, options) : 0
    const restarted: number[] = []
    for (const node of cluster.brokers) {
      const isDone =
        running(node).length === processes && (await processesOfNode(cluster, node)) === processes
      if (isDone) continue
      await restartWith(processes, cluster, node, options)
      restarted.push(node.id)
    }
    replicas += await spread(cluster, processes, options)
    await removeEmptyFolders(cluster, processes)
    await ensureConsole(cluster, options.progress)
    return { processes, restarted, moved: { replicas } }
  })
}

function restartWith(
  processes: number,
  cluster: LocalCluster,
  node: LocalBroker,
  options: ProvisionLocalOptions,
): Promise<void> {
  return options.progress.step(`node ${node.id}`, async (result) => {
    await settled(cluster, options)
    await restartBroker(cluster, node, () => writeProcesses(cluster, node, processes), options.cancel)
    result(`runs ${counted(processes, 'broker')}`)
  })
}

/** Spreads the replicas of each node over its first brokers that run. Returns how many replicas have moved. */
async function spread(
  cluster: LocalCluster,
  processes: number,
  options: ProvisionLocalOptions,
): Promise<number> {
  const image = await settled(cluster, options)
  const nodes = cluster.brokers.map(({ id }) => {
    return { id, brokers: brokerIdsOf(id, processes).filter((broker) => image.brokers.has(broker)) }
  })
  const moves = movesWithinNodes(image, nodes)
  const client = new Cluster({ clientId: 'brokerkit', ...(await cluster.route()) })
  const tell = tellNowAndThen(options.progress, systemClock)
  try {
    return await options.progress.step('move', async (result) => {
      for (let done = 0; done < moves.length; done += MOVED_AT_ONCE) {
        tell([`${done} of ${moves.length} partitions moved`])
        const some = moves.slice(done, done + MOVED_AT_ONCE).map((move) => ({ ...move, replicas: move.to }))
        const failed = (await alterReassignments(client, some)).find(
          ({ error }) => error !== undefined && error.error !== 'UNKNOWN_TOPIC_OR_PARTITION',
        )
        if (failed !== undefined)
          throw new ProvisionError(
            `${failed.topic}-${failed.partition} cannot be moved: ${failed.error?.message}. To continue, run the same command again`,
          )
        await settled(cluster, options)
      }
      await electLeaders(client, 'preferred', null)
      const replicas = moves.flatMap(newBrokers).length
      result(`${replicas} replicas moved`)
      return replicas
    })
  } finally {
    client.close()
  }
}

/** Waits until no partition moves, and all replicas are in sync. */
async function settled(
  cluster: LocalCluster,
  { progress, cancel }: ProvisionLocalOptions,
): Promise<MetadataImage> {
  const tell = tellNowAndThen(progress, systemClock)
  for (const deadline = performance.now() + WAIT_MS; ; await sleep(POLL_MS, undefined, { signal: cancel })) {
    const image = await imageOf(cluster)
    const behind = [...image.topics.values()].flatMap(({ name, partitions }) =>
      partitions
        .filter((partition) => isReassigned(partition) || partition.isr.length < partition.replicas.length)
        .map(({ index }) => `${name}-${index}`),
    )
    if (behind.length === 0) return image
    const text = `${behind.length} partitions are still being copied, such as ${behind[0]}`
    if (performance.now() > deadline)
      throw new ProvisionError(
        `${text}. To see why: npm run provision -- status. To continue, run the same command again`,
      )
    tell([text])
  }
}

/** A folder that still has logs stays. Such logs were set aside, or their topic was created during this run. */
async function removeEmptyFolders(cluster: LocalCluster, processes: number): Promise<void> {
  const { brokers } = await imageOf(cluster)
  for (const node of cluster.brokers) {
    const { logs } = cluster.files(node)
    for (const name of await readdir(logs)) {
      const id = brokerOfFolder(name)
      if (id === undefined || brokers.has(id) || brokerIdsOf(node.id, processes).includes(id)) continue
      const entries = await readdir(path.join(logs, name), { withFileTypes: true })
      if (
        entries.some(
          (entry) => entry.isDirectory() && !entry.name.endsWith('-delete') && !isCanaryFolder(entry.name),
        )
      )
        continue
      await writing(cluster, () => rm(path.join(logs, name), { recursive: true }))
    }
  }
}

/** The cluster runs, so its metadata exists. */
async function imageOf(cluster: LocalCluster): Promise<MetadataImage> {
  return (await readImage(cluster))!
}
