/**
 * Finds a place for the metadata of a broker whose settings lack `quorum.connect`, as all files for Apache Kafka do.
 *
 * The first broker keeps the metadata in `metadata.db` in its log directory. A new broker joins a running broker that
 * names the same ZooKeeper or the same controllers: its `metadata.db` becomes a link to that broker's file. So the order
 * of later starts does not matter, and removing the log directories removes the cluster.
 */
import { lstatSync, mkdirSync, readlinkSync, symlinkSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { ConfigError } from '../../common/properties/config-error.ts'
import { controllersOf, listOf } from '../../broker/config/kafka-node.ts'
import { readMetaProperties } from '../../broker/storage/directories/meta-properties.ts'
import type { NodeSettings } from './node-settings.ts'
import type { Server } from './server-list.ts'

/**
 * Returns the text by which brokers of one cluster know each other. Throws a ConfigError if the cluster spans machines,
 * because each broker would then begin a cluster of its own.
 */
export function quorumAddressOf({ file, settings, nodeId }: NodeSettings): string {
  const controllers = controllersOf(settings)
  const [, zooKeepers, chroot = ''] = /^([^/]*)(.*)$/s.exec(settings.get('zookeeper.connect') ?? '')!
  const members = controllers.length > 0 ? controllers : listOf(zooKeepers).map(zooKeeperOf)
  const remote = members.find(({ id, host }) => id !== nodeId && !isThisMachine(host))
  if (remote !== undefined) {
    const own = `quorum.connect=embedded:${path.resolve('metadata.db')}`
    throw new ConfigError(
      `${file} names ${controllers.length > 0 ? 'a controller' : 'ZooKeeper'} at ${remote.host}, which is not an address of this machine. ` +
        'Brokers on several machines keep their metadata in etcd: add quorum.connect=HOST:2379,… with its members. ' +
        `If all brokers run on this machine, add a line such as ${own}`,
    )
  }
  const ports = members.map(({ port }) => port).toSorted((a, b) => a - b)
  return `${ports.join()}${chroot}`
}

function zooKeeperOf(address: string): { id: undefined; host: string; port: number } {
  const [, host = '', port = '2181'] = /^\[?(.*?)\]?(?::(\d+))?$/s.exec(address)!
  return { id: undefined, host, port: Number(port) }
}

function isThisMachine(host: string): boolean {
  const addresses = Object.values(os.networkInterfaces()).flatMap((list = []) =>
    list.map(({ address }) => address),
  )
  const names = ['localhost', '0.0.0.0', '::1', os.hostname().toLowerCase(), ...addresses]
  return /^127(\.\d+){3}$/.test(host) || names.includes(host.toLowerCase())
}

/** Returns the path of the file. */
export function chooseMetadataFile(node: NodeSettings, address: string, running: readonly Server[]): string {
  const directory = node.metadataDirectory
  const own = path.join(directory, 'metadata.db')
  const found = lstatSync(own, { throwIfNoEntry: false })
  if (found !== undefined) return found.isSymbolicLink() ? path.resolve(directory, readlinkSync(own)) : own
  const clusterId = readMetaProperties(directory)?.clusterId
  const shared = running.find(
    ({ nodeId, metadata }) =>
      metadata?.address === address &&
      nodeId !== node.nodeId &&
      (clusterId === undefined || clusterId === readMetaProperties(path.dirname(metadata.file))?.clusterId),
  )?.metadata?.file
  if (shared === undefined || shared === own) return own
  mkdirSync(directory, { recursive: true })
  symlinkSync(shared, own)
  return shared
}
