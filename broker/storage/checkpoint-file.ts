/**
 * Reads and writes Kafka's checkpoint files. They are text: a line with version 0, a line with the number of entries,
 * then one line per entry with fields separated by spaces. Each write replaces the whole file.
 *
 *   recovery-point-offset-checkpoint, log-start-offset-checkpoint, replication-offset-checkpoint,
 *   cleaner-offset-checkpoint: topic partition offset
 *   partition-checkpoint: topic partition topicId localStartOffset (-1 if it is not known)
 *   leader-epoch-checkpoint: epoch startOffset
 *   removal-checkpoint, tiered-start-checkpoint: offset
 *   lost-start-checkpoint: from to
 *   scrub-checkpoint: startedMs topic-partition offset
 */
import { partitionDirectoryName } from './file-names.ts'
import type { Files } from './files.ts'
import { replaceFile } from './files.ts'

const VERSION = 0

/** The file has a wrong format. The message contains its path. */
export class CorruptCheckpointError extends Error {
  override readonly name = 'CorruptCheckpointError'
}

/** Returns the fields of each entry. A missing file has no entries. Throws CorruptCheckpointError. */
export function readCheckpoint(files: Files, path: string, fieldCount: number): string[][] {
  const content = files.readFile(path)
  if (content === undefined) return []
  const lines = content.toString('utf8').split('\n')
  if (lines.at(-1) === '') lines.pop()
  if (lines[0] !== String(VERSION)) {
    throw new CorruptCheckpointError(
      `${path}:1: version "${lines[0] ?? ''}"; the only supported version is ${VERSION}`,
    )
  }
  const entries = lines.slice(2).map((line, index) => fieldsOf(line, fieldCount, `${path}:${index + 3}`))
  if (lines[1] !== String(entries.length)) {
    throw new CorruptCheckpointError(
      `${path}:2: declares "${lines[1] ?? ''}" entries, ${entries.length} follow`,
    )
  }
  return entries
}

function fieldsOf(line: string, fieldCount: number, place: string): string[] {
  const fields = line.trim().split(/\s+/)
  if (fields.length !== fieldCount) {
    throw new CorruptCheckpointError(
      `${place}: "${line}" has ${fields.length} fields, expected ${fieldCount}`,
    )
  }
  return fields
}

/**
 * Returns the offsets in a checkpoint, by partition directory name. A damaged checkpoint is reported to `onDamage`
 * and counts as empty. No records are lost then: recovery reads more of the log, and followers start at a lower
 * offset.
 */
export function readOffsets(
  files: Files,
  path: string,
  onDamage: (error: CorruptCheckpointError) => void = () => {},
): Map<string, number> {
  return readByPartition(files, path, 1, ([offset]) => checkpointNumber(offset!, path), onDamage)
}

/** Like `readOffsets`, for entries with `fieldCount` fields after the topic and the partition. */
export function readByPartition<T>(
  files: Files,
  path: string,
  fieldCount: number,
  parse: (fields: string[]) => T,
  onDamage: (error: CorruptCheckpointError) => void = () => {},
): Map<string, T> {
  try {
    return new Map(
      readCheckpoint(files, path, 2 + fieldCount).map(([topic, partition, ...fields]) => [
        partitionDirectoryName(topic!, checkpointNumber(partition!, path)),
        parse(fields),
      ]),
    )
  } catch (error) {
    if (!(error instanceof CorruptCheckpointError)) throw error
    onDamage(error)
    return new Map()
  }
}

export function writeCheckpoint(
  files: Files,
  path: string,
  entries: readonly (readonly (string | number)[])[],
): Promise<void> {
  return replaceFile(files, path, checkpointText(entries.map((fields) => fields.join(' '))))
}

/** Returns the content of a checkpoint file with these entries. */
export function checkpointText(lines: readonly string[]): string {
  return `${VERSION}\n${lines.length}\n${lines.map((line) => `${line}\n`).join('')}`
}

/** Parses a whole number in a checkpoint. `place` is the path for the error message. Throws CorruptCheckpointError. */
export function checkpointNumber(text: string, place: string): number {
  if (!/^-?\d+$/.test(text)) throw new CorruptCheckpointError(`${place}: "${text}" is not a number`)
  return Number(text)
}
