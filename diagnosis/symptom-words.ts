/** The phrases that the findings about clients share. */
import type { Refused } from '../common/runtime/symptoms.ts'
import { shellWord } from '../common/runtime/words.ts'
import type { Place } from './places.ts'
import { type Fix, run } from './steps.ts'
import { inLine } from './words.ts'

export const MAX_NAME_CHARS = 100
export const MAX_NAMED = 3
const MAX_REASON_CHARS = 300
/** The text of these errors only repeats the symptom. */
const WITHOUT_CAUSE: ReadonlySet<string> = new Set([
  'NETWORK_EXCEPTION',
  'TLS_ABANDONED',
  'REQUEST_TIMED_OUT',
  'UNKNOWN_SERVER_ERROR',
])

export function logsAt(place: Place): Fix {
  return run(
    place.kind === 'local'
      ? `tail -n 50 ${shellWord(place.folder)}/broker*/broker.log`
      : 'npm run provision -- logs --since 1h --no-follow',
  )
}

export function sinceText(sinceMs: number): string {
  return `since ${new Date(sinceMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** `said` is the error with its reason. Only the broker's own reason is a cause. */
export function causeFrom({
  error,
  reason,
}: {
  readonly error: string
  readonly reason?: string | undefined
}): { said: string; cause?: string } {
  if (!reason) return { said: error }
  const line = inLine(reason, MAX_REASON_CHARS).replace(/\.$/, '')
  return {
    said: `${error} (${line})`,
    ...(!WITHOUT_CAUSE.has(error) && { cause: `the broker says: ${line}.` }),
  }
}

export function userOf({ user }: Pick<Refused, 'user'>): string | undefined {
  return user === 'ANONYMOUS' ? undefined : user
}

export function clientOf(client: Pick<Refused, 'user' | 'clientId' | 'address'>): string {
  const [user, { clientId, address }] = [userOf(client), client]
  return `${clientId ? `client ${quoted(clientId)}` : 'a client'}${user ? ` of user ${quoted(user)}` : ''} at ${address}`
}

export function quoted(name: string): string {
  return JSON.stringify(inLine(name, MAX_NAME_CHARS))
}
