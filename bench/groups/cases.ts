/** The cases of the part `groups`. Each one runs against both servers in turn, round after round. */
import { counted } from '../../common/runtime/words.ts'
import type { Contender } from '../contenders.ts'
import type { Measured } from '../measures.ts'
import { cpuSeconds } from '../process-usage.ts'
import { measureCommits } from './commits.ts'
import type { Rate } from './rates.ts'
import { measureRebalances, type Protocol } from './rebalances.ts'
import { measureTransactions } from './transactions.ts'

export interface Scene {
  readonly contender: Contender
  /** A text that was not used before, for the names of groups and transactional ids. */
  readonly label: string
  readonly topic: string
  readonly quick: boolean
}

export interface GroupCase {
  readonly name: string
  /** Number of partitions of the case's topic. */
  readonly partitions: number
  readonly rounds: number
  readonly quickRounds: number
  /** Returns the measured values, by the name that they have in the table. */
  run(scene: Scene): Promise<Readonly<Record<string, Measured>>>
}

const SPAN = { warmUpMs: 1000, measuredMs: 3000 }
const QUICK_SPAN = { warmUpMs: 500, measuredMs: 1500 }
const MICROSECONDS = 1e6
const TRANSACTION_PARTITIONS = 3

function rebalanceCase(protocol: Protocol, members: number, rounds: number): GroupCase {
  // In the classic protocol, a member computes the assignment, not the broker.
  const partitions = protocol === 'classic' ? 1 : 2 * members
  const name = `${protocol} group of ${members}`
  return {
    name,
    partitions,
    rounds,
    quickRounds: 2,
    async run({ contender, label, topic }) {
      const load = { address: contender.address, groupId: label, topic, partitions, members }
      const { firstMs, joinMs, leaveMs } = await measureRebalances(protocol, load)
      return {
        [`${name}: comes together`]: { rebalance: firstMs },
        [`${name}: one more joins`]: { rebalance: joinMs },
        [`${name}: one leaves`]: { rebalance: leaveMs },
      }
    },
  }
}

function commitCase(partitions: number, connections: number): GroupCase {
  const name = `commits of ${counted(partitions, 'partition')}, ${connections} at once`
  return {
    name,
    partitions,
    rounds: 3,
    quickRounds: 1,
    async run({ contender, label, topic, quick }) {
      const span = quick ? QUICK_SPAN : SPAN
      const load = { address: contender.address, groupId: label, topic, partitions, connections, ...span }
      const { rate, ...calls } = await measureCalls(contender, () => measureCommits(load))
      return { [name]: { commitRate: rate, ...calls } }
    },
  }
}

function transactionCase(producers: number): GroupCase {
  const name = `transactions of 10 records over 3 partitions, ${producers} at once`
  return {
    name,
    partitions: TRANSACTION_PARTITIONS,
    rounds: 3,
    quickRounds: 1,
    async run({ contender, label, topic, quick }) {
      const span = quick ? QUICK_SPAN : SPAN
      const load = { address: contender.address, topic, prefix: label, producers, ...span }
      const { rate, ...calls } = await measureCalls(contender, () => measureTransactions(load))
      return { [name]: { transactionRate: rate, ...calls } }
    },
  }
}

/** Adds the CPU time that the server used for each call. */
async function measureCalls(
  { pid }: Contender,
  measure: () => Promise<Rate>,
): Promise<{ rate: number; callP50: number; callP99: number; callCpu: number }> {
  const before = cpuSeconds(pid)
  const { perSecond, p50Ms, p99Ms, count } = await measure()
  const callCpu = ((cpuSeconds(pid) - before) * MICROSECONDS) / count
  return { rate: perSecond, callP50: p50Ms, callP99: p99Ms, callCpu }
}

export const GROUP_CASES: readonly GroupCase[] = [
  ...(['classic', 'consumer'] as const).flatMap((protocol) => [
    rebalanceCase(protocol, 3, 20),
    rebalanceCase(protocol, 30, 20),
    rebalanceCase(protocol, 300, 20),
  ]),
  ...[1, 100].flatMap((partitions) => [1, 16].map((connections) => commitCase(partitions, connections))),
  ...[1, 16].map(transactionCase),
]
