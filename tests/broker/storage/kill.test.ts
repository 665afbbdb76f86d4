/** A broker is killed while it writes, and recovers segments whose ends are damaged. */
import { appendFileSync, mkdirSync, readFileSync, statSync, truncateSync } from 'node:fs'
import path from 'node:path'
import { splitBatches } from '../../../common/protocol/record-batch.ts'
import { Ledger } from '../../support/ledger.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const TOPIC = 't'
const TIMEOUT_MS = 240_000
/** The client waits this long, because there is no other broker to ask. */
const PATIENCE_MS = 60_000
const KILLS = 3
const RECORDS_BETWEEN_KILLS = 1_000
const SEGMENT = '00000000000000000000'
const newPath = tempFolder()

let folder: string
let broker: BrokerProcess
let client: WireClient

/** Starts the broker. A restart uses the same port, so that clients find it. */
async function start(port?: number): Promise<void> {
  broker = await startBroker({ folder, ...(port === undefined ? {} : { port }) })
}

beforeEach(async () => {
  folder = newPath('broker')
  mkdirSync(folder)
  await start()
  client = new WireClient([broker.address], PATIENCE_MS)
}, TIMEOUT_MS)

afterEach(async () => {
  await client.close()
  await broker.end('SIGKILL')
}, TIMEOUT_MS)

function segmentFile(suffix: string): string {
  return path.join(broker.logDir, `${TOPIC}-0`, `${SEGMENT}${suffix}`)
}

test(
  'keeps all acknowledged records, once and in order, after each kill -9 under load',
  async () => {
    // A few appends fill these small indexes. So there are many segments, and a kill may hit a roll.
    const configs = { 'segment.index.bytes': '60', 'index.interval.bytes': '100' }
    await client.createTopic(TOPIC, { replicationFactor: 1, configs })
    const ledger = await Ledger.open([broker.address], TOPIC)
    ledger.startWriting(0)
    for (let kill = 1; kill <= KILLS; kill++) {
      const target = ledger.acknowledged.length + RECORDS_BETWEEN_KILLS
      await waitUntil(() => ledger.acknowledged.length >= target, `${target} acknowledged`, PATIENCE_MS)
      await broker.end('SIGKILL')
      await start(broker.port)
    }
    await ledger.close()
    expect(ledger.failures).toEqual([])
    expect(ledger.acknowledged.length).toBeGreaterThanOrEqual(KILLS * RECORDS_BETWEEN_KILLS)
    expect(await client.readAll(TOPIC, 0)).toEqual(ledger.acknowledged)
  },
  TIMEOUT_MS * 2,
)

describe('a segment whose end is damaged', () => {
  const values = Array.from({ length: 20 }, (_, index) => `record ${index}`)

  beforeEach(async () => {
    await client.createTopic(TOPIC, { replicationFactor: 1 })
    for (const value of values) await client.write(TOPIC, 0, [value])
    await broker.end('SIGKILL')
  }, TIMEOUT_MS)

  const lastBatchBytes = (): number => splitBatches(readFileSync(segmentFile('.log'))).at(-1)!.sizeBytes

  test.each([
    ['garbage after it', 20, () => appendFileSync(segmentFile('.log'), Buffer.alloc(1000, 0xa5))],
    ['zeros after it', 20, () => appendFileSync(segmentFile('.log'), Buffer.alloc(4096))],
    [
      'the first bytes of a batch after it',
      20,
      () => appendFileSync(segmentFile('.log'), readFileSync(segmentFile('.log')).subarray(0, 50)),
    ],
    [
      'a batch once more after it',
      20,
      () =>
        appendFileSync(segmentFile('.log'), readFileSync(segmentFile('.log')).subarray(-lastBatchBytes())),
    ],
    [
      'its last batch torn, which the journal has',
      20,
      () => truncateSync(segmentFile('.log'), statSync(segmentFile('.log')).size - 5),
    ],
    ['indexes of rubbish', 20, () => appendFileSync(segmentFile('.index'), Buffer.alloc(13, 0xff))],
  ] as const)(
    'is recovered and accepts appends: %s',
    async (_what, kept, damage) => {
      damage()
      await start(broker.port)
      expect(await client.readAll(TOPIC, 0)).toEqual(values.slice(0, kept))
      await client.write(TOPIC, 0, ['after'])
      expect(await client.readAll(TOPIC, 0)).toEqual([...values.slice(0, kept), 'after'])
    },
    TIMEOUT_MS,
  )
})
