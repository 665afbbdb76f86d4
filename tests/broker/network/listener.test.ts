import { once } from 'node:events'
import { connect } from 'node:net'
import { loadConfig } from '../../../broker/config/config.ts'
import type { Serve } from '../../../broker/network/connection.ts'
import { type ConnectionLimits, Connections } from '../../../broker/network/connections.ts'
import { Listener } from '../../../broker/network/listener.ts'
import { RequestMemory } from '../../../broker/network/request-memory.ts'
import { BufferPool } from '../../../common/runtime/buffer-pool.ts'
import { type Clock, systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'

function limited(limits: Partial<ConnectionLimits>): Connections {
  return new Connections(
    {
      all: () => 10,
      ofAddress: () => 10,
      rate: () => 1_000_000,
      rateOfAddress: () => Infinity,
      isMember: () => false,
      ...limits,
    },
    systemClock,
  )
}

function listenerOn(
  address: string,
  connections = limited({}),
  clock: Clock = systemClock,
  serve: Serve = () => Promise.resolve(null),
): Listener {
  const { listeners } = loadConfig({
    'node.id': '1',
    'quorum.connect': 'a:1',
    listeners: address,
  })
  return new Listener({
    config: listeners[0]!,
    serve,
    connections,
    memory: new RequestMemory(1_000_000, systemClock),
    buffers: new BufferPool(1_000_000),
    backlog: 50,
    maxFrameBytes: 1000,
    maxIdleMs: -1,
    clock,
    logger: silentLogger,
  })
}

describe('a listener', () => {
  test('reports a port that another process has taken', async () => {
    const first = listenerOn('PLAINTEXT://127.0.0.1:0')
    await first.open()
    const second = listenerOn(`PLAINTEXT://127.0.0.1:${first.port}`)
    await expect(second.open()).rejects.toThrow(
      `listeners: cannot listen on PLAINTEXT://127.0.0.1:${first.port}: the port is taken by another process, or for up to a minute by a closed connection in TIME-WAIT (EADDRINUSE)`,
    )
    first.close()
  })

  test('reports an address that this machine does not have', async () => {
    await expect(listenerOn('PLAINTEXT://192.0.2.1:9092').open()).rejects.toThrow(
      /192\.0\.2\.1:9092: this machine has no such address; .*advertised\.listeners \(EADDRNOTAVAIL\)/,
    )
  })

  test('listens only on the configured address', async () => {
    const listener = listenerOn('PLAINTEXT://127.0.0.1:0')
    await listener.open()
    const [error] = (await once(connect({ host: '127.0.0.2', port: listener.port }), 'error')) as [
      NodeJS.ErrnoException,
    ]
    expect(error.code).toBe('ECONNREFUSED')
    listener.close()
  })

  test('closes connections beyond max.connections, and accepts new ones after others have closed', async () => {
    const connections = limited({ all: () => 2 })
    const listener = listenerOn('PLAINTEXT://127.0.0.1:0', connections)
    await listener.open()
    const open = () => connect({ host: '127.0.0.1', port: listener.port })
    const [first] = [open(), open()]
    await waitUntil(() => connections.size === 2, 'two are open')
    await once(open().resume(), 'close')
    expect(connections.size).toBe(2)
    first.destroy()
    await waitUntil(() => connections.size === 1, 'one has gone')
    open()
    await waitUntil(() => connections.size === 2, 'another is open')
    listener.close()
    await connections.closeAll(100)
    expect(connections.size).toBe(0)
  })

  test('delays before it closes connections above the connection rate of their address', async () => {
    const clock = new ManualClock()
    const connections = limited({ rateOfAddress: () => 0.1 })
    const listener = listenerOn('PLAINTEXT://127.0.0.1:0', connections, clock)
    await listener.open()
    const open = () => connect({ host: '127.0.0.1', port: listener.port }).resume()
    const first = open()
    await waitUntil(() => connections.size === 1, 'the first is served')
    const second = open()
    await once(second, 'connect')
    let ended = false
    const closed = once(second, 'close').then(() => (ended = true))
    await waitUntil(() => clock.pending > 0, 'the second waits')
    expect([connections.size, ended]).toEqual([1, false])
    clock.advance(1000)
    await closed
    first.destroy()
    listener.close()
    await connections.closeAll(100)
  })

  test('closes connections beyond the limit of their address', async () => {
    const connections = limited({ ofAddress: (address) => (address === '127.0.0.1' ? 2 : 10) })
    const listener = listenerOn('PLAINTEXT://127.0.0.1:0', connections)
    await listener.open()
    const open = (localAddress: string) => connect({ host: '127.0.0.1', port: listener.port, localAddress })
    const [first] = [open('127.0.0.1'), open('127.0.0.1')]
    await waitUntil(() => connections.size === 2, 'two are open')
    await once(open('127.0.0.1').resume(), 'close')
    open('127.0.0.5')
    await waitUntil(() => connections.size === 3, 'another address is served')
    first.destroy()
    await waitUntil(() => connections.size === 2, 'one has gone')
    open('127.0.0.1')
    await waitUntil(() => connections.size === 3, 'another of the same address is served')
    listener.close()
    await connections.closeAll(100)
    expect(connections.size).toBe(0)
  })

  test('accepts new connections quickly while existing connections are busy', async () => {
    const CLIENTS = 40
    const connections = limited({ all: () => 2 * CLIENTS, ofAddress: () => 2 * CLIENTS })
    let served = 0
    const listener = listenerOn('PLAINTEXT://127.0.0.1:0', connections, systemClock, () => {
      served += 1
      const startedMs = performance.now()
      while (performance.now() - startedMs < 1);
      return Promise.resolve([Buffer.from('!')])
    })
    await listener.open()
    const request = Buffer.from([0, 0, 0, 1, 0])
    const open = () => connect({ host: '127.0.0.1', port: listener.port })
    const busy = Array.from({ length: CLIENTS }, () => {
      const socket = open()
      socket.on('data', () => socket.write(request))
      return socket
    })
    await waitUntil(() => connections.size === CLIENTS, 'all are open')
    for (const socket of busy) socket.write(request)
    await waitUntil(() => served > CLIENTS, 'they are served')
    served = 0
    for (let count = 0; count < CLIENTS; count += 1) open()
    await waitUntil(() => connections.size === 2 * CLIENTS, 'the others are open')
    // Each turn of the event loop accepts one connection. Without a limit, it would also serve every busy connection.
    expect(served).toBeLessThan((CLIENTS * CLIENTS) / 4)
    listener.close()
    await connections.closeAll(0)
  })

  test('delays connections above max.connection.creation.rate, and refuses delays over 10 seconds', async () => {
    const clock = new ManualClock()
    const connections = new Connections(
      {
        all: () => 100,
        ofAddress: () => 100,
        rate: () => 2,
        rateOfAddress: () => Infinity,
        isMember: () => false,
      },
      clock,
    )
    const waits = Array.from({ length: 23 }, () => connections.turnMs('10.0.0.1'))
    expect(waits.slice(0, 6)).toEqual([0, 0, 0, 500, 1000, 1500])
    expect(waits.at(-1)).toBe(10_000)
    expect(connections.refusal('10.0.0.1')).toBe('max.connection.creation.rate')
    clock.advance(5000)
    expect(connections.refusal('10.0.0.1')).toBeUndefined()
  })

  test('limits of 0 still admit brokers and one local connection, which can raise them', () => {
    let allowed = 0
    const limits = {
      all: () => allowed,
      ofAddress: () => allowed,
      rate: () => allowed,
      rateOfAddress: () => allowed,
    }
    const connections = limited({ ...limits, isMember: (address) => address === '10.0.0.2' })
    expect(connections.refusal('10.0.0.1')).toBe('max.connections')
    for (const address of ['10.0.0.2', '10.0.0.2', '127.0.0.1']) {
      expect([address, connections.refusal(address), connections.turnMs(address)]).toEqual([
        address,
        undefined,
        0,
      ])
      connections.count(address)
    }
    expect(connections.refusal('127.0.0.1')).toBe('max.connections')
    allowed = 100
    expect(connections.refusal('10.0.0.1')).toBeUndefined()
    expect(connections.turnMs('10.0.0.1')).toBe(0)
  })
})
