/** The outbound proxy of a company's network. Only calls to the outside ask for it, never those between nodes. */
import type { Agent } from 'node:http'

import { http, https } from '../runtime/http.ts'

export interface ProxySettings {
  readonly url: string
  /** Hosts that are reached directly. A name that begins with a dot stands for its domain. */
  readonly except?: readonly string[] | undefined
}

const LOOPBACK = ['localhost', '127.0.0.1', '[::1]']

/** The option `agent` for one request. */
export function agentFor(url: string | URL, proxy: ProxySettings | undefined): Agent | false {
  if (proxy === undefined) return false
  const direct = [...LOOPBACK, ...(proxy.except ?? [])].join(',')
  const proxyEnv = { HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url, NO_PROXY: direct }
  return new (new URL(url).protocol === 'https:' ? https : http).Agent({ proxyEnv })
}
