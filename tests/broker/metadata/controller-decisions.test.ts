/**
 * Scenarios as text. A broker is an id with a suffix:
 *
 *   1      registered before the state was written
 *   1'     registered again after the state was written
 *   1~     also registered again, after its machine lost power: it may have lost records
 *   1~7    also lost power, and its log ends at offset 7
 *   1~s7   the same, and the log is synced
 *   1~d7   the log is synced, but its broker vouches for that only since the state was written
 *   1<7    also registered again, with an older copy of its disk, whose log ends at offset 7
 *   1=7    has registered that its log ends at offset 7
 *   1~+    lost power, and has not registered all of its log ends yet
 *   1^     also registered again, with an empty disk
 *   1!     shuts down
 *   1_     is short of disk space
 *   1*     is alive, but the log directory with its replica has failed
 *
 * A state is "leader@epoch [isr]" of a partition with replicas 1, 2, 3. "-" means no leader. "+ 2" means that replica 2
 * is eligible.
 */
import {
  decide,
  decidePreferred,
  decideUnclean,
  type Decision,
} from '../../../broker/metadata/controller-decisions.ts'
import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage } from '../../../broker/metadata/image.ts'
import type { PartitionState } from '../../../broker/metadata/keys.ts'
import { NO_REPLICAS } from '../../../broker/metadata/unavailable-replicas.ts'

const STATE_REVISION = 100
const LOST = new Map([['id', new Set([0])]])

