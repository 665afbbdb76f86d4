import { readFileSync, writeFileSync } from 'node:fs'
import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { BrokerRegistration, PartitionImage } from '../../../broker/metadata/image.ts'
import type { PartitionState } from '../../../broker/metadata/keys.ts'
import type { Fetch } from '../../../common/protocol/apis/fetch.ts'
import type { DecodedResponse } from '../../../common/protocol/schema.ts'
import { BatchRepairs } from '../../../broker/replication/batch-repairs.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { batchOf, openScene, type ReplicationScene } from '../../support/replication-scene.ts'
import { waitUntil } from '../../support/wait-until.ts'

const PAUSE_MS = 10_000

let scene: ReplicationScene
let repairs: BatchRepairs
/** The batch that each of the other brokers has, by broker id. */
let elsewhere: Map<number, Buffer>
let asked: number[]
let written: PartitionState[]
let isQuorumThere: boolean
const { logger, lines } = recordingLogger()

const registration = (id: number): BrokerRegistration => ({
  id,
  epoch: id,
  endpoints: [],
  rack: null,
  shuttingDown: false,
  offlineReplicas: new Map(),
  missingReplicas: new Map(),
  completeSince: 0,
  revision: id,
})

beforeEach(async () => {
  scene = await openScene()
  await scene.decide()
  await scene.partition.append(batchOf(3), { acks: 1, timeoutMs: 0 })
  elsewhere = new Map()
  asked = []
  written = []
  isQuorumThere = true
  lines.length = 0
  const brokers = new Map([1, 2, 3].map((id) => [id, registration(id)]))
  repairs = new BatchRepairs({
    brokerId: 1,
    metadata: {
      image: { ...EMPTY_IMAGE, brokers },
      changePartition: async (_topic: string, _expected: PartitionImage, next: PartitionState) => {
        written.push(next)
        if (!isQuorumThere) throw new Error('the quorum does not answer')
        return true
      },
    },
    connect: ({ id }) => ({
      request: async () => {
        asked.push(id)
        const partitions = [{ records: elsewhere.get(id) ?? null }]
        return { responses: [{ partitions }] } as unknown as DecodedResponse<typeof Fetch> as never
      },
      close: async () => {},
    }),
    clock: scene.clock,
    logger,
  })
})

afterEach(() => scene.close())

function damaged(whole: Buffer): Buffer {
  const bytes = Buffer.from(whole)
  bytes[bytes.length - 2]! ^= 1
  return bytes
}

/** Damages the batch in the log. Returns the good one. */
function damage(): Buffer {
  const { path } = scene.partition.log.segments()[0]!
  const whole = readFileSync(path)
  writeFileSync(path, damaged(whole))
  return whole
}

const told = (level: string, words: string): Promise<void> =>
  waitUntil(() => lines.some((line) => line.level === level && line.msg.includes(words)), words)

test('asks no other replica if the batch in the log is intact, and checks again after a pause', async () => {
  for (let times = 0; times < 3; times += 1) void repairs.suspect(scene.partition, 0)
  await told('warn', 'is whole in the log here')
  void repairs.suspect(scene.partition, 0)
  expect(lines).toHaveLength(1)
  scene.clock.advance(PAUSE_MS)
  void repairs.suspect(scene.partition, 0)
  await waitUntil(() => lines.length === 2, 'it is looked at again')
  expect(asked).toEqual([])
})

test.each([
  ['is damaged, too', damaged],
  ['has another leader epoch', () => batchOf(3, { leaderEpoch: 4 })],
])('asks the next replica if the batch of the first one %s', async (_, batchOfFirst) => {
  const whole = damage()
  elsewhere.set(2, batchOfFirst(whole))
  elsewhere.set(3, whole)
  void repairs.suspect(scene.partition, 0)
  await told('warn', 'repaired a damaged batch')
  expect(asked).toEqual([2, 3])
  expect(readFileSync(scene.partition.log.segments()[0]!.path).equals(whole)).toBe(true)
  expect(written).toEqual([])
})

test('makes the broker with the good batch the leader if that batch does not fit into the log', async () => {
  damage()
  elsewhere.set(3, batchOf(2, { leaderEpoch: 5 }))
  void repairs.suspect(scene.partition, 0)
  await told('error', 'compacted in another way')
  // The followers still lack records that were acknowledged with acks=1.
  expect(written).toEqual([])
  for (const id of [2, 3]) scene.fetchAs(id, 3)
  scene.clock.advance(1000)
  await waitUntil(() => written.length > 0, 'another leads')
  expect(written).toEqual([{ leader: 3, leaderEpoch: 6, isr: [1, 2, 3] }])
})

test('repairs a damaged leader epoch even if the other replica was compacted differently', async () => {
  const { path } = scene.partition.log.segments()[0]!
  const whole = readFileSync(path)
  writeFileSync(path, batchOf(3, { leaderEpoch: 0xff05 }))
  elsewhere.set(3, batchOf(2, { leaderEpoch: 5 }))
  void repairs.suspect(scene.partition, 0)
  await waitUntil(() => lines.length > 0, 'the repair ends')
  expect(readFileSync(path).equals(whole)).toBe(true)
  expect(written).toEqual([])
})

test('keeps the log directory online if the quorum does not answer', async () => {
  damage()
  isQuorumThere = false
  for (const id of [2, 3]) scene.fetchAs(id, 3)
  elsewhere.set(3, batchOf(2, { leaderEpoch: 5 }))
  void repairs.suspect(scene.partition, 0)
  await told('warn', 'cannot hand a damaged partition')
  expect(scene.partition.log.isUsable).toBe(true)
})

test('logs one error, with the place of the batch, if no other replica has it', async () => {
  damage()
  void repairs.suspect(scene.partition, 0)
  await told('error', 'no other replica that is alive has it')
  expect(lines[0]!.fields).toMatchObject({
    topic: 'events',
    partition: 0,
    offset: 0,
    file: scene.partition.log.segments()[0]!.path,
  })
  scene.clock.advance(PAUSE_MS)
  void repairs.suspect(scene.partition, 0)
  await waitUntil(() => asked.length === 4, 'the others are asked again')
  expect(lines.filter(({ level }) => level === 'error')).toHaveLength(1)
})
