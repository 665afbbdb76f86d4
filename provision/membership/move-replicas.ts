/**
 * Moves replicas to other brokers, a few partitions at a time, at a limited rate, and reports progress. If a run is interrupted,
 * these few partitions continue to move. The next run waits for them, does the rest and removes the throttle.
 */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned, originOf, targetOf } from '../../broker/metadata/reassignment.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import { NodeFailure, ProvisionError } from '../operator/provision-error.ts'
import type { RollOptions } from '../apply/roll.ts'
import { diskUse, electPreferred, reassign } from '../cluster/broker-admin.ts'
import { awaitServices, type PlannedHost } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import type { ChangingOptions } from '../apply/with-hosts.ts'
import { newBrokers, type Move } from '../../common/replica-moves.ts'
import { DiskRoom } from './disk-room.ts'
import { gib } from '../../diagnosis/words.ts'
import { holdCopying, imageOf, letCopy, warnOfOwnRates } from './hold-copying.ts'
import { keepTrying } from './keep-trying.ts'

export interface MovingOptions extends ChangingOptions {
  /** The limit for moving replicas, in MiB/s for each node. */
  readonly throttleMiB: number
}

export interface Moved {
  readonly replicas: number
  readonly bytes: number
}

/** Partitions that move at the same time. */
export const AT_ONCE = 20
/** Enough for disks of several TB at a low throttle. */
export const MOVE_TIMEOUT_MS = 7 * 24 * 60 * 60_000
const TOLD_EVERY_MS = 5_000
/** A broker deletes the copy of a replica that has moved after log.segment.delete.delay.ms, by default a minute. */
export const ROOM_TIMEOUT_MS = 10 * 60_000
const ROOM_POLL_MS = 5_000

/**
 * Waits for moves that are already under way, then carries out what `movesOf` returns for the metadata. `hosts`: the nodes
 * whose brokers may have replicas. `leaving`: the node whose replicas move away. All their brokers must be running. Throws
 * ProvisionError before anything moves if a disk has too little room.
 */
export async function moveReplicas(
  hosts: readonly PlannedHost[],
  leaving: readonly Node[],
  movesOf: (image: MetadataImage) => readonly Move[],
  throttleMiB: number,
  roll: RollOptions,
): Promise<Moved> {
  const { progress, clock, assertLocked } = roll
  const first = await imageOf(hosts, roll)
  const planned = movesOf(first)
  // A new move replaces the one under way for its partition, which may lead to a lost node.
  const again = new Set(planned.map(nameOf))
  const begun = underWay(first).filter((move) => !again.has(nameOf(move)))
  const all = [...begun, ...planned]
  if (all.length === 0) {
    await letCopy(hosts, roll)
    return { replicas: 0, bytes: 0 }
  }
  warnOfOwnRates(first, progress)
  return progress.step('move', async (result) => {
    const measure = (): Promise<DiskRoom> => keepTrying(() => diskRoomOf(hosts, leaving, first), roll)
    const sizes = await measure()
    sizes.refuseTooLittle(planned)
    const nodes = [...hosts, ...leaving].map(({ inventory }) => inventory.id)
    let toldMs = clock.monotonicMs()
    let told = ''
    const tell = (done: readonly Move[]): void => {
      const text = progressText(done, all, sizes)
      if (text === told || clock.monotonicMs() - toldMs < TOLD_EVERY_MS) return
      ;[toldMs, told] = [clock.monotonicMs(), text]
      progress.line(`  ${text}`)
    }
    const settled: Move[] = []
    const carry = async (some: readonly Move[]): Promise<void> => {
      assertLocked()
      await holdCopying(hosts, some, throttleMiB, nodes, roll)
      if (some !== begun) await keepTrying(() => reassign(hosts, byTopic(some)), roll)
      const left = ({ image }: ClusterView): readonly string[] => {
        if (image === undefined) return ['the quorum does not answer']
        const moving = new Set(underWay(image).map(nameOf))
        tell([...settled, ...some.filter((move) => !moving.has(nameOf(move)))])
        return some.map(nameOf).flatMap((name) => (moving.has(name) ? [`${name} is still being copied`] : []))
      }
      await awaitServices(hosts, BROKER_UNIT, left, clock, [...hosts, ...leaving], MOVE_TIMEOUT_MS).catch(
        (error: unknown) => {
          if (!(error instanceof ProvisionError)) throw error
          const next = `To continue, run the same command again. Until then, replicas that are moving are limited to ${throttleMiB} MiB/s.`
          throw new ProvisionError(`${error.message}\n${next}`, { cause: error })
        },
      )
      settled.push(...some)
    }
    if (begun.length > 0) await carry(begun)
    for await (const some of inPortions(planned, sizes, measure, { progress, clock })) await carry(some)
    const led = Object.entries(byTopic(all)).map(([topic, partitions]): [string, number[]] => {
      return [topic, Object.keys(partitions).map(Number)]
    })
    assertLocked()
    await keepTrying(() => electPreferred(hosts[0]!, hosts, new Map(led)), roll)
    await letCopy(hosts, roll)
    result(progressText(all, all, sizes))
    return { replicas: all.flatMap(newBrokers).length, bytes: sizes.bytesOf(all) }
  })
}

