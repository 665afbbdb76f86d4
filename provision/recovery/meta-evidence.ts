/** Reads from the hosts what `judge` needs for its decision. Changes nothing. */
import { isBrokerOf } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import { runProgram } from '../commands/on-host.ts'
import { programText } from '../hosts/program-text.ts'
import type { LogDirectories } from '../on-host/log-directories.ts'
import { CONFIG_FOLDER, HOME, USER } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import type { DirectoryEvidence, Evidence } from './meta-verdict.ts'
import { isCanaryFolder } from '../../common/canary.ts'
import { originOf } from '../../broker/storage/directories/kafka-directories.ts'

export async function readLogDirectories({ host }: Node): Promise<LogDirectories> {
  const { stdout } = await host.run(runProgram(HOME, USER, `${CONFIG_FOLDER}/server.properties`), {
    stdin: programText('log-directories'),
  })
  return JSON.parse(stdout) as LogDirectories
}

export function evidenceOf(
  node: number,
  own: LogDirectories,
  others: ReadonlyMap<number, LogDirectories>,
  { image }: ClusterView,
): Evidence {
  const peers = [...others].map(([id, { directories }]) => ({
    node: id,
    clusterId: directories
      .map((directory) => directoryEvidence(directory).clusterId)
      .find((id) => id !== undefined),
    directoryIds: directories.flatMap((directory) => directoryEvidence(directory).directoryId ?? []),
  }))
  return {
    node,
    configuredNodeId: own.nodeId === undefined ? undefined : Number(own.nodeId),
    quorum:
      image === undefined
        ? undefined
        : { clusterId: image.clusterId, topicIds: new Set(image.topicNames.keys()) },
    directories: own.directories.map((directory) => directoryEvidence(directory)),
    peers,
    ...(image && { onlyHere: onlyOn(node, image) }),
  }
}

function onlyOn(node: number, { topics, brokers }: MetadataImage): string[] {
  const isHere = (broker: number): boolean => isBrokerOf(node, broker)
  return [...topics.values()]
    .flatMap(({ name, partitions }) =>
      partitions
        .filter(
          ({ replicas, isr }) => replicas.some(isHere) && isr.every((id) => isHere(id) || !brokers.has(id)),
        )
        .map(({ index }) => `${name}-${index}`),
    )
    .filter((name) => !isCanaryFolder(name))
}

export function directoryEvidence(directory: LogDirectories['directories'][number]): DirectoryEvidence {
  const properties = parseProperties(directory.metaProperties ?? '')
  const node = properties.get('node.id') ?? properties.get('broker.id')
  return {
    path: directory.path,
    broker: directory.broker,
    directoryId: properties.get('directory.id'),
    ...(originOf(directory.names ?? [], directory.metaProperties) === 'kafka' && { isKafkas: true }),
    hasMetaProperties: directory.metaProperties !== undefined,
    isReadable: /^[01]$/.test(properties.get('version') ?? '') && (node === undefined || /^\d+$/.test(node)),
    clusterId: properties.get('cluster.id') || undefined,
    nodeId: node === undefined ? undefined : Number(node),
    topicIds: directory.partitions
      .filter(({ folder }) => !isCanaryFolder(folder))
      .map(({ topicId }) => topicId),
  }
}
