/** Sums up a plan of `rebalance` for the operator: as data for --json, and as text. */
import { formatBytes } from '../../../common/units.ts'
import { counted } from '../../../common/runtime/words.ts'
import { formatTable } from '../../operator/table.ts'
import { unevenPairs } from './even-out.ts'
import { arrivals, copiedBytes, sumOf, Sums, type Layout } from './layout.ts'
import { missingBytesOf } from './mover.ts'
import { Loads, type Balance } from './planner.ts'
import { durationText, portionsOf, secondsOf } from './portions.ts'
import { misled, type Survey } from './survey.ts'

export interface Change {
  readonly before: number
  readonly after: number
}

export interface NodePreview {
  readonly node: number
  /** The size of its data disks. */
  readonly totalBytes: number
  /** The size of its replicas. */
  readonly bytes: Change
  /** The number of partitions of which it is the preferred leader. */
  readonly leaders: Change
  readonly brokers: readonly { readonly broker: number; readonly bytes: Change; readonly leaders: Change }[]
  readonly disks: readonly { readonly folder: string; readonly totalBytes: number; readonly bytes: Change }[]
}

export interface Preview {
  readonly nodes: readonly NodePreview[]
  /** What is to be copied, including the rest of an earlier run's moves. */
  readonly copies: { readonly replicas: number; readonly bytes: number; readonly seconds: number }
  /** The number of partitions that get another preferred leader. */
  readonly newLeaders: number
  /** The number of partitions whose preferred leader could lead now, but does not. */
  readonly elections: number
  readonly throttleMiB: number
  readonly tolerancePercent: number
  /** Whether the bytes are within the tolerance afterwards. If they are not, `remarks` says why. */
  readonly isEvenAfter: boolean
  readonly remarks: readonly string[]
}

export function previewOf(
  found: Survey,
  { rounds, after }: Balance,
  { throttleMiB, tolerancePercent }: Pick<Preview, 'throttleMiB' | 'tolerancePercent'>,
): Preview {
  const { layout, copies: begun } = found
  const [shifts, bytesPerSecond] = [rounds.flat(), throttleMiB * 2 ** 20]
  const ids = layout.nodes.map(({ id }) => id)
  const uneven = unevenParts(after, tolerancePercent / 100)
  const fixed = layout.partitions.filter(({ isFixed }) => isFixed).length
  const remarks = [
    begun.length > 0 &&
      `Another run of rebalance has begun to move ${counted(begun.length, 'replica')}. The table shows that as done.`,
    isEverywhere(layout) &&
      'Each node has a replica of every partition, so no bytes can move between the nodes.',
    fixed > 0 && `Left in place, because a replica is not in sync: ${counted(fixed, 'partition')}.`,
    uneven.length > 0 &&
      `A difference of more than ${tolerancePercent} % remains between ${uneven.join(', and between ')}. The partitions that ` +
        'could move are too large to help, or the racks or the free space forbid their move.',
  ]
  return {
    nodes: nodesOf(layout, after),
    copies: {
      replicas: begun.length + shifts.flatMap(arrivals).length,
      bytes: missingBytesOf(found) + copiedBytes(shifts),
      seconds: Math.ceil(
        missingBytesOf(found) / bytesPerSecond + secondsOf(portionsOf(rounds), bytesPerSecond, ids),
      ),
    },
    newLeaders: after.partitions.filter(
      ({ replicas }, at) => replicas[0]!.broker !== layout.partitions[at]!.replicas[0]!.broker,
    ).length,
    elections: sumOf([...misled(found.image).values()], ({ length }) => length),
    throttleMiB,
    tolerancePercent,
    isEvenAfter: uneven.length === 0,
    remarks: remarks.filter((remark) => remark !== false),
  }
}

function isEverywhere({ nodes, partitions }: Layout): boolean {
  const filled = partitions.filter(({ bytes }) => bytes > 0)
  return (
    nodes.length > 1 && filled.length > 0 && filled.every(({ replicas }) => replicas.length === nodes.length)
  )
}

