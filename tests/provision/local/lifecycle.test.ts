/** `npm run provision` on this machine, as an operator uses it: the real command with real brokers. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import process from 'node:process'

import { jest } from '@jest/globals'
import { execa } from 'execa'

import { identify } from '../../../common/runtime/process-identity.ts'
import { freePorts } from '../../support/free-ports.ts'
import { git } from '../../support/git.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

jest.setTimeout(600_000)

const MAIN = path.resolve(import.meta.dirname, '../../../provision/main.ts')
const folders: string[] = []

// Runs before the temporary folder is removed, because `destroy` needs the files that identify the brokers'
// processes.
afterAll(async () => {
  const left = folders.filter((folder) => existsSync(path.join(folder, 'cluster.json')))
  const destroyed = await Promise.all(
    left.map((folder) => provision('--local', '--folder', folder, 'destroy', '--yes')),
  )
  expect(destroyed.map(({ stderr }) => stderr)).toEqual(left.map(() => ''))
})

const newPath = tempFolder()

interface Ended {
  readonly exitCode?: number | undefined
  readonly stdout: string
  readonly stderr: string
}

interface BrokerStatus {
  readonly id: number
  readonly state: string
  readonly pid: number
  readonly port: number
  readonly inSync: number
  readonly replicas: number
}

/** Reserves a folder and ports for one cluster, and returns the command for it. */
async function newCluster(): Promise<{
  folder: string
  port: number
  run: (...args: string[]) => Promise<Ended>
  status: () => Promise<{ healthy: boolean; brokers: BrokerStatus[]; clusterId: string }>
}> {
  const folder = newPath('cluster')
  const port = await freePorts(3)
  folders.push(folder)
  const run = (...args: string[]): Promise<Ended> => provision('--local', '--folder', folder, ...args)
  return { folder, port, run, status: async () => JSON.parse((await run('status', '--json')).stdout) }
}

async function provision(...args: string[]): Promise<Ended> {
  return await execa(process.execPath, [MAIN, ...args], { reject: false, timeout: 200_000, stdin: 'ignore' })
}

describe('a cluster on this machine', () => {
  const cluster = newCluster()

  test('is created, accepts records, and is shown by status', async () => {
    const { run, port, status } = await cluster
    const made = await run('--port', String(port))
    expect(made.stderr).toBe('')
    expect(made.exitCode).toBe(0)
    expect(made.stdout).toMatch(
      /✓ records {5}written and read through brokers 1, 2, 3 \(a topic of replication factor 3\)/,
    )
    expect(made.stdout).toMatch(/a disk sync takes [\d.]+ ms, so expect acks=all to wait about \d+ ms/)
    expect(made.stdout).toContain(`127.0.0.1:${port},127.0.0.1:${port + 1},127.0.0.1:${port + 2}`)
    const { healthy, brokers } = await status()
    expect(healthy).toBe(true)
    expect(brokers.map((broker) => [broker.id, broker.state, broker.port])).toEqual([
      [1, 'serving', port],
      [2, 'serving', port + 1],
      [3, 'serving', port + 2],
    ])
  })

  test('is not changed by a second run', async () => {
    const { run, status } = await cluster
    const before = await status()
    const again = await run('--json')
    expect(JSON.parse(again.stdout)).toMatchObject({ ok: true, changed: 0, changes: [] })
    expect((await run()).stdout).toContain('0 changed')
    expect(await status()).toEqual(before)
  })

  test('has a killed broker in status, and the next run starts only that broker', async () => {
    const { run, status } = await cluster
    const before = await status()
    process.kill(before.brokers[1]!.pid, 'SIGKILL')
    const shown = await run('status')
    expect(shown.exitCode).toBe(3)
    expect(shown.stdout).toMatch(/^2 +stopped/m)
    const again = JSON.parse((await run('--json')).stdout) as { changes: string[] }
    expect(again.changes).toEqual(['started broker 2'])
    const after = await status()
    expect(after.healthy).toBe(true)
    expect(after.brokers.map(({ pid }) => pid === before.brokers[1]!.pid)).toEqual([false, false, false])
    expect(after.brokers[0]!.pid).toBe(before.brokers[0]!.pid)
    expect(after.brokers[2]!.pid).toBe(before.brokers[2]!.pid)
  })

  test('keeps its data and its cluster id when it is stopped and started', async () => {
    const { folder, run, status } = await cluster
    const before = await status()
    const stopped = await run('stop')
    expect(stopped.exitCode).toBe(0)
    expect(before.brokers.map(({ pid }) => identify(pid))).toEqual([undefined, undefined, undefined])
    expect(existsSync(path.join(folder, 'broker1/logs/.kafka_cleanshutdown'))).toBe(true)
    expect((await run('stop')).stdout).toBe('0 changed: no broker was running')
    expect((await run()).exitCode).toBe(0)
    expect((await status()).clusterId).toBe(before.clusterId)
  })

  test('reports the logs of a topic that was deleted while a broker was down', async () => {
    const { folder, port, run, status } = await cluster
    const client = new WireClient([`127.0.0.1:${port}`])
    for (const topic of ['kept', 'gone']) {
      await client.createTopic(topic, { partitions: 2, replicationFactor: 3 })
      await client.waitUntilServed(topic)
    }
    await waitUntil(() => existsSync(path.join(folder, 'broker3/logs/gone-1')), 'broker 3 has the log')
    process.kill((await status()).brokers[2]!.pid, 'SIGKILL')
    await client.deleteTopic('gone')
    await client.close()
    expect((await run()).exitCode).toBe(0)
    expect((await run('doctor')).stdout).toMatch(/node 3 keeps unused logs of 1 topic: gone[^]*find .*-stray/)
  })

  test('stays out of a repository around it, also if an earlier run has made the folder', async () => {
    const { folder, run } = await cluster
    const untracked = () => git(path.dirname(folder), 'status', '--porcelain', '--', folder)
    git(path.dirname(folder), 'init')
    expect(untracked()).toBe('')
    rmSync(path.join(folder, '.gitignore'))
    expect(untracked()).not.toBe('')
    await run('apply')
    expect(untracked()).toBe('')
  })

  test('is destroyed only with --yes, and files of others stay', async () => {
    const { folder, run } = await cluster
    const refused = await run('destroy')
    expect(refused.exitCode).toBe(1)
    expect(refused.stderr).toContain('--yes')
    writeFileSync(path.join(folder, 'notes.txt'), 'mine')
    const destroyed = await run('destroy', '--yes')
    expect(destroyed.stdout).toContain('except notes.txt')
    expect(readFileSync(path.join(folder, 'notes.txt'), 'utf8')).toBe('mine')
    expect(existsSync(path.join(folder, 'broker1'))).toBe(false)
  })
})

