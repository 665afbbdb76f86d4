/**
 * Keeps the list of clients that use an optional listener without TLS or without a login. These clients stop working
 * when security becomes required. The list is a file in the first log directory, so it survives restarts and the kit
 * can read it.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { type Files, replaceFile } from '../storage/files.ts'

export const UNSECURED_CLIENTS_FILE = 'unsecured-clients.json'

export type Lack = 'TLS' | 'login'

export interface UnsecuredClient {
  readonly address: string
  readonly clientId: string
  /** Name and version, such as "librdkafka 2.3.0". Empty if the client has not sent them. */
  readonly library: string
  readonly lacks: readonly Lack[]
  /** While the client is connected, this is at most 10 s ago. */
  readonly lastSeenMs: number
}

/** Limit on the list. The client that was seen longest ago leaves it first. */
const MAX_CLIENTS = 1000
const MAX_TEXT_CHARS = 100
/** A new client is in the file after this time. */
const NEW_WRITTEN_MS = 1000
const TIMES_WRITTEN_MS = 8000

/** Returns the clients in the file, the latest first. Throws if the text is not such a file. */
export function parseUnsecuredClients(text: string): UnsecuredClient[] {
  const clients = (JSON.parse(text) as { clients?: unknown } | null)?.clients
  if (!Array.isArray(clients) || !clients.every(isClient))
    throw new Error(`${UNSECURED_CLIENTS_FILE} does not contain a list of clients`)
  return clients
    .map((client) => ({ ...printable(client), lastSeenMs: client.lastSeenMs }))
    .toSorted((a, b) => b.lastSeenMs - a.lastSeenMs)
}

function isClient(value: unknown): value is UnsecuredClient {
  const { address, clientId, library, lacks, lastSeenMs } = (value ?? {}) as Record<string, unknown>
  return (
    [address, clientId, library].every((text) => typeof text === 'string') &&
    Array.isArray(lacks) &&
    lacks.every((lack) => lack === 'TLS' || lack === 'login') &&
    Number.isFinite(lastSeenMs)
  )
}

type Description = Omit<UnsecuredClient, 'lastSeenMs'>

/** Clients choose these texts, and terminals show them. */
function printable({ address, clientId, library, lacks }: Description): Description {
  const clean = (text: string): string => text.slice(0, MAX_TEXT_CHARS).replaceAll(/\p{C}/gu, '?')
  return { address: clean(address), clientId: clean(clientId), library: clean(library), lacks }
}

/** Brokers and the kit's tools use the clients' port only until the brokers have their own listener. */
function belongsToCluster({ clientId, library }: Description): boolean {
  return clientId.startsWith('brokerkit-') || (library === '' && /^broker-\d+$/.test(clientId))
}

export interface UnsecuredClientsOptions {
  readonly directory: string
  readonly files: Files
  readonly clock: Clock
  readonly logger: Logger
}

export class UnsecuredClients {
  readonly #options: UnsecuredClientsOptions
  readonly #path: string
  /** When each client was last seen, by its description as JSON. The latest is the last. */
  readonly #seen = new Map<string, number>()
  /** When the file must be written next, in monotonic time. */
  #dueMs = -Infinity
  #writing = Promise.resolve()
  #isFailing = false
  readonly #stop: () => void

  constructor(options: UnsecuredClientsOptions) {
    const { directory, files, clock, logger } = options
    this.#options = options
    this.#path = `${directory}/${UNSECURED_CLIENTS_FILE}`
    try {
      const bytes = files.readFile(this.#path)
      const clients = bytes === undefined ? [] : parseUnsecuredClients(String(bytes))
      for (const { lastSeenMs, ...client } of clients.slice(0, MAX_CLIENTS).toReversed())
        this.#seen.set(JSON.stringify(client), lastSeenMs)
    } catch (error) {
      logger.warn({ error, path: this.#path }, 'cannot read the list of unsecured clients: it starts empty')
    }
    this.#writing = this.#write()
    this.#stop = repeat(
      clock,
      () => NEW_WRITTEN_MS,
      () => (clock.monotonicMs() >= this.#dueMs ? this.#writeNext() : undefined),
    )
  }

  /** Notes the client as seen now. The returned function does that again. */
  add(client: Description): () => void {
    if (belongsToCluster(client)) return () => {}
    const key = JSON.stringify(printable(client))
    this.#see(key)
    return () => this.#see(key)
  }

  close(): Promise<void> {
    this.#stop()
    return this.#dueMs === Infinity ? this.#writing : this.#writeNext()
  }

  #see(key: string): void {
    const { clock } = this.#options
    const isRecent = clock.now() - (this.#seen.get(key) ?? -Infinity) < TIMES_WRITTEN_MS
    this.#seen.delete(key)
    this.#seen.set(key, clock.now())
    if (this.#seen.size > MAX_CLIENTS) this.#seen.delete(this.#seen.keys().next().value!)
    this.#dueMs = Math.min(this.#dueMs, clock.monotonicMs() + (isRecent ? TIMES_WRITTEN_MS : 0))
  }

  #writeNext(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write())
    return this.#writing
  }

  async #write(): Promise<void> {
    const { files, clock, logger } = this.#options
    this.#dueMs = Infinity
    const clients = Array.from(this.#seen, ([key, lastSeenMs]) => ({
      ...(JSON.parse(key) as Description),
      lastSeenMs,
    }))
    try {
      await replaceFile(files, this.#path, JSON.stringify({ clients }))
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing)
        logger.warn({ error, path: this.#path }, 'cannot write the list of unsecured clients')
      this.#isFailing = true
      this.#dueMs = clock.monotonicMs() + TIMES_WRITTEN_MS
    }
  }
}
