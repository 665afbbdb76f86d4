/** Shows that each checker of the simulation reports its violations. The histories here are made by hand. */
import { encodePartitionState, encodeTopic, partitionStateKey, topicKey } from '../../broker/metadata/keys.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { History, type Seen } from './history.ts'
import { compareReplicas } from './replica-comparison.ts'
import { StateRules } from './state-rules.ts'
import { Story } from './story.ts'
import { Truncations } from './truncations.ts'
import { World } from './world.ts'

let story: Story

beforeEach(() => {
  story = new Story(new World(1))
})

/** The violations, without the time at which each was found. */
const found = (): string[] => story.violations.map((violation) => violation.replace(/^at [\d.]+ s: /, ''))

describe('the partition history checker', () => {
  let history: History

  beforeEach(() => {
    history = new History('t', story)
  })

  /** Values at consecutive offsets. `value@epoch` sets a leader epoch; the default is 0. */
  function content(
    values: readonly string[],
    startOffset = 0,
  ): { startOffset: number; records: Map<number, Seen> } {
    const seen = values.map((text): Seen => {
      const [value, epoch] = text.split('@')
      return { value: value!, leaderEpoch: Number(epoch ?? 0) }
    })
    return { startOffset, records: new Map(seen.map((record, at) => [startOffset + at, record])) }
  }

  test('accepts a history that keeps every promise', () => {
    history.acknowledged(['t-0', 't-1'], 0, 1, false)
    history.read(0, { value: 't-0', leaderEpoch: 0 })
    history.answered('broker 1', { highWatermark: 2, startOffset: 0 })
    history.answered('broker 2', { highWatermark: 1, startOffset: 0 })
    history.sawLatest(2)
    history.acknowledged(['t-2'], 2, 2, false)
    history.checkEnd(content(['t-0', 't-1', 't-2@1']))
    expect(found()).toEqual([])
  })

  test.each<[what: string, happens: () => void, violation: string]>([
    [
      'an acknowledged record is gone',
      () => {
        history.acknowledged(['t-0', 't-1'], 0, 1, false)
        history.checkEnd(content(['t-0']))
      },
      't: LOST: t-1, acknowledged at offset 1, where there is undefined',
    ],
    [
      'a record that was read is gone',
      () => {
        history.read(0, { value: 't-0', leaderEpoch: 0 })
        history.checkEnd(content([]))
      },
      't: t-0 at offset 0 was read by a consumer and is gone',
    ],
    [
      'an offset is acknowledged twice',
      () => {
        history.acknowledged(['t-0'], 0, 1, false)
        history.acknowledged(['t-1'], 0, 2, false)
      },
      't: offset 0 acknowledged as t-1, it was t-0',
    ],
    [
      'an offset is used again in another epoch',
      () => {
        history.read(0, { value: 't-0', leaderEpoch: 0 })
        history.read(0, { value: 't-0', leaderEpoch: 1 })
      },
      't: offset 0 read as t-0 of epoch 1, before as t-0 of epoch 0',
    ],
    [
      'something else is read than was acknowledged',
      () => {
        history.acknowledged(['t-0'], 0, 1, false)
        history.read(0, { value: 't-1', leaderEpoch: 0 })
      },
      't: offset 0 read as t-1, acknowledged as t-0',
    ],
    [
      'a record is there twice',
      () => history.checkEnd(content(['t-0', 't-1', 't-1'])),
      't: t-1 follows t-1: out of order or twice',
    ],
    [
      'records are out of order',
      () => history.checkEnd(content(['t-1', 't-0'])),
      't: t-0 follows t-1: out of order or twice',
    ],
    [
      'two brokers acknowledge in one epoch',
      () => {
        history.acknowledged(['t-0'], 0, 1, false)
        history.acknowledged(['t-1'], 1, 2, false)
        history.checkEnd(content(['t-0', 't-1']))
      },
      't: brokers 1 and 2 both acknowledged in epoch 0',
    ],
    [
      'the high watermark falls',
      () => {
        history.answered('broker 1', { highWatermark: 7, startOffset: 0 })
        history.answered('broker 1', { highWatermark: 6, startOffset: 0 })
      },
      't: the high watermark fell from 7 to 6, says broker 1',
    ],
    [
      'the end falls below what was readable',
      () => {
        history.answered('broker 1', { highWatermark: 7, startOffset: 0 })
        history.sawLatest(6)
      },
      't: its end is told as 6, it was 7',
    ],
    [
      'a record of another topic of the name is served',
      () => history.read(0, { value: 'former-0', leaderEpoch: 0 }),
      't: former-0 was never written to it, at offset 0',
    ],
    [
      'records go from the front that nobody deleted',
      () => history.checkEnd(content(['t-3'], 3)),
      't: it begins at offset 3, and nobody deleted records',
    ],
    [
      'deleted records are back',
      () => {
        history = new History('t', story, 'trimmed')
        history.answered('broker 1', { highWatermark: 7, startOffset: 5 })
        history.answered('broker 1', { highWatermark: 7, startOffset: 4 })
      },
      't: its start fell from 5 to 4, says broker 1',
    ],
    [
      'a deleted key is back',
      () => {
        history = new History('t', story, 'compacted')
        // Both records have the same key. The second one is a tombstone.
        history.acknowledged(['t-13'], 0, 1, false)
        history.acknowledged(['t-102'], 1, 1, false)
        history.checkEnd(content(['t-13']))
      },
      't: key-0 was deleted by t-102 at offset 1, and there is t-13 of offset 0',
    ],
    [
      'the latest record of a key is gone',
      () => {
        history = new History('t', story, 'compacted')
        history.acknowledged(['t-13'], 0, 1, false)
        history.checkEnd(content([]))
      },
      't: key-0 is t-13 at offset 0, and there is nothing',
    ],
  ])('reports a violation when %s', (_what, happens, violation) => {
    happens()
    expect(found()).toContain(violation)
  })

  test.each([
    ['a later tombstone of the key', 't-198', 0],
    ['an earlier tombstone of the key', 't-54', 1],
    ['a tombstone of another key', 't-201', 1],
  ])('a key is gone, and the producer gave up %s', (_what, givenUp, violations) => {
    history = new History('t', story, 'compacted')
    history.acknowledged(['t-143'], 0, 1, false)
    history.gaveUp([givenUp])
    history.checkEnd(content([]))
    expect(found()).toHaveLength(violations)
  })

  test('accepts the loss of records that no disk held when all machines lost power', () => {
    history.acknowledged(['t-0', 't-1'], 0, 1, false)
    history.read(1, { value: 't-1', leaderEpoch: 0 })
    history.lostFrom(1)
    history.acknowledged(['t-2'], 1, 2, false)
    history.checkEnd(content(['t-0', 't-2@1']))
    expect(found()).toEqual([])
  })
})

