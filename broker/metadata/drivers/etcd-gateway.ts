/**
 * Calls etcd's JSON gateway (https://etcd.io/docs/v3.6/dev-guide/api_grpc_gateway/) on any member that answers.
 *
 * Each attempt has its own time limit, after which the next member is tried. So this file decides how long a dead
 * member delays a call. The limit grows while no member answers in time, so that a quorum with slow disks can answer,
 * too.
 *
 * In this encoding 64-bit integers are text, and keys and values are base64.
 */
import type { Clock } from '../../../common/runtime/clock.ts'
import { StoreFullError, StoreUnavailableError } from '../store.ts'
import type { EtcdHealth } from './etcd-health.ts'
import type { EtcdHistory, ReplyHeader } from './etcd-history.ts'
import type { EtcdTransport } from './etcd-transport.ts'

/**
 * About as long as an election in etcd takes. If a follower passed a request on to a leader that is then lost, the
 * answer never comes, and waiting longer does not help.
 */
const ATTEMPT_TIMEOUT_MS = 300
/** The longest limit for an attempt while no member answers sooner. */
const MAX_ATTEMPT_TIMEOUT_MS = 2_400
/** Pause after every member has failed once. Without it, refused connections would be repeated without end. */
const ROUND_PAUSE_MS = 50
/** A shorter attempt could not even show why it fails. */
const MIN_ATTEMPT_MS = 20
const MAX_REPLY_BYTES = 64 * 1024 * 1024

/**
 * gRPC status codes after which another attempt may succeed, because the member or the quorum has the problem, not the
 * request.
 */
const RETRIABLE_CODES = new Set([1, 2, 4, 8, 13, 14, 15])
/** etcd uses code 8 for a full database and for too many requests. This text tells them apart. */
const NO_SPACE = /database space exceeded/
/**
 * A learner, which has no vote yet, answers this to nearly every request. Other members can answer, although etcd 3.6
 * uses a code that says "not retriable".
 */
const ONLY_THIS_MEMBER = /not supported for learner/
/** Answers on these paths were agreed on by a majority. Other answers may come from one member alone. */
const AGREED_PATHS = '/v3/kv/'

/** etcd refuses the request itself. The request was not applied, and repeating it does not help. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError'
  /** gRPC status: 5 not found (a lease), 9 failed precondition (the message says which), 11 compacted. */
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/** One attempt failed. `applied` is "unknown" if the member may have received the request. */
export class AttemptError extends Error {
  override readonly name = 'AttemptError'
  readonly applied: 'no' | 'unknown'

  constructor(message: string, applied: 'no' | 'unknown') {
    super(message)
    this.applied = applied
  }
}

/** The member did not answer in time. */
class LateError extends AttemptError {}

export interface Deadline {
  /** On the clock's monotonic scale. */
  readonly atMs: number
  readonly timeoutMs: number
}

export class EtcdGateway {
  /** "host:port" of each member. */
  readonly members: readonly string[]
  readonly #clock: Clock
  readonly #closing: AbortSignal
  readonly #history: EtcdHistory
  readonly #health: EtcdHealth
  readonly #transport: EtcdTransport
  #preferred: number
  #answeredMs: number
  #attemptTimeoutMs = ATTEMPT_TIMEOUT_MS
  /** Members that were late since the last answer of any member. */
  readonly #late = new Set<string>()
  readonly #refusing = new Set<string>()

  constructor(options: {
    members: readonly string[]
    preferred: number
    transport: EtcdTransport
    clock: Clock
    closing: AbortSignal
    history: EtcdHistory
    health: EtcdHealth
  }) {
    this.members = options.members
    this.#preferred = options.preferred % options.members.length
    this.#transport = options.transport
    this.#clock = options.clock
    this.#closing = options.closing
    this.#history = options.history
    this.#health = options.health
    this.#answeredMs = options.clock.monotonicMs()
  }

  /** The present limit for one attempt. */
  get attemptTimeoutMs(): number {
    return this.#attemptTimeoutMs
  }

  /** Milliseconds since any call was answered. */
  silentMs(): number {
    return this.#clock.monotonicMs() - this.#answeredMs
  }

