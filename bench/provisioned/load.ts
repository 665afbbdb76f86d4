/** Builds and runs the clients of load.go. */
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { execa } from 'execa'
import { buildWithFranzGo } from '../../tests/setup/franz-go.ts'

const TIMEOUT_MS = 600_000

export const LOGIN = { mechanism: 'SCRAM-SHA-512', user: 'shop', password: randomUUID() } as const

/** Times from producer to consumer. */
export interface Waits {
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  /** Records that had not arrived when the consumer gave up. Their waits end there. */
  readonly unread: number
}

interface Speed {
  readonly megabytesPerSecond: number
}

export interface Load {
  steady(options: {
    topic: string
    rate: number
    seconds: number
    producers?: number
    patience?: number
    /** Ends the load once its p99 is certain to exceed this many ms. The other figures then mean nothing. */
    bound?: number
  }): Promise<Waits>
  /** Starts many producers at once. Their waits last until each broker has acknowledged a record. */
  deploy(options: { topic: string; producers: number; scram: boolean }): Promise<Omit<Waits, 'unread'>>
  /** `batch` limits the bytes of a batch. With `spread`, the partitions take turns. */
  flood(options: { topic: string; megabytes: number; batch?: number; spread?: boolean }): Promise<Speed>
  replay(options: { topic: string; megabytes: number; seconds: number }): Promise<Speed>
}

/** The clients trust the authority with the certificate `ca`. */
export async function buildLoad(
  folder: string,
  ca: string,
  listeners: Record<'tls' | 'scram', readonly string[]>,
): Promise<Load> {
  const program = path.join(folder, 'load')
  const authority = path.join(folder, 'ca.pem')
  writeFileSync(authority, ca)
  await buildWithFranzGo([path.join(import.meta.dirname, 'load.go')], program, { isOptimized: true })
  const run = async <Figures>(
    load: keyof Load,
    options: object,
    brokers = listeners.tls,
  ): Promise<Figures> => {
    const flags = Object.entries({ ...options, authority, brokers: brokers.join(',') })
    const args = [...flags.map(([name, value]) => `-${name}=${value}`), load]
    const env = { LOAD_USER: LOGIN.user, LOAD_PASSWORD: LOGIN.password }
    const { stdout } = await execa(program, args, { timeout: TIMEOUT_MS, env })
    return JSON.parse(stdout) as Figures
  }
  return {
    steady: (options) => run('steady', options),
    deploy: (options) => run('deploy', options, options.scram ? listeners.scram : listeners.tls),
    flood: (options) => run('flood', options),
    replay: (options) => run('replay', options),
  }
}
