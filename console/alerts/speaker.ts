/** Which console sends the alerts. Each console decides this by itself, from what its neighbours say of themselves. */

export interface Standing {
  readonly node: number
  /** False while the console learns what its neighbours have sent. */
  readonly isReady: boolean
  /** It hears less than half of the consoles, itself included. */
  readonly isMinority: boolean
  /** It knows no better speaker than itself. */
  readonly claims: boolean
}

export interface Election {
  readonly claims: boolean
  readonly speaker: number
  readonly speaks: boolean
}

/**
 * The best speaker is the ready console with the lowest id, outside of a minority if possible. It waits until the former speaker has
 * given up its claim. The same answer brings the former speaker's ledger.
 */
export function elect(own: Omit<Standing, 'claims'>, answering: readonly Standing[]): Election {
  const best = [own, ...answering.filter(({ isReady }) => isReady)].reduce((a, b) => (isBetter(b, a) ? b : a))
  const former = answering.find(({ node, claims, isMinority }) => claims && !isMinority && node > own.node)
  const claims = best === own
  return {
    claims,
    speaker: claims ? (former ?? own).node : best.node,
    speaks: claims && own.isReady && former === undefined,
  }
}

function isBetter(a: Omit<Standing, 'claims'>, b: Omit<Standing, 'claims'>): boolean {
  return a.isMinority === b.isMinority ? a.node < b.node : b.isMinority
}
