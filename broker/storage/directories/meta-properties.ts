/**
 * Reads, checks and writes `meta.properties` in each log directory. The file names the cluster and the node to which
 * the records belong. The first start writes it, and every start checks it: a broker must never serve records of
 * another cluster.
 *
 *   version=1  cluster.id  node.id  directory.id     as Kafka writes it since KRaft
 *   version=0  cluster.id  broker.id                 as it did with ZooKeeper; kept as found
 *
 * If cluster.id is missing, the broker adds it. That is how recover-meta repairs a wrong one.
 */
import { randomBytes } from 'node:crypto'
import { parsePropertyLines } from '../../../common/properties/properties-file.ts'
import { type Files, nodeFiles, replaceFile } from '../files.ts'

export const META_PROPERTIES = 'meta.properties'

export interface MetaProperties {
  readonly version: 0 | 1
  /** Undefined if the line is missing. */
  readonly clusterId: string | undefined
  readonly nodeId: number | undefined
  /** 22 characters of base64url. Only in version 1. */
  readonly directoryId?: string | undefined
}

/** Stops the start of a broker. The message helps an operator to decide what to do. */
export class MetaPropertiesError extends Error {
  override readonly name = 'MetaPropertiesError'
}

export function metaPropertiesPath(directory: string): string {
  return `${directory}/${META_PROPERTIES}`
}

/** Returns undefined if the file is missing. Throws MetaPropertiesError if its content is invalid. */
export function readMetaProperties(directory: string, files: Files = nodeFiles): MetaProperties | undefined {
  const content = files.readFile(metaPropertiesPath(directory))
  return content === undefined ? undefined : parseMetaProperties(content.toString('utf8'), directory)
}

function parseMetaProperties(text: string, directory: string): MetaProperties {
  const path = metaPropertiesPath(directory)
  if (text.trim() === '') {
    throw new MetaPropertiesError(`${path} is empty: ${restoreAdvice()}`)
  }
  const entries = new Map(parsePropertyLines(text).map(({ key, value }) => [key, value]))
  const version = entries.get('version')
  if (version !== '0' && version !== '1') {
    throw new MetaPropertiesError(
      `${path} has ${version === undefined ? 'no version' : `version=${version}`}, expected 0 or 1: ${restoreAdvice()}`,
    )
  }
  const nodeKey = version === '0' ? 'broker.id' : 'node.id'
  const node = entries.get(nodeKey)
  if (node !== undefined && !/^\d+$/.test(node)) {
    throw new MetaPropertiesError(`${path} has ${nodeKey}=${node}, which is not a number: ${restoreAdvice()}`)
  }
  return {
    version: version === '0' ? 0 : 1,
    clusterId: entries.get('cluster.id') || undefined,
    nodeId: node === undefined ? undefined : Number(node),
    directoryId: entries.get('directory.id') || undefined,
  }
}

function restoreAdvice(): string {
  return 'restore it from a backup, or check and rewrite it with: npm run provision -- recover-meta --node <this one>'
}

export function writeMetaProperties(
  directory: string,
  properties: MetaProperties,
  files: Files = nodeFiles,
): Promise<void> {
  const { version, clusterId, nodeId, directoryId } = properties
  const lines = [
    '#',
    `#${new Date().toUTCString()}`,
    `version=${version}`,
    ...(clusterId === undefined ? [] : [`cluster.id=${clusterId}`]),
    ...(nodeId === undefined ? [] : [`${version === 0 ? 'broker.id' : 'node.id'}=${nodeId}`]),
    ...(version === 0 || directoryId === undefined ? [] : [`directory.id=${directoryId}`]),
  ]
  return replaceFile(files, metaPropertiesPath(directory), `${lines.join('\n')}\n`)
}

export interface PartitionCount {
  readonly found: number
  readonly known: number
}

export interface MetaCheck {
  readonly directories: readonly string[]
  /** The id of the cluster to which this broker is connected. */
  readonly clusterId: string
  /** The node id in this broker's configuration. */
  readonly nodeId: number
  /** The node on which the broker runs. Default: `nodeId`. */
  readonly onNode?: number
  /** Counts the partitions in the directories, and those whose topics are in the cluster metadata. */
  readonly countPartitions?: (() => PartitionCount) | undefined
  readonly files?: Files
}

/**
 * Compares the file of every directory with this cluster and node. Returns the files that must be written, because
 * they are missing or have no cluster id or node id. Throws MetaPropertiesError if a file has another cluster or
 * node.
 */
export function checkMetaProperties(check: MetaCheck): { directory: string; properties: MetaProperties }[] {
  const files = check.files ?? nodeFiles
  const found = check.directories.map((directory) => ({
    directory,
    properties: readMetaProperties(directory, files),
  }))
  for (const { directory, properties } of found) {
    if (properties?.nodeId !== undefined && properties.nodeId !== check.nodeId) {
      throw nodeMismatch(check, directory, properties.nodeId)
    }
  }
  const foreign = found.find(
    ({ properties }) => properties?.clusterId !== undefined && properties.clusterId !== check.clusterId,
  )
  if (foreign !== undefined) throw clusterMismatch(check, found, foreign)
  return found.flatMap(({ directory, properties }) => {
    const wanted = completed(properties, check)
    return wanted === undefined ? [] : [{ directory, properties: wanted }]
  })
}