function unevenParts(layout: Layout, tolerance: number): string[] {
  const loads = new Loads(layout.partitions)
  const named = (name: string, pairs: readonly unknown[]): string[] => (pairs.length > 0 ? [name] : [])
  return [
    ...(isEverywhere(layout) ? [] : named('the nodes', unevenPairs(loads.nodes(layout.nodes), tolerance))),
    ...layout.nodes.flatMap((node) => [
      ...named(`the brokers of node ${node.id}`, unevenPairs(loads.brokers(node), tolerance)),
      ...named(`the disks of node ${node.id}`, unevenPairs(loads.disks(node), tolerance)),
    ]),
  ]
}

function nodesOf(before: Layout, after: Layout): NodePreview[] {
  const [first, last] = [before, after].map(({ partitions }) => {
    const leads = new Sums<number>()
    for (const { replicas } of partitions) leads.add(replicas[0]!.broker, 1)
    return { loads: new Loads(partitions), leads }
  })
  const change = (numberOf: (state: NonNullable<typeof first>) => number): Change => {
    return { before: numberOf(first!), after: numberOf(last!) }
  }
  return before.nodes.map((node) => ({
    node: node.id,
    totalBytes: sumOf(node.disks, ({ totalBytes }) => totalBytes),
    bytes: change(({ loads }) => loads.ofNode(node)),
    leaders: change(({ leads }) => sumOf(node.brokers, (broker) => leads.of(broker))),
    brokers: node.brokers.map((broker) => ({
      broker,
      bytes: change(({ loads }) => loads.ofBroker(broker)),
      leaders: change(({ leads }) => leads.of(broker)),
    })),
    disks: node.disks.map((disk) => {
      return {
        folder: disk.folder,
        totalBytes: disk.totalBytes,
        bytes: change(({ loads }) => loads.ofDisk(disk)),
      }
    }),
  }))
}

export function hasWork({ copies, newLeaders, elections }: Preview): boolean {
  return copies.replicas + newLeaders + elections > 0
}

export function previewText(preview: Preview): string {
  return [tableOf(preview.nodes), '', ...preview.remarks, ...workLines(preview)].join('\n')
}

function workLines(preview: Preview): string[] {
  const { copies, newLeaders, elections, throttleMiB, tolerancePercent, isEvenAfter } = preview
  if (!hasWork(preview)) {
    const even = `The movable replicas are balanced within ${tolerancePercent} %, and the preferred leaders are as even as they can be.`
    return [
      isEvenAfter
        ? `No move improves the balance. ${even}`
        : 'Moving replicas would not improve the balance.',
    ]
  }
  return [
    copies.replicas === 0
      ? 'Nothing has to be copied.'
      : `To copy: ${counted(copies.replicas, 'replica')}, ${formatBytes(copies.bytes)}. That takes about ` +
        `${durationText(copies.seconds)} at ${throttleMiB} MiB/s for each node.`,
    ...(newLeaders === 0 ? [] : [`To get another preferred leader: ${counted(newLeaders, 'partition')}.`]),
    ...(elections === 0
      ? []
      : [`To be led by the preferred leader again: ${counted(elections, 'partition')}.`]),
  ]
}

/** A node has rows for its brokers and its disks only if it has several. */
function tableOf(nodes: readonly NodePreview[]): string {
  const row = (name: string, bytes: Change, totalBytes?: number, leaders?: Change): string[] => {
    const size = (some: number): string =>
      formatBytes(some) + (totalBytes === undefined ? '' : ` (${Math.round((100 * some) / totalBytes)} %)`)
    const led = leaders === undefined ? ['', ''] : [String(leaders.before), String(leaders.after)]
    return [
      name,
      totalBytes === undefined ? '' : formatBytes(totalBytes),
      size(bytes.before),
      size(bytes.after),
      ...led,
    ]
  }
  const ifSeveral = (rows: string[][]): string[][] => (rows.length > 1 ? rows : [])
  return formatTable([
    ['', 'disk size', 'replicas now', 'afterwards', 'leads now', 'afterwards'],
    ...nodes.flatMap(({ node, totalBytes, bytes, leaders, brokers, disks }) => [
      row(`node ${node}`, bytes, totalBytes, leaders),
      ...ifSeveral(brokers.map((one) => row(`  broker ${one.broker}`, one.bytes, undefined, one.leaders))),
      ...ifSeveral(disks.map((one) => row(`  ${one.folder}`, one.bytes, one.totalBytes))),
    ]),
  ])
}
