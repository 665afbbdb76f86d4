/**
 * `recover-meta --node N` on this machine repairs a node that does not start because the meta.properties of one of its brokers
 * names another cluster than the metadata. It decides as on hosts (recovery/meta-verdict.ts). It first compares the two, and changes the file
 * only if the file is wrong. It keeps the old file, and then checks that the broker works.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, readFile, rename } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import { META_PROPERTIES } from '../../broker/storage/directories/meta-properties.ts'
import { foldersIn, setAsideDirectories, timestampOf } from '../commands/meta-properties.ts'
import type { LogDirectories } from '../on-host/log-directories.ts'
import { toolOptions } from '../../diagnosis/tool-options.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { evidenceOf } from '../recovery/meta-evidence.ts'
import { decideOn, judge, refusal } from '../recovery/meta-verdict.ts'
import type { Verdict } from '../recovery/meta-verdict.ts'
import { awaitLeaders } from '../recovery/offline-partitions.ts'
import { runningBroker } from './broker-process.ts'
import { brokersOfNodes } from './broker-settings.ts'
import { stateOf } from './health.ts'
import { withFolderLock } from './folder-lock.ts'
import { presentCluster } from './local-cluster.ts'
import type { LocalBroker, LocalCluster } from './local-cluster.ts'
import { provisionLocal } from './provision-local.ts'
import type { ProvisionLocalOptions } from './provision-local.ts'
import { readImage } from './users-local.ts'

const LOG_DIRECTORIES_PROGRAM = path.join(import.meta.dirname, '../on-host/log-directories.ts')
/** Longer than the longest pause before the first broker starts an extra broker again. */
const RETURN_TIMEOUT_MS = 120_000
const POLL_MS = 500

export interface RecoverMetaLocalResult {
  readonly node: number
  readonly verdict: Verdict
  /** The paths of the old meta.properties files, or of the folders with what was set aside. */
  readonly backups: readonly string[]
  readonly bootstrap: readonly string[]
}

/** Throws ProvisionError if nothing may be changed, or if the broker does not come back. */
export async function recoverMetaLocal(
  options: ProvisionLocalOptions,
  id: number,
  setAside = false,
): Promise<RecoverMetaLocalResult> {
  const repaired = await withFolderLock(options.folder, async () => {
    const { cluster, broker } = await findBroker(options.folder, id)
    const evidence = await gather(cluster, broker)
    const running = await runningBroker(cluster.files(broker))
    // An extra broker can fail to start again while the first broker runs.
    const extras = evidence.directories.filter((directory) => directory.broker !== undefined)
    if (running !== undefined && (extras.length === 0 || judge(evidence).action === 'none'))
      throw runs(id, running)
    const verdict = await options.progress.step('compare', (result) => {
      const found = decideOn(evidence, setAside)
      result(found.because)
      return Promise.resolve(found)
    })
    if (verdict.action === 'refuse') throw new ProvisionError(refusal(id, verdict))
    if (verdict.action === 'set aside') {
      if (running !== undefined)
        throw new ProvisionError(
          `broker ${id} is running. Nothing was changed. Stop the cluster first: npm run provision -- stop`,
        )
      const [program, ...words] = setAsideDirectories(
        verdict.directories,
        timestampOf(systemClock.now()),
      ).argv
      return { verdict, backups: foldersIn((await promisify(execFile)(program!, words)).stdout) }
    }
    const directories = verdict.action === 'repair' ? verdict.directories : []
    const backups = await Promise.all(directories.map(repair))
    for (const backup of backups)
      options.progress.line(`  the broker writes a new meta.properties. The old one: ${backup}`)
    if (running !== undefined)
      await options.progress.step('verify', () => awaitReturn(cluster, broker, options.cancel))
    return { verdict, backups }
  })
  const { bootstrap, secure: isSecure } = await provisionLocal(options)
  if (repaired.verdict.action === 'set aside') {
    const cluster = await presentCluster(options.folder)
    const forTools = toolOptions({ bootstrap: bootstrap[0]!, isSecure })
    await awaitLeaders(id, () => readImage(cluster), repaired.backups, forTools)
  }
  return { node: id, ...repaired, bootstrap }
}

async function findBroker(
  folder: string,
  id: number,
): Promise<{ cluster: LocalCluster; broker: LocalBroker }> {
  const cluster = await presentCluster(folder)
  const broker = cluster.brokers.find((candidate) => candidate.id === id)
  if (broker === undefined) {
    const ids = cluster.brokers.map((candidate) => candidate.id).join(', ')
    throw new ProvisionError(`there is no broker ${id}; the brokers of this cluster are ${ids}`)
  }
  return { cluster, broker }
}

function runs(id: number, { pid }: { readonly pid: number }): ProvisionError {
  return new ProvisionError(`broker ${id} is running (pid ${pid}), so its meta.properties is not the problem`)
}

/** Waits until the first broker has started its extra brokers again. */
async function awaitReturn(cluster: LocalCluster, node: LocalBroker, cancel: AbortSignal): Promise<void> {
  const deadline = systemClock.monotonicMs() + RETURN_TIMEOUT_MS
  const wanted = await brokersOfNodes(cluster, [node])
  for (;;) {
    const state = await stateOf(cluster).catch(() => undefined)
    const absent = wanted.filter((id) => state?.brokers.some((broker) => broker.id === id) !== true)
    if (absent.length === 0) return
    if (systemClock.monotonicMs() > deadline)
      throw new ProvisionError(
        `broker ${absent.join(', ')} has not come back. See ${cluster.files(node).output}`,
      )
    await systemClock.sleep(POLL_MS, cancel)
  }
}

async function gather(cluster: LocalCluster, broker: LocalBroker): Promise<Parameters<typeof judge>[0]> {
  const others = new Map<number, LogDirectories>()
  for (const peer of cluster.brokers.filter(({ id }) => id !== broker.id)) {
    others.set(peer.id, await readLogDirectories(cluster, peer))
  }
  const own = await readLogDirectories(cluster, broker)
  return evidenceOf(broker.id, own, others, { members: [], image: await readImage(cluster) })
}

async function readLogDirectories(cluster: LocalCluster, broker: LocalBroker): Promise<LogDirectories> {
  const { properties } = cluster.files(broker)
  if (!existsSync(properties)) return { nodeId: undefined, quorumConnect: undefined, directories: [] }
  const { stdout } = await promisify(execFile)(process.execPath, [
    ...NODE_ARGUMENTS,
    LOG_DIRECTORIES_PROGRAM,
    properties,
  ])
  return JSON.parse(stdout) as LogDirectories
}

/** Repairs the file as on hosts (commands/meta-properties.ts). Returns the path of the old file. */
async function repair(directory: string): Promise<string> {
  const file = path.join(directory, META_PROPERTIES)
  const backup = `${file}.${timestampOf(systemClock.now())}.bak`
  const text = await readFile(file, 'utf8')
  if (!/^[ \t]*version[ \t]*[=:][ \t]*[01][ \t]*$/m.test(text)) {
    await rename(file, backup)
    return backup
  }
  await copyFile(file, backup)
  await replaceFile(file, text.replaceAll(/^[ \t]*cluster\.id[ \t]*[=:].*$/gm, '#$&'))
  return backup
}
