/** Keeps what each client has done lately, for DescribeClients. A client is a user, address, client id and library. */
import type { ConnectionInfo } from '../../../common/protocol/connection-info.ts'
import { CLIENTS_KEPT_MS, type DescribeClients } from '../../../common/protocol/describe-clients.ts'
import type { ResponseOf } from '../../../common/protocol/schema.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Refused } from '../../../common/runtime/symptoms.ts'
import type { Session } from '../../security/sessions.ts'

type Described = ResponseOf<typeof DescribeClients>['clients'][number]
type Names = Pick<Described, 'user' | 'address' | 'clientId' | 'software'>

export const MAX_CLIENTS = 5000
/** The topics of all clients together. */
export const MAX_TOPICS = 50_000
const MAX_NAME_CHARS = 200
/** Rates cover the present window and the one before it. */
const WINDOW_MS = 30_000
const THROTTLED = 'THROTTLING_QUOTA_EXCEEDED'
const SWEEP_MS = 10_000

export class Clients {
  readonly #clock: Clock
  readonly #all = new Map<string, Client>()
  /** Those without a connection, in the order in which they have left. */
  readonly #gone = new Map<Client, string>()
  readonly #byConnection = new WeakMap<ConnectionInfo, Use>()
  readonly #room: Room = { topics: MAX_TOPICS, lackedMs: -Infinity }
  #sweptMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Counts a request. Returns undefined if there is no room for another client. */
  request(connection: ConnectionInfo, session: Session, clientId: string, nowMs: number): Client | undefined {
    if (nowMs - this.#sweptMs > SWEEP_MS) this.#sweep(nowMs)
    let use = this.#byConnection.get(connection)
    if (use?.clientId !== clientId && !connection.signal.aborted) {
      if (use === undefined) connection.signal.addEventListener('abort', () => this.#leave(connection))
      this.#leave(connection)
      use = this.#join(connection, session, clientId, nowMs)
      this.#byConnection.set(connection, use)
    }
    if (use?.client === undefined) this.#room.lackedMs = nowMs
    use?.client?.request(nowMs)
    return use?.client
  }

  get isPartial(): boolean {
    return this.#clock.monotonicMs() - this.#room.lackedMs < CLIENTS_KEPT_MS
  }

  all(): Client[] {
    this.#sweep(this.#clock.monotonicMs())
    return [...this.#all.values()]
  }

  #join({ clientHost }: ConnectionInfo, session: Session, clientId: string, nowMs: number): Use {
    const names = {
      user: kept(session.identity.user),
      address: clientHost,
      clientId: kept(clientId),
      software: kept(session.library),
    }
    const key = JSON.stringify(names)
    if (!this.#all.has(key) && this.#all.size >= MAX_CLIENTS) {
      const [oldest] = this.#gone.keys()
      if (oldest === undefined) return { clientId, key, client: undefined }
      this.#forget(oldest)
    }
    const client = this.#all.get(key) ?? new Client(names, this.#room, nowMs)
    this.#all.set(key, client)
    this.#gone.delete(client)
    client.connections += 1
    return { clientId, key, client }
  }

  #leave(connection: ConnectionInfo): void {
    const { client, key = '' } = this.#byConnection.get(connection) ?? {}
    if (client !== undefined && --client.connections === 0) this.#gone.set(client, key)
  }

  #forget(client: Client): void {
    client.forget()
    this.#all.delete(this.#gone.get(client)!)
    this.#gone.delete(client)
  }

  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs
    const sinceMs = nowMs - CLIENTS_KEPT_MS
    for (const client of this.#gone.keys()) if (client.lastMs < sinceMs) this.#forget(client)
    for (const client of this.#all.values()) client.forgetTopics(sinceMs)
  }
}

/** The client whose request a connection has sent last. */
interface Use {
  readonly clientId: string
  readonly key: string
  readonly client: Client | undefined
}

interface Room {
  topics: number
  /** When a client or topic was last left out. */
  lackedMs: number
}

class Counts {
  requests = 0
  batchesIn = 0
  recordsIn = 0
  bytesIn = 0
  bytesOut = 0
}

export class Client {
  connections = 0
  lastMs: number
  readonly #names: Names
  readonly #room: Room
  /** The time of the last use of each topic. */
  readonly #writes = new Map<string, number>()
  readonly #reads = new Map<string, number>()
  #counts = new Counts()
  #former = new Counts()
  #countsMs: number
  #isForgotten = false
  #formerMs: number
  #error: { readonly name: string; readonly api: string; readonly atMs: number } | undefined

