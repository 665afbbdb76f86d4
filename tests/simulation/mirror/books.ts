/** Reads all that the bank has in one cluster, and holds a mirror's promises against it. It uses no code of the mirror. */
import assert from 'node:assert/strict'

import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import { TELLERS } from '../backup/bank.ts'
import type { Cluster } from '../cluster.ts'
import { Coordinator } from '../coordinators.ts'
import { EARLIEST, fetchBatches, LATEST, nextOffset, offsetAt } from '../reads.ts'
import { committedRecords } from '../transactions/committed-reads.ts'

const RETRY_MS = 200

interface Log {
  readonly start: number
  readonly end: number
  /** Time and value of each record, also of the aborted ones, by offset. */
  readonly records: Map<number, string>
  readonly committed: Map<number, string>
}

export interface Books {
  /** The key of a log is `TOPIC-PARTITION`. */
  readonly logs: ReadonlyMap<string, Log>
  /** The committed offset of each teller. */
  readonly offsets: readonly number[]
}

/** Does not resolve while a transaction is open. */
export async function booksOf(cluster: Cluster): Promise<Books> {
  const { world, client, quorum, ground } = cluster
  const insist = async <T>(ask: () => Promise<T | undefined>): Promise<T> => {
    for (; ; await world.sleep(RETRY_MS)) {
      const answer = await ask()
      if (answer !== undefined) return answer
    }
  }
  const offsets = await Promise.all(
    TELLERS.map((teller) => {
      const groupId = `teller-${teller}`
      const group = new Coordinator({ ...ground, kind: 'group', key: groupId, lane: `books of ${groupId}` })
      const groups = [{ groupId, topics: [{ name: 'orders', partitionIndexes: [teller] }] }]
      return insist(async () => {
        const found = (await group.ask(OffsetFetch, 8, { groups, requireStable: true }))?.groups[0]
        const partition = found?.topics[0]?.partitions[0]
        return found?.errorCode === 0 && partition?.errorCode === 0
          ? Math.max(0, partition.committedOffset)
          : undefined
      })
    }),
  )
  const logOf = async (name: string, topicId: string, index: number): Promise<Log | undefined> => {
    const leader = await client.leaderOf(topicId, index)
    const start = leader && (await offsetAt(client, leader, { name, index, timestamp: EARLIEST }))
    const end = leader && (await offsetAt(client, leader, { name, index, timestamp: LATEST }))
    if (leader === undefined || start === undefined || end === undefined) return undefined
    const log: Log = { start, end, records: new Map(), committed: new Map() }
    for (const position = { topicId, index, offset: start }; position.offset < end;) {
      const found = await fetchBatches(client, leader, position, { isolationLevel: 1 })
      if (found?.error !== 'NONE' || found.batches.length === 0) return undefined
      for (const { offset, timestamp, value } of found.batches
        .filter(({ isControl }) => !isControl)
        .flatMap(decodeRecords))
        log.records.set(offset, `${timestamp} ${String(value)}`)
      for (const [offset, value] of committedRecords(found)) log.committed.set(offset, value)
      position.offset = nextOffset(position, found)
    }
    return log
  }
  const logs = new Map<string, Log>()
  for (const { name, id, partitions } of quorum.image.topics.values())
    for (const { index } of name.startsWith('__') ? [] : partitions)
      logs.set(`${name}-${index}`, await insist(() => logOf(name, id, index)))
  return { logs, offsets }
}

/** The copy is a prefix of the source, and it is all of it after a cut-over. */
export function checkCopy(source: Books, copy: Books, isCutOver: boolean): void {
  if (isCutOver) assert.deepEqual(copy.offsets, source.offsets, 'the groups have other offsets')
  for (const [name, theirs] of source.logs) {
    const ours = copy.logs.get(name)!
    const last = isCutOver ? Infinity : Math.max(-1, ...ours.records.keys())
    const shared = (records: Log['records']) =>
      [...records].filter(([offset]) => offset >= theirs.start && offset <= last)
    if (isCutOver) assert.equal(ours.end, theirs.end, `${name} has another end`)
    if (name.startsWith('positions')) {
      if (isCutOver)
        assert.deepEqual(
          [...ours.records].at(-1),
          [...theirs.records].at(-1),
          `${name} has another last value`,
        )
      continue
    }
    assert.deepEqual(shared(ours.records), shared(theirs.records), `${name} has other records`)
    const committed = shared(theirs.committed).filter(([offset]) => isCutOver || ours.committed.has(offset))
    assert.deepEqual(shared(ours.committed), committed, `${name} has other committed records`)
  }
}

/** Each order from `from` up to the teller's offset has its debit and its credit. */
export function checkOutput(
  { logs, offsets }: Books,
  teller: number,
  from: number,
  isExactlyOnce: boolean,
): void {
  const entries = [...logs].flatMap(([name, { committed }]) =>
    name.startsWith('accounts') ? [...committed.values()] : [],
  )
  for (let order = from; order < offsets[teller]!; order++)
    for (const entry of [`${teller} ${order} -${order + 1}`, `${teller} ${order} ${order + 1}`]) {
      const times = entries.filter((one) => one === entry).length
      assert.ok(times > 0, `teller ${teller} is ahead of its output: "${entry}" is missing`)
      assert.ok(times === 1 || !isExactlyOnce, `"${entry}" is there ${times} times`)
    }
}
