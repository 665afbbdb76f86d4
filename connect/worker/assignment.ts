/** Shares the tasks among the workers. It is pure. */
import type { StoredConnector } from '../store/configs.ts'

/** `NAME-INDEX`. */
export type TaskId = string

export function splitTaskId(id: TaskId): [connector: string, index: number] {
  const dash = id.lastIndexOf('-')
  return [id.slice(0, dash), Number(id.slice(dash + 1))]
}

/** The owner of task 0 reports the state of the connector. So a stopped connector keeps that id. */
export function taskIdsOf(connectors: readonly StoredConnector[]): TaskId[] {
  return connectors.flatMap(({ name, taskCount }) =>
    Array.from({ length: Math.max(1, taskCount) }, (_, index) => `${name}-${index}`),
  )
}

export interface Claim {
  /** The tasks that the worker has, or is still stopping. */
  readonly held: readonly TaskId[]
  /** The generation in which it got them. */
  readonly generation: number
}

/**
 * Returns a share for each claim. Tasks stay where they are as far as an even load allows. A task that must move goes to nobody: its
 * owner stops it, and asks for the next rebalance.
 */
export function shareOut(tasks: readonly TaskId[], claims: readonly Claim[]): TaskId[][] {
  // A worker that the group had given up may come back with old claims.
  const owners = new Map(
    claims
      .toSorted((a, b) => a.generation - b.generation)
      .flatMap((claim) => claim.held.map((id) => [id, claim] as const)),
  )
  // In this order, the tasks that a worker gives up are spread over the connectors.
  const sorted = tasks.toSorted((a, b) => splitTaskId(a)[1] - splitTaskId(b)[1])
  const hands = claims.map((claim) => ({ own: sorted.filter((id) => owners.get(id) === claim), room: 0 }))
  for (const [rank, hand] of hands.toSorted((a, b) => b.own.length - a.own.length).entries()) {
    hand.room = Math.floor(tasks.length / hands.length) + (rank < tasks.length % hands.length ? 1 : 0)
    hand.own.splice(hand.room)
  }
  for (const id of tasks.filter((one) => !owners.has(one)))
    hands
      .filter(({ own, room }) => own.length < room)
      .reduce((a, b) => (b.own.length < a.own.length ? b : a))
      .own.push(id)
  return hands.map(({ own }) => own)
}
