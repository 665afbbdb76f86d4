/**
 * Checks whether the brokers can run on this machine, before anything is written or started. It looks at ports, disk space,
 * open files, and the state that an earlier run has left. Each finding says what is wrong and what to do. All findings are
 * printed at once.
 */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { CLUSTER_NOTE } from '../../broker/storage/directories/staged-logs.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { brokersOfNodes } from './broker-settings.ts'
import { restoreCommand } from './bucket-local.ts'
import { FOR_OTHERS, type LocalBroker, type LocalCluster, type LocalListener } from './local-cluster.ts'
import { listenError, portOwner } from './port-owner.ts'
import { lackOfRoom, spaceAt } from './room-for-records.ts'

/** What three brokers write before any client does: internal topics, metadata and their output. */
const START_BYTES = 32 * 1024 ** 2
const MIN_OPEN_FILES = 4096

export interface Preflight {
  readonly freeBytes: number
  readonly maxOpenFiles: number
}

/** `starting`: the brokers that do not run yet. `switching`: those that run, but get other listeners. Throws ProvisionError with all findings. */
export async function preflight(
  cluster: LocalCluster,
  starting: readonly LocalBroker[],
  switching: readonly LocalBroker[] = [],
): Promise<Preflight> {
  const { usableBytes: freeBytes } = await spaceAt(cluster.folder)
  const maxOpenFiles = openFilesLimit()
  const listenersOf = async (node: LocalBroker): Promise<LocalListener[]> =>
    cluster.listenersOfBrokers(node, await brokersOfNodes(cluster, [node]))
  const kept = cluster.listeners(cluster.brokers[0]!)[0]!.name
  const needed = [
    ...(await Promise.all(starting.map(listenersOf))).flat(),
    ...(await Promise.all(switching.map(listenersOf))).flat().filter(({ name }) => name !== kept),
  ]
  const ports = await Promise.all(needed.filter(({ name }) => name !== FOR_OTHERS).map(checkPort))
  const findings = [
    ...ports,
    await checkDisk(cluster, starting),
    checkOpenFiles(maxOpenFiles),
    checkMetadata(cluster),
  ].filter((finding) => finding !== undefined)
  if (findings.length > 0) throw new ProvisionError(findings.join('\n'))
  return { freeBytes, maxOpenFiles }
}

/** Throws ProvisionError with all ports that are taken. */
export async function assertPortsFree(listeners: readonly LocalListener[]): Promise<void> {
  const findings = (await Promise.all(listeners.map(checkPort))).filter((finding) => finding !== undefined)
  if (findings.length > 0) throw new ProvisionError(`${findings.join('\n')}\nNothing was changed.`)
}

async function checkPort({ address, port }: LocalListener): Promise<string | undefined> {
  if (port > 65_535)
    return `the cluster needs port ${port}, which does not exist: choose lower ports with --port`
  const code = await listenError(port, address)
  if (code === undefined) return undefined
  if (code === 'EACCES') return `this user may not use port ${port}: choose other ports with --port`
  const { name, advice } = portOwner(port)
  return `port ${port} is taken by ${name}: ${advice}, or choose other ports with --port`
}

/** Requires enough space for the first records, too. */
async function checkDisk(
  cluster: LocalCluster,
  starting: readonly LocalBroker[],
): Promise<string | undefined> {
  const lack = await lackOfRoom(cluster, starting, START_BYTES)
  return lack && `${lack}, or choose another disk with --folder`
}

export function checkOpenFiles(maxOpenFiles: number): string | undefined {
  if (maxOpenFiles >= MIN_OPEN_FILES) return undefined
  return `a process may open only ${maxOpenFiles} files, but a broker needs ${MIN_OPEN_FILES}: raise the limit (ulimit -Hn ${MIN_OPEN_FILES}, /etc/security/limits.conf)`
}

/** Returns the hard limit, because Node raises its own soft limit to it. */
function openFilesLimit(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    const hard = /^Max open files\s+\S+\s+(\S+)/m.exec(limits)?.[1]
    return hard === undefined || hard === 'unlimited' ? Infinity : Number(hard)
  } catch {
    return Infinity
  }
}

/** Refuses logs without their metadata. The brokers would refuse them, or worse, take them for the logs of new topics. */
function checkMetadata(cluster: LocalCluster): string | undefined {
  if (existsSync(cluster.metadataFile)) return undefined
  const withData = cluster.brokers.find((broker) =>
    existsSync(path.join(cluster.files(broker).logs, 'meta.properties')),
  )
  if (withData === undefined) return undefined
  const { logs } = cluster.files(withData)
  const restore = cluster.bucket && restoreCommand(cluster.bucket)
  if (restore !== undefined && existsSync(path.join(logs, CLUSTER_NOTE)))
    return `a restore from the bucket is not finished. To finish it: ${restore}`
  const otherwise =
    restore === undefined
      ? 'delete the whole cluster with: npm run provision -- destroy'
      : `move ${cluster.folder} away and get what the bucket has: ${restore}`
  return `${cluster.metadataFile} is missing, but broker ${withData.id} has data in ${logs}: restore that file, or ${otherwise}`
}
