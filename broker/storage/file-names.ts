/**
 * The file and directory names of a partition. They are Kafka's: a segment file has twenty digits for its first
 * offset, and a suffix.
 */

export const PARTITION_METADATA = 'partition.metadata'

export const SEGMENT_SUFFIXES = ['.log', '.index', '.timeindex', '.txnindex'] as const
export type SegmentSuffix = (typeof SEGMENT_SUFFIXES)[number]
export type OffsetSuffix = SegmentSuffix | '.snapshot'

/**
 * Suffixes of segment files that are not in use. The cleaner writes `.cleaned` files, which become `.swap` files and
 * then replace the old segments (in the order of KIP-58). `.deleted` files are about to be removed. Recovery leaves
 * `.lost` files for people to look at.
 */
export const CLEANED = '.cleaned'
export const SWAP = '.swap'
export const DELETED = '.deleted'
export const LOST = '.lost'
export type SegmentState = '' | typeof CLEANED | typeof SWAP

/**
 * The name of a segment's checksum file. Apache Kafka does not update that file, nor did releases before 0.5. But they remove
 * every `.deleted` file when they open a log, so they leave no outdated one. The name does not begin
 * with the offset, so the file survives `rm OFFSET.*` and shows what is missing.
 */
export function checksumsName(baseOffset: number, state: SegmentState = ''): string {
  return `checksums-${offsetFileName(baseOffset, '')}${state}${DELETED}`
}

/** Returns undefined unless this is the checksum file of a segment that is in use. */
export function offsetOfChecksums(name: string): number | undefined {
  const digits = /^checksums-(\d{20})\.deleted$/.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

export function offsetFileName(offset: number, suffix: OffsetSuffix | ''): string {
  return `${String(offset).padStart(20, '0')}${suffix}`
}

/** Returns the offset in a file name with this suffix. Returns undefined for any other name. */
export function offsetOfFile(name: string, suffix: OffsetSuffix): number | undefined {
  const match = /^(\d{20})(\.[a-z]+)$/.exec(name)
  return match !== null && match[2] === suffix ? Number(match[1]) : undefined
}

/** Returns the sorted offsets of the files with this suffix. */
export function offsetsOf(names: readonly string[], suffix: OffsetSuffix): number[] {
  return names.flatMap((name) => offsetOfFile(name, suffix) ?? []).sort((a, b) => a - b)
}

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export function partitionDirectoryName(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

/** Returns undefined if the name is not `<topic>-<partition>`. */
export function parsePartitionDirectory(name: string): TopicPartition | undefined {
  const match = /^([a-zA-Z0-9._-]{1,249})-(0|[1-9]\d{0,9})$/.exec(name)
  return match === null ? undefined : { topic: match[1]!, partition: Number(match[2]) }
}

/** Longest name of a file or directory. */
const MAX_NAME = 255
const FUTURE = '-future'

/** Returns 32 random hex digits, which make a name unique. */
export function uniqueHex(random: () => number): string {
  const digits = (): string =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0')
  return Array.from({ length: 4 }, digits).join('')
}

/**
 * Why a partition directory is no longer used. The files of `delete` will be removed. The files of `stray` wait for
 * an operator.
 */
export type Disuse = 'delete' | 'stray'

/** Returns the new name of a partition directory that is no longer used. `uuidHex` has 32 hex digits. */
export function disusedDirectoryName(
  topic: string,
  partition: number,
  uuidHex: string,
  disuse: Disuse,
): string {
  const suffix = `-${partition}.${uuidHex}-${disuse}`
  return `${topic.slice(0, MAX_NAME - suffix.length)}${suffix}`
}

/**
 * Returns the directory name of a future log, which is an unfinished copy of the partition. The name can be too long
 * for the file system if the topic has a very long name. `uuidHex` has 32 hex digits.
 */
export function futureDirectoryName(topic: string, partition: number, uuidHex: string): string {
  return `${partitionDirectoryName(topic, partition)}.${uuidHex}${FUTURE}`
}

/** Whether the directory name of a future log is short enough for the file system. */
export function canHaveFuture(topic: string, partition: number): boolean {
  return futureDirectoryName(topic, partition, '0'.repeat(32)).length <= MAX_NAME
}

/** Returns undefined if the name is not that of a future log. */
export function parseFutureDirectory(name: string): TopicPartition | undefined {
  const match = /^(.*)\.[0-9a-f]{32}-future$/.exec(name)
  return match === null ? undefined : parsePartitionDirectory(match[1]!)
}

/** Returns undefined if the directory is in use, or does not belong to a partition. */
export function disuseOf(name: string): Disuse | undefined {
  return /\.[0-9a-f]{32}-(delete|stray)$/.exec(name)?.[1] as Disuse | undefined
}
