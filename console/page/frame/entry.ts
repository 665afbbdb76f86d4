/** Gets the session when the page opens, and keeps it true. */
import { effect, signal } from '@preact/signals'

import { logIn, SIGN_ON } from '../../api/session.ts'
import { asFailed, ask, Failed, sessionDoubt } from '../kit/client.ts'
import { interruption } from '../kit/live.ts'
import { loadSession, session } from '../kit/session.ts'
import { toast } from '../kit/toast.tsx'

/** Why the page has no session, or why its link did not work. */
export const entryError = signal<Failed | null>(null)

const RETRY_MS = 2000
/** A session that is lost again within this time would make the browser go round in circles. */
const RESUME_MS = 20_000
const RESUMED = 'brokerkit-resumed'
const LOST_TWICE =
  'The console has lost your session twice. If a load balancer is in front of it, turn on sticky sessions there.'

/** The link that begins single sign-on, and leads back to the present view. */
export function signOnUrl(pageUrl: string): string {
  // The provider knows only that address, and the cookie of a login must be there.
  if (new URL(pageUrl).origin !== location.origin) return pageUrl + location.hash
  return `api/${SIGN_ON}?view=${encodeURIComponent(location.hash.slice(1))}`
}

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
  if (link === undefined) resuming ??= effect(resume)
}

let resuming: (() => void) | undefined
let isLeaving = false

/** The provider usually still knows the visitor, and sends the browser straight back. */
function resume(): void {
  const { signOn } = session.value!
  if (signOn?.isLost !== true || isLeaving) return
  if (Date.now() - Number(sessionStorage.getItem(RESUMED)) < RESUME_MS) {
    entryError.value = new Failed('login', LOST_TWICE)
    return
  }
  isLeaving = true
  sessionStorage.setItem(RESUMED, String(Date.now()))
  location.assign(signOnUrl(signOn.pageUrl))
}

function checkSession(): void {
  if (session.peek() !== null) loadSession().catch(() => {})
}
