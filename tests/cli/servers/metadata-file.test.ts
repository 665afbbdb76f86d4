import { parseProperties } from '../../../common/properties/properties-file.ts'
import { formatDirectory } from '../../../broker/storage/directories/formatting.ts'
import { chooseMetadataFile, quorumAddressOf } from '../../../cli/servers/metadata-file.ts'
import { type NodeSettings, nodeSettingsOf } from '../../../cli/servers/node-settings.ts'
import type { Server } from '../../../cli/servers/server-list.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const temp = tempFolder()

function nodeWith(line: string, id = 1): NodeSettings {
  return nodeSettingsOf(
    'server.properties',
    parseProperties(`node.id=${id}\nlog.dirs=${temp('logs')}\n${line}`),
    {},
  )
}

function running({ nodeId, metadataDirectory }: NodeSettings, address: string): Server[] {
  return [
    { kind: 'kafka', file: '', nodeId, metadata: { address, file: `${metadataDirectory}/metadata.db` } },
  ]
}

test.each([
  ['zookeeper.connect=localhost', '2181'],
  ['zookeeper.connect=127.0.0.1:2182, [::1]:2181/kafka', '2181,2182/kafka'],
  ['controller.quorum.voters=1@any-name:9093', '9093'],
  ['controller.quorum.bootstrap.servers=localhost:9093', '9093'],
  ['', ''],
])('"%s" is a cluster on this machine', (line, address) => {
  expect(quorumAddressOf(nodeWith(line))).toBe(address)
})

test.each([
  'zookeeper.connect=localhost:2181,zk2.example:2181',
  'controller.quorum.voters=1@localhost:9093,2@kafka2.example:9093',
])('%s is refused, because each machine would begin its own cluster', (line) =>
  expect(() => quorumAddressOf(nodeWith(line))).toThrow(/2\.example.*add quorum\.connect/),
)

test('a broker keeps the file that it has joined, also when it starts first', () => {
  const [first, second] = [nodeWith('', 1), nodeWith('', 2)]
  const shared = `${first.metadataDirectory}/metadata.db`
  expect(chooseMetadataFile(second, '2181', running(first, '2181'))).toBe(shared)
  expect(chooseMetadataFile(second, '2181', [])).toBe(shared)
})

test('a broker does not join one with another address, the same id, or another cluster id', async () => {
  const [first, second, twin] = [nodeWith('', 1), nodeWith('', 2), nodeWith('', 1)]
  const own = `${second.metadataDirectory}/metadata.db`
  expect(chooseMetadataFile(second, '2182', running(first, '2181'))).toBe(own)
  expect(chooseMetadataFile(twin, '2181', running(first, '2181'))).toContain(twin.metadataDirectory)
  await formatDirectory(first.metadataDirectory, { nodeId: 1, clusterId: 'one' })
  await formatDirectory(second.metadataDirectory, { nodeId: 2, clusterId: 'two' })
  expect(chooseMetadataFile(second, '2181', running(first, '2181'))).toBe(own)
})
