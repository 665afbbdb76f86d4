/** Finds the extra brokers of a node that have partitions, whatever `broker.processes` says now. */
import { brokerOfFolder } from '../../config/node-brokers.ts'
import { isBrokerOf } from '../../../common/broker-ids.ts'
import { disuseOf, parsePartitionDirectory } from '../file-names.ts'
import { nodeFiles } from '../files.ts'
import { CANARY_TOPIC } from '../../../common/canary.ts'

export function extraBrokersWithPartitions(node: number, directories: readonly string[]): number[] {
  const ids = directories.flatMap((directory) =>
    foldersIn(directory).flatMap((name) => {
      const id = brokerOfFolder(name)
      if (id === undefined || id === node || !isBrokerOf(node, id)) return []
      return foldersIn(`${directory}/${name}`).some(isPartition) ? [id] : []
    }),
  )
  return [...new Set(ids)]
}

function isPartition(name: string): boolean {
  const topic = parsePartitionDirectory(name)?.topic
  return disuseOf(name) === undefined && topic !== undefined && topic !== CANARY_TOPIC
}

/** A directory that cannot be read has no folders. The broker reports it when it opens its logs. */
function foldersIn(directory: string): string[] {
  try {
    return nodeFiles.list(directory).flatMap(({ name, isDirectory }) => (isDirectory ? [name] : []))
  } catch {
    return []
  }
}
