/** A broker continues to serve or recovers by itself when something that it depends on fails. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { execa } from 'execa'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { freePorts } from '../support/free-ports.ts'
import { NotifyReceiver } from '../support/notify-receiver.ts'
import type { Place } from '../support/place.ts'
import { both, describeWith } from '../support/requires.ts'
import { tmpfsDisks } from '../setup/small-disks.ts'
import { mountDisk, type SmallDisk } from '../support/small-disk.ts'
import { type BrokerOptions, BrokerProcess } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { TestClient } from '../support/test-client.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'
import { namespaces } from '../setup/namespaces.ts'

const newPath = tempFolder()

const brokers: BrokerProcess[] = []
afterEach(() => Promise.all(brokers.splice(0).map((broker) => broker.end('SIGKILL'))))

function run(options: BrokerOptions): BrokerProcess {
  const broker = new BrokerProcess(options)
  brokers.push(broker)
  return broker
}

/** Runs the program at the loopback address, in a shell command between `before` and `behind`. */
function throughShell(before: string, behind = ''): Place {
  return {
    host: '127.0.0.1',
    command: (program, args) => ['/bin/sh', ['-c', `${before} exec "$0" "$@" ${behind}`, program, ...args]],
  }
}

/** Whether a client can connect and create a topic. */
async function makesTopic(address: string, name: string): Promise<boolean> {
  const client = await TestClient.connect(address).catch(() => undefined)
  if (client === undefined) return false
  try {
    return await isMade(client, name)
  } catch {
    return false
  } finally {
    client.close()
  }
}

async function isMade(client: TestClient, name: string): Promise<boolean> {
  const { topics } = await client.request(CreateTopics, 7, {
    topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  })
  return topics[0]?.errorCode === 0
}

test('a broker does not write into the mount point of a linked partition whose disk is missing', async () => {
  const [logs, mountPoint] = [newPath('logs'), newPath('mount-point')]
  for (const folder of [logs, mountPoint]) mkdirSync(folder)
  symlinkSync(mountPoint, `${logs}/t-0`)
  const broker = run({ overrides: { 'log.dirs': logs } })
  await broker.exited
  expect(JSON.stringify(broker.logs) + broker.stderr).toContain('leads to no partition')
})

test('a broker serves and stops normally if the disk for its log output is full', async () => {
  const port = await freePorts(1)
  const broker = run({ port, place: throughShell('', '>/dev/full 2>&1') })
  const address = `127.0.0.1:${port}`
  await waitUntil(() => broker.hasEnded || makesTopic(address, 'made'), 'it serves')
  expect(broker.hasEnded).toBe(false)
  expect(await broker.stop()).toEqual({ code: 0, signal: null })
}, 60_000)

test('a broker without free file descriptors refuses connections, and serves the existing ones', async () => {
  const broker = await run({ place: throughShell('ulimit -n 120;') }).started()
  const client = await TestClient.connect(broker.address)
  const others = await Promise.all(Array.from({ length: 150 }, () => TestClient.connect(broker.address)))
  await waitUntil(
    () => broker.logged('connections refused').length > 0 || broker.hasEnded,
    'some are refused',
  )
  for (let number = 0; number < 10; number += 1) expect(await isMade(client, `made-${number}`)).toBe(true)
  for (const other of others) other.close()
  await waitUntil(() => makesTopic(broker.address, 'later'), 'new ones are served')
  client.close()
  expect(await broker.stop()).toEqual({ code: 0, signal: null })
}, 120_000)

/** Runs a broker in its own network. Starts it again after a failure, as systemd does. */
function runAsUnit(host: string, options: BrokerOptions = {}): BrokerProcess {
  const script = 'ip link set lo up; until "$0" "$@"; do :; done'
  const unshare = ['--net', '--pid', '--fork', '--kill-child', 'sh', '-c', script]
  const place: Place = { host, command: (program, args) => ['unshare', [...unshare, program, ...args]] }
  return run({ ...options, place, environment: { NOTIFY_SOCKET: receiver.name } })
}

let receiver: NotifyReceiver
beforeEach(() => (receiver = new NotifyReceiver(newPath('notify'))))
afterEach(() => receiver.close())

await describeWith(namespaces, 'a host that boots before it has its address', () => {
  test('its broker restarts slowly enough for systemd, and serves once the address exists', async () => {
    const host = '10.99.0.1'
    const broker = runAsUnit(host)
    const started = broker.started()
    await waitUntil(() => broker.stderr.includes('this machine has no such address'), 'it has tried')
    const failedMs = performance.now()
    const network = ['--target', String(broker.pid), '--net']
    await execa('nsenter', [...network, 'ip', 'address', 'add', host, 'dev', 'lo'])
    await started
    expect(performance.now() - failedMs).toBeGreaterThan(12_000)
    expect(broker.logged('broker cannot start')).toHaveLength(1)
  }, 120_000)
})

await describeWith(
  both(namespaces, tmpfsDisks),
  'a disk that is full when a killed broker starts again',
  () => {
    let disk: SmallDisk
    afterEach(() => disk.unmount())

    test('the broker serves once there is room', async () => {
      const folder = newPath('folder')
      mkdirSync(folder)
      disk = await mountDisk({ kind: 'tmpfs', folder, sizeMiB: 32 })
      const options = { folder, overrides: { 'log.dirs': path.join(disk.path, 'logs') } }
      const first = await run(options).started()
      const client = new WireClient([first.address])
      await client.createTopic('kept', { partitions: 1, replicationFactor: 1 })
      await client.write('kept', 0, ['a', 'b'.repeat(3000)])
      await client.close()
      await first.end('SIGKILL')
      const ballast = path.join(disk.path, 'ballast')
      writeFileSync(ballast, Buffer.alloc(disk.usableBytes))

      const again = runAsUnit('127.0.0.1', options)
      const started = again.started()
      await waitUntil(() => again.stderr.includes('no space left on device'), 'it has tried')
      rmSync(ballast)
      await started
      expect(again.logged('broker cannot start')).toHaveLength(1)
      await again.end('SIGKILL')
    }, 120_000)
  },
)
