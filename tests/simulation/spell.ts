/**
 * Decides which faults may strike together. Only this file decides it, so this file also defines the promise.
 *
 * A spell lasts from the first fault until the cluster is whole again: no fault lasts, and all replicas are in sync. Each
 * spell is of one of these kinds:
 *
 *   many  any number of brokers are killed, paused, cut off or have full disks, in any combination. The quorum may be
 *         unreachable for all brokers. No machine loses data
 *   one   one machine has any faults, one after another or together. For example it is cut off and then loses power, and
 *         later returns without its disk. The other machines have no faults
 *   all   one fault strikes the data of several machines, once and without other faults. Either all machines lose power
 *         together, or one machine has damaged bytes while another has lost its disk, or one disk returns to an older
 *         copy while all machines are down
 *
 * Acknowledged records survive every spell. Runs without sync have one exception: a power cut of all machines loses the
 * records that no disk held intact. It may also tear transactions and committed offsets, so runs with these leave it out.
 * If `min.insync.replicas` is 1, a machine may hold the only copy of a record. A spell of kind `one` then spares its data.
 *
 * Faults that take nothing from brokers may strike at any time.
 */
import type { Fault } from './fault.ts'
import { between, pick, type Random } from './random.ts'
import type { SimulatedBroker } from './simulated-broker.ts'

/** For how long a spell may get new faults. */
const GROWS_MS = { least: 2_000, most: 20_000 }
/** Each kind is chosen as often as it is listed here. */
const KINDS = ['many', 'many', 'many', 'one', 'one', 'one', 'all'] as const

export interface SpellOptions {
  readonly random: Random
  readonly brokers: readonly SimulatedBroker[]
  readonly nowMs: number
  /** Whether this machine may hold the only copy of acknowledged records. */
  readonly holdsAlone: (broker: SimulatedBroker) => boolean
}

export class Spell {
  readonly #o: SpellOptions
  readonly #kind: (typeof KINDS)[number]
  /** The machine that a spell of kind `one` strikes. */
  readonly #one: SimulatedBroker
  readonly #growsUntilMs: number
  #hasStruckSeveral = false

  constructor(options: SpellOptions) {
    this.#o = options
    const { random, brokers, nowMs } = options
    this.#kind = pick(random, KINDS)
    this.#one = pick(random, brokers)
    this.#growsUntilMs = nowMs + between(random, GROWS_MS.least, GROWS_MS.most)
  }

  /** The brokers that the fault may strike at that time. Empty if the fault may not happen. */
  victims({ harm, befallsAll }: Fault, nowMs: number): readonly SimulatedBroker[] {
    const { brokers, holdsAlone } = this.#o
    if (harm === 'none') return brokers
    if (nowMs > this.#growsUntilMs) return []
    if (this.#kind === 'many') return harm === 'process' ? brokers : []
    if (this.#kind === 'all') return harm === 'machines' && !this.#hasStruckSeveral ? brokers : []
    const isSpared = harm === 'machine' && holdsAlone(this.#one)
    return harm === 'machines' || befallsAll === true || isSpared ? [] : this.#one.machine
  }

  struck({ harm }: Fault): void {
    this.#hasStruckSeveral ||= harm === 'machines'
  }
}
