/** Divides a plan into the portions that move at the same time, and computes their rates and their duration. Pure functions. */
import type { Move } from '../../../common/replica-moves.ts'
import { AT_ONCE } from '../move-replicas.ts'
import { sharedRate, type BrokerRates } from '../throttle.ts'
import { arrivals, sumOf, Sums, type Shift } from './layout.ts'

/** A portion costs about this long for its requests, and until the run sees that it is complete. */
const PORTION_SECONDS = 3

/**
 * A portion either moves replicas between the disks of their brokers, or to other brokers. A broker has a separate throttle for
 * each, so both together would copy at twice the rate.
 */
export function portionsOf(rounds: readonly (readonly Shift[])[]): Shift[][] {
  return rounds.flatMap((shifts) => {
    const halves = shifts.map((shift) => {
      const between = shift.from.map((one, at) => (one.broker === shift.to[at]!.broker ? shift.to[at]! : one))
      return [
        { ...shift, to: between },
        { ...shift, from: between },
      ] as const
    })
    return [0, 1].flatMap((half) => {
      const due = halves.map((both) => both[half]!).filter((shift) => arrivals(shift).length > 0)
      return inChunks(mixed(due), AT_ONCE)
    })
  })
}

/** Lets the receiving nodes take turns, so that all of them work. Replicas of like size move together. */
function mixed(shifts: readonly Shift[]): Shift[] {
  const largestFirst = shifts.toSorted((a, b) => b.bytes - a.bytes)
  const ways = Map.groupBy(largestFirst, (shift) => arrivals(shift)[0]!.disk.node)
  return [...ways.values()]
    .flatMap((those) => those.map((shift, index) => ({ shift, turn: (index + 0.5) / those.length })))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ shift }) => shift)
}

export function inChunks<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  )
}

export function moveOf({ topic, partition, from, to }: Shift): Move {
  return { topic, partition, from: from.map(({ broker }) => broker), to: to.map(({ broker }) => broker) }
}

/** Returns the moves of the shifts that change brokers. */
export function reassignmentsOf(shifts: readonly Shift[]): Move[] {
  return shifts.map(moveOf).filter(({ from, to }) => from.join() !== to.join())
}

/** `receivers`: the brokers that copy. `bytesPerSecond` is for each of the `nodes`. */
export function ratesOf(
  reassignments: readonly Move[],
  receivers: readonly number[],
  bytesPerSecond: number,
  nodes: readonly number[],
): BrokerRates {
  const senders = reassignments.flatMap(({ from }) => from)
  return {
    sending: sharedRate(senders, bytesPerSecond, nodes),
    receiving: sharedRate(receivers, bytesPerSecond, nodes),
  }
}

export function receiversOf(shifts: readonly Shift[]): number[] {
  return shifts.flatMap(arrivals).map(({ broker }) => broker)
}

/** Each portion takes as long as its busiest broker. Records that arrive meanwhile are not counted. */
export function secondsOf(
  portions: readonly (readonly Shift[])[],
  bytesPerSecond: number,
  nodes: readonly number[],
): number {
  return sumOf(portions, (shifts) => {
    const [reassignments, receivers] = [reassignmentsOf(shifts), receiversOf(shifts)]
    const { sending, receiving } = ratesOf(reassignments, receivers, bytesPerSecond, nodes)
    const [sent, received] = [new Sums<number>(), new Sums<number>()]
    for (const shift of shifts) {
      for (const { broker } of arrivals(shift)) {
        received.add(broker, shift.bytes)
        if (reassignments.length > 0) sent.add(shift.from[0]!.broker, shift.bytes)
      }
    }
    const seconds = [
      ...receivers.map((broker) => received.of(broker) / receiving),
      ...reassignments.map(({ from }) => sent.of(from[0]!) / sending),
    ]
    return PORTION_SECONDS + Math.max(...seconds)
  })
}

export function durationText(seconds: number): string {
  const minutes = Math.round(seconds / 60)
  if (seconds < 90) return `${Math.max(1, Math.round(seconds))} s`
  return minutes < 90 ? `${minutes} minutes` : `${Number((minutes / 60).toFixed(1))} hours`
}
