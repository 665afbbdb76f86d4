/** Measures how long groups take to rebalance: when they form, when one more member joins, and when a member leaves. */
import { ClassicMember, type Goal } from './classic-members.ts'
import { areSettled, ConsumerMember } from './consumer-members.ts'
import { LoadConnection } from '../load-connection.ts'

export type Protocol = 'classic' | 'consumer'

/** Milliseconds from the first request of the change until the last member has its assignment. */
export interface RebalanceTimes {
  readonly firstMs: number
  readonly joinMs: number
  readonly leaveMs: number
}

export interface RebalanceLoad {
  readonly address: string
  readonly groupId: string
  readonly topic: string
  /** Number of partitions of the topic. */
  readonly partitions: number
  readonly members: number
}

/** Measures the rebalances of a new group, with a connection for each member. */
export async function measureRebalances(protocol: Protocol, load: RebalanceLoad): Promise<RebalanceTimes> {
  const connections = await LoadConnection.openMany(load.address, load.members + 1)
  try {
    return protocol === 'classic'
      ? await classicRebalances(connections, load)
      : await consumerRebalances(connections, load)
  } finally {
    for (const connection of connections) connection.close()
  }
}

/** Forms a group of the classic protocol, for loads that need one. */
export async function joinedMembers(
  connections: readonly LoadConnection[],
  groupId: string,
  topic: string,
): Promise<ClassicMember[]> {
  const members = connections.map((connection) => new ClassicMember(connection, groupId, topic))
  await settle(members, { size: members.length })
  return members
}

async function classicRebalances(
  connections: readonly LoadConnection[],
  { groupId, topic, members: size }: RebalanceLoad,
): Promise<RebalanceTimes> {
  const all = connections.map((connection) => new ClassicMember(connection, groupId, topic))
  const late = all.at(-1)!
  const early = all.slice(0, size)
  const firstMs = await timed(() => settle(early, { size }))
  const joinMs = await timed(async () => {
    const goal = { size: size + 1 }
    await Promise.all([late.settle(goal), ...early.map((member) => member.rebalance(goal))])
  })
  const leaveMs = await timed(async () => {
    const goal = { size }
    await Promise.all([late.leave(), ...early.map((member) => member.rebalance(goal))])
  })
  return { firstMs, joinMs, leaveMs }
}

async function settle(members: readonly ClassicMember[], goal: Goal): Promise<void> {
  await Promise.all(members.map((member) => member.settle(goal)))
}

async function consumerRebalances(
  connections: readonly LoadConnection[],
  { groupId, topic, partitions, members: size }: RebalanceLoad,
): Promise<RebalanceTimes> {
  const all = connections.map((connection) => new ConsumerMember(connection, groupId, topic))
  const late = all.at(-1)!
  const early = all.slice(0, size)
  const settleAll = async (members: readonly ConsumerMember[]): Promise<void> => {
    await Promise.all(members.map((member) => member.settle(() => areSettled(members, partitions))))
  }
  return {
    firstMs: await timed(() => settleAll(early)),
    joinMs: await timed(() => settleAll(all)),
    leaveMs: await timed(() => Promise.all([late.leave(), settleAll(early)])),
  }
}

async function timed(action: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await action()
  return performance.now() - startedMs
}
