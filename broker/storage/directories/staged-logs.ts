/**
 * Logs that a restore has downloaded into a log directory. A broker takes such a log in the place of an empty one, as
 * soon as the metadata has its topic id.
 *
 *   restoring/TOPIC_ID.PARTITION/          a log
 *   restoring/TOPIC_ID.PARTITION/staged    a StagedLog: the log is complete, closed and on the disk
 */
import type { TopicPartition } from '../file-names.ts'
import type { Files } from '../files.ts'

export const STAGING_FOLDER = 'restoring'
/** The first log directory has this file while the restore of a whole cluster is not finished. */
export const CLUSTER_NOTE = `${STAGING_FOLDER}/cluster.json`
export const STAGED_FILE = 'staged'
/** Only the download reads this file. */
export const PROGRESS_FILE = 'download-progress'

export interface StagedLog extends TopicPartition {
  readonly topicId: string
  readonly startOffset: number
  readonly endOffset: number
}

type Replica = Pick<StagedLog, 'topicId' | 'partition'>

export function stagedPath(logDirectory: string, { topicId, partition }: Replica): string {
  return `${logDirectory}/${STAGING_FOLDER}/${topicId}.${partition}`
}

export function isStaged(files: Files, logDirectory: string, replica: Replica): boolean {
  return files.exists(`${stagedPath(logDirectory, replica)}/${STAGED_FILE}`)
}

/** The folders of all downloads, complete or not. */
export function stagingFolders(files: Files, logDirectory: string): string[] {
  const folder = `${logDirectory}/${STAGING_FOLDER}`
  const entries = files.exists(folder) ? files.list(folder) : []
  return entries.flatMap(({ name, isDirectory }) => (isDirectory ? `${folder}/${name}` : []))
}

export function readStaged(files: Files, folder: string): StagedLog | undefined {
  return readNote(files, `${folder}/${STAGED_FILE}`) as StagedLog | undefined
}

/** Returns undefined if the file is missing or is no JSON. */
export function readNote(files: Files, path: string): unknown {
  const content = files.readFile(path)
  try {
    return JSON.parse(String(content))
  } catch {
    return undefined
  }
}