  constructor(names: Names, room: Room, nowMs: number) {
    this.#names = names
    this.#room = room
    this.lastMs = this.#countsMs = this.#formerMs = nowMs
  }

  request(nowMs: number): void {
    this.#turn(nowMs)
    this.lastMs = nowMs
    this.#counts.requests += 1
  }

  wrote(topic: string, bytes: number, records: number): void {
    const counts = this.#counts
    counts.batchesIn += 1
    counts.recordsIn += records
    counts.bytesIn += bytes
    this.#use(this.#writes, topic)
  }

  /** The topic exists and the client may write to it, but the batch was refused. */
  failedToWrite(topic: string): void {
    this.#use(this.#writes, topic)
  }

  read(topic: string, bytes: number): void {
    this.#counts.bytesOut += bytes
    this.#use(this.#reads, topic)
  }

  refused({ error, api = '' }: Refused): void {
    this.#error = { name: error, api, atMs: this.lastMs }
  }

  /** A pause for a quota counts as an error, but hides no recent one. */
  throttled(api: string): void {
    if (
      this.#error === undefined ||
      this.#error.name === THROTTLED ||
      this.lastMs - this.#error.atMs > WINDOW_MS
    )
      this.#error = { name: THROTTLED, api, atMs: this.lastMs }
  }

  uses(topic: string): boolean {
    return this.#writes.has(topic) || this.#reads.has(topic)
  }

  get topicCount(): number {
    return this.#writes.size + this.#reads.size
  }

  /** One of its requests may still end, and must take no room then. */
  forget(): void {
    this.#isForgotten = true
    this.forgetTopics(Infinity)
  }

  forgetTopics(beforeMs: number): void {
    for (const topics of [this.#writes, this.#reads])
      for (const [topic, usedMs] of topics)
        if (usedMs < beforeMs) this.#room.topics += Number(topics.delete(topic))
  }

  describe(nowMs: number, isShown: (topic: string) => boolean): Described {
    this.#turn(nowMs)
    const sum = (name: keyof Counts): number => this.#counts[name] + this.#former[name]
    return {
      ...this.#names,
      connections: this.connections,
      idleMs: Math.round(nowMs - this.lastMs),
      windowMs: Math.round(nowMs - this.#formerMs),
      requests: sum('requests'),
      batchesIn: sum('batchesIn'),
      recordsIn: sum('recordsIn'),
      bytesIn: sum('bytesIn'),
      bytesOut: sum('bytesOut'),
      lastError: this.#error?.name ?? '',
      lastErrorApi: this.#error?.api ?? '',
      lastErrorAgoMs: Math.round(nowMs - (this.#error?.atMs ?? nowMs)),
      writes: [...this.#writes.keys()].filter(isShown),
      reads: [...this.#reads.keys()].filter(isShown),
    }
  }

  #turn(nowMs: number): void {
    const windows = Math.floor((nowMs - this.#countsMs) / WINDOW_MS)
    if (windows < 1) return
    this.#former = windows === 1 ? this.#counts : new Counts()
    this.#counts = new Counts()
    this.#countsMs += windows * WINDOW_MS
    this.#formerMs = this.#countsMs - WINDOW_MS
  }

  #use(topics: Map<string, number>, topic: string): void {
    if (topics.has(topic)) return void topics.set(topic, this.lastMs)
    if (this.#room.topics === 0) this.#room.lackedMs = this.lastMs
    else if (!this.#isForgotten) {
      this.#room.topics -= 1
      topics.set(topic, this.lastMs)
    }
  }
}

/** A slice of a string would keep the whole string in memory. */
function kept(name: string): string {
  return name.length > MAX_NAME_CHARS ? Buffer.from(`${name.slice(0, MAX_NAME_CHARS)}…`).toString() : name
}
