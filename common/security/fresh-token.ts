/** Renews a token before it expires. While its provider fails, the last token stays in use for as long as it is valid. */

export interface Grant {
  readonly token: string
  readonly lifetimeMs: number
}

/** A connection logs in again after three quarters of its session. By then there must be a new token. */
const RENEW_AFTER = 0.7
/** A caller waits this long for a new token, if the last one is still valid. */
const PATIENCE_MS = 1000
const RETRY_MS = 2000

/** Returns a function that gives a token. All its callers share one request. Without a valid token, it rejects as `renew` does. */
export function freshTokens(renew: () => Promise<Grant>, first?: Grant): () => Promise<string> {
  let last = { token: '', renewAtMs: 0, untilMs: 0 }
  let renewal: { readonly whole: Promise<void>; readonly briefly: Promise<void> } | undefined
  const keep = ({ token, lifetimeMs }: Grant, fromMs: number): void => {
    last = { token, renewAtMs: fromMs + lifetimeMs * RENEW_AFTER, untilMs: fromMs + lifetimeMs }
  }
  const begin = (): NonNullable<typeof renewal> => {
    const startedMs = Date.now()
    const whole = renew()
      .then((grant) => keep(grant, startedMs))
      .finally(() => (renewal = undefined))
    const briefly = new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, PATIENCE_MS)
      void whole
        .catch(() => (last.renewAtMs = Math.min(Date.now() + RETRY_MS, last.untilMs)))
        .finally(() => (clearTimeout(timer), resolve()))
    })
    return { whole, briefly }
  }
  if (first !== undefined) keep(first, Date.now())
  return async () => {
    if (Date.now() < last.renewAtMs) return last.token
    const { whole, briefly } = (renewal ??= begin())
    if (Date.now() < last.untilMs) await briefly
    if (Date.now() >= last.untilMs) await whole
    return last.token
  }
}
