import { FetchTargets } from '../../../../broker/handlers/support/fetch-targets.ts'
import type { Partition, ProgressListener } from '../../../../broker/replication/partition.ts'
import { ZERO_UUID } from '../../../../common/protocol/schema.ts'
import { askedPartition } from '../../../support/fetch-request.ts'

/** The part of a partition that a target uses. */
class Source {
  readonly listeners = new Set<ProgressListener>()
  readonly leaderEpoch = 0
  changes = 0

  subscribe(listener: ProgressListener): void {
    this.listeners.add(listener)
  }

  unsubscribe(listener: ProgressListener): void {
    this.listeners.delete(listener)
  }

  change(): void {
    this.changes += 1
    for (const listener of this.listeners) listener.progressed()
  }
}

function askFor(targets: FetchTargets, count: number): Source[] {
  const partitions = Array.from({ length: count }, (_, index) => askedPartition(index))
  targets.ask({ topic: 'orders', topicId: ZERO_UUID, partitions })
  const sources = partitions.map(() => new Source())
  for (const target of targets.due) target.lookAt(sources[target.asked.partition]! as unknown as Partition)
  return sources
}

function dueIn(targets: FetchTargets): number[] {
  return targets.due.map(({ asked }) => asked.partition)
}

let targets: FetchTargets
let sources: Source[]

/** Three partitions, all at rest. */
beforeEach(() => {
  targets = new FetchTargets()
  sources = askFor(targets, 3)
  for (const target of targets.due) targets.rest(target)
})

const listening = (): number[] => sources.map(({ listeners }) => listeners.size)

test('a resting partition is due again when it changes, when a request names it, or when all become due', () => {
  expect(dueIn(targets)).toEqual([])
  sources[2]!.change()
  expect(dueIn(targets)).toEqual([2])
  targets.ask({ topic: 'orders', topicId: ZERO_UUID, partitions: [askedPartition(1), askedPartition(2)] })
  expect(dueIn(targets)).toEqual([2, 1])
  targets.allDue()
  expect(dueIn(targets)).toEqual([2, 1, 0])
})

test('a partition does not rest if it changed since a fetch looked at it', () => {
  targets.allDue()
  const [first, second] = targets.due
  expect(targets.haveChanged).toBe(false)
  sources[0]!.change()
  expect(targets.haveChanged).toBe(true)
  for (const target of [first!, second!]) targets.rest(target)
  expect(dueIn(targets)).toEqual([0, 2])
})

test('a partition that got records moves behind the other due partitions', () => {
  for (const source of sources) source.change()
  targets.served(targets.due[0]!)
  expect(dueIn(targets)).toEqual([1, 2, 0])
})

test('a resting target stops listening after the first change', () => {
  sources[0]!.change()
  expect(listening()).toEqual([0, 1, 1])
})

test('a target listens to the partition object that the last fetch found', () => {
  sources[0]!.change()
  const [target] = targets.due
  const other = new Source()
  target!.lookAt(other as unknown as Partition)
  targets.rest(target!)
  other.change()
  expect([dueIn(targets), listening()]).toEqual([[0], [0, 1, 1]])
})

test('a waiting fetch hears changes of all partitions, and removes its listeners at the end', () => {
  sources[0]!.change()
  const heard: (number | undefined)[] = []
  const stop = targets.watch((target) => heard.push(target?.asked.partition))
  for (const index of [0, 0, 1, 1]) sources[index]!.change()
  targets.endWait()
  expect(heard).toEqual([0, 0, 1, 1, undefined])
  stop()
  expect([dueIn(targets), listening()]).toEqual([
    [0, 1],
    [0, 0, 1],
  ])
})

test('forgotten and closed targets stop listening', () => {
  targets.forget({ topic: 'orders', topicId: ZERO_UUID, partitions: [1] })
  expect([targets.size, listening()]).toEqual([2, [1, 0, 1]])
  let ends = 0
  targets.watch(() => (ends += 1))
  sources[0]!.change()
  targets.close()
  expect([ends, listening()]).toEqual([2, [0, 0, 0]])
  targets.rest(targets.due[0]!)
  expect(listening()).toEqual([0, 0, 0])
})