describe('a run that cannot succeed', () => {
  test('refuses a taken port before it creates anything', async () => {
    const { folder, port, run } = await newCluster()
    const server = createServer().listen(port + 1, '127.0.0.1')
    await once(server, 'listening')
    try {
      const refused = await run('--port', String(port))
      expect(refused.exitCode).toBe(1)
      expect(refused.stderr).toMatch(
        new RegExp(`port ${port + 1} is taken by process ${process.pid}.*--port`),
      )
      expect(existsSync(folder)).toBe(false)
    } finally {
      server.close()
    }
  })

  test('refuses a disk without free space', async () => {
    // Every Linux machine has this file system, which has no free space.
    const refused = await provision(
      '--local',
      '--folder',
      '/proc/brokerkit',
      '--port',
      String(await freePorts(3)),
    )
    expect(refused.exitCode).toBe(1)
    expect(refused.stderr).toContain('the disk of /proc/brokerkit has 0 bytes free')
  })

  test('says why a broker did not start, and stops the others again', async () => {
    const { folder, port, run, status } = await newCluster()
    await run('--port', String(port))
    await run('stop')
    appendFileSync(path.join(folder, 'broker2/server.properties'), 'log.segment.bytes=many\n')
    const failed = await run()
    expect(failed.exitCode).toBe(1)
    expect(failed.stderr).toMatch(/broker 2 did not start:.*log\.segment\.bytes/s)
    expect((await status()).brokers.map(({ state }) => state)).toEqual(['stopped', 'stopped', 'stopped'])
  })

  test('names a damaged pid file, and says to delete it', async () => {
    const { folder, port, run } = await newCluster()
    await run('--port', String(port))
    await run('stop')
    const file = path.join(folder, 'broker3/broker.pid')
    writeFileSync(file, 'what?')
    const refused = await run()
    expect(refused.exitCode).toBe(1)
    expect(refused.stderr).toMatch(/broker3\/broker\.pid is damaged.*delete this file/s)
    rmSync(file)
  })

  test('names a wrong cluster.id, which recover-meta corrects and keeps in a backup', async () => {
    const { folder, port, run, status } = await newCluster()
    await run('--port', String(port))
    await run('stop')
    const file = path.join(folder, 'broker2/logs/meta.properties')
    const spoilt = readFileSync(file, 'utf8').replace(/cluster\.id=.*/, 'cluster.id=AAAAAAAAAAAAAAAAAAAAAA')
    writeFileSync(file, spoilt)
    expect((await run()).stderr).toMatch(/broker 2 did not start:.*--folder \S+ recover-meta --node 2/s)
    const recovered = await run('recover-meta', '--node', '2', '--json')
    expect(recovered.stderr).toBe('')
    const { backups } = JSON.parse(recovered.stdout) as { backups: string[] }
    expect(backups.map((backup) => readFileSync(backup, 'utf8'))).toEqual([spoilt])
    const { healthy, clusterId } = await status()
    expect(healthy).toBe(true)
    expect(readFileSync(file, 'utf8')).toContain(`\ncluster.id=${clusterId}\n`)
  })

  test('refuses a folder with files of others, and keeps them', async () => {
    const folder = newPath('photos')
    mkdirSync(folder)
    writeFileSync(path.join(folder, 'holiday.jpg'), '')
    for (const verb of [[], ['status'], ['stop'], ['destroy', '--yes']]) {
      const refused = await provision('--local', '--folder', folder, ...verb)
      expect(refused.exitCode).toBe(1)
      expect(refused.stderr).toContain('has holiday.jpg but no cluster.json')
    }
    expect(existsSync(path.join(folder, 'holiday.jpg'))).toBe(true)
  })

  test('stops its brokers again after Ctrl+C', async () => {
    const { folder, port, status } = await newCluster()
    const args = [MAIN, '--local', '--folder', folder, '--port', String(port)]
    const command = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const ended = new Promise((resolve) => command.once('exit', resolve))
    await new Promise<void>((resolve) =>
      command.stdout.on('data', (data: Buffer) => String(data).includes('settings') && resolve()),
    )
    command.kill('SIGINT')
    expect(await ended).toBe(130)
    expect((await status()).brokers.map(({ state }) => state)).toEqual(['stopped', 'stopped', 'stopped'])
  })
})

test('a wrong command line ends with exit code 64', async () => {
  expect((await provision('--local', 'stauts')).exitCode).toBe(64)
  expect((await provision('--local', '--port', '0')).exitCode).toBe(64)
  const { exitCode, stdout } = await provision('--local', 'status', '--jsn', '--json')
  expect([exitCode, JSON.parse(stdout)]).toEqual([
    64,
    { ok: false, error: expect.stringMatching(/^error: unknown option '--jsn'/) },
  ])
})
