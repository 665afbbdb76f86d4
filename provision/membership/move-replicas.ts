/**
 * Moves replicas to other nodes, a few partitions at a time, at a limited rate, and reports progress. If a run is interrupted,
 * these few partitions continue to move. The next run waits for them, does the rest and removes the throttle.
 */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned, originOf, targetOf } from '../../broker/metadata/reassignment.ts'
import type { DiskUse } from '../../tools/broker-admin.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { reserveBytes } from '../plan/reserve-bytes.ts'
import type { RollOptions } from '../apply/roll.ts'
import { diskUse, electPreferred, reassign } from '../cluster/broker-admin.ts'
import { awaitServices, type PlannedHost } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import type { ChangingOptions } from '../apply/with-hosts.ts'
import type { Move } from './assignment.ts'
import { holdCopying, imageOf, letCopy } from './hold-copying.ts'

export interface MovingOptions extends ChangingOptions {
  /** The limit for moving replicas, in MiB/s for each broker. */
  readonly throttleMiB: number
}

export interface Moved {
  readonly replicas: number
  readonly bytes: number
}

/** Partitions that move at the same time. */
const AT_ONCE = 20
/** Enough for disks of several TB at a low throttle. */
const MOVE_TIMEOUT_MS = 7 * 24 * 60 * 60_000
const TOLD_EVERY_MS = 5_000
const GIB = 2 ** 30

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
  { progress, clock, assertLocked }: RollOptions,
): Promise<Moved> {
  const first = await imageOf(hosts)
  const planned = movesOf(first)
  // A new move replaces the one under way for its partition, which may lead to a lost node.
  const again = new Set(planned.map(nameOf))
  const begun = underWay(first).filter((move) => !again.has(nameOf(move)))
  const all = [...begun, ...planned]
  if (all.length === 0) {
    await letCopy(hosts)
    return { replicas: 0, bytes: 0 }
  }
  return progress.step('move', async (result) => {
    const used = await diskUse([...hosts, ...leaving])
    const sizes = sizesOf(all, used)
    refuseWithoutRoom(planned, sizes, used, hosts, first)
    let toldMs = clock.monotonicMs()
    let told = ''
    const tell = (done: readonly Move[]): void => {
      const text = progressText(done, all, sizes)
      if (text === told || clock.monotonicMs() - toldMs < TOLD_EVERY_MS) return
      ;[toldMs, told] = [clock.monotonicMs(), text]
      progress.line(`  ${text}`)
    }
    const settled: Move[] = []
    for (const some of [begun, ...inPortions(planned)]) {
      if (some.length === 0) continue
      assertLocked()
      await holdCopying(hosts, some, throttleMiB)
      if (some !== begun) await reassign(hosts, byTopic(some))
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
    const led = Object.entries(byTopic(all)).map(([topic, partitions]): [string, number[]] => {
      return [topic, Object.keys(partitions).map(Number)]
    })
    assertLocked()
    await electPreferred(hosts[0]!, hosts, new Map(led))
    await letCopy(hosts)
    result(progressText(all, all, sizes))
    return { replicas: all.flatMap(coming).length, bytes: bytesOf(all, sizes) }
  })
}

/** Returns all moves under way, including those that another tool has started. */
function underWay({ topics }: Pick<MetadataImage, 'topics'>): Move[] {
  return [...topics.values()].flatMap(({ name, partitions }) =>
    partitions.filter(isReassigned).map((partition) => {
      return { topic: name, partition: partition.index, from: originOf(partition), to: targetOf(partition) }
    }),
  )
}

function inPortions(moves: readonly Move[]): Move[][] {
  const count = Math.ceil(moves.length / AT_ONCE)
  return Array.from({ length: count }, (_, index) => moves.slice(index * AT_ONCE, (index + 1) * AT_ONCE))
}

/** Returns the new replicas by topic and partition. */
function byTopic(moves: readonly Move[]): Record<string, Record<string, readonly number[]>> {
  const topics = Map.groupBy(moves, ({ topic }) => topic)
  return Object.fromEntries(
    [...topics].map(([topic, those]) => [
      topic,
      Object.fromEntries(those.map(({ partition, to }) => [partition, to])),
    ]),
  )
}

/** Returns the brokers that get a new replica. */
function coming({ from, to }: Move): readonly number[] {
  return to.filter((id) => !from.includes(id))
}

function nameOf({ topic, partition }: Move): string {
  return `${topic}-${partition}`
}

/** The size in bytes of each partition's largest replica. */
type Sizes = ReadonlyMap<Move, number>

function sizesOf(moves: readonly Move[], used: ReadonlyMap<number, DiskUse>): Sizes {
  return new Map(
    moves.map((move) => {
      const found = [...used.values()].map((use) => use.partitions[move.topic]?.[move.partition] ?? 0)
      return [move, Math.max(...found)]
    }),
  )
}

/**
 * Throws if a node would get more than its disk has room for. The reserve does not count as room: a broker that has less free
 * space refuses clients' records.
 */
function refuseWithoutRoom(
  moves: readonly Move[],
  sizes: Sizes,
  used: ReadonlyMap<number, DiskUse>,
  hosts: readonly PlannedHost[],
  image: MetadataImage,
): void {
  const short = hosts.flatMap((host) => {
    const { id } = host.inventory
    const { freeBytes, totalBytes } = used.get(id)!
    const its = moves.filter((move) => coming(move).includes(id))
    const [bytes, reserve] = [bytesOf(its, sizes), reserveOf(host, image, totalBytes)]
    return freeBytes === null || bytes === 0 || bytes <= freeBytes - reserve
      ? []
      : [
          `node ${id} would get ${gib(bytes)} GiB. It has ${gib(freeBytes)} GiB free, and ${gib(reserve)} GiB of that must stay free`,
        ]
  })
  if (short.length === 0) return
  throw new ProvisionError(
    [
      'the disks have too little room for the replicas that would move:',
      ...short.map((line) => `  ${line}`),
      'Enlarge the volumes, delete topics, or shorten their retention.ms. No replica was moved.',
    ].join('\n'),
  )
}

function reserveOf(
  { plan }: PlannedHost,
  { brokerConfigs }: Pick<MetadataImage, 'brokerConfigs'>,
  totalBytes: number,
): number {
  const ofAll = brokerConfigs.get('') ?? new Map<string, string>()
  return reserveBytes([...plan.settings, ...ofAll], totalBytes)
}

/** "12 of 40 replicas moved, 3.1 of 9.8 GiB" */
function progressText(done: readonly Move[], all: readonly Move[], sizes: Sizes): string {
  const replicas = (moves: readonly Move[]): number => moves.flatMap(coming).length
  const bytes = `${gib(bytesOf(done, sizes))} of ${gib(bytesOf(all, sizes))} GiB`
  return `${replicas(done)} of ${replicas(all)} replicas moved, ${bytes}`
}

function bytesOf(moves: readonly Move[], sizes: Sizes): number {
  return moves.reduce((sum, move) => sum + coming(move).length * (sizes.get(move) ?? 0), 0)
}

function gib(bytes: number): string {
  return (bytes / GIB).toFixed(1)
}
