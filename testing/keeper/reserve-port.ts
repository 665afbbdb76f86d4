import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'

export const HOST = '127.0.0.1'

/**
 * Returns a free port, and keeps an accepted connection on it until this process ends. A broker can still listen there. But the system
 * gives the port to nobody who asks for a free one, even while the broker is dead and the port refuses connections.
 */
export async function reservePort(): Promise<number> {
  const server = createServer().listen(0, HOST)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  // A client of an earlier test may still try this port.
  const own = connect(port, HOST)
  await new Promise<void>((resolve) => {
    server.on('connection', (socket) => (socket.remotePort === own.localPort ? resolve() : socket.destroy()))
  })
  server.close()
  return port
}