/** Measures the disks now. The brokers of all these nodes must be running. */
export async function diskRoomOf(
  hosts: readonly PlannedHost[],
  leaving: readonly Node[],
  image: MetadataImage,
): Promise<DiskRoom> {
  return new DiskRoom(hosts, await diskUse([...hosts, ...leaving]), image)
}

/** Returns all moves under way, including those that another tool has started. */
export function underWay({ topics }: Pick<MetadataImage, 'topics'>): Move[] {
  return [...topics.values()].flatMap(({ name, partitions }) =>
    partitions.filter(isReassigned).map((partition) => {
      return { topic: name, partition: partition.index, from: originOf(partition), to: targetOf(partition) }
    }),
  )
}

/** Yields as many moves at a time as the disks have room for. When the room is used up, waits until former copies are deleted. */
async function* inPortions(
  moves: readonly Move[],
  first: DiskRoom,
  measure: () => Promise<DiskRoom>,
  { progress, clock }: Pick<RollOptions, 'progress' | 'clock'>,
): AsyncGenerator<readonly Move[]> {
  let room = first
  for (let at = 0; at < moves.length;) {
    const next = moves.slice(at, at + AT_ONCE)
    const deadline = clock.monotonicMs() + ROOM_TIMEOUT_MS
    let some = room.take(next)
    if (some.length === 0) progress.line('  waiting until the brokers have deleted their former copies')
    while (some.length === 0) {
      if (clock.monotonicMs() > deadline) {
        throw new NodeFailure(
          `the disks have had no room for ${nameOf(next[0]!)} for ${ROOM_TIMEOUT_MS / 60_000} minutes. Enlarge the volumes, or ` +
            'shorten retention.ms, which deletes older records for all consumers. Then run the same command again.',
        )
      }
      await clock.sleep(ROOM_POLL_MS)
      room = await measure()
      some = room.take(next)
    }
    yield some
    at += some.length
  }
}

/** Returns the new replicas by topic and partition. */
export function byTopic(moves: readonly Move[]): Record<string, Record<string, readonly number[]>> {
  const topics = Map.groupBy(moves, ({ topic }) => topic)
  return Object.fromEntries(
    [...topics].map(([topic, those]) => [
      topic,
      Object.fromEntries(those.map(({ partition, to }) => [partition, to])),
    ]),
  )
}

function nameOf({ topic, partition }: Move): string {
  return `${topic}-${partition}`
}

/** "12 of 40 replicas moved, 3.1 of 9.8 GiB" */
function progressText(done: readonly Move[], all: readonly Move[], sizes: DiskRoom): string {
  const replicas = (moves: readonly Move[]): number => moves.flatMap(newBrokers).length
  const bytes = `${gib(sizes.bytesOf(done))} of ${gib(sizes.bytesOf(all))} GiB`
  return `${replicas(done)} of ${replicas(all)} replicas moved, ${bytes}`
}
