import { once } from 'node:events'
import { duplexPair } from 'node:stream'
import { Connection, type Overlaps, type Serve } from '../../../broker/network/connection.ts'
import type { ConnectionInfo } from '../../../common/protocol/connection-info.ts'
import { RequestMemory } from '../../../broker/network/request-memory.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { MalformedFrameError } from '../../../common/protocol/reader.ts'
import type { StoredBytes } from '../../../common/protocol/writer.ts'
import { BufferPool } from '../../../common/runtime/buffer-pool.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'

function framed(text: string): Buffer {
  const body = Buffer.from(text)
  const prefix = Buffer.alloc(4)
  prefix.writeInt32BE(body.length)
  return Buffer.concat([prefix, body])
}

interface Scene {
  readonly clock: ManualClock
  readonly connection: Connection
  /** What the client has received. */
  readonly received: () => string
  readonly send: (text: string) => void
  /** Sends all texts in one chunk. */
  readonly sendTogether: (texts: readonly string[]) => void
  readonly closed: () => boolean
  readonly hangUp: () => void
  /** The broker learns of this even while it does not read. */
  readonly reset: () => void
}

function connect(
  serve: Serve,
  options: { maxIdleMs?: number; maxFrameBytes?: number; overlaps?: Overlaps } = {},
): Scene {
  const [client, server] = duplexPair()
  const clock = new ManualClock()
  let received = ''
  let closed = false
  const connection = new Connection({
    socket: server,
    clientHost: '127.0.0.1',
    listener: 'PLAINTEXT',
    serve,
    maxFrameBytes: options.maxFrameBytes ?? 1000,
    memory: new RequestMemory(1_000_000, clock),
    buffers: new BufferPool(1_000_000),
    maxIdleMs: options.maxIdleMs ?? -1,
    ...(options.overlaps === undefined ? {} : { overlaps: options.overlaps }),
    clock,
    logger: silentLogger,
    onClose: () => {
      closed = true
    },
  })
  client.on('data', (chunk: Buffer) => {
    received += chunk.toString()
  })
  client.on('error', () => {})
  return {
    clock,
    connection,
    received: () => received,
    send: (text) => void client.write(framed(text)),
    sendTogether: (texts) => void client.write(Buffer.concat(texts.map(framed))),
    closed: () => closed,
    hangUp: () => client.destroy(),
    reset: () => server.destroy(),
  }
}

/** A client that reads only a few bytes until the test resumes it. */
function connectSlowly(serve: Serve) {
  const [client, server] = duplexPair({ highWaterMark: 10 })
  const buffers = new BufferPool(1_000_000)
  const memory = new RequestMemory(1_000_000, new ManualClock())
  const connection = new Connection({
    socket: server,
    clientHost: '127.0.0.1',
    listener: 'PLAINTEXT',
    serve,
    maxFrameBytes: 1000,
    memory,
    buffers,
    maxIdleMs: -1,
    clock: new ManualClock(),
    logger: silentLogger,
    onClose: () => {},
  })
  return { client, connection, buffers, memory }
}

const echo: Serve = (frame) => Promise.resolve([Buffer.from(`<${frame.toString()}>`)])

