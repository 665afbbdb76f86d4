/**
 * Reads and writes `partition.metadata`, which holds the topic id of a partition directory. It is written before the
 * first record.
 */
import { parsePartitionDirectory, PARTITION_METADATA } from '../file-names.ts'
import { type Files, replaceFile } from '../files.ts'

/** Means "no id", as in the protocol. */
export const ZERO_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAA'

/** The file does not have version 0 and a topic id. The message contains its path. */
export class CorruptPartitionMetadataError extends Error {
  override readonly name = 'CorruptPartitionMetadataError'
}

/**
 * Returns the topic id, 22 characters of base64url. Returns undefined if the file is missing, because Kafka before
 * 2.8 wrote none.
 */
export function readPartitionMetadata(files: Files, directory: string): string | undefined {
  const path = `${directory}/${PARTITION_METADATA}`
  const content = files.readFile(path)?.toString('utf8')
  if (content === undefined) return undefined
  const match = /^version: 0\ntopic_id: ([A-Za-z0-9_-]{22})\s*$/.exec(content)
  if (match === null) {
    throw new CorruptPartitionMetadataError(
      `${path} has ${JSON.stringify(content.slice(0, 100))}, expected "version: 0" and "topic_id: <22 characters>"`,
    )
  }
  return match[1]
}

export function writePartitionMetadata(files: Files, directory: string, topicId: string): Promise<void> {
  return replaceFile(files, `${directory}/${PARTITION_METADATA}`, `version: 0\ntopic_id: ${topicId}`)
}

/** Counts the partitions in the log directories that have a readable topic id, and those whose id `knows` accepts. */
export function countPartitionsIn(
  files: Files,
  directories: readonly string[],
  knows: (topicId: string) => boolean,
): { found: number; known: number } {
  const ids = directories.flatMap((directory) =>
    files
      .list(directory)
      .filter(({ name, isDirectory }) => isDirectory && parsePartitionDirectory(name) !== undefined)
      .flatMap(({ name }) => topicIdIfReadable(files, `${directory}/${name}`) ?? []),
  )
  return { found: ids.length, known: ids.filter(knows).length }
}

function topicIdIfReadable(files: Files, directory: string): string | undefined {
  try {
    return readPartitionMetadata(files, directory)
  } catch (error) {
    if (error instanceof CorruptPartitionMetadataError) return undefined
    throw error
  }
}
