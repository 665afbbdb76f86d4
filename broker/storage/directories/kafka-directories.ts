/**
 * Recognizes the log directories of Apache Kafka. Their segments have our format, but their topics, settings and users
 * are in KRaft's log or in ZooKeeper. A broker would serve none of the records, and would set them aside as strays.
 */
import { type Files, nodeFiles } from '../files.ts'
import { CLOCK_MEMORY } from './clock-memory.ts'
import { COMPLETE_SINCE } from './completeness.ts'
import { MetaPropertiesError, metaPropertiesPath } from './meta-properties.ts'

const KRAFT_FILES = ['__cluster_metadata-0', 'bootstrap.checkpoint']
/** The version for ZooKeeper, or the date as Java writes it: `#Thu Dec 31 14:28:01 UTC 2026`. */
const KAFKAS_META = /^(?:version=0|#\w{3} \w{3} \d\d [\d:]{8} \S+ \d{4})\s*$/m
/** A refused start writes neither. It may leave `.lock` and `metadata.db`. */
const OUR_FILES = [COMPLETE_SINCE, CLOCK_MEMORY]

export const MOVE_IN_ADVICE =
  'Keep the directory and run Apache Kafka on it, with its original meta.properties. Give brokerkit an empty directory (log.dirs), and copy the topics ' +
  'with their offsets: npm run provision -- mirror start --from old.properties (docs/mirror.md)'

/** `taken over`: Apache Kafka has made the directory, and one of our brokers has run on it since. */
export type DirectoryOrigin = 'kafka' | 'taken over' | 'ours' | 'unknown'

/** `names` are the entries of the directory. One without any log has nothing to lose, so it is not Kafka's. */
export function originOf(names: readonly string[], metaProperties = ''): DirectoryOrigin {
  const hasSigns = KRAFT_FILES.some((name) => names.includes(name)) || KAFKAS_META.test(metaProperties)
  const isKafkas = hasSigns && names.some((name) => /-\d+$/.test(name))
  if (OUR_FILES.some((name) => names.includes(name))) return isKafkas ? 'taken over' : 'ours'
  return isKafkas ? 'kafka' : 'unknown'
}

/** Only reads. The broker reports an unreadable directory when it opens its logs. */
export function readOrigin(directory: string, files: Files = nodeFiles): DirectoryOrigin {
  try {
    const names = files.list(directory).map(({ name }) => name)
    return originOf(names, files.readFile(metaPropertiesPath(directory))?.toString())
  } catch {
    return 'unknown'
  }
}

export function kafkaDirectoryText(directory: string): string {
  return `${directory} is a log directory of Apache Kafka. brokerkit cannot read the metadata of KRaft or ZooKeeper, so it cannot serve these topics`
}

/**
 * Says why a node must not use its directories, if so. No broker marks a separate `metadata.log.dir` as
 * ours, so that one counts only until a broker has run on the others.
 */
export function kafkaRefusal(logDirs: readonly string[], metadataDirectory?: string): string | undefined {
  const hasRun = logDirs.some((directory) => ['ours', 'taken over'].includes(readOrigin(directory)))
  const directories = hasRun || metadataDirectory === undefined ? logDirs : [...logDirs, metadataDirectory]
  const found = directories.find((directory) => readOrigin(directory) === 'kafka')
  return found && `${kafkaDirectoryText(found)}. Nothing was changed. ${MOVE_IN_ADVICE}`
}

/** Call this before anything is written. Throws MetaPropertiesError. */
export function refuseKafkaDirectories(logDirs: readonly string[], metadataDirectory?: string): void {
  const refusal = kafkaRefusal(logDirs, metadataDirectory)
  if (refusal !== undefined) throw new MetaPropertiesError(refusal)
}