describe('a connection', () => {
  test('serves the requests that it has received, even if the client is gone by their turn', async () => {
    const served: string[] = []
    const scene = connect(async (frame, { signal }) => {
      served.push(frame.toString())
      if (!signal.aborted) await once(signal, 'abort')
      return [frame]
    })
    scene.sendTogether(['a', 'b', 'c'])
    await waitUntil(() => served.length === 1, 'the first waits')
    scene.reset()
    await waitUntil(scene.closed, 'it is closed')
    expect(served).toEqual(['a', 'b', 'c'])
  })

  test('lets a request overlap only when the one before has admitted it', async () => {
    const admits: (() => void)[] = []
    const scene = connect((_, { holdNext }) => new Promise(() => void admits.push(holdNext!())), {
      overlaps: () => true,
    })
    scene.sendTogether(['a', 'b', 'c'])
    await waitUntil(() => admits.length > 0, 'the first is served')
    expect(admits).toHaveLength(1)
    admits[0]!()
    await waitUntil(() => admits.length > 1, 'the second is served')
    admits[0]!()
    await new Promise((resolve) => setImmediate(resolve))
    expect(admits).toHaveLength(2)
  })

  test('sends the response when it is muted, but serves no more requests until the time is over', async () => {
    const served: string[] = []
    const scene = connect(
      (frame, connection) => {
        const text = frame.toString()
        served.push(text)
        if (text === 'a') connection.mute(5000)
        return echo(frame, connection)
      },
      { maxIdleMs: 1000 },
    )
    scene.sendTogether(['a', 'b'])
    await waitUntil(() => scene.received() === '<a>', 'the first is answered')
    scene.send('c')
    scene.clock.advance(4999)
    await new Promise((resolve) => setImmediate(resolve))
    expect(served).toEqual(['a'])
    // A muted connection does not count as idle.
    expect(scene.closed()).toBe(false)
    scene.clock.advance(1)
    await waitUntil(() => scene.received() === '<a><b><c>', 'the others are answered')
    scene.hangUp()
    await waitUntil(scene.closed, 'it is closed')
  })

  test('tells when a waiting request was received, and how long an unread response has taken', async () => {
    const [client, socket] = duplexPair({ highWaterMark: 10 })
    const clock = new ManualClock()
    const queuedMs: number[] = []
    const sends: [string, number][] = []
    const connection = new Connection({
      socket,
      clientHost: '127.0.0.1',
      listener: 'PLAINTEXT',
      async serve(frame, { receivedMs }) {
        queuedMs.push(clock.monotonicMs() - receivedMs!())
        return String(frame) === 'large' ? [Buffer.alloc(100_000)] : null
      },
      onSlowSend: (frame, ms) => void sends.push([String(frame), ms]),
      maxFrameBytes: 1000,
      memory: new RequestMemory(1_000_000, clock),
      buffers: new BufferPool(1_000_000),
      maxIdleMs: -1,
      clock,
      logger: silentLogger,
      onClose: () => {},
    })
    client.write(Buffer.concat(['large', 'next'].map(framed)))
    await waitUntil(() => socket.writableNeedDrain, 'the response waits')
    clock.advance(300)
    client.resume()
    await waitUntil(() => queuedMs.length === 2, 'both are served')
    expect([queuedMs, sends]).toEqual([[0, 300], [['large', 300]]])
    connection.destroy()
  })

  test('serves one request at a time, and answers in order', async () => {
    const waiting: (() => void)[] = []
    const served: string[] = []
    const scene = connect(async (frame) => {
      served.push(frame.toString())
      await new Promise<void>((resolve) => waiting.push(resolve))
      return [Buffer.from(`<${frame.toString()}>`)]
    })
    for (const text of ['a', 'b', 'c']) scene.send(text)
    for (const expected of [['a'], ['a', 'b'], ['a', 'b', 'c']]) {
      await waitUntil(() => served.length === expected.length, 'the next request is served')
      expect(served).toEqual(expected)
      waiting.at(-1)!()
    }
    await waitUntil(() => scene.received() === '<a><b><c>', 'all answers arrive')
  })

  test('serves overlapping requests together and others alone, and answers in order', async () => {
    const finish = new Map<string, () => void>()
    const scene = connect(
      async (frame) => {
        const name = frame.toString()
        await new Promise<void>((resolve) => finish.set(name, resolve))
        return [Buffer.from(`<${name}>`)]
      },
      { overlaps: (frame) => frame.toString().startsWith('p') },
    )
    scene.sendTogether(['p1', 'p2', 'm', 'p3'])
    await waitUntil(() => finish.size === 2, 'both that may overlap are in process')
    finish.get('p2')!()
    finish.get('p1')!()
    await waitUntil(() => finish.size === 3, 'the other one follows')
    expect(scene.received()).toBe('<p1><p2>')
    finish.get('m')!()
    await waitUntil(() => finish.size === 4, 'the last one follows')
    finish.get('p3')!()
    await waitUntil(() => scene.received() === '<p1><p2><m><p3>', 'all answers arrive')
  })

  test.each([
    { sizeBytes: 100_000, together: 5 },
    { sizeBytes: 30_000, together: 8 },
  ])('serves $together requests of $sizeBytes bytes together', async ({ sizeBytes, together }) => {
    const finish: (() => void)[] = []
    const scene = connect(() => new Promise((resolve) => finish.push(() => resolve([Buffer.from('.')]))), {
      overlaps: () => true,
      maxFrameBytes: sizeBytes,
    })
    scene.sendTogether(Array.from({ length: together + 1 }, () => 'p'.repeat(sizeBytes)))
    await waitUntil(() => finish.length > 0, 'requests are in process')
    expect(finish).toHaveLength(together)
    finish[0]!()
    await waitUntil(() => finish.length > together, 'the last one follows')
  })

  test('closes if one of several overlapping requests fails, after it has answered those before', async () => {
    const finish = new Map<string, () => void>()
    const scene = connect(
      async (frame) => {
        const name = frame.toString()
        if (name === 'b') throw new MalformedFrameError(name)
        await new Promise<void>((resolve) => finish.set(name, resolve))
        return [Buffer.from(`<${name}>`)]
      },
      { overlaps: () => true },
    )
    scene.sendTogether(['a', 'b', 'c'])
    await waitUntil(() => finish.size === 2, 'all are in process')
    finish.get('c')!()
    finish.get('a')!()
    await waitUntil(scene.closed, 'it is closed')
    expect(scene.received()).toBe('<a>')
  })

  test('closes if all overlapping requests fail', async () => {
    const scene = connect((frame) => Promise.reject(new MalformedFrameError(frame.toString())), {
      overlaps: () => true,
    })
    scene.sendTogether(['a', 'b', 'c'])
    await waitUntil(scene.closed, 'it is closed')
    expect(scene.received()).toBe('')
  })

  test('returns lent buffers to the pool only after the response has been sent', async () => {
    const { client, connection, buffers } = connectSlowly((_frame, { lend }) =>
      Promise.resolve([lend(100).fill('a'), lend(5000).fill('b')]),
    )
    client.write(framed('request'))
    await waitUntil(() => client.readableLength > 0, 'the answer begins to arrive')
    expect(buffers.freeBytes).toBe(0)
    let received = ''
    client.on('data', (chunk: Buffer) => {
      received += chunk.toString()
    })
    await waitUntil(() => buffers.freeBytes === 4096 + 8192, 'the memory is back')
    expect(received).toBe('a'.repeat(100) + 'b'.repeat(5000))
    connection.destroy()
  })

  describe('with a response that includes records from a log', () => {
    const PIECE = 512 * 1024
    const SIZE = 3 * PIECE + 1000
    let reads: number[]

    /** Each byte depends on its position. Reading fails from position `failAt` on. */
    function stored(failAt = Infinity): StoredBytes {
      return {
        sizeBytes: SIZE,
        read(target, from) {
          if (from >= failAt) throw new KafkaError('OFFSET_OUT_OF_RANGE', 'the log was cut')
          reads.push(from)
          for (let at = 0; at < target.length; at += 1) target[at] = 97 + ((from + at) % 23)
        },
      }
    }

    beforeEach(() => {
      reads = []
    })

    test('reads a cold piece only after its load', async () => {
      const disk = Promise.withResolvers<void>()
      const loads = [undefined, disk.promise]
      const scene = connect(() => Promise.resolve([{ ...stored(), load: () => loads.shift() }]))
      scene.send('a')
      await waitUntil(() => loads.length === 0, 'the second piece is being loaded')
      expect(reads).toEqual([0])
      disk.resolve()
      await waitUntil(() => scene.received().length === SIZE, 'all is sent')
    })

    test('sends every byte in order, before the next response', async () => {
      const scene = connect((frame, info) =>
        frame.toString() === 'a'
          ? Promise.resolve([Buffer.from('<'), stored(), Buffer.from('>')])
          : echo(frame, info),
      )
      scene.sendTogether(['a', 'b'])
      const letters = Array.from({ length: SIZE }, (_, at) => String.fromCodePoint(97 + (at % 23))).join('')
      await waitUntil(() => scene.received().endsWith('<b>'), 'both answers arrive')
      expect(scene.received() === `<${letters}><b>`).toBe(true)
      expect(reads).toEqual([0, PIECE, 2 * PIECE, 3 * PIECE])
    })

    test('reads each piece only after the client has taken the previous one', async () => {
      const { client, connection, memory } = connectSlowly(() => Promise.resolve([stored()]))
      client.write(framed('request'))
      await waitUntil(() => client.readableLength > 0, 'the answer begins to arrive')
      for (let turn = 0; turn < 10; turn += 1) await new Promise((resolve) => setImmediate(resolve))
      expect(reads).toEqual([0])
      expect(memory.answerBytes).toBe(PIECE)
      client.resume()
      await waitUntil(() => memory.answerBytes === 0 && reads.length === 4, 'the rest is taken')
      connection.destroy()
    })

    test('closes if the log is truncated before the response is complete', async () => {
      const scene = connect(() => Promise.resolve([stored(PIECE)]))
      scene.send('a')
      await waitUntil(scene.closed, 'it is closed')
      expect(scene.received()).toHaveLength(PIECE)
    })
  })

  test('serves the next request after a request without a response', async () => {
    const scene = connect((frame, info) =>
      frame.toString() === 'quiet' ? Promise.resolve(null) : echo(frame, info),
    )
    scene.send('quiet')
    scene.send('loud')
    await waitUntil(() => scene.received() !== '', 'an answer arrives')
    expect(scene.received()).toBe('<loud>')
  })

  test('closes after a frame that is too large, and after a malformed request', async () => {
    const large = connect(echo, { maxFrameBytes: 3 })
    large.send('four')
    await waitUntil(large.closed, 'it is closed')
    const unreadable = connect(() => Promise.reject(new MalformedFrameError('no')))
    unreadable.send('x')
    await waitUntil(unreadable.closed, 'it is closed')
    expect(large.received() + unreadable.received()).toBe('')
  })

  test('stops reading requests while the client does not read responses', async () => {
    const [client, server] = duplexPair({ highWaterMark: 10 })
    let served = 0
    const connection = new Connection({
      socket: server,
      clientHost: '127.0.0.1',
      listener: 'PLAINTEXT',
      serve: () => {
        served += 1
        return Promise.resolve([Buffer.alloc(100)])
      },
      maxFrameBytes: 1000,
      memory: new RequestMemory(1_000_000, new ManualClock()),
      buffers: new BufferPool(1_000_000),
      maxIdleMs: -1,
      clock: new ManualClock(),
      logger: silentLogger,
      onClose: () => {},
    })
    for (let count = 0; count < 50; count += 1) client.write(framed('request'))
    await waitUntil(() => served > 0, 'the first request is served')
    for (let turn = 0; turn < 100; turn += 1) await new Promise((resolve) => setImmediate(resolve))
    expect(served).toBeLessThan(5)
    client.resume()
    await waitUntil(() => served === 50, 'all are served once the client reads')
    connection.destroy()
  })

  test('aborts the signal of a request when the connection is closed', async () => {
    let info: ConnectionInfo | undefined
    const scene = connect((_frame, connection) => {
      info = connection
      return new Promise(() => {})
    })
    scene.send('x')
    await waitUntil(() => info !== undefined, 'the request is served')
    expect(info?.signal.aborted).toBe(false)
    scene.connection.destroy()
    await waitUntil(() => info?.signal.aborted === true, 'the signal is aborted')
  })

  test('closes after the idle timeout, but not while a request is in process', async () => {
    let finish: () => void = () => {}
    let serving = false
    const scene = connect(
      async () => {
        serving = true
        await new Promise<void>((resolve) => {
          finish = resolve
        })
        return [Buffer.from('done')]
      },
      { maxIdleMs: 1000 },
    )
    scene.clock.advance(900)
    scene.send('x')
    await waitUntil(() => serving, 'it is served')
    scene.clock.advance(5000)
    finish()
    await waitUntil(() => scene.received() === 'done', 'the answer arrives')
    expect(scene.closed()).toBe(false)
    scene.clock.advance(999)
    await new Promise((resolve) => setImmediate(resolve))
    expect(scene.closed()).toBe(false)
    scene.clock.advance(2000)
    await waitUntil(scene.closed, 'it is closed')
  })

  test('finishes the request in process when it is closed, and starts no other', async () => {
    let finish: () => void = () => {}
    let served = 0
    const scene = connect(async (frame) => {
      served += 1
      await new Promise<void>((resolve) => {
        finish = resolve
      })
      return [frame]
    })
    scene.send('first')
    scene.send('second')
    await waitUntil(() => served === 1, 'the first is served')
    scene.connection.close()
    finish()
    await waitUntil(() => scene.received() === 'first', 'its answer arrives')
    scene.hangUp()
    await waitUntil(scene.closed, 'it is closed')
    expect(served).toBe(1)
  })

  test('closes if the client leaves a response unread for the idle timeout', async () => {
    const [client, server] = duplexPair({ highWaterMark: 10 })
    const clock = new ManualClock()
    let closed = false
    void new Connection({
      socket: server,
      clientHost: '127.0.0.1',
      listener: 'PLAINTEXT',
      serve: () => Promise.resolve([Buffer.alloc(100)]),
      maxFrameBytes: 1000,
      memory: new RequestMemory(1_000_000, clock),
      buffers: new BufferPool(1_000_000),
      maxIdleMs: 1000,
      clock,
      logger: silentLogger,
      onClose: () => {
        closed = true
      },
    })
    client.write(framed('a'))
    await waitUntil(() => server.writableNeedDrain, 'the answer waits')
    clock.advance(999)
    expect(server.destroyed).toBe(false)
    clock.advance(1)
    await waitUntil(() => closed, 'it is closed')
  })
})
