/** Consecutive TCP ports of the loopback on which no process listens. */
import { createServer } from 'node:net'
import { brokerIdsOf } from '../../common/broker-ids.ts'

/** Below the range from which systems take ports for outgoing connections. */
const FIRST = 20_000
const LAST = 30_000

/** The first of `count` free ports. With several `processes`, the ports of a node's extra brokers are free too. */
export async function freePorts(count: number, processes = 1): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const first = FIRST + Math.floor(Math.random() * (LAST - FIRST - count))
    const ports = Array.from({ length: count }, (_unused, index) => first + index)
    const free = await Promise.all(ports.flatMap((port) => brokerIdsOf(port, processes)).map(isFree))
    if (free.every(Boolean)) return first
  }
  throw new Error(`no ${count} consecutive free ports found`)
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ port, host: '127.0.0.1' }, () => server.close(() => resolve(true)))
  })
}
