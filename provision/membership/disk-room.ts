/**
 * Computes whether the disks have room for replicas that move. A replica that comes from another node needs its room for good.
 * A replica that moves within its node is there twice, until the former broker has deleted its copy. The reserve does not count
 * as room: a broker that has less free space refuses clients' records.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { gib } from '../../diagnosis/words.ts'
import type { DiskUse } from '../on-host/broker-admin.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { reserveBytes } from '../plan/reserve-bytes.ts'
import type { PlannedHost } from '../steps/services.ts'
import { newBrokers, type Move } from '../../common/replica-moves.ts'

interface Disk {
  readonly freeBytes: number
  readonly reserve: number
  /** The room that no move has taken yet. */
  leftBytes: number
}

/** The disks of the nodes at one moment. */
export class DiskRoom {
  readonly #used: readonly DiskUse[]
  readonly #nodes: readonly number[]
  /** The disk of each node. Leaves out nodes that cannot tell their free space. */
  readonly #disks = new Map<number, Disk>()

  /** `used` is by node. It may have nodes beside `hosts`, which only give replicas. */
  constructor(
    hosts: readonly PlannedHost[],
    used: ReadonlyMap<number, DiskUse>,
    { brokerConfigs }: Pick<MetadataImage, 'brokerConfigs'>,
  ) {
    this.#used = [...used.values()]
    this.#nodes = [...used.keys()]
    for (const { inventory, plan } of hosts) {
      const { freeBytes, totalBytes } = used.get(inventory.id)!
      if (freeBytes === null) continue
      const reserve = reserveBytes([...plan.settings, ...(brokerConfigs.get('') ?? [])], totalBytes)
      this.#disks.set(inventory.id, { freeBytes, reserve, leftBytes: Math.max(0, freeBytes - reserve) })
    }
  }

  /** The bytes that these moves copy. */
  bytesOf(moves: readonly Move[]): number {
    return moves.reduce((sum, move) => sum + newBrokers(move).length * this.#sizeOf(move), 0)
  }

  /** Throws ProvisionError if a disk has too little room even when the partitions move one after another. */
  refuseTooLittle(moves: readonly Move[]): void {
    const short = [...this.#disks].flatMap(([node, { freeBytes, reserve, leftBytes }]) => {
      const { within = [], arriving = [] } = Object.groupBy(
        moves.filter((move) => this.#nodesOf(newBrokers(move)).includes(node)),
        ({ from }) => (this.#nodesOf(from).includes(node) ? 'within' : 'arriving'),
      )
      const gained = arriving.reduce((sum, move) => sum + this.#sizeOf(move), 0)
      const twice = within.reduce((most, move) => Math.max(most, this.#sizeOf(move)), 0)
      if (gained + twice <= leftBytes) return []
      const needs =
        gained > 0
          ? `would get ${gib(gained + twice)} GiB`
          : `needs ${gib(twice)} GiB while its largest partition moves`
      return [
        `node ${node} ${needs}. It has ${gib(freeBytes)} GiB free, and ${gib(reserve)} GiB of that must stay free`,
      ]
    })
    if (short.length === 0) return
    throw new ProvisionError(
      [
        'the disks have too little room for the replicas that would move:',
        ...short.map((line) => `  ${line}`),
        'Enlarge the volumes, or shorten retention.ms, which deletes older records for all consumers. No replica was moved.',
      ].join('\n'),
    )
  }

  /** Takes the room for the first of these moves, as far as it lasts. Returns the moves that got their room. */
  take(moves: readonly Move[]): Move[] {
    const taken: Move[] = []
    for (const move of moves) {
      const size = this.#sizeOf(move)
      const disks = this.#nodesOf(newBrokers(move)).flatMap((node) => this.#disks.get(node) ?? [])
      if (disks.some(({ leftBytes }) => size > leftBytes)) break
      for (const disk of disks) disk.leftBytes -= size
      taken.push(move)
    }
    return taken
  }

  /** The size in bytes of the partition's largest replica. */
  #sizeOf({ topic, partition }: Move): number {
    return Math.max(...this.#used.map(({ partitions }) => partitions[topic]?.[partition] ?? 0))
  }

  #nodesOf(brokers: readonly number[]): number[] {
    return brokers.map((broker) => nodeOfBroker(broker, this.#nodes))
  }
}
