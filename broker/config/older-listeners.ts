/**
 * Supports the keys by which Apache Kafka 2.x set one listener, with its host and port. They count only if
 * `listeners` is not given.
 */
import type { Given } from './config.ts'
import { ConfigError } from '../../common/properties/config-error.ts'

const KEYS = ['host.name', 'port', 'advertised.host.name', 'advertised.port'] as const

/**
 * Replaces the older keys with `listeners` and `advertised.listeners`. Returns messages for operators. Throws
 * ConfigError.
 */
export function takeOlderListener(given: Map<string, Given>): string[] {
  const older = KEYS.flatMap((key) => given.get(key) ?? [])
  if (older.length === 0 || given.has('listeners')) return []
  const valueOf = (key: (typeof KEYS)[number]): string => given.get(key)?.value.trim() ?? ''
  const port = valueOf('port') || '9092'
  const instead = new Map([['listeners', address(valueOf('host.name'), port)]])
  if (!given.has('advertised.listeners') && older.some(({ key }) => key.startsWith('advertised.'))) {
    const host = valueOf('advertised.host.name') || valueOf('host.name')
    instead.set('advertised.listeners', address(host, valueOf('advertised.port') || port))
  }
  for (const { key, value, place } of older) {
    if (key.endsWith('port') && !/^\d*$/.test(value.trim()))
      throw new ConfigError(`${place}: ${key}=${value}: must be a whole number`)
    given.delete(key)
  }
  const { place } = older[0]!
  for (const [key, value] of instead) given.set(key, { key, value, place })
  const newer = Array.from(instead, ([key, value]) => `${key}=${value}`).join(' and ')
  return older.map((one) => `${one.place}: ${one.key} is an older key, which still works; write ${newer}`)
}

function address(host: string, port: string): string {
  return `PLAINTEXT://${host.includes(':') ? `[${host}]` : host}:${port}`
}
