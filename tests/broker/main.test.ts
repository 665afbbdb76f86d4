/** Runs a broker as a process: its errors at the start, its command line, and how it stops. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import path from 'node:path'
import { execa } from 'execa'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { NotifyReceiver } from '../support/notify-receiver.ts'
import { type BrokerOptions, BrokerProcess, startBroker } from '../support/start-broker.ts'
import { startCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { TestClient } from '../support/test-client.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const MAIN = path.resolve(import.meta.dirname, '../../broker/main.ts')
const newPath = tempFolder()

function newFolder(): string {
  const folder = newPath('broker')
  mkdirSync(folder)
  return folder
}

/** Starts a broker that must fail. Returns what it wrote to stderr. */
async function failedStart(options: BrokerOptions): Promise<string> {
  const broker = new BrokerProcess({ folder: newFolder(), ...options })
  await expect(broker.started()).rejects.toThrow('exited with 1')
  expect(await broker.exited).toEqual({ code: 1, signal: null })
  return broker.stderr
}

describe('a broker that cannot start says why in one line', () => {
  test('if a setting is invalid', async () => {
    const stderr = await failedStart({ overrides: { 'num.partitions': 'many' } })
    expect(stderr).toMatch(
      /^broker cannot start: \S+server\.properties:\d+: num\.partitions=many: must be a whole number\n$/,
    )
  })

  test('if it has a bucket, and no keys to seal the metadata for', async () => {
    const stderr = await failedStart({ overrides: { 'bucket.url': 'http://127.0.0.1:1/backup/prod' } })
    expect(stderr).toMatch(
      /^broker cannot start: bucket.url is set, but bucket.recipients.file is not\..*\n$/,
    )
  })

  test('if the first line of a UTF-16 file is invalid', () => {
    const file = path.join(newFolder(), 'server.properties')
    writeFileSync(file, Buffer.from('\uFEFFnum.partitions=many\r\n', 'utf16le'))
    const { stderr } = spawnSync(process.execPath, ['broker/main.ts', file], { encoding: 'utf8' })
    expect(stderr).toBe(`broker cannot start: ${file}:1: num.partitions=many: must be a whole number\n`)
  })

  test('if its port is taken', async () => {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    const stderr = await failedStart({ port })
    server.close()
    expect(stderr).toBe(
      `broker cannot start: listeners: cannot listen on PLAINTEXT://127.0.0.1:${port}: the port is taken by another process, or for up to a minute by a closed connection in TIME-WAIT (EADDRINUSE)\n`,
    )
  })

  test('if the metadata quorum does not answer', async () => {
    const stderr = await failedStart({
      quorum: '127.0.0.1:1,127.0.0.1:2/chroot',
      overrides: { 'quorum.connect.timeout.ms': '1000' },
    })
    expect(stderr).toMatch(/^broker cannot start: .*127\.0\.0\.1:1.*1000 ms.*\n$/)
  })

  test('if a log directory belongs to another cluster', async () => {
    const folder = newFolder()
    const first = await startBroker({ folder })
    await first.stop()
    const file = path.join(first.logDir, 'meta.properties')
    const text = readFileSync(file, 'utf8')
    writeFileSync(file, text.replace(/cluster\.id=.*/, 'cluster.id=ABCDEFGHIJKLMNOPQRSTUQ'))
    const stderr = await failedStart({ folder })
    expect(stderr).toContain(file)
    expect(stderr).toContain('ABCDEFGHIJKLMNOPQRSTUQ')
    expect(stderr).toContain(/cluster\.id=(\S+)/.exec(text)![1])
  }, 120_000)

  test('if its logs belong to a cluster but the quorum is empty, and creates no cluster there', async () => {
    const folder = newFolder()
    const first = await startBroker({ folder })
    await first.stop()
    const text = readFileSync(path.join(first.logDir, 'meta.properties'), 'utf8')
    const quorum = `embedded:${newPath('other.db')}`
    for (const _attempt of [1, 2]) {
      const stderr = await failedStart({ folder, quorum })
      expect(stderr).toContain(/cluster\.id=(\S+)/.exec(text)![1])
      expect(stderr).toContain(`there is no /cluster/id at quorum.connect=${quorum}. Nothing was changed.`)
    }
    expect(readFileSync(path.join(first.logDir, 'meta.properties'), 'utf8')).toBe(text)
  }, 120_000)

  test('if another live broker has its id', async () => {
    const quorum = `embedded:${newPath('metadata.db')}`
    const overrides = { 'quorum.session.timeout.ms': '5000' }
    const first = await startBroker({ quorum, overrides })
    const stderr = await failedStart({ quorum, overrides })
    expect(stderr).toContain(`another broker with id 1 is alive at ${first.address}`)
    await first.stop()
  }, 120_000)
})

