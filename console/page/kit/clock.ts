/** The time by the console's clock, which may differ from the browser's. */
import { signal } from '@preact/signals'

let aheadMs = 0

/** Changes each second. */
export const now = signal(Date.now())

export function consoleTime(): number {
  return Date.now() + aheadMs
}

export function setConsoleTime(nowMs: number): void {
  aheadMs = nowMs - Date.now()
}

setInterval(() => (now.value = consoleTime()), 1000)
