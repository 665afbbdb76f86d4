import { cpSync } from 'node:fs'
import path from 'node:path'

import { historyText } from '../../../provision/applied/history.ts'
import { withRun } from '../../../provision/applied/record.ts'
import { commitAll, git } from '../../support/git.ts'
import { Desk, first, hosts, HOURS, hours, record, REFUSAL, second, setUpDesks } from './desks.ts'

beforeEach(setUpDesks)

describe('a checkout that is behind', () => {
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
      for (const host of hosts.slice(0, 2)) host.record = bad
      await expect(first.apply()).rejects.toThrow('--undo 2')
      await second.apply()
      expect(hosts.map(({ record }) => JSON.parse(record) as unknown)).toEqual(
        hosts.map(() => JSON.parse(good) as unknown),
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
