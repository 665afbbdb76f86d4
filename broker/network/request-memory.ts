/**
 * Limits the memory that the requests and responses of all connections take up together (`queued.max.request.bytes`).
 *
 * Requests: a byte counts from when it is received until its request is answered. A request that arrives in one piece
 * is never delayed. To read the rest of a partly received request, a connection needs a grant of up to 1 MiB. It gets
 * the grant while there is room. Otherwise the connection waits in line and is not read.
 *
 * There are two lines. Requests of more than 1 MiB leave a quarter of the budget to smaller ones, so they delay only
 * each other. If no connection of a line is being read, the first one gets its grant even without room. So partly
 * received requests cannot block each other, even if they take up the whole budget. The sum is at most the budget,
 * plus one largest request, plus one chunk of each connection.
 *
 * Slow clients cannot hold on to the budget. A partly received request must arrive with at least
 * MIN_BYTES_PER_SECOND. While no connection waits, this applies on average, after a grace period. While a connection
 * waits, it applies to every single second.
 *
 * Responses: the memory that is read for a response counts while the response is made. If the system does not take
 * the whole response at once, the rest counts until the client has read it. When responses exceed the budget, clients
 * that have not read a response for some seconds lose their connections, the oldest response first. Until then,
 * responses are kept small where possible (`responseBytesLeft`).
 */
import type { Clock } from '../../common/runtime/clock.ts'

const GRANT_BYTES = 1024 * 1024
const LARGE_SHARE = 3 / 4
const MIN_BYTES_PER_SECOND = 64 * 1024
const SECOND_MS = 1000
/** Time for a partly received request before its rate matters. */
const GRACE_SECONDS = 30
/** Time for a client to read its response while responses exceed the budget. */
const ANSWER_GRACE_MS = 2000

/** What a connection does on request of RequestMemory. */
export interface MemoryUser {
  /** Continues reading, because the connection has got its grant. */
  readOn(): void
  /** Closes the connection. `reason` is for the log. */
  evict(reason: string): void
}

/** A request that has been received only in part. */
export interface PartialRequest {
  readonly receivedBytes: number
  readonly missingBytes: number
}

/** The memory that one connection takes up. */
export class MemoryAccount {
  readonly user: MemoryUser
  readonly #memory: RequestMemory
  requestBytes = 0
  /** Undefined while no request is partly received. */
  part: PartialRequest | undefined
  /** The line in which the connection is read, or waits, for the rest of a request. */
  line: Line | undefined
  /** The part of the grant that has not arrived yet. */
  grantedBytes = 0
  /** Bytes received since the rates were last checked, which happens once a second. */
  bytesThisSecond = 0
  /** Whole seconds for which the connection has been read for the rest of a request; -1 before the first one begins. */
  secondsRead = -1
  /** Bytes of the response that is being made. */
  #lentBytes = 0
  #closed = false

  constructor(user: MemoryUser, memory: RequestMemory) {
    this.user = user
    this.#memory = memory
  }

  /**
   * Counts a chunk that has arrived and has completed `wholeRequests` requests. `part`: the incomplete request that
   * remains, if any.
   */
  received(bytes: number, wholeRequests: number, part: PartialRequest | undefined): void {
    this.requestBytes += bytes
    this.#memory.receive(this, bytes)
    // The line and the grant of the previous partial request do not apply to the next one.
    if (wholeRequests > 0 && this.part !== undefined) this.#memory.leave(this)
    this.part = part
  }

  /** Whether the connection may be read now. If not, `readOn` is called when it may. */
  mayRead(): boolean {
    return this.part === undefined || this.#memory.mayReadPart(this, this.part)
  }

  /** The connection stops reading on its own, because it still serves earlier requests. */
  pause(): void {
    if (this.part !== undefined) this.#memory.leave(this)
  }

  /** A request has been answered. */
  answered(bytes: number): void {
    this.requestBytes -= bytes
    this.#memory.release(bytes)
  }

  /** Memory of this size is used for the response that is being made. */
  lent(bytes: number): void {
    // The connection is closed. A handler that still makes a response for it ends soon.
    if (this.#closed) return
    this.#lentBytes += bytes
    this.#memory.lentBytes += bytes
  }

  /** The response is complete. `answerKept` then counts the part that the system does not take at once. */
  answerMade(): void {
    this.#memory.lentBytes -= this.#lentBytes
    this.#lentBytes = 0
  }

  /** The client has not read this part of a response yet. */
  answerKept(bytes: number): void {
    this.#memory.keepAnswer(this, bytes)
  }

  answerTaken(): void {
    this.#memory.dropAnswer(this)
  }

  /** The connection is closed. */
  close(): void {
    this.#closed = true
    this.answerMade()
    this.answerTaken()
    this.#memory.leave(this)
    this.answered(this.requestBytes)
  }
}

/** Connections with partly received requests of one size class. */
interface Line {
  /** Requests of this class wait when all requests together would take up more than this. */
  readonly limitBytes: number
  /** Connections that are read for the rest of a request. */
  readonly reading: Set<MemoryAccount>
  /** Connections that are not read, in the order in which they will be. */
  readonly waiting: Set<MemoryAccount>
}

interface UnreadAnswer {
  readonly bytes: number
  readonly sinceMs: number
}

export class RequestMemory {
  readonly #budgetBytes: number
  readonly #clock: Clock
  requestBytes = 0
  /** Bytes of responses that clients have not read yet. */
  answerBytes = 0
  /** Bytes of responses that are being made. */
  lentBytes = 0
  /** Bytes that were granted but have not arrived yet. */
  #grantedBytes = 0
  readonly #small: Line
  readonly #large: Line
  /** Responses that clients have not read yet, the oldest first. */
  readonly #answers = new Map<MemoryAccount, UnreadAnswer>()
  #checksRates = false
  #cancelAnswerCheck: (() => void) | undefined

