/**
 * Cuts in a network of nodes, one way or both ways. Packets are lost when they leave the sender. A neighbour entry with
 * an unused hardware address drops them silently, and affects nothing else. No packet filter is needed.
 */
import type { Direction, Mend, Reach } from './cluster.ts'

/** The id of a node, or the side of the clients. */
export type Side = number | 'clients'

export interface Network {
  addressOf(side: Side): string
  /** The interface through which this side reaches the others. */
  deviceOf(side: Side): string
  /** Runs `ip` with these words on that side. */
  ip(side: Side, words: string): Promise<void>
}

/** A locally administered address that no interface has. */
const NOBODY = '02:00:00:00:00:01'

/** Cuts `id` off from the other nodes, and also from the clients if `reach` is `all`. */
export async function cutOff(
  network: Network,
  id: number,
  nodes: readonly number[],
  direction: Direction,
  reach: Reach,
): Promise<Mend> {
  const others: Side[] = nodes.filter((other) => other !== id)
  if (reach === 'all') others.push('clients')
  const lost = others.flatMap((other): (readonly [from: Side, to: Side])[] => {
    const away = [id, other] as const
    const back = [other, id] as const
    return direction === 'both' ? [away, back] : [direction === 'from' ? away : back]
  })
  const neighbour = (from: Side, to: Side, [what, how = '']: readonly string[]): Promise<void> =>
    network.ip(from, `neighbour ${what} ${network.addressOf(to)} dev ${network.deviceOf(from)}${how}`)
  for (const [from, to] of lost) await neighbour(from, to, ['replace', ` lladdr ${NOBODY} nud permanent`])
  return async () => {
    // Unlike `delete`, this succeeds if a second cut has removed the entry already.
    for (const [from, to] of lost) await neighbour(from, to, ['flush', ' nud permanent'])
  }
}