describe('the command line', () => {
  const run = (args: readonly string[], env = {}) =>
    execa(process.execPath, [MAIN, ...args], { env, reject: false })

  test('prints the usage for --help', async () => {
    const { exitCode, stdout, stderr } = await run(['--help'])
    expect([exitCode, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(/^usage: npm run broker -- server\.properties/)
  })

  test.each([
    ['no file', [], {}, 'name one server.properties'],
    ['an unknown option', ['--overide', 'a=b'], {}, "Unknown option '--overide'"],
    ['an override without a value', ['x', '--override', 'a'], {}, '--override a: must be key=value'],
    ['an unknown level', ['x'], { LOG_LEVEL: 'loud' }, 'LOG_LEVEL=loud: must be one of'],
  ])('reports %s with the usage and without a stack trace', async (_what, args, env, message) => {
    const { exitCode, stdout, stderr } = await run(args, env)
    expect([exitCode, stdout]).toEqual([1, ''])
    expect(stderr).toMatch(/\n\nusage: npm run broker/)
    expect(stderr.startsWith(message)).toBe(true)
    expect(stderr).not.toContain('    at ')
  })
})

test('a broker tells systemd when it starts, serves and stops', async () => {
  const receiver = new NotifyReceiver(newPath('notify'))
  const environment = { NOTIFY_SOCKET: receiver.name, WATCHDOG_USEC: '60000000' }
  const broker = new BrokerProcess({ folder: newFolder(), environment })
  await waitUntil(() => receiver.messages.length > 0, 'it says something', 30_000)
  expect(receiver.messages[0]).toBe('EXTEND_TIMEOUT_USEC=60000000')
  await broker.started()
  await waitUntil(() => receiver.messages.includes('READY=1\nWATCHDOG=1'), 'it serves', 30_000)
  await broker.stop()
  expect(receiver.messages.at(-1)).toBe('STOPPING=1')
  receiver.close()
}, 90_000)

describe('a broker that gets a signal to stop', () => {
  test('exits with 0, marks its logs clean, and has its topics after a restart', async () => {
    const folder = newFolder()
    const broker = await startBroker({ folder })
    const client = await TestClient.connect(broker.address)
    await client.request(CreateTopics, 7, {
      topics: [{ name: 'kept', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
    })
    expect(await broker.stop()).toEqual({ code: 0, signal: null })
    expect(readdirSync(broker.logDir)).toEqual(
      expect.arrayContaining(['.kafka_cleanshutdown', 'kept-0', 'kept-1']),
    )
    expect(broker.stderr).toBe('')
    client.close()

    const again = await startBroker({ folder })
    const other = await TestClient.connect(again.address)
    const { topics } = await other.request(Metadata, 12, { topics: null })
    expect(topics.map(({ name }) => name)).toEqual(['kept'])
    other.close()
    await again.stop()
  }, 120_000)

  test('answers the request in process before it exits', async () => {
    const broker = await startBroker()
    const client = await TestClient.connect(broker.address)
    const answer = client.request(CreateTopics, 7, {
      topics: [{ name: 'last', numPartitions: 20, replicationFactor: 1, assignments: [], configs: [] }],
    })
    const other = await TestClient.connect(broker.address)
    await waitUntil(async () => {
      const { topics } = await other.request(Metadata, 12, { topics: null })
      return topics.some(({ name }) => name === 'last')
    }, 'the request has been read')
    other.close()
    const exit = broker.stop()
    expect((await answer).topics[0]).toMatchObject({ name: 'last', errorCode: 0 })
    expect(await exit).toEqual({ code: 0, signal: null })
    client.close()
  }, 120_000)

  test('ignores a second signal', async () => {
    const broker = await startBroker()
    broker.signal('SIGTERM')
    broker.signal('SIGINT')
    expect(await broker.stop()).toEqual({ code: 0, signal: null })
    expect(broker.logged('broker stopped')).toHaveLength(1)
  }, 120_000)

  test('stops while it still waits for the quorum', async () => {
    const broker = new BrokerProcess({ folder: newFolder(), quorum: '127.0.0.1:1' })
    const started = broker.started().catch((error: unknown) => error)
    // The process must already have its signal handlers.
    await Promise.race([started, waitForLog(broker)])
    const exit = await broker.end('SIGTERM')
    expect(exit.code).toBe(0)
    await started
  }, 120_000)

  test('hands over its leaderships before it exits', async () => {
    const cluster = await startCluster({ brokers: 3 })
    const client = new WireClient(cluster.bootstrap, 60_000)
    await client.createTopic('moved', { partitions: 6 })
    // The broker hands over only leaderships that it knows of.
    await client.waitForTopic('moved', [cluster.address(2)])
    expect(await cluster.shutdown(2)).toEqual({ code: 0, signal: null })
    await client.waitForBrokers([cluster.address(1), cluster.address(3)])
    const leaders = (await client.partitions('moved', cluster.address(1))).map(({ leader }) => leader)
    expect(leaders).toHaveLength(6)
    for (const leader of leaders) expect([1, 3]).toContain(leader)
    expect(cluster.broker(2).logged('stopping before other brokers lead all of its partitions')).toEqual([])
    await client.close()
    await cluster.stop()
  }, 120_000)
})

/** Resolves when the broker has logged that it waits for the quorum. */
async function waitForLog(broker: BrokerProcess): Promise<void> {
  while (broker.logged('waiting for the metadata quorum').length === 0) {
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}
