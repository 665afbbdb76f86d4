/**
 * A client that costs next to nothing. It sends requests that are encoded already, again and again, and keeps several
 * under way. It decodes only the first response. Every later response must have the same size, and zeros where the
 * first one has its error codes. So the client neither copies nor collects what it receives.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { errorName } from '../../common/protocol/errors.ts'
import { finishFrame, FRAME_PREFIX_BYTES, startFrame } from '../../common/protocol/frame.ts'
import { encodeResponseHeader } from '../../common/protocol/headers.ts'
import type { AnyApi, ResponseOf } from '../../common/protocol/schema.ts'
import { decode, type Frame, LoadConnection } from '../load-connection.ts'

/** If a server does not answer for this long, it has failed, and the run fails too. */
const SILENCE_MS = 60_000

/** All connections read into this buffer. */
const received = Buffer.allocUnsafeSlow(1024 * 1024)

/** The bytes that every good response has. */
interface Pattern {
  readonly sizeBytes: number
  /** Positions in the frame, in rising order, and the byte at each: the frame's size, and all error codes. */
  readonly checks: readonly (readonly [position: number, byte: number])[]
}

export class Repeater {
  readonly #socket: Socket
  readonly #pattern: Pattern
  readonly #underWay: number
  readonly #count: number
  readonly #requestBytes: number
  /** All requests, and then the first ones again, so that one write can take any `underWay` that follow each other. */
  readonly #ring: Buffer
  #sent = 0
  #answered = 0
  /** How much of the next response has arrived, and the first of the pattern's checks that is still to come. */
  #position = 0
  #check = 0
  #run: (PromiseWithResolvers<void> & { readonly goesOn: (sent: number) => boolean }) | undefined

  /** The requests must have one size, and their responses too. Rejects if the first response has an error. */
  static async open(
    address: string,
    requests: readonly Frame<AnyApi>[],
    underWay: number,
  ): Promise<Repeater> {
    const repeater = new Repeater(address, requests, underWay, await patternOf(address, requests[0]!))
    await once(repeater.#socket, 'connect')
    return repeater
  }

  private constructor(
    address: string,
    requests: readonly Frame<AnyApi>[],
    underWay: number,
    pattern: Pattern,
  ) {
    this.#pattern = pattern
    this.#underWay = underWay
    this.#count = requests.length
    this.#requestBytes = requests[0]!.bytes.length
    const ring = Array.from({ length: this.#count + underWay }, (_, at) => requests[at % this.#count]!.bytes)
    this.#ring = Buffer.concat(ring)
    const [host, port] = address.split(':')
    const onread = { buffer: received, callback: (sizeBytes: number) => this.#receive(sizeBytes) }
    this.#socket = connect({ host: host!, port: Number(port), noDelay: true, onread })
    this.#socket.on('error', (error) => this.#run?.reject(error))
    this.#socket.on('close', () => this.#run?.reject(new Error(`${address} closed the connection`)))
  }

  /** Sends requests as long as `goesOn`, which gets their number so far. Resolves to it when all are answered. */
  async run(goesOn: (sent: number) => boolean): Promise<number> {
    const before = this.#sent
    this.#run = { ...Promise.withResolvers<void>(), goesOn: (sent) => goesOn(sent - before) }
    let answered = this.#answered
    const watch = setInterval(() => {
      if (this.#answered === answered) this.#socket.destroy(new Error(`no answer in ${SILENCE_MS} ms`))
      answered = this.#answered
    }, SILENCE_MS)
    this.#sendMore()
    await this.#run.promise.finally(() => clearInterval(watch))
    return this.#sent - before
  }

  close(): void {
    this.#socket.destroy()
  }

  #receive(sizeBytes: number): boolean {
    const { checks, sizeBytes: responseBytes } = this.#pattern
    /** Where the next response begins in `received`. Negative if it began in an earlier read. */
    let start = -this.#position
    for (;;) {
      for (; this.#check < checks.length && start + checks[this.#check]![0] < sizeBytes; this.#check += 1) {
        const [position, byte] = checks[this.#check]!
        if (received[start + position] === byte) continue
        this.#socket.destroy(
          new Error(`response ${this.#answered + 1} has an error, or another size than the first`),
        )
        return false
      }
      if (start + responseBytes > sizeBytes) break
      start += responseBytes
      this.#check = 0
      this.#answered += 1
    }
    this.#position = sizeBytes - start
    this.#sendMore()
    return true
  }

  #sendMore(): void {
    const room = this.#underWay - (this.#sent - this.#answered)
    if (room === 0 || this.#run === undefined) return
    if (this.#run.goesOn(this.#sent)) {
      const from = (this.#sent % this.#count) * this.#requestBytes
      this.#socket.write(this.#ring.subarray(from, from + room * this.#requestBytes))
      this.#sent += room
    } else if (room === this.#underWay) this.#run.resolve()
  }
}

/** Finds the error codes of a response by encoding it twice: as it is, and with an error in each of these fields. */
async function patternOf(address: string, request: Frame<AnyApi>): Promise<Pattern> {
  const connection = await LoadConnection.open(address)
  const bytes = await connection.exchange(request).finally(() => connection.close())
  const response = decode(request, bytes)
  const good = encode(request, response)
  if (good.length !== FRAME_PREFIX_BYTES + bytes.length) {
    throw new Error(
      `the ${request.api.name} response of ${address} has fields that this client does not know`,
    )
  }
  const bad = encode(request, withErrors(response))
  const positions = [...good.keys()].filter((at) => at < FRAME_PREFIX_BYTES || good[at] !== bad[at])
  return { sizeBytes: good.length, checks: positions.map((at) => [at, good[at]!]) }
}

function encode({ api, version }: Frame<AnyApi>, response: unknown): Buffer {
  const writer = startFrame()
  encodeResponseHeader(api, version, 0, writer)
  api.response.encode(version, response as ResponseOf<AnyApi>, writer)
  return Buffer.concat(finishFrame(writer))
}

/** Returns a copy whose error codes have all bits set. Throws if `value` has an error. */
function withErrors(value: unknown, key = ''): unknown {
  if (key === 'errorCode') {
    if (value !== 0) throw new Error(`the server answered ${errorName(Number(value))}`)
    return -1
  }
  if (Array.isArray(value)) return value.map((item) => withErrors(item))
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withErrors(field, name)]))
}
