import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import type { BrokerRegistration } from '../../../broker/metadata/image.ts'
import { PeerWatch } from '../../../broker/replication/failure-detector.ts'
import { type Clock, systemClock } from '../../../common/runtime/clock.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'

const TICK_MS = 500

let server: Server
let sockets: Socket[]
let attempts: number
let gone: number[]
let silent: number[]
let answers: boolean
let questions: number
let clock: Clock
let watch: PeerWatch

async function listen(port = 0): Promise<number> {
  server = createServer((socket) => {
    attempts += 1
    sockets.push(socket)
    socket.on('error', () => {})
    socket.on('data', () => {
      questions += 1
      if (answers) socket.write('an answer')
    })
  })
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

/** Closes the connections as the kernel does for a killed process. */
async function die(): Promise<void> {
  const closed = new Promise((resolve) => server.close(resolve))
  for (const socket of sockets.splice(0)) socket.resetAndDestroy()
  await closed
}

function brokers(
  port: number,
  epoch = 12,
  securityProtocol = 'PLAINTEXT',
): ReadonlyMap<number, BrokerRegistration> {
  const endpoint = { listener: 'PLAINTEXT', securityProtocol, host: '127.0.0.1', port }
  const common = {
    epoch,
    endpoints: [endpoint],
    rack: null,
    shuttingDown: false,
    offlineReplicas: new Map(),
    missingReplicas: new Map(),
    completeSince: 0,
    revision: epoch,
  }
  return new Map([
    [1, { id: 1, ...common }],
    [2, { id: 2, ...common }],
  ])
}

function start(on: Clock): void {
  clock = on
  watch = new PeerWatch({
    brokerId: 1,
    endpointOf: ({ endpoints }) => endpoints.find(({ listener }) => listener === 'PLAINTEXT'),
    gone: ({ epoch }) => gone.push(epoch),
    silent: ({ epoch }) => silent.push(epoch),
    clock,
  })
}

beforeEach(() => {
  sockets = []
  attempts = 0
  gone = []
  silent = []
  answers = true
  questions = 0
  start(systemClock)
})

afterEach(async () => {
  watch.close()
  if (server.listening) await die()
})

test('reports a broker as gone, once, if it refuses connections after it was reached', async () => {
  const port = await listen()
  watch.update(brokers(port))
  await waitUntil(() => attempts === 1, 'it is connected')
  await die()
  await waitUntil(() => gone.length > 0, 'it is found gone')
  await listen(port)
  await waitUntil(() => attempts === 2, 'it is connected again')
  expect(gone).toEqual([12])
})

test('confirms a death 20 ms after the first refusal, and backs off after that', async () => {
  const delays: number[] = []
  watch.close()
  start({
    now: () => systemClock.now(),
    monotonicMs: () => systemClock.monotonicMs(),
    sleep: (delayMs, signal) => systemClock.sleep(delayMs, signal),
    after: (delayMs, action) => {
      if (delayMs !== TICK_MS) delays.push(delayMs)
      return systemClock.after(delayMs, action)
    },
  })
  watch.update(brokers(await listen()))
  await waitUntil(() => questions > 0, 'it is asked')
  await die()
  await waitUntil(() => delays.length >= 4, 'it was refused three times')
  expect({ gone, delays: delays.slice(0, 4) }).toEqual({ gone: [12], delays: [20, 20, 80, 160] })
})

test('reconnects after a broken connection, and does not report the broker as gone', async () => {
  const port = await listen()
  watch.update(brokers(port))
  for (let count = 1; count <= 3; count += 1) {
    await waitUntil(() => attempts === count, 'it is connected')
    for (const socket of sockets.splice(0)) socket.resetAndDestroy()
  }
  await waitUntil(() => attempts === 4, 'it is connected')
  expect(gone).toEqual([])
})

test('does not report a broker as gone if it was never reached under its current registration', async () => {
  const port = await listen()
  watch.update(brokers(port))
  await waitUntil(() => attempts === 1, 'it is connected')
  watch.update(new Map())
  await die()
  watch.update(brokers(port, 20))
  const startedMs = performance.now()
  // The connections are refused at 0, 20, 60, 140 and 300 ms.
  await waitUntil(() => performance.now() - startedMs > 400, 'it was refused often enough')
  expect(gone).toEqual([])
  await listen(port)
  await waitUntil(() => attempts === 2, 'it is connected')
})

describe('a broker that', () => {
  let time: ManualClock

  beforeEach(() => {
    watch.close()
    time = new ManualClock()
    start(time)
  })

  async function watched(): Promise<void> {
    watch.update(brokers(await listen()))
    await waitUntil(() => attempts === 1, 'it is connected')
  }

  /** Advances the clock until the broker has been asked once more. */
  async function asked(): Promise<void> {
    const before = questions
    await waitUntil(() => {
      if (questions === before) time.advance(TICK_MS)
      return questions > before
    }, 'it is asked')
  }

  test('dies is in doubt for a second, even if its registration is gone', async () => {
    await watched()
    await die()
    await waitUntil(() => watch.inDoubt().has(2), 'it is in doubt')
    watch.update(new Map())
    time.advance(999)
    expect(watch.inDoubt()).toEqual(new Map([[2, 1]]))
    time.advance(1)
    expect(watch.inDoubt()).toEqual(new Map())
  })

  test('is cut off for a moment is in doubt until it is reached again', async () => {
    await watched()
    for (const socket of sockets.splice(0)) socket.resetAndDestroy()
    await waitUntil(() => watch.inDoubt().has(2), 'it is in doubt')
    time.advance(20)
    await waitUntil(() => watch.inDoubt().size === 0, 'it is reached again')
    expect(gone).toEqual([])
  })

  test('refuses the certificate is never in doubt', async () => {
    answers = false
    watch.update(brokers(await listen(), 12, 'SSL'))
    await waitUntil(() => questions === 1, 'it is asked')
    const timers = time.pending
    for (const socket of sockets.splice(0)) socket.resetAndDestroy()
    await waitUntil(() => time.pending > timers, 'the next attempt is planned')
    expect(watch.inDoubt().size).toBe(0)
  })

  test('wants a login gets a new connection in time, and is not in doubt meanwhile', async () => {
    watch.update(brokers(await listen(), 12, 'SASL_PLAINTEXT'))
    await waitUntil(() => {
      expect(watch.inDoubt().size).toBe(0)
      time.advance(TICK_MS)
      return attempts > 1
    }, 'the connection is replaced')
    expect(questions).toBeLessThanOrEqual(5)
  })

  test('answers is never reported as silent', async () => {
    await watched()
    for (let count = 0; count < 5; count += 1) {
      await asked()
      // The answer may still be on its way. The next question proves that it arrived.
      const answered = questions
      await waitUntil(() => {
        time.advance(TICK_MS / 10)
        return questions > answered || silent.length > 0
      }, 'it is asked again')
    }
    expect(silent).toEqual([])
    expect(watch.hearsNobody).toBe(false)
  })

  test('does not answer is reported as silent after four ticks, and at each later tick', async () => {
    answers = false
    await watched()
    await asked()
    const told: number[] = []
    for (let tick = 1; tick <= 6; tick += 1) {
      time.advance(TICK_MS)
      told.push(silent.length)
    }
    expect(told.slice(0, 2)).toEqual([0, 0])
    expect(watch.hearsNobody).toBe(true)
    expect(told.at(-1)).toBeGreaterThanOrEqual(3)
    expect(new Set(silent)).toEqual(new Set([12]))
    expect(gone).toEqual([])
  })

  test('does not answer leaves this broker cut off, although a broker of its own node answers', async () => {
    answers = false
    const sibling = createServer((socket) =>
      socket.on('error', () => {}).on('data', () => socket.write('an answer')),
    )
    await new Promise<void>((resolve) => sibling.listen(0, '127.0.0.1', resolve))
    const extra = { ...brokers((sibling.address() as AddressInfo).port).get(2)!, id: 1001, node: 1 }
    watch.update(new Map([[1001, extra]]))
    expect(watch.hearsNobody).toBe(false)
    watch.update(new Map([...brokers(await listen()), [1001, extra]]))
    await waitUntil(() => {
      time.advance(TICK_MS)
      return silent.length > 0
    }, 'the other node is silent')
    expect(watch.hearsNobody).toBe(true)
    sibling.close()
  })

  test('belongs to the same node is not questioned, but is reported when it is gone', async () => {
    const extra = { ...brokers(await listen()).get(2)!, id: 1001, node: 1 }
    watch.update(new Map([[1001, extra]]))
    await waitUntil(() => attempts === 1, 'the watch has connected')
    for (let tick = 0; tick < 10; tick += 1) {
      time.advance(TICK_MS)
      await new Promise((resolve) => setTimeout(resolve, 1))
    }
    await die()
    await waitUntil(() => {
      time.advance(TICK_MS)
      return gone.length > 0
    }, 'the broker is gone')
    expect({ questions, silent, gone }).toEqual({ questions: 0, silent: [], gone: [12] })
  })

  test('answers again on a new connection is no longer reported as silent', async () => {
    answers = false
    await watched()
    await asked()
    time.advance(TICK_MS * 4)
    expect(silent.length).toBeGreaterThan(0)
    answers = true
    await waitUntil(() => {
      time.advance(TICK_MS / 10)
      return attempts > 1
    }, 'it is connected anew')
    await asked()
    const before = silent.length
    await asked()
    await asked()
    expect(silent.length).toBe(before)
  })

  test('was never reached under its registration is not reported as silent', async () => {
    const port = await listen()
    await die()
    watch.update(brokers(port))
    time.advance(TICK_MS * 10)
    expect(silent).toEqual([])
  })
})
