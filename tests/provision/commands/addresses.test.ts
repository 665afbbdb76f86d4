import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { promisify } from 'node:util'

import { lookForBlocked } from '../../../provision/commands/addresses.ts'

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
