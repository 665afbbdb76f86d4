/** A member whose handler fails at random. It notes each step in a file that all members share: journal-member.ts JOB_AS_JSON. */
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import {
  Cluster,
  type ConsumedRecord,
  Consumer,
  cooperativeStickyAssignor,
  type RunOptions,
} from '../../../client/api.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const GROUPS = {
  eager: {},
  cooperative: { assignors: [cooperativeStickyAssignor] },
  'KIP-848': { groupProtocol: 'consumer' },
} as const

export interface Job {
  readonly address: string
  readonly topic: string
  readonly deadLetter: string
  readonly journal: string
  readonly group: keyof typeof GROUPS
  readonly member: number
  readonly seed: number
}

export interface Step {
  readonly member: number
  /** `saw` has the group's offset as `from`. The others have the offsets from `from` up to, but without, `to`. */
  readonly kind: 'began' | 'saw' | 'done' | 'failed' | 'gave up' | 'killed'
  readonly partition: number
  readonly from: number
  readonly to: number
}

const { address, topic, deadLetter, journal, group, member, seed } = JSON.parse(process.argv[2]!) as Job
const random = randomFrom(seed)
const cluster = new Cluster({ bootstrap: [address], onWarning() {} })
const consumer = new Consumer(cluster, {
  ...GROUPS[group],
  groupId: topic,
  autoOffsetReset: 'earliest',
  autoCommitIntervalMs: 20,
  heartbeatIntervalMs: 100,
  sessionTimeoutMs: 6000,
})

function note(kind: Step['kind'], records: readonly ConsumedRecord[], from = records[0]!.offset): void {
  const { partition, offset } = records.at(-1)!
  appendFileSync(
    journal,
    `${JSON.stringify({ member, kind, partition, from, to: offset + 1 } satisfies Step)}\n`,
  )
}

async function handle(records: ConsumedRecord[]): Promise<void> {
  note('began', records)
  await sleep(random() < 0.1 ? 100 : random() * 10)
  note('saw', records, (await consumer.committed([records[0]!]))[0]?.offset ?? 0)
  if (random() < 0.1 || records.some(({ value }) => String(value) === 'bad')) throw new Error('planned')
  note('done', records)
  if (random() < 0.2) await consumer.commit()
}

const options: RunOptions = {
  concurrency: 2 + Math.floor(random() * 5),
  retry: { retries: 2, backoffMs: 1 + Math.floor(random() * 30) },
  deadLetter,
  onFailure: (_, { records, next }) => note(next === 'deadLetter' ? 'gave up' : 'failed', records),
}
consumer.subscribe(topic)
try {
  await (member % 2 === 0
    ? consumer.run((record) => handle([record]), options)
    : consumer.runBatch(handle, { ...options, maxRecords: 6, maxWaitMs: member % 4 === 1 ? 50 : 0 }))
} finally {
  cluster.close()
}