  /** Whether the member refused the last connection: it is down or shutting down. */
  isRefusing(member: string): boolean {
    return this.#refusing.has(member)
  }

  deadline(timeoutMs: number): Deadline {
    return { atMs: this.#clock.monotonicMs() + timeoutMs, timeoutMs }
  }

  /**
   * Tries one member after the other until one answers. Only for calls that may be applied twice. Rejects with
   * EtcdError or StoreFullError, or with StoreUnavailableError at the deadline.
   */
  call<T>(path: string, body: object, deadline: Deadline): Promise<T> {
    return this.#health.timed(this.#call<T>(path, body, deadline))
  }

  async #call<T>(path: string, body: object, deadline: Deadline): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.once<T>(path, body, deadline)
      } catch (error) {
        await this.pauseOrGiveUp(error, attempt, deadline)
      }
    }
  }

  /**
   * Makes one attempt on the preferred member. If the member fails, the next one is preferred. Rejects with
   * AttemptError, EtcdError or StoreFullError.
   */
  async once<T>(path: string, body: object, deadline: Deadline): Promise<T> {
    const at = this.#preferred
    try {
      return await this.at<T>(this.members[at]!, path, body, deadline)
    } catch (error) {
      if (error instanceof AttemptError && this.#preferred === at)
        this.#preferred = (at + 1) % this.members.length
      throw error
    }
  }

  /** Makes one attempt on this member. Rejects like `once`. */
  async at<T>(member: string, path: string, body: object, deadline: Deadline): Promise<T> {
    const sentMs = this.#clock.monotonicMs()
    const leftMs = deadline.atMs - sentMs
    const before = this.#history.seen
    try {
      const { status, text } = await this.#post(
        member,
        path,
        JSON.stringify(body),
        Math.min(this.#attemptTimeoutMs, leftMs),
      )
      this.#refusing.delete(member)
      const reply = decoded(member, status, text)
      this.#answered(sentMs)
      const refusal = this.#history.accept(member, headerOf(reply), before, path.startsWith(AGREED_PATHS))
      if (refusal !== undefined) throw new AttemptError(`${member}: ${refusal}`, 'unknown')
      return reply as T
    } catch (error) {
      if (error instanceof EtcdError || error instanceof StoreFullError) this.#answered(sentMs)
      if (error instanceof StoreFullError) this.#health.refused(member)
      if (error instanceof LateError && leftMs >= this.#attemptTimeoutMs) this.#wasLate(member)
      throw error
    }
  }

  #answered(sentMs: number): void {
    this.#answeredMs = this.#clock.monotonicMs()
    this.#late.clear()
    if (this.#answeredMs - sentMs < ATTEMPT_TIMEOUT_MS) this.#attemptTimeoutMs = ATTEMPT_TIMEOUT_MS
  }

  /** If all members are late, the problem is not one frozen member. Then each attempt gets more time. */
  #wasLate(member: string): void {
    this.#late.add(member)
    if (this.#late.size < this.members.length) return
    this.#late.clear()
    this.#attemptTimeoutMs = Math.min(this.#attemptTimeoutMs * 2, MAX_ATTEMPT_TIMEOUT_MS)
  }

  /**
   * Call this after a failed attempt. It throws if another attempt is useless or too late, and pauses after each round
   * over the members.
   */
  async pauseOrGiveUp(error: unknown, attempt: number, { atMs, timeoutMs }: Deadline): Promise<void> {
    if (!(error instanceof AttemptError) || this.#closing.aborted) throw error
    if (attempt % this.members.length === 0) {
      await this.#clock.sleep(ROUND_PAUSE_MS, this.#closing)
    }
    if (this.#clock.monotonicMs() + MIN_ATTEMPT_MS >= atMs) {
      throw new StoreUnavailableError(
        `no member of the quorum ${this.members.join(', ')} answered within ${timeoutMs} ms (last: ${error.message})`,
        { cause: error },
      )
    }
  }

  /**
   * Opens a stream of replies from one member, on its own connection, and calls `onReply` for each reply. Resolves or
   * rejects when the stream ends. Only `signal` ends a stream that stays silent.
   */
  stream(
    member: string,
    path: string,
    body: object,
    onReply: (reply: unknown) => void,
    signal: AbortSignal,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const request = this.#transport.stream(member, path, signal)
      request.once('error', reject)
      request.once('response', (response) => {
        let text = ''
        response.setEncoding('utf8')
        response.on('data', (chunk: string) => {
          text += chunk
          const lines = text.split('\n')
          text = lines.pop() ?? ''
          try {
            if (text.length > MAX_REPLY_BYTES)
              throw new Error(`a reply of more than ${MAX_REPLY_BYTES} bytes`)
            for (const line of lines) onReply(streamed(line))
          } catch (error) {
            response.destroy(error as Error)
          }
        })
        response.once('error', reject)
        response.once('end', resolve)
      })
      request.end(JSON.stringify(body))
    })
  }

  close(): void {
    this.#transport.close()
  }

  #post(
    member: string,
    path: string,
    body: string,
    timeoutMs: number,
  ): Promise<{ status: number; text: string }> {
    return new Promise((resolve, reject) => {
      let connected = false
      const fail = (message: string, Failure = AttemptError): void => {
        finish()
        reject(new Failure(`${member}: ${message}`, connected ? 'unknown' : 'no'))
      }
      const onClosing = (): void => {
        fail('the store is being closed')
        request.destroy()
      }
      const cancel = this.#clock.after(Math.max(1, timeoutMs), () => {
        fail(`no answer to ${path} within ${Math.round(timeoutMs)} ms`, LateError)
        request.destroy()
      })
      const finish = (): void => {
        cancel()
        this.#closing.removeEventListener('abort', onClosing)
      }
      this.#closing.addEventListener('abort', onClosing, { once: true })
      const headers = { 'content-length': Buffer.byteLength(body) }
      const request = this.#transport.post(member, path, { headers })
      request.once('response', (response) => {
        const chunks: Buffer[] = []
        let bytes = 0
        response.on('data', (chunk: Buffer) => {
          bytes += chunk.length
          if (bytes > MAX_REPLY_BYTES)
            response.destroy(new Error(`a reply of more than ${MAX_REPLY_BYTES} bytes`))
          else chunks.push(chunk)
        })
        response.once('error', (error) => fail(error.message))
        response.once('end', () => {
          finish()
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() })
        })
      })
      this.#transport.onConnected(request, () => (connected = true))
      request.once('error', (error: NodeJS.ErrnoException) => {
        if (error.code === 'ECONNREFUSED') this.#refusing.add(member)
        fail(error.message)
      })
      request.end(body)
    })
  }
}

