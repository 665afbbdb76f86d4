/** The jobs that work in a node's log directories. */
import { hash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import path from 'node:path'

import { areTwins, twinText } from '../../../common/runtime/letter-case.ts'
import type { PartitionId } from '../../../broker/bucket/layout.ts'
import { type Manifest, readManifest } from '../../../broker/bucket/manifest.ts'
import { type Downloaded, downloadReplica } from '../../../broker/bucket/restore/download.ts'
import type { LogEnds } from '../../../broker/bucket/restore/group-offsets.ts'
import { LostSegmentError } from '../../../broker/bucket/object-reader.ts'
import { DOWNLOADS_AT_ONCE } from '../../../broker/bucket/restore/survey.ts'
import type { Config } from '../../../broker/config/config.ts'
import { brokerIdsOf } from '../../../common/broker-ids.ts'
import { brokerOfFolder, directoryOfBroker } from '../../../broker/config/node-brokers.ts'
import { processesOf } from '../../../broker/config/node-config.ts'
import type { PlaceableBroker } from '../../../broker/metadata/assignment.ts'
import { KEPT_METADATA } from '../../../broker/metadata/kept-metadata.ts'
import { COMPLETE_SINCE } from '../../../broker/storage/directories/completeness.ts'
import { lockDirectory, ignoresCase } from '../../../broker/storage/directories/directory-lock.ts'
import { reserveBytes } from '../../../broker/storage/directories/disk-reserve.ts'
import {
  newDirectoryId,
  readMetaProperties,
  writeMetaProperties,
} from '../../../broker/storage/directories/meta-properties.ts'
import { readPartitionMetadata } from '../../../broker/storage/directories/partition-metadata.ts'
import {
  CLUSTER_NOTE,
  readNote,
  STAGED_FILE,
  stagedPath,
  STAGING_FOLDER,
  stagingFolders,
} from '../../../broker/storage/directories/staged-logs.ts'
import { formatBytes } from '../../../common/units.ts'
import {
  disuseOf,
  parsePartitionDirectory,
  partitionDirectoryName,
} from '../../../broker/storage/file-names.ts'
import { nodeFiles as files, replaceFile } from '../../../broker/storage/files.ts'
import { atOnce } from '../../../common/runtime/at-once.ts'
import { lockFile } from '../../../common/runtime/file-lock.ts'
import { PROBE_TOPIC_PREFIX } from '../../../common/canary.ts'
import type { JobContext } from './context.ts'
import { type Copies, copierFor, downloadCopy } from './copies.ts'
import { lackedRecords, logsHere } from './logs-here.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import type { BatchCopier } from '../../../broker/bucket/restore/batch-copier.ts'

/** For indexes and small files. */
const OVERHEAD = { factor: 1.01, bytes: 64 * 1024 }
/** A broker removes the logs of a deleted topic within this time. */
const REMOVAL_MS = 10_000
const POLL_MS = 100

/** Shows that these machines have begun the restore of a whole cluster, and have not finished it. */
export interface RestoreNote {
  readonly clusterId: string
  /** What the restore will report, once all is downloaded. */
  readonly report?: object
}

export interface NodeState {
  readonly brokers: readonly PlaceableBroker[]
  /** From `meta.properties`. */
  readonly clusterId?: string | undefined
  readonly note?: RestoreNote | undefined
  /** The folder of a log with records, if there is any. */
  readonly records?: string | undefined
}

export interface Replica extends PartitionId {
  readonly name: string
  readonly broker: number
  readonly sizeBytes: number
  /** That of the manifest. All replicas must come from the same one. */
  readonly sequence: number
  readonly isMirrored?: boolean
}

export interface Order {
  readonly replicas: readonly Replica[]
  /** Other downloads of this topic are removed. Without it, all other downloads are. */
  readonly topicId?: string | undefined
  readonly ends?: LogEnds | undefined
  /** The replicas belong to copies of topics. Only other downloads of these copies are removed. */
  readonly copies?: Copies | undefined
  /** For the drill: the logs on the disks count as free space. */
  readonly asIfEmpty?: boolean
}

export async function readNode({ config }: JobContext): Promise<NodeState> {
  const ids = brokerIdsOf(config.brokerId, processesOf(config, availableParallelism()))
  return {
    brokers: ids.map((id) => ({ id, node: config.brokerId, rack: config.get('broker.rack') })),
    clusterId: readMetaProperties(config.logDirs[0]!)?.clusterId,
    note: readNote(files, notePath(config)) as RestoreNote | undefined,
    records: directoriesOf(config)
      .flatMap(({ directory }) => logsIn(directory))
      .find(hasRecords),
  }
}

/**
 * Gives the log directories to the new cluster. After a reboot, its id keeps the brokers from starting before the quorum
 * has the restored metadata. Rejects if a broker runs, or if a log has records.
 */
export async function beginCluster(context: JobContext, note: RestoreNote): Promise<void> {
  for (const { directory, broker: nodeId } of directoriesOf(context.config)) {
    files.makeDirectory(directory)
    const lock = lockDirectory(directory)
    try {
      const logs = logsIn(directory)
      const full = logs.find(hasRecords)
      if (full !== undefined) throw new Error(`${full} has records. A restore never replaces records`)
      for (const old of [...logs, `${directory}/${KEPT_METADATA}`, `${directory}/${COMPLETE_SINCE}`])
        files.remove(old)
      await writeMetaProperties(directory, {
        version: 1,
        clusterId: note.clusterId,
        nodeId,
        directoryId: newDirectoryId(),
      })
    } finally {
      lock.release()
    }
  }
  await keepNote(context, note)
}

export async function keepNote({ config }: JobContext, note: RestoreNote): Promise<void> {
  await makeFolder(path.dirname(notePath(config)))
  await replaceFile(files, notePath(config), JSON.stringify(note))
}

export async function dropNote({ config }: JobContext): Promise<void> {
  files.remove(notePath(config))
}

/** Resolves to the id for the copy of a topic. A repeated restore gets the same id, and so finds its downloads. No topic may get a `used` id. */
export async function beginCopy(
  { config }: JobContext,
  { name, used }: { name: string; used: readonly string[] },
): Promise<string> {
  const file = copyNotePath(config, name)
  const noted = readNote(files, file) as string | undefined
  const id = noted === undefined || used.includes(noted) ? newUuid() : noted
  await makeFolder(path.dirname(file))
  await replaceFile(files, file, JSON.stringify(id))
  return id
}

export async function endCopy({ config }: JobContext, { name }: { name: string }): Promise<void> {
  files.remove(copyNotePath(config, name))
}

export function compareLogs(
  { store, config }: JobContext,
  { without }: { without: readonly string[] },
): Promise<string[]> {
  return lackedRecords(store, config.logDirs, without)
}

/** Rejects if the replicas do not fit on the disks. */
export async function checkRoom(context: JobContext, { replicas, asIfEmpty }: Order): Promise<void> {
  await place(context, replicas, asIfEmpty)
}

/** `damaged` has the ids of topics with an object that is missing or has changed. The other replicas are staged. */
export async function download(
  context: JobContext,
  { replicas, topicId, ends, copies }: Order,
): Promise<{ staged: Downloaded[]; damaged: string[] }> {
  const { config } = context
  const folder = `${config.logDirs[0]}/${STAGING_FOLDER}`
  await makeFolder(folder)
  const lock = lockFile(`${folder}/.lock`)
  if (lock === undefined)
    throw new Error(`another restore is still downloading into ${folder}. Wait until it has ended`)
  try {
    const places = await place(context, replicas)
    const copiers = new Map<string, BatchCopier>()
    for (const [id, { source }] of Object.entries(copies?.topics ?? {}))
      copiers.set(id, await copierFor(context, id, source))
    for (const id of copies ? copiers.keys() : [topicId]) await removeOthers(config, places, id)
    const result = { staged: [] as Downloaded[], damaged: [] as string[] }
    await atOnce(DOWNLOADS_AT_ONCE, places, async ([replica, logDirectory]) => {
      const { name, isMirrored } = replica
      await makeFolder(logDirectory)
      const own = {
        ...context,
        files,
        logDirectory,
        name,
        isMirrored,
        ends: name === '__consumer_offsets' ? ends : undefined,
      }
      try {
        result.staged.push(
          copies
            ? await downloadCopy({ ...own, copier: copiers.get(replica.topicId)! }, replica, copies)
            : await downloadReplica({ ...own, manifest: await takenManifest(context, replica) }),
        )
      } catch (error) {
        if (!(error instanceof LostSegmentError)) throw error
        result.damaged.push(replica.topicId)
      }
    })
    return result
  } finally {
    lock.release()
  }
}

async function takenManifest({ store }: JobContext, replica: Replica): Promise<Manifest> {
  const { name, partition, sequence } = replica
  const manifest = (await readManifest(store, replica))?.value
  if (manifest?.sequence === sequence) return manifest
  throw new Error(
    `the manifest of ${name}-${partition} has changed during the restore. Another restore may run`,
  )
}

/** A download that has begun keeps its log directory. The others go where most is free, the largest first. */
async function place(
  { config, measure, clock }: JobContext,
  replicas: readonly Replica[],
  asIfEmpty = false,
): Promise<Map<Replica, string>> {
  if (!asIfEmpty) refuseTwins(config, replicas)
  const free = new Map<string, number>()
  const disks = await Promise.all(
    config.logDirs.map(async (root) => {
      const { fileSystem, totalBytes, usableBytes } = await measure(root)
      const logBytes = logsHere(asIfEmpty ? [root] : []).reduce(
        (sum, { directory }) => sum + bytesIn(directory),
        0,
      )
      free.set(
        fileSystem,
        (free.get(fileSystem) ?? usableBytes - reserveBytes(config, totalBytes)) + logBytes,
      )
      return { root, fileSystem, taken: 0 }
    }),
  )
  const places = new Map<Replica, string>()
  for (const replica of replicas.toSorted((a, b) => b.sizeBytes - a.sizeBytes)) {
    const directoryOn = ({ root }: { root: string }): string =>
      directoryOfBroker(root, config.brokerId, replica.broker)
    for (const disk of asIfEmpty ? [] : disks) await refuseFormerLog(directoryOn(disk), replica, clock)
    const disk =
      disks.find((one) => files.exists(stagedPath(directoryOn(one), replica))) ??
      disks.toSorted((a, b) => free.get(b.fileSystem)! - free.get(a.fileSystem)! || a.taken - b.taken)[0]!
    const dueBytes = Math.max(0, replica.sizeBytes - bytesIn(stagedPath(directoryOn(disk), replica)))
    free.set(
      disk.fileSystem,
      free.get(disk.fileSystem)! - Math.ceil(dueBytes * OVERHEAD.factor) - OVERHEAD.bytes,
    )
    disk.taken += 1
    places.set(replica, directoryOn(disk))
  }
  const short = disks.find(({ fileSystem, taken }) => taken > 0 && free.get(fileSystem)! < 0)
  if (short === undefined) return places
  throw new Error(
    `${short.root} is ${formatBytes(-free.get(short.fileSystem)!)} too small for its replicas and the disk reserve. ` +
      'Make room, or add disks or nodes, and run this again. --from-bucket can also leave topics out: --without NAME,NAME',
  )
}

/** On a disk that ignores letter case, the broker could not take the download. */
function refuseTwins(config: Config, replicas: readonly Replica[]): void {
  if (!config.logDirs.some((root) => ignoresCase(files, root))) return
  const present = directoriesOf(config)
    .flatMap(({ directory }) => entriesOf(directory))
    .flatMap(({ name }) => parsePartitionDirectory(name)?.topic ?? [])
  const wanted = new Set(replicas.map(({ name }) => name))
  const all = [...new Set([...present, ...wanted])]
  for (const name of wanted) {
    const twin = all.find((other) => areTwins(name, other))
    if (twin !== undefined) throw new Error(`the topic ${twinText(name, twin)}`)
  }
}

/** The broker would prefer this log to the download, and it may lack records. */
async function refuseFormerLog(
  directory: string,
  { name, partition, topicId }: Replica,
  clock: JobContext['clock'],
): Promise<void> {
  const log = `${directory}/${partitionDirectoryName(name, partition)}`
  for (let waitedMs = 0; waitedMs < REMOVAL_MS; waitedMs += POLL_MS) {
    if (readPartitionMetadata(files, log) !== topicId) return
    await clock.sleep(POLL_MS)
  }
  throw new Error(
    `${log} is a former log of this topic. Stop its broker, move that folder away, and start the broker again`,
  )
}

async function removeOthers(
  config: Config,
  places: ReadonlyMap<Replica, string>,
  topicId = '',
): Promise<void> {
  const wanted = new Set(Array.from(places, ([replica, directory]) => stagedPath(directory, replica)))
  for (const folder of directoriesOf(config).flatMap(({ directory }) => stagingFolders(files, directory))) {
    if (wanted.has(folder) || !path.basename(folder).startsWith(topicId)) continue
    files.remove(`${folder}/${STAGED_FILE}`)
    await files.removeAside(folder)
  }
}

const notePath = (config: Config): string => `${config.logDirs[0]}/${CLUSTER_NOTE}`
const copyNotePath = (config: Config, name: string): string =>
  `${config.logDirs[0]}/${STAGING_FOLDER}/copy-${hash('sha256', name)}`
const entriesOf = (folder: string): ReturnType<typeof files.list> =>
  files.exists(folder) ? files.list(folder) : []

async function makeFolder(folder: string): Promise<void> {
  files.makeDirectory(folder)
  await files.syncDirectory(path.dirname(folder))
}

/** The node's log directories, and the folders that extra brokers have in them. */
function directoriesOf({ logDirs, brokerId }: Config): { directory: string; broker: number }[] {
  return logDirs.flatMap((root) =>
    [brokerId, ...entriesOf(root).flatMap(({ name }) => brokerOfFolder(name) ?? [])].map((broker) => ({
      directory: directoryOfBroker(root, brokerId, broker),
      broker,
    })),
  )
}

function logsIn(directory: string): string[] {
  return entriesOf(directory).flatMap(({ name, isDirectory }) =>
    isDirectory && (parsePartitionDirectory(name) !== undefined || disuseOf(name) === 'stray')
      ? `${directory}/${name}`
      : [],
  )
}

function hasRecords(log: string): boolean {
  return !path.basename(log).startsWith(PROBE_TOPIC_PREFIX) && bytesIn(log) > 0
}

function bytesIn(log: string): number {
  const segments = entriesOf(log).filter(({ name }) => /^\d+\.log/.test(name))
  return segments.reduce((sum, { name }) => sum + (files.stat(`${log}/${name}`)?.sizeBytes ?? 0), 0)
}
