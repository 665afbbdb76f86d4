/** ZooKeeper's port, for scripts that wait for it. It answers the words of health checks, and closes other connections. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'

import { addressText } from '../../client/address.ts'
import type { Terminal } from '../tool.ts'

const WORD_LENGTH = 4
const CONNECTION_MS = 5_000
const MAX_CONNECTIONS = 100
const STATUS = 'Zookeeper version: none, a stand-in of brokerkit\nMode: standalone\n'
const ANSWERS: Readonly<Record<string, string>> = { ruok: 'imok', isro: 'rw', srvr: STATUS, stat: STATUS }

/** Listens where ZooKeeper would, until the tool ends. Resolves with the address, or with undefined if the settings have no port. */
export async function openClientPort(
  settings: ReadonlyMap<string, string>,
  terminal: Terminal,
): Promise<string | undefined> {
  const port = settings.get('clientPort')?.trim()
  if (!port) return undefined
  if (!/^\d+$/.test(port) || Number(port) > 65_535)
    throw new Error(`clientPort=${port} must be a number up to 65535`)
  const server = createServer(answer)
  server.maxConnections = MAX_CONNECTIONS
  await once(server.listen(Number(port), settings.get('clientPortAddress')?.trim()), 'listening')
  terminal.atEnd(() => void server.close())
  const bound = server.address() as AddressInfo
  return addressText({ host: bound.address, port: bound.port })
}

function answer(socket: Socket): void {
  const timer = setTimeout(() => socket.destroy(), CONNECTION_MS).unref()
  let word = ''
  socket.unref()
  socket.on('error', () => {}).on('close', () => clearTimeout(timer))
  socket.on('data', (chunk: Buffer) => {
    if (socket.writableEnded) return
    word += chunk.toString('latin1', 0, WORD_LENGTH - word.length)
    if (word.length === WORD_LENGTH) socket.end(ANSWERS[word] ?? '')
  })
}
