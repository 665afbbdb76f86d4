/**
 * Notices a signal that the application handles, and does not change what the signal does. A listener keeps Node from ending the
 * process, so ours exists only beside one of the application. It runs first and once, so a listener that counts the others misses it.
 */
const SIGNALS: readonly string[] = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR2']
/** All copies of this library in a process share one watch. Otherwise each would take the others' listeners for the application's. */
const WATCH = Symbol.for('brokerkit.signalWatch')
const events: NodeJS.EventEmitter & { [WATCH]?: { received?: string } } = process

/** The first signal since `watchSignals`. */
export function receivedSignal(): string | undefined {
  return events[WATCH]?.received
}

export function watchSignals(): void {
  if (events[WATCH] !== undefined) return
  events[WATCH] = {}
  for (const name of SIGNALS) listenFirst(name)
  events.on('newListener', (name: string, listener: unknown) => {
    if (SIGNALS.includes(name) && listener !== note) queueMicrotask(() => listenFirst(name))
  })
  events.on('removeListener', (name: string) => {
    if (SIGNALS.includes(name) && !isHandled(name)) events.off(name, note)
  })
}

function note(name = 'a signal'): void {
  events[WATCH]!.received ??= name
}

function listenFirst(name: string): void {
  if (isHandled(name)) events.off(name, note).prependOnceListener(name, note)
}

function isHandled(name: string): boolean {
  return events.listeners(name).some((listener) => listener !== note)
}
