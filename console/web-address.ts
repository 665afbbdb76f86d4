/** Where the page may listen, and by which names browsers may ask for it. */
import { isIP } from 'node:net'

import { isOwnName } from '../common/http/host.ts'
import { isLoopback } from '../common/runtime/loopback.ts'
import type { WebSettings } from './settings.ts'

/** Whether the settings would open the page, or passwords, to a network without saying so. */
export function isExposed({ host, accounts, signOn, anonymous, tls }: WebSettings): boolean {
  if (isLoopback(host)) return false
  return accounts.length > 0 || signOn !== undefined ? tls === undefined : anonymous === undefined
}

/** The names that the operator has given the page. */
export function namesOf({ host, names, publicUrl }: WebSettings): string[] {
  const all = [host, ...names, ...(publicUrl === undefined ? [] : [new URL(publicUrl).hostname])]
  return all.map((name) => name.toLowerCase())
}

export function isKnownName(web: WebSettings, hostname: string): boolean {
  return isOwnName(hostname, namesOf(web))
}

/** The page's address for a browser on this machine. */
export function urlOf({ host, path, tls }: WebSettings, port: number): string {
  const name = host === '0.0.0.0' || host === '::' ? 'localhost' : isIP(host) === 6 ? `[${host}]` : host
  return `${tls ? 'https' : 'http'}://${name}:${port}${path}`
}
