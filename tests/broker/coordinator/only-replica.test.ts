/** A real broker has the only replica of the committed offsets, and its disk corrupts a byte of them. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const [name, groupId] = ['committed', 'readers']
const folder = tempFolder()('broker')

async function withBroker(
  action: (client: WireClient, broker: BrokerProcess) => Promise<void>,
): Promise<void> {
  const broker = await startBroker({
    folder,
    overrides: { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' },
  })
  const client = new WireClient([broker.address])
  try {
    await action(client, broker)
  } finally {
    await client.close()
    await broker.stop()
  }
}

test('the coordinator serves the group although a batch is damaged, because nothing can repair it', async () => {
  mkdirSync(folder)
  await withBroker(async (client, { address }) => {
    await client.createTopic(name, { partitions: 1, replicationFactor: 1 })
    await client.sendToAny(FindCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId] })
    for (const [committedOffset, committedMetadata] of [
      [7, 'older'],
      [8, 'newer'],
    ] as const) {
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata }]
      await waitUntil(async () => {
        const request = { groupId, memberId: '', topics: [{ name, partitions }] }
        const { topics } = await client.send(address, OffsetCommit, 9, request)
        return topics[0]!.partitions[0]!.errorCode === 0
      }, 'the offset is committed')
    }
  })
  const file = path.join(folder, 'logs/__consumer_offsets-0/00000000000000000000.log')
  const bytes = readFileSync(file)
  bytes.write('?', bytes.indexOf('older'))
  writeFileSync(file, bytes)

  await withBroker(async (client, { address }) => {
    const fetchGroup = async () => {
      const request = { groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }] }
      return (await client.send(address, OffsetFetch, 8, request)).groups[0]!
    }
    await waitUntil(async () => (await fetchGroup()).errorCode === 0, 'the coordinator serves')
    expect((await fetchGroup()).topics[0]!.partitions).toMatchObject([
      { committedOffset: 8, metadata: 'newer' },
    ])
  })
}, 120_000)
