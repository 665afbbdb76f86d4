/** Starts the servers of the part `cores`. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { counted } from '../../common/runtime/words.ts'
import { freePorts } from '../../tests/support/free-ports.ts'
import { waitUntil } from '../../tests/support/wait-until.ts'
import { startContender } from '../contenders.ts'
import type { PartOptions } from '../parts.ts'
import { cpuSeconds, residentBytes, withDescendants } from '../process-usage.ts'
import { withTopics } from '../topics.ts'

/** Ours with this many processes, or Apache Kafka's server. */
export type ServerKind = 1 | 2 | 4 | 'kafka'

/** The files of a deleted topic go at once. */
const SETTINGS = { 'log.segment.delete.delay.ms': '100', 'log.initial.task.delay.ms': '100' }
/** Enough for the listeners of four brokers. */
const PORTS = 16

export interface Server {
  readonly kind: ServerKind
  /** "host:port" of the first broker. */
  readonly address: string
  /** The sums over all processes of the server. */
  cpuSeconds(): number
  residentBytes(): number
  /** Resolves when the files of a deleted topic are gone. */
  removed(topic: string): Promise<void>
  stop(): Promise<void>
}

export function titleOf(kind: ServerKind): string {
  return kind === 'kafka' ? 'Apache Kafka' : counted(kind, 'process', 'processes')
}

/** Resolves when all brokers of the server are registered. */
export async function startServer(kind: ServerKind, { tools, against }: PartOptions): Promise<Server> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-bench-'))
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true })
  const overrides = kind === 'kafka' ? SETTINGS : { ...SETTINGS, 'broker.processes': String(kind) }
  const options = { folder, port: await freePorts(PORTS), overrides, against }
  try {
    const contender = await startContender(kind === 'kafka' ? kind : 'ours', tools, options)
    const { address, pid } = contender
    await brokersAreThere(address, kind === 'kafka' ? 1 : kind).catch(async (error: unknown) => {
      await contender.stop()
      throw error
    })
    const processes = withDescendants(pid)
    const sumOf = (usage: (pid: number) => number): number =>
      processes.reduce((sum, one) => sum + usage(one), 0)
    return {
      kind,
      address,
      cpuSeconds: () => sumOf(cpuSeconds),
      residentBytes: () => sumOf(residentBytes),
      removed: (topic) => waitUntil(() => !hasFilesOf(folder, topic), `${topic} is removed`),
      stop: () => contender.stop().finally(removeFolder),
    }
  } catch (error) {
    removeFolder()
    throw error
  }
}

function brokersAreThere(address: string, count: number): Promise<void> {
  return withTopics(address, async (client) => {
    await waitUntil(
      async () => (await client.sendToAny(Metadata, 12, { topics: [] })).brokers.length === count,
      `${count} brokers are registered`,
    )
  })
}

export function hasFilesOf(folder: string, topic: string): boolean {
  try {
    return readdirSync(folder, { recursive: true, encoding: 'utf8' }).some((name) => name.includes(topic))
  } catch {
    // The server has just removed a folder, and may have more to remove.
    return true
  }
}
