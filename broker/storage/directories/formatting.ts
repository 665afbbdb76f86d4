/**
 * Formats a log directory before the first start, as `kafka-storage format` does. A broker needs no formatting. It only
 * chooses the id and the first users of a new cluster.
 *
 * Usually a cluster id in `meta.properties` that the quorum lacks means that the quorum has lost its data. So a
 * formatted directory also gets the mark `bootstrap.json`, which says that the directory has never been in a cluster.
 * The broker removes the mark at its first start.
 */
import { type Files, nodeFiles, replaceFile } from '../files.ts'
import {
  checkNoCluster,
  MetaPropertiesError,
  metaPropertiesPath,
  newDirectoryId,
  writeMetaProperties,
} from './meta-properties.ts'

const MARK = 'bootstrap.json'

export interface FirstUser {
  readonly name: string
  /** The credential of each SCRAM mechanism, encoded as in the metadata. */
  readonly credentials: Readonly<Record<string, string>>
}

/** What a broker writes into a quorum that has no cluster yet. */
export interface NewCluster {
  /** Default: a random id. */
  readonly clusterId?: string | undefined
  readonly users?: readonly FirstUser[]
}

export interface Format extends NewCluster {
  readonly nodeId: number
  readonly directoryId?: string | undefined
}

/** Whether no broker has used the directory yet. It may be formatted. */
export function isUnused(directory: string): boolean {
  return isMarked(directory, nodeFiles) || !nodeFiles.exists(metaPropertiesPath(directory))
}

/** The directory must be unused. `meta.properties` comes last, so an interrupted call can be repeated. */
export async function formatDirectory(directory: string, format: Format): Promise<void> {
  const { clusterId, nodeId, users = [], directoryId = newDirectoryId() } = format
  nodeFiles.makeDirectory(directory)
  const mark = `${JSON.stringify({ clusterId, users })}\n`
  await replaceFile(nodeFiles, `${directory}/${MARK}`, mark, { mode: 0o600 })
  await writeMetaProperties(directory, { version: 1, clusterId, nodeId, directoryId })
}

/** Call this if the quorum has no cluster. Throws MetaPropertiesError if a directory has been in a cluster before. */
export function newClusterOf(directories: readonly string[], quorum: string, files = nodeFiles): NewCluster {
  const marked = directories.filter((directory) => isMarked(directory, files))
  const others = directories.filter((directory) => !marked.includes(directory))
  checkNoCluster(others, quorum, files)
  return marked[0] === undefined ? {} : readMark(`${marked[0]}/${MARK}`, files)
}

/** Call this when the directories belong to the cluster, before they get records. */
export async function removeFormatMarks(directories: readonly string[], files = nodeFiles): Promise<void> {
  for (const directory of directories.filter((one) => isMarked(one, files))) {
    files.remove(`${directory}/${MARK}`)
    await files.syncDirectory(directory)
  }
}

/** A directory that cannot be read has no mark. The broker takes it offline when it opens the logs. */
function isMarked(directory: string, files: Files): boolean {
  try {
    return files.exists(`${directory}/${MARK}`)
  } catch {
    return false
  }
}

function readMark(path: string, files: Files): NewCluster {
  const text = String(files.readFile(path))
  try {
    return JSON.parse(text) as NewCluster
  } catch {
    throw new MetaPropertiesError(
      `${path} is damaged. Remove it and the meta.properties beside it, and run kafka-storage format again`,
    )
  }
}
