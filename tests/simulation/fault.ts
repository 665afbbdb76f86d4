/** The types of faults and of what faults act on. */
import { between, pick } from './random.ts'
import type { SimulatedBroker } from './simulated-broker.ts'
import type { SimulatedNetwork } from './simulated-network.ts'
import type { SimulatedQuorum } from './simulated-quorum.ts'
import type { Story } from './story.ts'
import type { World } from './world.ts'

const LOOK_AGAIN_MS = 100

/** What faults act on. */
export interface Ground {
  readonly world: World
  readonly network: SimulatedNetwork
  readonly quorum: SimulatedQuorum
  readonly brokers: readonly SimulatedBroker[]
  readonly story: Story
  /** Whether this machine may hold the only copy of acknowledged records. */
  readonly holdsAlone: (broker: SimulatedBroker) => boolean
  /** Call this when all machines have lost power. Records that no disk held are gone from then on. */
  readonly powerWentEverywhere: () => void
  /** Call this when a disk has returned to an older copy while all are down. Records that only it held are gone. */
  readonly diskWentBack: (broker: SimulatedBroker) => void
  /** Whether brokers acknowledge only what is on disk. */
  readonly isDurable: boolean
  /** Counts what clients have got done, by kind of work. Each count grows while the cluster serves. */
  readonly progress: () => readonly number[]
}

/** A fault that has begun. */
export interface Begun {
  readonly what: string
  readonly forMs: number
  readonly mend: () => void
}

/** What a fault destroys: nothing that a broker holds, a process or its connections, or the data of one or several machines. */
export type Harm = 'none' | 'process' | 'machine' | 'machines'

export interface Fault {
  readonly name: string
  readonly weight: number
  readonly harm: Harm
  /** Set if the fault strikes all brokers, or the quorum for all brokers, and not only some of the victims. */
  readonly befallsAll?: true
  /** Strikes some of `victims`, which is never empty. Undefined if the fault is not possible now. */
  begin(victims: readonly SimulatedBroker[]): Begun | undefined
}

/** Mostly short, sometimes longer than the broker session and `replica.lag.time.max.ms`. */
export function durationMs({ world: { random } }: Ground): number {
  return random() < 0.7 ? between(random, 50, 4_000) : between(random, 4_000, 20_000)
}

export async function until({ world }: Ground, condition: () => boolean): Promise<void> {
  while (!condition()) await world.sleep(LOOK_AGAIN_MS)
}

export function runningOne(
  { world }: Ground,
  victims: readonly SimulatedBroker[],
): SimulatedBroker | undefined {
  const running = victims.filter((broker) => broker.isRunning && !broker.isPaused)
  return running.length === 0 ? undefined : pick(world.random, running)
}
