/** What a channel is to get next, and when. The outbox is no list of its own: it follows from the episodes of the ledger. */
import type { DeliveryError } from './channels/channel.ts'
import { entryOf, isOpen, isWaiting, OVER, type Episode, type Ledger, type Try } from './ledger.ts'

const FIRST_PAUSE_MS = 1_000
const LONGEST_PAUSE_MS = 60_000
/** After so many failures, the next node tries. Its route to the receiver may work. */
const TRIES_OF_NODE = 2
/** Alertmanager wants to hear of an end for this long, in case it has restarted. */
const REPEAT_END_MS = 5 * 60_000

export interface Letter {
  readonly episode: Episode
  readonly news: Episode['news']
  /** The turn that the channel has taken once the letter is delivered. */
  readonly turn: number
}

/** The next letter of each alert, the critical ones first. The letters of one key keep their order. */
export function lettersFor({ episodes }: Ledger, channel: string, nowMs: number): Letter[] {
  const waiting = episodes.filter((episode) => isWaiting(episode, channel, nowMs))
  return [...Map.groupBy(waiting, ({ key }) => key).values()]
    .map(([episode]): Letter => {
      const { news, turn, sent } = episode!
      const isKnown = entryOf(sent, channel)! > 0
      return {
        episode: episode!,
        news: isKnown ? news : 'begun',
        turn: isKnown ? turn : Math.min(turn, OVER - 1),
      }
    })
    .toSorted((a, b) => Number(b.episode.severity === 'critical') - Number(a.episode.severity === 'critical'))
}

export function countWaiting({ episodes }: Ledger, channel: string, nowMs: number): number {
  return episodes
    .filter((episode) => isWaiting(episode, channel, nowMs))
    .reduce((sum, episode) => sum + (!isOpen(episode) && entryOf(episode.sent, channel) === 0 ? 2 : 1), 0)
}

/** What the channel knows of each alert that is open or has just ended. */
export function knownTo({ episodes }: Ledger, channel: string, nowMs: number): Letter[] {
  const latest = new Map(
    episodes.filter(({ sent }) => (entryOf(sent, channel) ?? 0) > 0).map((episode) => [episode.key, episode]),
  )
  return [...latest.values()]
    .filter((episode) => isOpen(episode) || nowMs - episode.toldMs < REPEAT_END_MS)
    .map((episode) => ({ episode, news: episode.news, turn: episode.turn }))
}

/** After a failure the letters take turns, so that one which the receiver refuses does not block the others. */
export function nextLetter(letters: readonly Letter[], last: Try, sinceTryMs: number): Letter | undefined {
  if (sinceTryMs < last.restMs) return undefined
  if (last.failures === 0) return letters[0]
  const fresh = letters.find(({ episode }) => episode.toldMs > last.atMs)
  if (fresh !== undefined && sinceTryMs >= FIRST_PAUSE_MS) return fresh
  return sinceTryMs >= pauseMs(last) ? letters[last.failures % letters.length] : undefined
}

/** 1, 2, 4 … 60 s. */
export function pauseMs({ failures, restMs }: Try): number {
  return Math.max(restMs, Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (failures - 1)))
}

export const NO_TRY: Try = {
  number: 0,
  atMs: 0,
  sender: null,
  failures: 0,
  error: null,
  restMs: 0,
  lastSentMs: null,
}

/** A node that succeeds after failures stays the channel's sender. */
export function succeeded(last: Try, node: number, restMs: number, nowMs: number): Try {
  const sender = last.sender === node || last.failures > 0 ? node : null
  return { number: last.number + 1, atMs: nowMs, sender, failures: 0, error: null, restMs, lastSentMs: nowMs }
}

/** `others`: the nodes that could take the channel over. */
export function failed(
  last: Try,
  node: number,
  others: readonly number[],
  error: DeliveryError,
  nowMs: number,
): Try {
  const failures = last.failures + 1
  const sorted = others.toSorted((a, b) => a - b)
  const next = sorted.find((other) => other > node) ?? sorted[0] ?? node
  return {
    number: last.number + 1,
    atMs: nowMs,
    sender: failures % TRIES_OF_NODE === 0 ? next : node,
    failures,
    error: error.message,
    restMs: error.restMs,
    lastSentMs: last.lastSentMs,
  }
}
