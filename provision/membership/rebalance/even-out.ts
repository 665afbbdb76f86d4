/**
 * Evens out bytes between holders, which are the nodes of a cluster, the brokers of a node or the disks of a node. Each holder
 * shall have bytes in proportion to its weight.
 *
 * Every move lowers the sum of bytes² / weight. So the moves end, and no later run takes them back.
 */
import { sumOf, Sums } from './layout.ts'

export interface Holders<Holder> {
  readonly holders: readonly Holder[]
  readonly weightOf: (holder: Holder) => number
  readonly bytesOf: (holder: Holder) => number
}

interface Sized {
  readonly topic: string
  readonly bytes: number
}

export interface Level<Holder, Item extends Sized> extends Holders<Holder> {
  /** The replicas that may move, the largest first. */
  readonly items: readonly Item[]
  readonly holderOf: (item: Item) => Holder
  /** Returns the function that moves the replica, or undefined if the holder cannot take it. */
  readonly wayTo: (item: Item, holder: Holder) => (() => void) | undefined
  /** Whether the replica is copied anyway, so that another target costs nothing. */
  readonly isCopied: (item: Item) => boolean
  /** Whether the replica's move also makes other holders more even. */
  readonly helpsTwice?: (item: Item) => boolean
}

/** Holders count as even if a move of fewer bytes would make them equal. */
const LEAST_GAP_BYTES = 2 ** 20
/** A smaller replica is not worth a reassignment. */
const LEAST_REPLICA_BYTES = 64 * 1024
/** A replica may have this part of the size at which its move gains nothing. */
const WORTHWHILE = 0.9

/**
 * Moves nothing while no two holders differ by more than `tolerance`, which is a part of their mean. Otherwise it goes on to
 * half of the tolerance, so that the next records do not call for another run.
 */
export function evenOut<Holder, Item extends Sized>(level: Level<Holder, Item>, tolerance: number): void {
  const narrow = (allowed: number): boolean =>
    unevenPairs(level, allowed).some((pair) => handOver(level, pair))
  if (narrow(tolerance)) while (narrow(tolerance / 2)) continue
}

interface Pair<Holder> {
  readonly giver: Holder
  readonly taker: Holder
  /** The bytes that take one of the two to the mean of all holders, or that make them equally full. */
  readonly wanted: number
  /** A larger replica would only turn the difference round, or make the taker as full as the giver is. */
  readonly largest: number
}

/** Returns the pairs that differ by more than the tolerance, the fullest giver and the emptiest taker first. */
export function unevenPairs<Holder>(
  { holders, weightOf, bytesOf }: Holders<Holder>,
  tolerance: number,
): Pair<Holder>[] {
  const mean = sumOf(holders, bytesOf) / sumOf(holders, weightOf)
  const loadOf = (holder: Holder): number => bytesOf(holder) / weightOf(holder)
  const ranked = holders.toSorted((a, b) => loadOf(a) - loadOf(b))
  return ranked.toReversed().flatMap((giver) =>
    ranked.flatMap((taker) => {
      const difference = loadOf(giver) - loadOf(taker)
      const gap = difference / (1 / weightOf(giver) + 1 / weightOf(taker))
      if (difference <= tolerance * mean || gap < LEAST_GAP_BYTES) return []
      const toMean = Math.min(
        (loadOf(giver) - mean) * weightOf(giver),
        (mean - loadOf(taker)) * weightOf(taker),
      )
      const largest = WORTHWHILE * Math.min(2 * gap, difference * weightOf(taker))
      return [{ giver, taker, wanted: Math.round(toMean >= LEAST_GAP_BYTES ? toMean : gap), largest }]
    }),
  )
}

/** Moves about the wanted bytes. Returns false if no move is worth its copy. */
function handOver<Holder, Item extends Sized>(level: Level<Holder, Item>, pair: Pair<Holder>): boolean {
  const { giver, taker, wanted, largest } = pair
  const movable = level.items.filter(
    (item) =>
      level.holderOf(item) === giver &&
      item.bytes >= LEAST_REPLICA_BYTES &&
      item.bytes <= largest &&
      level.wayTo(item, taker) !== undefined,
  )
  const small = movable.filter(({ bytes }) => bytes <= wanted)
  const smallBytes = sumOf(small, ({ bytes }) => bytes)
  const large = movable.findLast(({ bytes }) => bytes > wanted)
  if (smallBytes < wanted / 2 && large !== undefined) level.wayTo(large, taker)!()
  else if (smallBytes >= wanted / 10) fill(level, pair, small)
  else return false
  return true
}

/**
 * Takes the cheapest replicas first. Then it takes them from topics of which the giver has more than its part. Otherwise the
 * taker would get all of the topic with the largest partitions, and all of that topic's traffic.
 */
function fill<Holder, Item extends Sized>(
  { items, holderOf, weightOf, wayTo, isCopied, helpsTwice = () => true }: Level<Holder, Item>,
  { giver, taker, wanted }: Pair<Holder>,
  candidates: readonly Item[],
): void {
  const [given, taken] = [new Sums<string>(), new Sums<string>()]
  for (const item of items) {
    if (holderOf(item) === giver) given.add(item.topic, 1)
    if (holderOf(item) === taker) taken.add(item.topic, 1)
  }
  const spreadsTopic = ({ topic }: Item): boolean =>
    (given.of(topic) - 0.5) / weightOf(giver) >= (taken.of(topic) + 0.5) / weightOf(taker)
  const isBest = (item: Item): boolean => spreadsTopic(item) && helpsTwice(item)
  let left = wanted
  for (const isInTurn of [isCopied, isBest, spreadsTopic, () => true]) {
    for (const item of candidates) {
      if (left < LEAST_REPLICA_BYTES) return
      const move = item.bytes <= left && holderOf(item) === giver && isInTurn(item) && wayTo(item, taker)
      if (!move) continue
      move()
      left -= item.bytes
      given.add(item.topic, -1)
      taken.add(item.topic, 1)
    }
  }
}