/**
 * Call this if etcd or the embedded store has no cluster id, before a new cluster is created. Throws
 * MetaPropertiesError if a directory already belongs to a cluster. Skips unreadable files, which
 * `checkMetaProperties` reports.
 */
export function checkNoCluster(
  directories: readonly string[],
  quorum: string,
  files: Files = nodeFiles,
): void {
  for (const directory of directories) {
    const clusterId = clusterIdIn(directory, files)
    if (clusterId === undefined) continue
    throw new MetaPropertiesError(
      `${metaPropertiesPath(directory)} has cluster.id=${clusterId}, but the quorum that this broker reached knows no cluster: ` +
        `there is no /cluster/id at quorum.connect=${quorum}. Nothing was changed. Likely wrong: quorum.connect, which points at ` +
        'another quorum or chroot, or the quorum, which lost its data and can be rebuilt from these logs and from backups by ' +
        'npm run provision -- recover-quorum. To begin a new cluster without these records, set log.dirs to an empty directory',
    )
  }
}

function clusterIdIn(directory: string, files: Files): string | undefined {
  try {
    return readMetaProperties(directory, files)?.clusterId
  } catch {
    return undefined
  }
}

/** Returns the new content of the file, or undefined if it is complete. */
function completed(properties: MetaProperties | undefined, check: MetaCheck): MetaProperties | undefined {
  const { clusterId, nodeId } = check
  if (properties === undefined) return { version: 1, clusterId, nodeId, directoryId: newDirectoryId() }
  if (properties.clusterId !== undefined && properties.nodeId !== undefined) return undefined
  return { ...properties, clusterId, nodeId }
}

/** Returns a random uuid. It never begins with a dash, because command lines would take it for an option. */
export function newDirectoryId(): string {
  const id = randomBytes(16)
  id[6] = (id[6]! & 0x0f) | 0x40
  id[8] = (id[8]! & 0x3f) | 0x80
  const text = id.toString('base64url')
  return text.startsWith('-') ? newDirectoryId() : text
}

interface Found {
  readonly directory: string
  readonly properties: MetaProperties | undefined
}

function clusterMismatch(check: MetaCheck, found: readonly Found[], foreign: Found): MetaPropertiesError {
  const path = metaPropertiesPath(foreign.directory)
  return new MetaPropertiesError(
    [
      `${path} has cluster.id=${foreign.properties?.clusterId}, but the quorum that this broker reached has cluster.id=${check.clusterId}.`,
      likelyWrong(check, found, foreign),
      `To compare the quorum, the peers and this node, and repair with a backup: npm run provision -- recover-meta --node ${check.onNode ?? check.nodeId}`,
    ].join(' '),
  )
}

/**
 * Says which side is probably wrong. Topic ids are random, so known topics in a directory are better evidence than
 * any file.
 */
function likelyWrong(check: MetaCheck, found: readonly Found[], foreign: Found): string {
  const partitions = check.countPartitions?.() ?? { found: 0, known: 0 }
  if (partitions.known > 0) {
    return `Likely wrong: this file, because ${partitions.known} of ${partitions.found} partitions here belong to topics that this quorum knows.`
  }
  const unknown =
    partitions.found === 0
      ? ''
      : ` None of the ${partitions.found} partitions here belongs to a topic that this quorum knows.`
  return likelyWrongByMajority(check, found, foreign) + unknown
}

function likelyWrongByMajority(check: MetaCheck, found: readonly Found[], foreign: Found): string {
  const foreignId = foreign.properties?.clusterId
  const known = found.filter(({ properties }) => properties?.clusterId !== undefined)
  const agreeing = known.filter(({ properties }) => properties?.clusterId === check.clusterId).length
  const differing = known.filter(({ properties }) => properties?.clusterId === foreignId).length
  if (agreeing > differing) {
    return `Likely wrong: log.dirs, which has a directory of another cluster in it; ${agreeing} of ${known.length} log directories name the quorum's cluster.`
  }
  const which =
    known.length > 1 ? `, because ${differing} of ${known.length} log directories name ${foreignId}` : ''
  return `Likely wrong: quorum.connect, which points at another quorum or at one that lost its data, or log.dirs, which points at the data of another cluster${which}.`
}

function nodeMismatch(check: MetaCheck, directory: string, nodeId: number): MetaPropertiesError {
  return new MetaPropertiesError(
    `${metaPropertiesPath(directory)} belongs to node ${nodeId}, but this broker is configured as node.id=${check.nodeId}. ` +
      'Likely wrong: node.id in server.properties, or log.dirs, which points at the directory of another node; ' +
      `records stay with the node that replicated them. To find out which: npm run provision -- recover-meta --node ${check.onNode ?? check.nodeId}`,
  )
}
