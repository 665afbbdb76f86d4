/** Begins faults at random times. Several faults may last at the same time. Each fault is mended after a while. */
import { clockFaults } from './clock-faults.ts'
import { diskFaults } from './disk-faults.ts'
import type { Fault, Ground } from './fault.ts'
import { machineFaults } from './machine-faults.ts'
import { networkFaults } from './network-faults.ts'
import { olderCopyFaults } from './older-copies.ts'
import { processFaults } from './process-faults.ts'
import { quorumFaults } from './quorum-faults.ts'
import { between, pick } from './random.ts'
import type { SimulatedBucket } from './simulated-bucket.ts'
import { Spell } from './spell.ts'

const PAUSE_BETWEEN_MS = { least: 100, most: 2_500 }

export interface FaultsOptions extends Ground {
  /** Whether all brokers serve and all replicas are in sync, according to the quorum. */
  readonly isWhole: () => boolean
  readonly bucket?: SimulatedBucket | undefined
  /** The only faults to make. Default: all. */
  readonly only?: readonly string[] | undefined
  /** Faults to leave out. */
  readonly without?: readonly string[] | undefined
}

export class Faults {
  readonly #o: FaultsOptions
  /** Each fault is listed as often as its weight says. */
  readonly #lots: readonly Fault[]
  readonly #mends = new Set<() => void>()
  /** The number of harmful faults that now last. */
  #harmful = 0
  /** The spell that began when the cluster was last whole. */
  #spell: Spell | undefined
  #stopped = false
  count = 0

  constructor(options: FaultsOptions) {
    this.#o = options
    const faults = [
      ...clockFaults(options),
      ...processFaults(options),
      ...machineFaults(options),
      ...diskFaults(options),
      ...olderCopyFaults(options),
      ...networkFaults(options),
      ...quorumFaults(options),
      ...(options.bucket?.faults(options) ?? []),
    ]
    const names = faults.map(({ name }) => name)
    const unknown = options.only?.find((name) => !names.includes(name))
    if (unknown !== undefined)
      throw new Error(`no fault is called "${unknown}"; there are: ${names.join(', ')}`)
    this.#lots = faults
      .filter(({ name }) => options.only?.includes(name) ?? options.without?.includes(name) !== true)
      .flatMap((fault) => Array.from({ length: fault.weight }, () => fault))
  }

  start(): void {
    const { world } = this.#o
    world.after(between(world.random, PAUSE_BETWEEN_MS.least, PAUSE_BETWEEN_MS.most), () => {
      if (this.#stopped) return
      this.#one()
      this.start()
    })
  }

  /** Begins no more faults and mends every fault that lasts. */
  stop(): void {
    this.#stopped = true
    for (const mend of this.#mends) mend()
  }

  #one(): void {
    const { world, story } = this.#o
    const spell = this.#presentSpell()
    const possible = this.#lots.filter((fault) => spell.victims(fault, world.nowMs).length > 0)
    if (possible.length === 0) return
    const fault = pick(world.random, possible)
    const begun = fault.begin(spell.victims(fault, world.nowMs))
    if (begun === undefined) return
    spell.struck(fault)
    this.count += 1
    const weight = fault.harm === 'none' ? 0 : 1
    this.#harmful += weight
    story.tell('FAULT', `${begun.what} for ${Math.round(begun.forMs)} ms`)
    let isMended = false
    const mend = (): void => {
      this.#mends.delete(mend)
      if (isMended) return
      isMended = true
      this.#harmful -= weight
      story.tell('FAULT', `over: ${begun.what}`)
      begun.mend()
    }
    this.#mends.add(mend)
    world.after(begun.forMs, mend)
  }

  #presentSpell(): Spell {
    const { world, brokers, isWhole, holdsAlone } = this.#o
    if (this.#spell === undefined || (this.#harmful === 0 && isWhole())) {
      for (const broker of brokers) broker.isHarmed = false
      this.#spell = new Spell({ random: world.random, brokers, nowMs: world.nowMs, holdsAlone })
    }
    return this.#spell
  }
}