function brokers(text: string): Map<number, BrokerRegistration> {
  const words = text.split(' ').filter(Boolean)
  return new Map(
    words.map((word) => {
      const id = Number.parseInt(word, 10)
      const epoch = /['~^<]/.test(word) ? STATE_REVISION + id : id
      const end = /\D(\d+)$/.exec(word)?.[1]
      return [
        id,
        {
          id,
          epoch,
          endpoints: [],
          rack: null,
          shuttingDown: word.includes('!'),
          ...(word.includes('_') && { shortOfSpace: true }),
          offlineReplicas: word.includes('*') ? LOST : NO_REPLICAS,
          missingReplicas: word.includes('^') ? LOST : NO_REPLICAS,
          ...(word.includes('<') && { outdatedReplicas: LOST }),
          ...(word.includes('+') && { hasMoreLogEnds: true }),
          completeSince: /[~^<]/.test(word) ? epoch : 0,
          revision: epoch,
          ...(end !== undefined && {
            logEnds: new Map([
              [
                'id',
                new Map([
                  [
                    0,
                    { epoch: 5, offset: Number(end), ...(/[sd]/.test(word) && { isSynced: true as const }) },
                  ],
                ]),
              ],
            ]),
            syncedSince: word.includes('d') ? epoch : 0,
          }),
        },
      ]
    }),
  )
}

function partition(text: string, stateRevision = STATE_REVISION): PartitionImage {
  const [, leader, epoch, isr, eligible] = /^(-|\d)@(\d+) \[(.*)\](?: \+ (.*))?$/.exec(text)!
  const state = { leader: leader === '-' ? -1 : Number(leader), leaderEpoch: Number(epoch) }
  return {
    index: 0,
    replicas: [1, 2, 3],
    addingReplicas: [],
    removingReplicas: [],
    ...state,
    isr: isr!.split(' ').filter(Boolean).map(Number),
    stateRevision,
    isrRevision: stateRevision,
    ...(eligible !== undefined && {
      eligible: new Map(eligible.split(' ').map((id) => [Number(id), stateRevision - 50])),
    }),
  }
}

function image(alive: string, state: PartitionImage, configs: [string, string][] = []): MetadataImage {
  const topic = { name: 't', id: 'id', partitions: [state], configs: new Map(configs), revision: 1 }
  return { ...EMPTY_IMAGE, brokers: brokers(alive), topics: new Map([['t', topic]]) }
}

const text = ({ leader, leaderEpoch, isr }: PartitionState): string =>
  `${leader === -1 ? '-' : leader}@${leaderEpoch} [${isr.join(' ')}]`

test.each([
  // what happens                              alive          before          after
  ['nothing', '1 2 3', '1@5 [1 2 3]', 'no change'],
  ['a follower is lost', '1 2', '1@5 [1 2 3]', '1@5 [1 2]'],
  ['the leader is lost', '2 3', '1@5 [1 2 3]', '2@6 [2 3]'],
  ['the leader is lost, 2 is not in sync', '2 3', '1@5 [1 3]', '3@6 [3]'],
  ['leader and follower are lost', '3', '1@5 [1 2 3]', '3@6 [3]'],
  ['the last in-sync replica is lost', '2 3', '1@5 [1]', '-@6 [1]'],
  ['all are lost', '', '1@5 [1 2 3]', '-@6 [1 2 3]'],
  ['all but one that may have lost records are lost', '2~', '1@5 [1 2 3]', '-@6 [1 2 3]'],
  ['a complete one returns to it', "2~ 3'", '-@6 [1 2 3]', '3@7 [3]'],
  ['all return, and each may have lost records', '1~ 2~ 3~', '-@6 [1 2 3]', '1@7 [1]'],
  ['the only in-sync replica returns, and may have lost records', '1~ 2', '-@6 [1]', '1@7 [1]'],
  ['one that was not in sync returns', "2'", '-@6 [1 3]', 'no change'],
  ['an in-sync replica returns', "2 3'", '-@6 [1 3]', '3@7 [3]'],
  ['the whole cluster was restarted', "1' 2' 3'", '1@5 [1 2 3]', '1@6 [1 2 3]'],
  ['the leader died and came back unnoticed', "1' 2 3", '1@5 [1 2 3]', '2@6 [2 3]'],
  ['a follower died and came back unnoticed', "1 2' 3", '1@5 [1 2 3]', '1@5 [1 3]'],
  ['the only in-sync replica died and came back unnoticed', "1' 2 3", '1@5 [1]', '1@6 [1]'],
  ['the leader asks to shut down', '1! 2 3', '1@5 [1 2 3]', '2@6 [2 3]'],
  ['a follower asks to shut down', '1 2! 3', '1@5 [1 2 3]', '1@5 [1 3]'],
  ['the last in-sync replica asks to shut down', '1! 2 3', '1@5 [1]', 'no change'],
  ['all ask to shut down', '1! 2! 3!', '1@5 [1 2 3]', 'no change'],
  ['the leader is lost while the last follower shuts down', '2!', '1@5 [1 2]', '2@6 [2]'],
  ['the leader gets short of space', '1_ 2 3', '1@5 [1 2 3]', '2@6 [1 2 3]'],
  ['the next one is short as well', '1_ 2_ 3', '1@5 [1 2 3]', '3@6 [1 2 3]'],
  ['all are short', '1_ 2_ 3_', '1@5 [1 2 3]', 'no change'],
  ['a follower is short', '1 2_ 3', '1@5 [1 2 3]', 'no change'],
  ['the leader is short, and the others are not in sync', '1_ 2 3', '1@5 [1]', 'no change'],
  ['the leader is lost, and the next one is short', '2_ 3', '1@5 [1 2 3]', '3@6 [2 3]'],
  ['the leader is lost, and all others are short', '2_ 3_', '1@5 [1 2 3]', '2@6 [2 3]'],
  ['the leader asks to shut down, and the other is short', '1! 2_', '1@5 [1 2]', '2@6 [2]'],
  ['two return, one of them short', "1'_ 2'", '-@6 [1 2]', '2@7 [1 2]'],
  ["the leader's directory fails", '1* 2 3', '1@5 [1 2 3]', '2@6 [2 3]'],
  ["a follower's directory fails", '1 2* 3', '1@5 [1 2 3]', '1@5 [1 3]'],
  ["the only in-sync replica's directory fails", '1* 2 3', '1@5 [1]', '-@6 [1]'],
  ['the directory that failed is good after a restart', "1' 2 3", '-@6 [1]', '1@7 [1]'],
  ['the directory fails again at the restart', "1'* 2 3", '-@6 [1]', 'no change'],
  ['the leader fails while a follower has no directory', '2* 3', '1@5 [1 2 3]', '3@6 [3]'],
  ['a leader comes back with an empty disk', '1^ 2 3', '1@5 [1 2 3]', '2@6 [2 3]'],
  ['the only in-sync replica comes back with an empty disk', '1^ 2 3', '1@5 [1]', '-@6 [1]'],
  ['it does so while nobody leads', '1^ 2 3', '-@6 [1]', 'no change'],
  ['all return, one of them with an empty disk', '1^ 2~ 3~', '-@6 [1 2 3]', '2@7 [2]'],
  ['one returns with an empty disk, another is still away', '1^ 2~', '-@6 [1 2 3]', 'no change'],
  ['all return with empty disks', '1^ 2^ 3^', '-@6 [1 2 3]', 'no change'],
  ['somebody who is no replica is there', '1 2 3 4', '1@5 [1 2 3]', 'no change'],
  ['the only in-sync replica is lost, and another is eligible', '2 3', '1@5 [1] + 2', '2@6 [2]'],
  ['it returns without its last records', '1~ 2 3', '1@5 [1] + 2', '2@6 [2]'],
  ['it returns with all of them', "1' 2 3", '-@6 [1] + 2', '1@7 [1]'],
  ['several are eligible', '2 3', '1@5 [1] + 3 2', '2@6 [3 2]'],
  ['the eligible replica returns with all records', "2'", '-@6 [1] + 2', '2@7 [2]'],
  ['the eligible replica may have lost records, too', '2~', '-@6 [1] + 2', 'no change'],
  ['the in-sync replica lost records while the eligible one is away', '1~ 3', '-@6 [1] + 2', 'no change'],
  ['both return, and both may have lost records', '1~8 2~9 3', '-@6 [1] + 2', '2@7 [2]'],
  ['both return with empty disks', '1^ 2~d0 3', '-@6 [1] + 2', 'no change'],
  ['one disk is empty, and the eligible replica has lost power', '1^ 2~9 3', '-@6 [1] + 2', '2@7 [2]'],
  ['the power of all was lost, and one disk has more', '1~3 2~9 3~7', '-@6 [1 2 3]', '2@7 [2]'],
  ['the power of all was lost, and two disks have the same', '1~3 2~9 3~9', '-@6 [1 2 3]', '2@7 [2]'],
  ['the power of all was lost, and one log end is still to come', '1~3 2~+ 3~7', '-@6 [1 2 3]', 'no change'],
  ['two synced logs are back', '1~s3 2~s9', '-@6 [1 2 3]', '2@7 [2]'],
  ['one of three synced logs is back', '2~s9', '-@6 [1 2 3]', 'no change'],
  ['a synced log and a longer one are back', '1~s3 2~9', '-@6 [1 2 3]', '2@7 [2]'],
  ['a synced log and an unknown end are back', '1~ 2~s9', '-@6 [1 2 3]', 'no change'],
  ['two logs without sync are back', '1~3 2~9', '-@6 [1 2 3]', 'no change'],
  ['two synced logs on damaged disks are back', '1~d3 2~d9', '-@6 [1 2 3]', 'no change'],
  ['a synced log that was not in sync is back', '3~s9', '-@6 [1]', 'no change'],
  ['the furthest log is on a broker that shuts down', '1~3 2!~9', '-@6 [1 2]', '2@7 [2]'],
  ['an older copy is longer than a log that lost power', '1<9 2~3', '-@6 [1 2]', '2@7 [2]'],
  ['an older copy returns while the eligible replica is away', '1<9 3=9', '-@6 [1] + 2', 'no change'],
  ['an older copy alone was in sync', '1<3 2=7 3=9', '-@6 [1]', '3@7 [3]'],
  ['it has as much as another', '1<9 2=7 3=9', '-@6 [1]', '3@7 [3]'],
  ['it has more than all others', '1<9 2=7 3=8', '-@6 [1]', '1@7 [1]'],
  ['it waits for a replica that is away', '1<3 2=7', '-@6 [1]', 'no change'],
  ['it waits for a log end', '1<3 2=7 3', '-@6 [1]', 'no change'],
  ['it is older than the topic', '1<^ 2=7 3=9', '-@6 [1]', '3@7 [3]'],
  ['all are older copies', '1<3 2<9 3<7', '-@6 [1 2 3]', '2@7 [2]'],
])('decides the leader and the in-sync replicas: %s', (_what, alive, before, after) => {
  const decisions = decide(image(alive, partition(before)), { uncleanElection: false })
  expect(decisions.map(({ next }) => text(next))).toEqual(after === 'no change' ? [] : [after])
})

test.each([
  ['one of two synced logs is back', '2~s9', '-@6 [1 2]', ['2@7 [2]']],
  ['a synced eligible replica is back', '2~s9', '-@6 [1] + 2', ['2@7 [2]']],
  ['a synced log and an empty disk are back', '1^ 2~s9', '-@6 [1 2 3]', ['2@7 [2]']],
  ['one of three synced logs is back', '2~s9', '-@6 [1 2 3]', []],
])('one log leads alone only after it has waited for one machine: %s', (_what, alive, before, after) => {
  const decided = (waitedEpoch: number): string[] =>
    decide(image(alive, partition(before)), { uncleanElection: false, waitedEpoch }).map(({ next }) =>
      text(next),
    )
  expect([decided(0), decided(1_000_000)]).toEqual([[], after])
})

test('decides nothing more once a decision is written', () => {
  for (const alive of ['1 2 3', '2 3', "1' 2", "3'", '1! 2 3', '1_ 2 3', '1_ 2_ 3_', '']) {
    for (const before of ['1@5 [1 2 3]', '3@5 [3]', '-@6 [1 3]']) {
      const [first] = decide(image(alive, partition(before)), { uncleanElection: false })
      if (first === undefined) continue
      const written = {
        ...partition(text(first.next)),
        stateRevision: 1_000,
        isrRevision: first.next.isrRevision ?? 1_000,
      }
      expect(decide(image(alive, written), { uncleanElection: false })).toEqual([])
    }
  }
})

test('elects an out-of-sync replica only if the topic, or else the broker, allows it', () => {
  const state = partition('-@6 [1]')
  const next = (unclean: boolean, configs: [string, string][]) =>
    decide(image('2 3', state, configs), { uncleanElection: unclean }).map(({ next }) => text(next))
  expect(next(false, [])).toEqual([])
  expect(next(true, [])).toEqual(['2@7 [2]'])
  expect(next(false, [['unclean.leader.election.enable', 'true']])).toEqual(['2@7 [2]'])
  expect(next(true, [['unclean.leader.election.enable', 'false']])).toEqual([])
})

test('an unclean election leaves no replica eligible', () => {
  for (const alive of ['1~ 2~', '3']) {
    const [{ next }] = decide(image(alive, partition('-@6 [1] + 2')), { uncleanElection: true }) as [Decision]
    expect(next.eligible?.size).toBe(0)
  }
})

test('an unclean election prefers a replica with records to one with an empty disk', () => {
  const next = (alive: string, state: string) =>
    decide(image(alive, partition(state)), { uncleanElection: true }).map((d) => text(d.next))
  expect(next('1^ 3', '-@6 [1]')).toEqual(['3@7 [3]'])
  expect(next('1^', '-@6 [1]')).toEqual(['1@7 [1]'])
})

test('a leader that may have lost records is elected again only in a new leader epoch', () => {
  const state = partition('1@5 [1 2]')
  const [decision] = decide(image('1~ 3', state), { uncleanElection: true })
  expect(text(decision!.next)).toBe('1@6 [1]')
})

test('a partition without a written state starts with its live replicas in sync', () => {
  const unwritten = partition('-@0 []', 0)
  expect(decide(image('2 3', unwritten), { uncleanElection: false })[0]?.next).toEqual({
    leader: 2,
    leaderEpoch: 0,
    isr: [2, 3],
  })
  expect(decide(image('2_ 3', unwritten), { uncleanElection: false })[0]?.next.leader).toBe(3)
  expect(decide(image('', unwritten), { uncleanElection: false })).toEqual([])
})

test('decides nothing for a partition whose state cannot be read', () => {
  expect(decide(image('1 2 3', partition('-@0 []')), { uncleanElection: false })).toEqual([])
})

test('the preferred replica leads again once it is in sync', () => {
  const next = (alive: string, state: string) =>
    decidePreferred(image(alive, partition(state))).map((d) => text(d.next))
  expect(next('1 2 3', '2@6 [2 3 1]')).toEqual(['1@7 [2 3 1]'])
  expect(next('1 2 3', '2@6 [2 3]')).toEqual([])
  expect(next('1! 2 3', '2@6 [2 3 1]')).toEqual([])
  expect(next('1_ 2 3', '2@6 [2 3 1]')).toEqual([])
  expect(next('1 2 3', '1@6 [1 2]')).toEqual([])
})

test('returns only the given partitions to their preferred replicas', () => {
  const moved = image('1 2 3', partition('2@6 [2 3 1]'))
  expect(decidePreferred(moved, [{ topic: 't', index: 0 }])).toHaveLength(1)
  expect(decidePreferred(moved, [])).toEqual([])
  expect(
    decidePreferred(moved, [
      { topic: 't', index: 1 },
      { topic: 'no such', index: 0 },
    ]),
  ).toEqual([])
})

test.each([
  // what the unclean election finds                         alive       before          after
  ['a leader that is well', '1 2 3', '1@5 [1]', 'no change'],
  ['nobody in sync, two replicas alive', '2 3', '-@6 [1]', '2@7 [2]'],
  ['a leader that has gone just now', '2 3', '1@5 [1]', '2@6 [2]'],
  ['a member of the ISR that is complete', "1' 2 3", '-@6 [1]', '1@7 [1]'],
  ['a member of the ISR that may have lost records', '2 3~', '-@6 [1 3]', '3@7 [3]'],
  ['an older copy and an intact replica', '1<9 3', '-@6 [1]', '3@7 [3]'],
  ['only an older copy', '1<9', '-@6 [1]', '1@7 [1]'],
  ['nobody alive', '', '-@6 [1]', 'no change'],
  ['a replica whose directory failed', '2* 3', '-@6 [1]', '3@7 [3]'],
])('a requested unclean election finds %s', (_what, alive, before, after) => {
  const decisions = decideUnclean(image(alive, partition(before)), [{ topic: 't', index: 0 }])
  expect(decisions.map(({ next }) => text(next))).toEqual(after === 'no change' ? [] : [after])
})
