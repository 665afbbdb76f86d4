import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { promisify } from 'node:util'

import { lookForBlocked, parseTries, tryPorts } from '../../../provision/commands/addresses.ts'

test('a refused connection has passed the firewall, but counts if a broker must listen', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const blocked = async (mustListen: boolean): Promise<string> => {
    const [program, ...args] = lookForBlocked(port, ['127.0.0.1'], { mustListen }).argv
    return (await promisify(execFile)(program!, args)).stdout
  }
  expect([await blocked(false), await blocked(true)]).toEqual(['', ''])
  await once(server.close(), 'close')
  expect([await blocked(false), await blocked(true)]).toEqual(['', '127.0.0.1\n'])
})

test('tries of several ports come back in their order, and send nothing', async () => {
  const received = Promise.withResolvers<unknown[]>()
  const servers = [createServer((socket) => received.resolve(socket.toArray())), createServer()]
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')))
  const ports = servers.map((server) => ({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }))
  await once(servers[1]!.close(), 'close')
  const [program, ...args] = tryPorts(ports.toReversed()).argv
  expect(parseTries((await promisify(execFile)(program!, args)).stdout, 2)).toEqual(['refused', 'open'])
  expect(await received.promise).toEqual([])
  servers[0]!.close()
})
