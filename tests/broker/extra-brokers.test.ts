/** One node with two brokers: what happens if the extra broker cannot start, or hangs. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import os from 'node:os'
import path from 'node:path'
import { loadConfig } from '../../broker/config/config.ts'
import { divideNode, EXTRA_SILENCE_MS } from '../../broker/extra-brokers.ts'
import { freePorts } from '../support/free-ports.ts'
import { ManualClock } from '../support/manual-clock.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { startBroker } from '../support/start-broker.ts'
import { waitUntil } from '../support/wait-until.ts'

const overrides = { 'broker.processes': '2' }
const TIMEOUT_MS = 120_000
let folder: string

beforeEach(() => {
  folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-extra-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function writeForeignMeta(directory: string, id: number): void {
  mkdirSync(path.join(folder, directory), { recursive: true })
  writeFileSync(
    path.join(folder, directory, 'meta.properties'),
    `version=1\ncluster.id=other\nnode.id=${id}\n`,
  )
}

test(
  "the node does not start if an extra broker's port is taken",
  async () => {
    const port = await freePorts(1, 2)
    const holder = createServer().listen(port + 1000, '127.0.0.1')
    await once(holder, 'listening')
    await expect(startBroker({ folder, port, overrides })).rejects.toThrow(
      new RegExp(`exited with 1: broker cannot start: broker 1001 of this node: .*${port + 1000}`),
    )
    holder.close()
  },
  TIMEOUT_MS,
)

test(
  "an extra broker's folder of another cluster names the node to recover",
  async () => {
    writeForeignMeta('logs/broker.1001', 1001)
    await expect(startBroker({ folder, overrides })).rejects.toThrow(
      /broker\.1001\/meta\.properties.* recover-meta --node 1\n/,
    )
  },
  TIMEOUT_MS,
)

test(
  "no extra broker founds a cluster in a quorum that has lost the first broker's",
  async () => {
    writeForeignMeta('logs', 1)
    await expect(startBroker({ folder, overrides })).rejects.toThrow('knows no cluster')
    expect(existsSync(path.join(folder, 'logs/broker.1001'))).toBe(false)
  },
  TIMEOUT_MS,
)

test(
  'an extra broker that hangs is killed, and started again',
  async () => {
    const [clock, { logger, lines }] = [new ManualClock(), recordingLogger()]
    const config = loadConfig({
      ...overrides,
      'node.id': '7',
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'log.dirs': path.join(folder, 'logs'),
      'quorum.connect': `embedded:${path.join(folder, 'metadata.db')}`,
    })
    const pids = (): string =>
      execFileSync('ps', ['-o', 'pid=,args=', '--ppid', String(process.pid)], { encoding: 'utf8' }).match(
        /\d+(?= .* --extra-broker 1007$)/m,
      )?.[0] ?? ''
    const extra = divideNode(config, { clock, logger }).extras[0]!
    try {
      await extra.start()
      const frozen = pids()
      process.kill(Number(frozen), 'SIGSTOP')
      await waitUntil(() => {
        clock.advance(EXTRA_SILENCE_MS / 3)
        return lines.some(({ msg }) => msg === 'extra broker ended; starting it again')
      }, 'the broker has ended')
      expect(lines[0]).toMatchObject({ level: 'error', msg: 'extra broker hangs; killing it' })
      clock.advance(1_000)
      await waitUntil(() => ![frozen, ''].includes(pids()), 'another process runs')
    } finally {
      await extra.stop()
    }
    expect(pids()).toBe('')
  },
  TIMEOUT_MS,
)
