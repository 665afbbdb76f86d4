/**
 * Opens the directories of `log.dirs` when a broker starts. After a disk error (read-only, not mounted, unreadable)
 * that directory is offline, and the broker serves the others. A wrong configuration (the directory belongs to
 * another broker or cluster) stops the start, because continuing would do harm.
 */
import type { Logger } from '../../../common/runtime/logger.ts'
import type { PieceQueue } from '../../../common/runtime/event-loop.ts'
import { cannotOpen, DirectoryHealth } from '../directory-health.ts'
import { type DirectoryLock, DirectoryLockedError, lockDirectory } from './directory-lock.ts'
import { partitionDirectoryName, type TopicPartition } from '../file-names.ts'
import type { Files } from '../files.ts'
import { LogDirectory } from './log-directory.ts'
import {
  checkMetaProperties,
  META_PROPERTIES,
  MetaPropertiesError,
  readMetaProperties,
  writeMetaProperties,
} from './meta-properties.ts'
import { mustBeWhole } from './missing-parts.ts'
import { countPartitionsIn } from './partition-metadata.ts'

export interface TakeOverOptions {
  readonly dirs: readonly string[]
  readonly clusterId: string
  readonly nodeId: number
  /** The node on which the broker runs. */
  readonly onNode: number
  readonly files: Files
  readonly lock?: ((directory: string) => DirectoryLock) | undefined
  readonly knowsTopic?: ((topicId: string) => boolean) | undefined
  readonly soleReplicas?: (() => readonly TopicPartition[]) | undefined
  readonly logger: Logger
  readonly bootId: string | undefined
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly pieces: PieceQueue
  readonly onOffline: (health: DirectoryHealth) => void
}

export interface TakenOver {
  /** One for each of `dirs`, in order. */
  readonly healths: readonly DirectoryHealth[]
  /** The directories that are online. */
  readonly directories: readonly LogDirectory[]
}

interface Locked {
  readonly health: DirectoryHealth
  readonly lock: DirectoryLock
}

/** Rejects with DirectoryLockedError or MetaPropertiesError. Then no directory stays locked. */
export async function takeOverDirectories(o: TakeOverOptions): Promise<TakenOver> {
  const healths = o.dirs.map((path) => {
    const health: DirectoryHealth = new DirectoryHealth(path, o.logger, () => o.onOffline(health))
    return health
  })
  const locked: Locked[] = []
  try {
    for (const health of healths) {
      const lock = await unlessOffline(health, () => lockAndRead(health.path, o))
      if (lock !== undefined) locked.push({ health, lock })
    }
    for (const health of withoutMount(locked, o)) leaveUnused(health, locked)
    await completeMetaProperties(locked, o)
    const directories: LogDirectory[] = []
    for (const { health, lock } of locked) {
      const { files, logger, bootId, random, pieces } = o
      const directory = await unlessOffline(
        health,
        () => new LogDirectory({ health, lock, files, logger, bootId, random, pieces }),
      )
      if (directory === undefined) lock.release()
      else directories.push(directory)
    }
    return { healths, directories }
  } catch (error) {
    for (const { lock } of locked) lock.release()
    throw error
  }
}

function lockAndRead(path: string, o: TakeOverOptions): DirectoryLock {
  o.files.makeDirectory(path)
  const lock = (o.lock ?? lockDirectory)(path)
  try {
    mustBeWhole(o.files, path)
    readMetaProperties(path, o.files)
    return lock
  } catch (error) {
    lock.release()
    throw error
  }
}

interface Unmounted {
  readonly health: DirectoryHealth
  readonly missing: readonly string[]
}

/**
 * Finds directories whose file system is probably not mounted. They look new, while partitions that only this broker
 * has are in none of the directories. Returns nothing if all directories are new, or if one cannot be read.
 */
function withoutMount(locked: readonly Locked[], o: TakeOverOptions): Unmounted[] {
  const isNew = ({ health }: Locked): boolean => readMetaProperties(health.path, o.files) === undefined
  const used = locked.filter((candidate) => !isNew(candidate))
  if (used.length === 0 || used.length === locked.length || locked.length < o.dirs.length) return []
  const found = new Set(locked.flatMap(({ health }) => o.files.list(health.path).map(({ name }) => name)))
  const expected = (o.soleReplicas?.() ?? []).map((at) => partitionDirectoryName(at.topic, at.partition))
  const missing = expected.filter((name) => !found.has(name))
  return missing.length === 0 ? [] : locked.filter(isNew).map(({ health }) => ({ health, missing }))
}

function leaveUnused({ health, missing }: Unmounted, locked: Locked[]): void {
  const reason =
    `it is empty, but ${missing.length} partitions that only this broker has (${missing.slice(0, 3).join(', ')}) are in none ` +
    `of log.dirs. Mount its file system and start again; if it is lost, put the line version=1 into ` +
    `${health.path}/${META_PROPERTIES}, and unclean.leader.election.enable=true creates them again without their records`
  health.failure(health.path, new Error(reason))
  const at = locked.findIndex((candidate) => candidate.health === health)
  for (const { lock } of locked.splice(at, 1)) lock.release()
}

async function completeMetaProperties(locked: readonly Locked[], o: TakeOverOptions): Promise<void> {
  const { clusterId, nodeId, onNode, files, knowsTopic, logger } = o
  const directories = locked.map(({ health }) => health.path)
  const countPartitions = knowsTopic && (() => countPartitionsIn(files, directories, knowsTopic))
  for (const { directory, properties } of checkMetaProperties({
    directories,
    clusterId,
    nodeId,
    onNode,
    countPartitions,
    files,
  })) {
    const { health } = locked.find((candidate) => candidate.health.path === directory)!
    await unlessOffline(health, () => writeMetaProperties(directory, properties, files))
    if (health.isOnline) logger.info({ directory, clusterId, nodeId }, 'meta.properties written')
  }
}

/**
 * Runs an action with a log directory. Returns undefined if the directory is offline or goes offline. Rejects with
 * the errors that stop the start of a broker.
 */
export async function unlessOffline<T>(
  health: DirectoryHealth,
  action: () => T | Promise<T>,
): Promise<T | undefined> {
  if (!health.isOnline) return undefined
  try {
    return await action()
  } catch (error) {
    if (error instanceof DirectoryLockedError || error instanceof MetaPropertiesError) throw error
    // The directory is fine. Continuing would treat logs that were not opened as lost.
    if (error instanceof Error && cannotOpen(error.cause ?? error)) throw error
    health.failure(health.path, error)
    return undefined
  }
}
