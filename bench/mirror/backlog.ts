/** Writes a backlog at the source, and measures one copy of it. */
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { execa } from 'execa'

import { deleteTopics, listTopics, Producer } from '../../client/api.ts'
import { type Move, offsetsIn } from '../../tests/support/moving-in.ts'
import { cpuSeconds, peakResidentBytes } from '../process-usage.ts'
import { COPIERS, type Side } from './copiers.ts'

export interface Backlog {
  readonly name: string
  readonly topic: string
  readonly records: number
  readonly recordBytes: number
  readonly compression: 'none' | 'lz4'
}

export type Figures = Record<'rate' | 'cpu' | 'allCpu' | 'mebibytes', number>

export const PARTITIONS = 12
export const BACKLOGS: readonly Backlog[] = [
  { name: 'records of 1000 B', topic: 'large', records: 1_200_000, recordBytes: 1000, compression: 'none' },
  { name: 'records of 200 B, lz4', topic: 'small', records: 4_000_000, recordBytes: 200, compression: 'lz4' },
]
const DISTINCT_VALUES = 10_007
const LOOK_EVERY_MS = 20
const TIMEOUT_MS = 300_000

export async function writeBacklog(
  move: Move,
  { topic, records, recordBytes, compression }: Backlog,
): Promise<void> {
  await move.create({ name: topic, partitions: PARTITIONS })
  const values = Array.from({ length: DISTINCT_VALUES }, () => jsonOf(recordBytes))
  const producer = new Producer(move.there, { compression, batchBytes: 16_384, lingerMs: 5 })
  for (let index = 0; index < records; index++)
    if (!producer.write({ topic, partition: index % PARTITIONS, value: values[index % values.length]! }))
      await producer.room()
  await producer.close()
}

function jsonOf(bytes: number): Buffer {
  const items = Array.from({ length: Math.floor(bytes / 40) }, () => ({
    article: randomInt(1e9),
    amount: randomInt(1e6),
  }))
  return Buffer.from(JSON.stringify(items).padEnd(bytes))
}

/** Afterwards the target has no topics again. */
export async function copyBacklog(move: Move, backlog: Backlog, side: Side): Promise<Figures> {
  const { topic, records, recordBytes, compression } = backlog
  // Otherwise this run would pay for the writes of the last one.
  await execa('sync')
  const copier = await COPIERS[side](move, topic, compression)
  const pid = copier.child.pid!
  const arrival = async (wanted: number) => {
    let count = 0
    // `until` pauses for up to a second on a busy machine, which is too coarse here.
    for (
      const timeout = AbortSignal.timeout(TIMEOUT_MS);
      count < wanted;
      count = await offsetsIn(move.here, topic)
    ) {
      if (timeout.aborted || copier.child.exitCode !== null)
        throw new Error(`${side} has copied only ${count} of ${records} records.`)
      await sleep(LOOK_EVERY_MS)
    }
    const brokers = cpuSeconds(move.kafka.pid) + cpuSeconds(move.ours.broker(1).pid)
    return { count, seconds: performance.now() / 1000, cpu: cpuSeconds(pid), brokers }
  }
  const [from, to] = [await arrival(records / 3), await arrival(records)]
  const mebibytes = peakResidentBytes(pid) / 2 ** 20
  await copier.end(side === 'ours' ? 'SIGTERM' : 'SIGKILL')
  if (to.count > records) throw new Error(`${side} has made ${to.count} records of ${records}.`)
  await deleteTopics(
    move.here,
    (await listTopics(move.here)).flatMap(({ name }) => (name === '__consumer_offsets' ? [] : name)),
  )
  const gigabytes = ((to.count - from.count) * recordBytes) / 1e9
  const cpu = (to.cpu - from.cpu) / gigabytes
  return {
    rate: (1000 * gigabytes) / (to.seconds - from.seconds),
    cpu,
    allCpu: cpu + (to.brokers - from.brokers) / gigabytes,
    mebibytes,
  }
}