interface Failure {
  readonly code?: number
  readonly grpc_code?: number
  readonly message?: string
}

function decoded(member: string, status: number, text: string): unknown {
  let reply: (Failure & { error?: Failure }) | undefined
  try {
    reply = JSON.parse(text) as Failure & { error?: Failure }
  } catch {
    throw new AttemptError(`${member}: HTTP ${status}, not JSON: ${text.slice(0, 100)}`, 'unknown')
  }
  // A streaming call wraps its error in "error".
  const failure = reply.error !== null && typeof reply.error === 'object' ? reply.error : reply
  if (status === 200 && failure === reply) return reply
  const code = failure.code ?? failure.grpc_code ?? 2
  const message = failure.message ?? `HTTP ${status}`
  if (NO_SPACE.test(message)) {
    throw new StoreFullError(
      `the metadata quorum is full (${member}: ${message}): nothing can be changed until space is freed there`,
    )
  }
  if (ONLY_THIS_MEMBER.test(message)) throw new AttemptError(`${member}: ${message}`, 'no')
  if (RETRIABLE_CODES.has(code)) throw new AttemptError(`${member}: ${message}`, 'unknown')
  throw new EtcdError(code, message)
}

/** A streaming call wraps its answer in "result". */
function headerOf(reply: unknown): ReplyHeader {
  const { header, result } = reply as { header?: ReplyHeader; result?: { header?: ReplyHeader } }
  return header ?? result?.header ?? {}
}

function streamed(line: string): unknown {
  const reply = JSON.parse(line) as { result?: unknown; error?: Failure }
  if (reply.error !== undefined) throw new Error(reply.error.message ?? line)
  return reply.result
}
