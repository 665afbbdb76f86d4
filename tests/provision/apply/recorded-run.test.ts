/** Several checkouts in real repositories work on hosts that keep only their record, their releases and the guard. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { historyText } from '../../../provision/applied/history.ts'
import {
  newest,
  RECORD_FILE,
  recordsOn,
  withRun,
  type AppliedRecord,
} from '../../../provision/applied/record.ts'
import { below, whileRecorded, type RecordedRun } from '../../../provision/apply/recorded-run.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { putFile } from '../../../provision/commands/files.ts'
import { lookAtUsed } from '../../../provision/commands/release.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import type { Held, Host, Output, RunOptions } from '../../../provision/ssh/host.ts'
import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { commitAll, git } from '../../support/git.ts'
import { same } from '../../support/machine-in-memory.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const HOURS = 'log.retention.hours'
const REFUSAL = 'this checkout would undo changes that it has never seen. Nothing was changed.'

class RecordingHost implements Host {
  readonly name = 'a host'
  record = ''
  managed = ''
  releases: string[] = []
  isGuarded = false
  properties = 'listeners=PLAINTEXT://:9092'

  async run(command: Command, { stdin }: RunOptions = {}): Promise<Output> {
    const text = command.argv.join(' ')
    if (same(command, putFile('', { owner: '', mode: '' }))) {
      if (text.includes(RECORD_FILE)) this.record = stdin as string
      else this.managed = stdin as string
    }
    if (text.includes('kit-guard')) this.isGuarded = text.includes('systemctl enable')
    const used = [this.releases.at(-1) ?? '-', '-', ...this.releases].join('\n')
    const stdout =
      text === `cat ${RECORD_FILE}` ? this.record : same(command, lookAtUsed('')) ? used : this.properties
    return { exitCode: 0, stdout, stderr: '' }
  }

  attempt(command: Command): Promise<Output> {
    return this.run(command)
  }

  async hold(): Promise<Held> {
    return { isAlive: () => true, write: () => {}, release: async () => {} }
  }

  close(): void {}
}

let hosts: RecordingHost[]
let origin: string

/** A folder with cluster.yaml and with the kit's package.json. The file `kit` has the id of the release that it makes. */
class Desk {
  readonly folder: string
  readonly said: string[] = []

  constructor(folder = newPath('desk')) {
    this.folder = folder
  }

  static clone(...options: readonly string[]): Desk {
    const desk = new Desk()
    git(origin, 'clone', ...options, `file://${origin}`, desk.folder)
    return desk
  }

  /** The files, without git and without .brokerkit. */
  copy(): Desk {
    const desk = new Desk()
    cpSync(this.folder, desk.folder, { recursive: true, filter: (name) => !/\.(git|brokerkit)$/.test(name) })
    return desk
  }

  write(hours?: number, more: object = {}): this {
    const nodes = [1, 2, 3].map((id) => ({ id, address: `192.0.2.${id}` }))
    const file = { name: 'demo', nodes, broker: { settings: { [HOURS]: hours } }, ...more }
    writeFileSync(path.join(this.folder, 'cluster.yaml'), JSON.stringify(file))
    return this
  }

  kit(release: string, version = '0.1.0'): this {
    writeFileSync(path.join(this.folder, 'package.json'), JSON.stringify({ version }))
    writeFileSync(path.join(this.folder, 'kit'), release)
    return this
  }

  push(): this {
    commitAll(this.folder)
    git(this.folder, 'push', 'origin', 'HEAD:main')
    return this
  }

  pull(): this {
    git(this.folder, 'pull', '--ff-only')
    return this
  }

  apply(undo?: number, verb = 'apply'): Promise<void> {
    const id = readFileSync(path.join(this.folder, 'kit'), 'utf8')
    return this.run(verb, undo, async (run, nodes, begin) => {
      await run.refuseStaleFile()
      await run.refuseStaleRelease(nodes.map((node) => ({ ...node, release: { id } }) as ReleasedHost))
      run.applies()
      if (hosts.every(({ releases }) => releases.at(-1) === id)) return
      await begin()
      for (const host of hosts) host.releases = [...host.releases.filter((used) => used !== id), id]
    })
  }

