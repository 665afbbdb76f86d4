/** Gets the session when the page opens, and keeps it true. */
import { signal } from '@preact/signals'

import { logIn } from '../../api/session.ts'
import { asFailed, ask, type Failed, sessionDoubt } from '../kit/client.ts'
import { interruption } from '../kit/live.ts'
import { loadSession, session } from '../kit/session.ts'
import { toast } from '../kit/toast.tsx'

/** Why the page has no session, or why its link did not work. */
export const entryError = signal<Failed | null>(null)

const RETRY_MS = 2000

export function enter(): void {
  void begin()
  addEventListener('hashchange', () => location.hash.startsWith('#link=') && void begin())
  // Another tab may have logged in or out, and a restarted console may have other settings.
  addEventListener('focus', checkSession)
  sessionDoubt.subscribe(checkSession)
  interruption.subscribe((reason) => reason === null && checkSession())
}

async function begin(): Promise<void> {
  const link = /^#link=(.+)/.exec(location.hash)?.[1]
  // The token must not stay in the browser's history.
  if (link !== undefined) history.replaceState(null, '', '#/')
  let refusal: Failed | null = null
  try {
    if (link !== undefined) session.value = await ask(logIn, { link })
  } catch (error) {
    refusal = asFailed(error)
  }
  while (session.value === null) {
    await loadSession().catch(async (error: unknown) => {
      entryError.value = asFailed(error)
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    })
  }
  if (refusal && session.value.visitor) toast(refusal.message, 'warning')
  entryError.value = session.value.visitor ? null : refusal
}

function checkSession(): void {
  if (session.peek() !== null) loadSession().catch(() => {})
}