test('reports a follower that truncates to one offset more than 20 times in an epoch', () => {
  const truncations = new Truncations(story)
  const cut = (offset: number): void =>
    truncations.heard(2, 'truncates to the leader', { topic: 't', partition: 0, offset, leaderEpoch: 3 })
  for (let time = 0; time < 50; time += 1) cut(time % 2)
  expect(found()).toEqual([])
  for (let time = 0; time < 50; time += 1) cut(7)
  expect(found()[0]).toBe('t-0 on broker 2 was cut back to offset 7 in epoch 3 more than 20 times')
})

describe('the partition state checker', () => {
  const written = (text: string): void => {
    const [, leader, leaderEpoch, isr] = /^(-?\d)@(\d+) \[(.*)\]$/.exec(text)!
    const members = isr!.split(' ').filter(Boolean).map(Number)
    const value = encodePartitionState(
      { leader: Number(leader), leaderEpoch: Number(leaderEpoch), isr: members },
      1,
    )
    put(partitionStateKey('t', 0), value)
  }
  let rules: StateRules
  const put = (key: string, value: string): void =>
    rules.check({
      revision: 1,
      reset: false,
      changes: [{ key, entry: { key, value, createRevision: 1, modRevision: 1 } }],
    })

  beforeEach(() => {
    rules = new StateRules(story)
    put(topicKey('t'), encodeTopic({ id: 'i'.repeat(22), assignment: [[1, 2, 3]] }))
    written('1@4 [1 2 3]')
  })

  test.each([
    ['another leader, in another epoch', '2@5 [2 3]'],
    ['nobody leads', '-1@5 [1 2 3]'],
    ['nobody leads after the leader of the epoch', '-1@4 [1 2 3]'],
    ['a follower leaves', '1@4 [1 2]'],
  ])('accepts: %s', (_what, next) => {
    written(next)
    expect(found()).toEqual([])
  })

  test.each([
    ['two leaders in one epoch', '2@4 [2 3]', 'broker 1 led in that epoch'],
    ['an epoch that goes back', '1@3 [1]', 'its leader epoch was 4'],
    ['a leader that is not in sync', '1@5 [2 3]', 'its leader is not in sync'],
    ['nobody in sync', '-1@5 []', 'its in-sync replicas are not some of [1,2,3]'],
    ['somebody in sync who is no replica', '1@4 [1 4]', 'its in-sync replicas are not some of [1,2,3]'],
  ])('reports: %s', (_what, next, violation) => {
    written(next)
    expect(found()).toEqual([expect.stringContaining(violation)])
  })

  test('a former replica may be in sync only after its assignment was unreadable', () => {
    put(topicKey('t'), encodeTopic({ id: 'i'.repeat(22), assignment: [[1, 2]] }))
    written('1@4 [1 3]')
    expect(found()).toHaveLength(1)
    rules.damaged(topicKey('t'))
    written('1@4 [1 3]')
    expect(found()).toHaveLength(1)
    written('1@4 [1 4]')
    expect(found()).toHaveLength(2)
  })
})

