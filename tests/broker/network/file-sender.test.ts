/** A connection without TLS sends stored records straight from their file. The sockets and the file are real. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, openSync, readSync, truncateSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, Socket } from 'node:net'
import path from 'node:path'
import { TLSSocket } from 'node:tls'

import { Connection } from '../../../broker/network/connection.ts'
import { FileSender } from '../../../broker/network/file-sender.ts'
import { RequestMemory } from '../../../broker/network/request-memory.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { StoredBytes } from '../../../common/protocol/writer.ts'
import { BufferPool } from '../../../common/runtime/buffer-pool.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const newPath = tempFolder()
/** More than the buffers of two sockets hold. */
const RECORDS = randomBytes(40 * 2 ** 20 + 123)
const START = 777
const REQUEST = Buffer.from([0, 0, 0, 1, 0])
const RESPONSE = Buffer.concat([Buffer.from('<'), RECORDS, Buffer.from('>')])

const closers: (() => void)[] = []
afterEach(() => {
  for (const close of closers.splice(0)) close()
})

/** The client has sent two requests, and reads nothing until the test calls `receive`. */
async function ask({ refusesSendFile = false } = {}) {
  const file = newPath('log')
  writeFileSync(file, Buffer.concat([Buffer.alloc(START), RECORDS]))
  const descriptor = openSync(file, 'r')
  const placed = refusesSendFile ? openSync(path.dirname(file), 'r') : descriptor
  const stored: StoredBytes = {
    sizeBytes: RECORDS.length,
    read(target, from) {
      if (readSync(descriptor, target, 0, target.length, START + from) < target.length)
        throw new KafkaError('OFFSET_OUT_OF_RANGE', 'the log was cut')
    },
    placeOf: (from) => ({ descriptor: placed, position: START + from }),
  }
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {})
  const [socket] = (await once(server, 'connection')) as [Socket]
  const clock = new ManualClock()
  const memory = new RequestMemory(1_000_000, clock)
  const connection = new Connection({
    socket,
    clientHost: '127.0.0.1',
    listener: 'PLAINTEXT',
    serve: () => Promise.resolve([Buffer.from('<'), stored, Buffer.from('>')]),
    maxFrameBytes: 1000,
    memory,
    buffers: new BufferPool(1_000_000),
    maxIdleMs: -1,
    clock,
    logger: silentLogger,
    onClose: () => {},
  })
  closers.push(() => {
    client.destroy()
    connection.destroy()
    server.close()
    for (const one of new Set([descriptor, placed])) closeSync(one)
  })
  client.write(Buffer.concat([REQUEST, REQUEST]))
  await waitUntil(() => socket.writableLength > 0, 'the socket is full')

  async function receive(): Promise<Buffer> {
    const chunks: Buffer[] = []
    let sizeBytes = 0
    client.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      sizeBytes += chunk.length
    })
    await waitUntil(() => client.destroyed || sizeBytes >= 2 * RESPONSE.length, 'all has arrived')
    return Buffer.concat(chunks)
  }
  return { file, client, socket, connection, memory, receive }
}

test('a client that was slow gets every byte in order, and the broker copies few of them', async () => {
  const { socket, connection, memory, receive } = await ask()
  expect(memory.answerBytes).toBeLessThanOrEqual(16 * 1024)
  expect((await receive()).equals(Buffer.concat([RESPONSE, RESPONSE]))).toBe(true)
  expect(connection.bytesFromFiles).toBeGreaterThan(RECORDS.length)
  expect(connection.bytesFromFiles + socket.bytesWritten).toBe(2 * RESPONSE.length)
})

test('the broker copies the records if the system refuses to send the file', async () => {
  const { connection, receive } = await ask({ refusesSendFile: true })
  expect((await receive()).equals(Buffer.concat([RESPONSE, RESPONSE]))).toBe(true)
  expect(connection.bytesFromFiles).toBe(0)
})

test('the connection closes if the file ends early', async () => {
  const { file, receive } = await ask()
  const left = RECORDS.length - 100_000
  truncateSync(file, START + left)
  const received = await receive()
  expect(received.length).toBeLessThanOrEqual(1 + left)
  expect(received.equals(RESPONSE.subarray(0, received.length))).toBe(true)
})

test('a client that leaves in the middle of a response ends the sending', async () => {
  const { client, socket, memory } = await ask()
  client.resetAndDestroy()
  await waitUntil(() => socket.closed && memory.answerBytes === 0, 'the connection is closed')
  const place = { descriptor: 0, position: 0 }
  expect(FileSender.of(socket)!.send(place, 1)).toBeUndefined()
})

test('a TLS socket never gets bytes straight from a file', () => {
  const socket = new TLSSocket(new Socket())
  expect(FileSender.of(socket)).toBeUndefined()
  socket.destroy()
})

test('the metric of sent bytes counts the bytes from files', async () => {
  const broker = await startBroker({ overrides: { 'metrics.listener': 'http://127.0.0.1:0' } })
  const client = new WireClient([broker.address])
  try {
    const values = Array.from({ length: 5 }, (_, index) => String(index).repeat(100_000))
    await client.createTopic('large', { partitions: 1, replicationFactor: 1 })
    await client.write('large', 0, values)
    expect(await client.readAll('large', 0)).toEqual(values)
    const text = await (await fetch(String(broker.logged('serving metrics')[0]!['url']))).text()
    expect(Number(/^kafka_network_sent_bytes_total (\d+)$/m.exec(text)?.[1])).toBeGreaterThan(500_000)
  } finally {
    await client.close()
    await broker.stop()
  }
})