  /** `budgetBytes`: the limit for requests, and separately for responses. */
  constructor(budgetBytes: number, clock: Clock) {
    this.#budgetBytes = budgetBytes
    this.#clock = clock
    this.#small = { limitBytes: budgetBytes, reading: new Set(), waiting: new Set() }
    this.#large = { limitBytes: budgetBytes * LARGE_SHARE, reading: new Set(), waiting: new Set() }
  }

  /** Bytes that may still be read into memory for responses. */
  get responseBytesLeft(): number {
    return Math.max(this.#budgetBytes - this.answerBytes - this.lentBytes, 0)
  }

  /** Number of connections that are not read because there is no room. */
  get waiting(): number {
    return this.#small.waiting.size + this.#large.waiting.size
  }

  open(user: MemoryUser): MemoryAccount {
    return new MemoryAccount(user, this)
  }

  receive(account: MemoryAccount, bytes: number): void {
    this.requestBytes += bytes
    account.bytesThisSecond += bytes
    if (account.grantedBytes > 0) this.#grant(account, Math.max(account.grantedBytes - bytes, 0))
  }

  #grant(account: MemoryAccount, bytes: number): void {
    this.#grantedBytes += bytes - account.grantedBytes
    account.grantedBytes = bytes
  }

  mayReadPart(account: MemoryAccount, { receivedBytes, missingBytes }: PartialRequest): boolean {
    if (account.grantedBytes > 0) return true
    const line = receivedBytes + missingBytes > GRANT_BYTES ? this.#large : this.#small
    if (account.line !== line) {
      // While the size of a request is unknown, the request counts as a small one.
      this.leave(account)
      account.line = line
      account.secondsRead = -1
    }
    line.reading.delete(account)
    line.waiting.add(account)
    this.#admit(line, account)
    return line.reading.has(account)
  }

  /**
   * Lets waiting connections be read while there is room. If the line has no connection that is read, the first one
   * is let in without room.
   */
  #admit(line: Line, asking?: MemoryAccount): void {
    for (const account of line.waiting) {
      const missingBytes = account.part?.missingBytes ?? 0
      const bytes = Math.min(missingBytes, GRANT_BYTES)
      const isRoom = this.requestBytes + this.#grantedBytes + bytes <= line.limitBytes
      if (!isRoom && line.reading.size > 0) return
      this.#grant(account, isRoom ? bytes : missingBytes)
      line.waiting.delete(account)
      line.reading.add(account)
      this.#checkRatesInASecond()
      if (account === asking) continue
      account.bytesThisSecond = 0
      account.secondsRead = -1
      account.user.readOn()
    }
  }

  #admitAll(): void {
    if (this.#small.waiting.size > 0) this.#admit(this.#small)
    if (this.#large.waiting.size > 0) this.#admit(this.#large)
  }

  leave(account: MemoryAccount): void {
    const { line } = account
    if (line === undefined) return
    account.line = undefined
    line.reading.delete(account)
    line.waiting.delete(account)
    this.#grant(account, 0)
    this.#admitAll()
  }

  release(bytes: number): void {
    this.requestBytes -= bytes
    this.#admitAll()
  }

  #checkRatesInASecond(): void {
    if (this.#checksRates) return
    this.#checksRates = true
    this.#clock.after(SECOND_MS, () => this.#checkRates())
  }

  #checkRates(): void {
    const reading = [...this.#small.reading, ...this.#large.reading]
    const tooSlow = reading.filter((account) => this.#isTooSlow(account))
    for (const { user } of tooSlow) user.evict('its request arrives too slowly')
    this.#checksRates = false
    if (this.#small.reading.size + this.#large.reading.size > 0) this.#checkRatesInASecond()
  }

  /** Must be called once a second. Ignores the bytes before the first whole second. */
  #isTooSlow(account: MemoryAccount): boolean {
    const bytes = account.bytesThisSecond
    account.bytesThisSecond = 0
    account.secondsRead += 1
    if (account.secondsRead === 0) return false
    if (this.waiting > 0) return bytes < MIN_BYTES_PER_SECOND
    const { receivedBytes } = account.part ?? { receivedBytes: 0 }
    return receivedBytes < (account.secondsRead - GRACE_SECONDS) * MIN_BYTES_PER_SECOND
  }

  keepAnswer(account: MemoryAccount, bytes: number): void {
    this.answerBytes += bytes
    this.#answers.set(account, { bytes, sinceMs: this.#clock.monotonicMs() })
    if (this.answerBytes > this.#budgetBytes) this.#checkAnswers()
  }

  dropAnswer(account: MemoryAccount): void {
    this.answerBytes -= this.#answers.get(account)?.bytes ?? 0
    this.#answers.delete(account)
  }

  #checkAnswers(): void {
    const staleBeforeMs = this.#clock.monotonicMs() - ANSWER_GRACE_MS
    for (const [account, { sinceMs }] of this.#answers) {
      if (this.answerBytes <= this.#budgetBytes || sinceMs > staleBeforeMs) break
      this.dropAnswer(account)
      account.user.evict('it does not read its response, and unread responses use too much memory')
    }
    this.#cancelAnswerCheck?.()
    const isTooMuch = this.answerBytes > this.#budgetBytes
    this.#cancelAnswerCheck = isTooMuch ? this.#clock.after(SECOND_MS, () => this.#checkAnswers()) : undefined
  }
}
