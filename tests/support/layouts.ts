/** Layouts for the planner of `rebalance`. */
import type {
  Disk,
  Layout,
  NodeLayout,
  PartitionLayout,
} from '../../provision/membership/rebalance/layout.ts'
import * as fc from './fast-check.ts'

export const GIB = 2 ** 30

export interface NodeParts {
  readonly rack?: string | null
  readonly brokers?: number
  /** In GiB. Default: one disk of 1000 GiB. `room` is all of a disk by default. */
  readonly disks?: readonly { readonly size: number; readonly room?: number; readonly isLeaving?: boolean }[]
}

/** Node 1 has the brokers 1, 1001, … and the disks /d0, /d1, … */
export function nodesOf(parts: readonly NodeParts[]): NodeLayout[] {
  return parts.map(({ rack = null, brokers = 1, disks = [{ size: 1000 }] }, index) => {
    const id = index + 1
    return {
      id,
      rack,
      brokers: Array.from({ length: brokers }, (_, at) => id + 1000 * at),
      disks: disks.map(({ size, room = size, isLeaving = false }, at): Disk => {
        return { node: id, folder: `/d${at}`, totalBytes: size * GIB, roomBytes: room * GIB, isLeaving }
      }),
    }
  })
}

/** Partitions of one size. All replicas are on the first disks of their nodes. */
export function topicOn(
  nodes: readonly NodeLayout[],
  topic: string,
  gib: number,
  assignment: readonly (readonly number[])[],
): PartitionLayout[] {
  return assignment.map((brokers, partition) => ({
    topic,
    partition,
    bytes: gib * GIB,
    replicas: brokers.map((broker) => ({ broker, disk: nodes[(broker % 1000) - 1]!.disks[0]! })),
    isFixed: false,
  }))
}

const anyDisk = fc.record({
  size: fc.constantFrom(500, 1000, 4000),
  room: fc.oneof(fc.constant(4000), fc.integer({ min: -10, max: 120 })),
})

const anyNode = fc.record({
  rack: fc.constantFrom('a', 'b', 'c'),
  brokers: fc.integer({ min: 1, max: 3 }),
  disks: fc.array(anyDisk, { minLength: 1, maxLength: 3 }),
  lastDiskLeaves: fc.nat(5).map((lot) => lot === 0),
})

/** Up to six nodes with unlike disks, some of them almost full, and partitions from empty to very large. */
export const anyLayout: fc.Arbitrary<Layout> = fc
  .tuple(fc.array(anyNode, { minLength: 1, maxLength: 6 }), fc.boolean())
  .chain(([parts, hasRacks]) => {
    const nodes = nodesOf(
      parts.map(({ rack, brokers, disks, lastDiskLeaves }) => ({
        rack: hasRacks ? rack : null,
        brokers,
        disks: disks.map((disk, at) => ({
          ...disk,
          isLeaving: lastDiskLeaves && at > 0 && at === disks.length - 1,
        })),
      })),
    )
    const anyPartition = fc.record({
      topic: fc.constantFrom('a', 'b', 'c'),
      mib: fc.oneof(fc.nat(3), fc.nat(20_000), fc.nat(200_000)),
      on: fc.shuffledSubarray(nodes, { minLength: 1, maxLength: Math.min(3, nodes.length) }),
      lots: fc.array(fc.nat(35), { minLength: 3, maxLength: 3 }),
      isFixed: fc.nat(15).map((lot) => lot === 7),
    })
    return fc.array(anyPartition, { maxLength: 60, size: 'max' }).map((all) => ({
      nodes,
      partitions: all.map(({ topic, mib, on, lots, isFixed }, partition) => ({
        topic,
        partition,
        bytes: mib * 2 ** 20,
        isFixed,
        replicas: on.map(({ brokers, disks }, at) => ({
          broker: brokers[lots[at]! % brokers.length]!,
          disk: disks[Math.floor(lots[at]! / 6) % disks.length]!,
        })),
      })),
    }))
  })