  set(hours?: number): Promise<void> {
    return this.run('set', undefined, async (run) => {
      await run.refuseStaleFile(below('broker.settings'))
      this.write(hours)
    })
  }

  rollback(): Promise<void> {
    return this.run('rollback', undefined, async (_run, _nodes, begin) => {
      await begin()
      for (const host of hosts) host.releases.pop()
    })
  }

  async run(
    verb: string,
    undo: number | undefined,
    work: (run: RecordedRun, nodes: readonly Node[], begin: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const clusterFile = await readClusterFile(path.join(this.folder, 'cluster.yaml'))
    const inventory = inventoryFromClusterFile(clusterFile)!
    const nodes = hosts.map((host, index) => ({ host, inventory: inventory.nodes[index]! }))
    const options = {
      progress: { ...silentProgress, line: (text: string) => void this.said.push(text) },
      root: this.folder,
      undo,
    }
    await whileRecorded(nodes, { inventory, clusterFile }, options, verb, (run, roll) =>
      work(run, nodes, roll.beforeChanges!),
    )
  }
}

async function record(): Promise<AppliedRecord> {
  return newest(await recordsOn(hosts.map((host) => ({ host }) as unknown as Node)), 'demo')
}

async function hours(): Promise<string | undefined> {
  return (await record()).values[`broker.settings.${HOURS}`]
}

let first: Desk
let second: Desk

beforeEach(async () => {
  hosts = [new RecordingHost(), new RecordingHost(), new RecordingHost()]
  origin = newPath('origin')
  mkdirSync(origin)
  git(origin, 'init', '--bare', '--initial-branch=main')
  first = Desk.clone().write().kit('r1').push()
  await first.apply()
  second = Desk.clone()
})

describe('a checkout that is behind', () => {
  test('is refused with the change, its author and the ways forward, and the record stays', async () => {
    process.env['BROKERKIT_OPERATOR'] = 'the second desk'
    await second.set(720).finally(() => delete process.env['BROKERKIT_OPERATOR'])
    expect(second.said).toEqual([expect.stringContaining('cluster.yaml has changed. Commit and push it')])
    expect(first.said).toEqual([])
    const before = await record()
    const refusal = await first.apply().catch(String)
    expect(refusal).toContain(REFUSAL)
    expect(refusal).toMatch(
      /run 2: set by the second desk at \d{4}-\d\d-\d\d \d\d:\d\d UTC, from commit \w{7} with uncommitted edits\n/,
    )
    expect(refusal).toContain(`broker.settings.${HOURS}: (not set) → 720. This checkout has (not set)`)
    expect(refusal).toMatch(/git pull.*\n.*apply --undo 2$/)
    expect(await record()).toEqual(before)
    second.push()
    await first.pull().apply()
    expect(await record()).toEqual(before)
  })

  test('is refused also with an edit of its own, in that key or in another', async () => {
    await second.set(720)
    await expect(first.write(100).apply()).rejects.toThrow('720. This checkout has 100')
    await expect(first.write(undefined, { topics: { a: { partitions: 1 } } }).apply()).rejects.toThrow(
      REFUSAL,
    )
    await expect(first.set(100)).rejects.toThrow(REFUSAL)
  })

  test.each([[[]], [['--depth=1']]])(
    'is refused in a fresh clone %j while the change is not pushed',
    async (options) => {
      first.push().push()
      await second.set(720)
      await expect(Desk.clone(...options).apply()).rejects.toThrow(REFUSAL)
    },
  )

  test('is refused although its history had the value long ago', async () => {
    await first.write(720).push().apply()
    await first.write(24).push().apply()
    await second.pull().set(720)
    await expect(Desk.clone().apply()).rejects.toThrow('24 → 720')
    // The other checkouts do not have the commit from which this change is made.
    await second.set(24)
    git(second.folder, 'commit', '--allow-empty', '--message', 'Only here')
    await second.set(720)
    await expect(Desk.clone().apply()).rejects.toThrow('24 → 720')
  })

  test('is refused on an old branch of the folder that made the change, and with a copy of its .brokerkit', async () => {
    await first.write(720).push().apply()
    git(first.folder, 'checkout', 'HEAD^')
    await expect(first.apply()).rejects.toThrow(REFUSAL)
    await second.pull().set(48)
    const third = Desk.clone()
    cpSync(path.join(second.folder, '.brokerkit'), path.join(third.folder, '.brokerkit'), { recursive: true })
    await expect(third.apply()).rejects.toThrow(REFUSAL)
  })

  test('is refused without git if it goes back to an earlier value', async () => {
    const [old, current] = [first.copy(), first.copy()]
    await current.set(720)
    await expect(old.apply()).rejects.toThrow(REFUSAL)
    await current.copy().write(48).apply()
    expect(await hours()).toBe('48')
  })

  test('undoes with --undo only the runs up to that number', async () => {
    await second.set(720)
    await expect(first.apply(3)).rejects.toThrow('--undo 3: the last run is 2')
    await second.set(800)
    await expect(first.apply(2)).rejects.toThrow('--undo 3')
    await first.apply(3)
    expect(await hours()).toBeUndefined()
  })

  test('may lack a new user, because apply leaves it. It may not bring a removed user back', async () => {
    const users = { users: { shop: { read: ['orders'] } } }
    await second.write(undefined, users).push().apply()
    await first.apply()
    expect((await record()).values).toHaveProperty(['users.shop'])
    first.pull()
    await second.write().run('remove-user', undefined, async (run) => run.remove('users.shop'))
    await expect(first.apply()).rejects.toThrow('users.shop: {"read":["orders"]} → (not set)')
  })
})

describe('a deliberate change needs no option', () => {
  test('in the checkout that made the change, and in one that has run with it', async () => {
    const other = first.copy()
    await second.set(720)
    await other.write(720).apply()
    await other.write().apply()
    await second.write().set(720)
    await second.write().apply()
    expect(await hours()).toBeUndefined()
  })

  test.each([[[]], [['--depth=1']]])(
    'in fresh clones %j, also if it reverts the last change',
    async (options) => {
      await second.set(720)
      second.push().push().write().push().push()
      await Desk.clone(...options).apply()
      expect(await hours()).toBeUndefined()
      for (const value of [24, undefined, 24]) {
        second.write(value).push().push()
        await Desk.clone(...options).apply()
        expect(await hours()).toBe(value?.toString())
      }
    },
  )

  test('after the commit that was applied is squashed', async () => {
    git(second.folder, 'checkout', '-b', 'longer')
    commitAll(second.write(720).folder)
    await second.apply()
    first.write(720).push().write().push()
    await Desk.clone().apply()
    expect(await hours()).toBeUndefined()
  })
})

describe('releases', () => {
  const inUse = (): string | undefined => hosts[0]!.releases.at(-1)

  test('an older checkout does not undo an upgrade, also if its release never ran', async () => {
    const between = (second.kit('r2').push(), Desk.clone())
    await second.kit('r3').push().apply(undefined, 'upgrade')
    await expect(first.apply()).rejects.toThrow('release in use: r1 → r3. This checkout has r1')
    await expect(between.apply(undefined, 'upgrade')).rejects.toThrow(/has r2\n.*\n.*upgrade --undo 2/)
    await expect(first.copy().kit('r0', '0.0.9').apply()).rejects.toThrow(REFUSAL)
    expect(inUse()).toBe('r3')
  })

  test('a commit that goes back on purpose, and a newer one, are applied from fresh clones', async () => {
    for (const release of ['r2', 'r1', 'r3']) {
      second.kit(release).push()
      await Desk.clone('--depth=1').apply()
      expect(inUse()).toBe(release)
    }
  })

  test('apply does not bring back a release that a colleague has rolled back, but upgrade does', async () => {
    await second.kit('r2').push().apply()
    await first.rollback()
    await expect(Desk.clone().apply()).rejects.toThrow(/rollback by .*\n.*r2 → r1. This checkout has r2/)
    await Desk.clone().apply(undefined, 'upgrade')
    expect(inUse()).toBe('r2')
  })

  test.each([
    ['plain', '', false],
    ['secure', '\ninter.broker.listener.name=BROKERS', true],
  ])('after a rollback to an earlier kit, a %s cluster is guarded: %s %s', async (_mode, line, isGuarded) => {
    for (const host of hosts)
      Object.assign(host, { releases: ['old', 'r1'], properties: host.properties + line })
    await first.kit('r2').apply()
    await first.rollback()
    expect(hosts.map((host) => host.isGuarded)).toEqual([true, true, true])
    await first.rollback()
    expect(hosts.map((host) => host.isGuarded)).toEqual([isGuarded, isGuarded, isGuarded])
  })
})

describe('the record', () => {
  test('has a run before its first change, and keeps a failed one. It lacks a refused one', async () => {
    const failing = (isLate: boolean): Promise<void> =>
      second.write(720).run('apply', undefined, async (run, _nodes, begin) => {
        run.applies()
        if (isLate) await begin()
        expect((await record()).runs.at(-1)!.outcome).toBe(isLate ? 'begun' : 'done')
        throw new Error('it fails')
      })
    await expect(failing(false)).rejects.toThrow('it fails')
    await first.apply()
    await expect(failing(true)).rejects.toThrow('it fails')
    await expect(first.apply()).rejects.toThrow('(failed half-way)')
    await second.apply()
    expect((await record()).runs.map(({ outcome }) => outcome)).toEqual(['done', 'failed', 'done'])
  })

  test('outlasts copies that are lost, damaged, behind or from another cluster, and repairs them', async () => {
    const old = hosts[0]!.record
    await second.set(720)
    const good = hosts[2]!.record
    for (const bad of [
      '',
      'null',
      good.slice(0, 50),
      old,
      good.replace('"demo"', '"other"').replace('"number":2', '"number":9'),
    ]) {
      for (const host of hosts.slice(0, 2)) Object.assign(host, { record: bad, isGuarded: false })
      await expect(first.apply()).rejects.toThrow('--undo 2')
      await second.apply()
      expect(hosts.map(({ record, isGuarded }) => [JSON.parse(record) as unknown, isGuarded])).toEqual(
        hosts.map(() => [JSON.parse(good) as unknown, true]),
      )
    }
  })

  test('of a newer kit is refused', async () => {
    hosts[1]!.record = '{"format":2}'
    await expect(first.apply()).rejects.toThrow('a newer brokerkit has changed this cluster')
  })

  test('drops old runs, but no change that still holds', async () => {
    await second.set(720)
    let long = await record()
    const last = long.runs.at(-1)!
    for (let number = 3; number <= 107; number += 1) long = withRun(long, { ...last, number, changes: [] })
    expect(long.runs.map(({ number }) => number).slice(0, 3)).toEqual([1, 2, 8])
  })

  test('reads as a history', async () => {
    await second.write(720).kit('r2').apply()
    expect(historyText((await record()).runs).split('\n')).toEqual([
      expect.stringMatching(/^run 1: apply by /),
      expect.stringMatching(/^ {2}the first record of cluster.yaml, with \d+ values$/),
      '  release in use: r1',
      expect.stringMatching(/^run 2: apply by /),
      `  broker.settings.${HOURS}: (not set) → 720`,
      '  release in use: r1 → r2',
    ])
  })
})

test('the consoles learn the users and topics of cluster.yaml, and forget a topic that has left the file', async () => {
  const desk = Desk.clone()
  const users = { shop: {} }
  await desk.write(undefined, { users, topics: { orders: { settings: { 'retention.ms': 1 } } } }).apply()
  expect(JSON.parse(hosts[2]!.managed)).toEqual({
    managedUsers: ['brokerkit-console', 'shop'],
    managedTopics: [{ name: 'orders', settings: ['retention.ms'] }],
  })
  await desk.write(undefined, { users }).apply()
  expect(JSON.parse(hosts[2]!.managed)).toMatchObject({ managedTopics: [] })
})