describe('the replica comparison', () => {
  const replica = (brokerId: number, ...texts: readonly string[]) => ({
    brokerId,
    segments: texts.map((text, baseOffset) => {
      const records = [{ timestamp: 1, key: null, value: Buffer.from(text) }]
      return { baseOffset, bytes: encodeBatch(records, { baseOffset }) }
    }),
  })

  test('accepts replicas that differ only at or above the high watermark', () => {
    compareReplicas(story, 't', [replica(1, 'a', 'b'), replica(2, 'a', 'c'), replica(3, 'a')], {
      start: 0,
      highWatermark: 1,
    })
    expect(found()).toEqual([])
  })

  test('reports replicas that differ below the high watermark', () => {
    compareReplicas(story, 't', [replica(1, 'a', 'b'), replica(2, 'a', 'c')], { start: 0, highWatermark: 2 })
    expect(found()).toEqual([expect.stringMatching(/^t: broker 1 has 1 to 1 of epoch .*, broker 2 1 to 1/)])
  })

  test('accepts differences in records that the leader has begun to delete', () => {
    compareReplicas(story, 't', [replica(1, 'a', 'b'), replica(2, 'c', 'b')], { start: 1, highWatermark: 2 })
    expect(found()).toEqual([])
  })

  test('reports a torn batch in the middle of a log, and accepts one at its end', () => {
    const { segments } = replica(1, 'a', 'b')
    const torn = (index: number) => ({
      brokerId: 1,
      segments: segments.with(index, { ...segments[index]!, bytes: segments[index]!.bytes.subarray(0, -1) }),
    })
    compareReplicas(story, 't', [torn(1)], { start: 0, highWatermark: 1 })
    expect(found()).toEqual([])
    compareReplicas(story, 't', [torn(0)], { start: 0, highWatermark: 1 })
    expect(found()).toEqual(['t: segment 0 of broker 1 is torn, and records follow it'])
  })

  test('reports a replica that lacks records below the high watermark', () => {
    compareReplicas(story, 't', [replica(1, 'a', 'b'), replica(2, 'a')], { start: 0, highWatermark: 2 })
    expect(found()).toContain('t: the log of broker 2 ends at 1, and not at 2 or later')
  })
})
