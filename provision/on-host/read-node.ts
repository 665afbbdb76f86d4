/**
 * Runs on a node whose brokers are down or about to be stopped. Reports what the log directories of all its brokers have, and
 * which snapshots of the metadata are on the node. Changes nothing.
 *
 *   node read-node.ts SERVER.PROPERTIES BACKUPS-FOLDER
 *
 * Prints one line of JSON (NodeReading).
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import path from 'node:path'

import { brokerIdsOf, isBrokerOf } from '../../common/broker-ids.ts'
import { brokerOfFolder, directoryOfBroker } from '../../broker/config/node-brokers.ts'
import { processesOf } from '../../broker/config/node-config.ts'
import { KEPT_METADATA } from '../../broker/metadata/kept-metadata.ts'
import { decodeSnapshot } from '../../broker/metadata/snapshot.ts'
import { extraBrokersWithPartitions } from '../../broker/storage/directories/broker-folders.ts'
import { bootIdOfMachine } from '../../broker/storage/directories/completeness.ts'
import { readLogDirectory } from '../../broker/storage/directories/directory-reading.ts'
import { nodeFiles } from '../../broker/storage/files.ts'
import { readMetaProperties } from '../../broker/storage/directories/meta-properties.ts'
import { BACKUP_SUFFIX } from './backup-files.ts'
import type { DirectoryEvidence, NodeEvidence } from './evidence.ts'
import { printOutcome, readConfig } from './open-quorum.ts'
import { readOrigin } from '../../broker/storage/directories/kafka-directories.ts'

export interface FoundSnapshot {
  readonly path: string
  /** kept: the broker keeps it beside its logs. backup: it was taken as a backup. */
  readonly kind: 'kept' | 'backup'
  readonly takenAt: string
  readonly clusterId: string
  readonly revision: number
}

/** `node` is node.id of server.properties. */
export interface NodeReading extends NodeEvidence {
  readonly bootId?: string
  readonly snapshots: readonly FoundSnapshot[]
  /** Files that should be snapshots but are damaged, with the reason. */
  readonly damaged: readonly string[]
}

function readNode([properties, backups]: readonly string[]): NodeReading {
  if (properties === undefined || backups === undefined)
    throw new Error('usage: read-node.ts SERVER.PROPERTIES BACKUPS-FOLDER')
  const config = readConfig(properties)
  const node = config.brokerId
  const configured = brokerIdsOf(node, processesOf(config, availableParallelism()))
  const brokers = [...new Set([...configured, ...extraBrokersWithPartitions(node, config.logDirs)])]
  const directories = config.logDirs.flatMap((directory) => readWithExtras(directory, node, brokers))
  const files = [
    ...directories.map((directory) => ({
      path: path.join(directory.path, KEPT_METADATA),
      kind: 'kept' as const,
    })),
    ...backupsIn(backups).map((file) => ({ path: file, kind: 'backup' as const })),
  ].filter((file) => existsSync(file.path))
  const damaged: string[] = []
  const snapshots = files.flatMap((file): FoundSnapshot[] => {
    try {
      const { takenAt, clusterId, revision } = decodeSnapshot(readFileSync(file.path, 'utf8'))
      return [{ ...file, takenAt, clusterId, revision }]
    } catch (error) {
      damaged.push(`${file.path}: ${messageOf(error)}`)
      return []
    }
  })
  const bootId = bootIdOfMachine()
  return { node, brokers, directories, snapshots, damaged, ...(bootId !== undefined && { bootId }) }
}

function backupsIn(folder: string): string[] {
  if (!existsSync(folder)) return []
  return readdirSync(folder)
    .filter((name) => name.endsWith(BACKUP_SUFFIX))
    .map((name) => path.join(folder, name))
}

/** Reads an entry of log.dirs, and the folders of extra brokers in it. A broker that has not made its folder yet has no logs. */
function readWithExtras(directory: string, node: number, brokers: readonly number[]): DirectoryEvidence[] {
  const found = extraFoldersIn(directory)
  const extras = found === undefined ? [] : [...new Set([...brokers.slice(1), ...found])]
  return [
    readDirectory(directory),
    ...extras.flatMap((broker): DirectoryEvidence[] => {
      const folder = directoryOfBroker(directory, node, broker)
      if (!found!.includes(broker)) return [{ path: folder, broker, partitions: [], strays: 0 }]
      const reading = readDirectory(folder)
      if (isBrokerOf(node, broker)) return [{ ...reading, broker }]
      if (reading.partitions.length === 0) return []
      return [
        { path: folder, partitions: [], strays: 0, problem: `broker ${broker} belongs to another node` },
      ]
    }),
  ]
}

/** Returns the ids in the folders' names. Undefined if the directory cannot be read, which readDirectory() reports. */
function extraFoldersIn(directory: string): number[] | undefined {
  try {
    return readdirSync(directory).flatMap((name) => brokerOfFolder(name) ?? [])
  } catch {
    return undefined
  }
}

function readDirectory(directory: string): DirectoryEvidence {
  if (readOrigin(directory) === 'kafka') return { path: directory, partitions: [], strays: 0, isKafkas: true }
  try {
    const { partitions, strays } = readLogDirectory(nodeFiles, directory)
    return { path: directory, partitions, strays, ...identityOf(directory) }
  } catch (error) {
    return { path: directory, partitions: [], strays: 0, problem: messageOf(error) }
  }
}

/** A missing or unreadable meta.properties is no problem: the topic ids show whose logs these are. */
function identityOf(directory: string): Pick<DirectoryEvidence, 'clusterId' | 'nodeId'> {
  try {
    const { clusterId, nodeId } = readMetaProperties(directory) ?? {}
    return { ...(clusterId !== undefined && { clusterId }), ...(nodeId !== undefined && { nodeId }) }
  } catch {
    return {}
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

await printOutcome(() => readNode(process.argv.slice(2)))
