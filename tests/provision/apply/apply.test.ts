/**
 * Runs of `apply` on three machines in memory: what a run does, what it leaves unchanged, and how the next run
 * completes a run that died.
 */
import path from 'node:path'

import { AUDIT_LOG } from '../../../provision/commands/audit.ts'
import { UNIT_FOLDER, restartUnit } from '../../../provision/commands/units.ts'
import { sudoersFile } from '../../../provision/commands/users.ts'
import { FOOTPRINT } from '../../../provision/apply/footprint.ts'
import { differencesOf } from '../../../provision/apply/look.ts'
import {
  BROKER_UNIT,
  CONFIG_FILES,
  QUORUM_UNIT,
  ROTATION_TIMER,
  USER,
} from '../../../provision/commands/host-layout.ts'
import { NEEDRESTART_FILE } from '../../../provision/steps/needrestart.ts'
import { TMPFILES_FILE, UDEV_FILE } from '../../../provision/steps/kernel.ts'
import { AWS_LOGIN_FILES } from '../../../provision/steps/key-services.ts'
import { same, type MachineInMemory } from '../../support/machine-in-memory.ts'
import {
  ProvisioningTrial,
  consolesWith,
  provisioned,
  type Wanted,
} from '../../support/provisioning-trial.ts'
import { deathsAmong } from '../../support/deaths.ts'
import { serveWorkers, workersWith } from '../../support/workers-in-memory.ts'
import { sourceSecretName } from '../../../provision/secrets/mirror-source.ts'

test('apply sets up three fresh hosts completely, and a second run changes nothing', async () => {
  const trial = new ProvisioningTrial()
  const first = await trial.apply()
  expect(first.deeds).toHaveLength(6)
  expect(trial.starts).toBe(6)
  expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
  expect(trial.starts).toBe(6)
})

test('the footprint names every path that apply writes, so that destroy finds it', async () => {
  const { files, folders, audit, data } = FOOTPRINT
  const places = [...folders, audit, ...data]
  const isNamed = (name: string): boolean =>
    files.some((file) => file === name) ||
    places.some((place) => name === place || name.startsWith(`${place}/`))
  const unneeded: string[] = [
    TMPFILES_FILE,
    UDEV_FILE,
    NEEDRESTART_FILE,
    sudoersFile(USER),
    ...AWS_LOGIN_FILES,
    // Only earlier releases have installed it.
    '/etc/systemd/system/kit-guard.service',
  ]
  const trial = new ProvisioningTrial()
  serveWorkers(trial)
  const schemas = { ...consolesWith(), desired: { port: 8081, memoryMiB: 384 } }
  const mirror = {
    ...consolesWith(),
    desired: { from: 'old', port: 9410, memoryMiB: 512 },
    secrets: new Map([[sourceSecretName('old'), { text: 'bootstrap.servers=old:9092', setMs: 0 }]]),
  }
  await trial.apply({
    consoles: consolesWith(),
    workers: await workersWith({ connectors: {} }),
    schemas,
    mirror,
  })
  const { entries } = trial.machine(1)
  expect([...entries.keys()].filter((name) => !isNamed(name))).toEqual([])
  expect([...entries.keys()]).toEqual(
    expect.arrayContaining(files.filter((file) => !unneeded.includes(file))),
  )
})

test('apply without changes needs two trips to each host, and one for the cluster', async () => {
  const wanted = { consoles: consolesWith() }
  const trial = await provisioned(wanted)
  const trips = trial.countTrips()
  expect(await trial.apply(wanted)).toMatchObject({ changes: [], deeds: [] })
  expect(trips).toEqual(
    new Map([
      [1, 3],
      [2, 2],
      [3, 2],
    ]),
  )
})

test('apply makes exactly the changes that plan shows', async () => {
  const trial = await provisioned()
  const wanted = { retentionHours: '24', memoryMiB: 1024 }
  const shown = differencesOf(await trial.look(wanted))
  const { changes } = await trial.apply(wanted)
  const byPlace = (list: typeof changes): unknown[] => list.map((one) => JSON.stringify(one)).toSorted()
  expect(byPlace(changes)).toEqual(byPlace(shown))
  expect(shown.map(({ node, name }) => [node, name])).toContainEqual([2, CONFIG_FILES[BROKER_UNIT]])
})

test('plan changes nothing on the hosts', async () => {
  const trial = new ProvisioningTrial()
  await trial.look()
  expect(trial.fate.commands).toBe(0)
})

describe('drift', () => {
  const edits: readonly [string, (machine: MachineInMemory) => void, string][] = [
    [
      'a file that was edited',
      ({ entries }) => {
        const name = CONFIG_FILES[BROKER_UNIT]
        entries.set(name, { ...entries.get(name)!, text: 'node.id=9\n' })
      },
      `changed ${CONFIG_FILES[BROKER_UNIT]}`,
    ],
    [
      'a file that is gone',
      ({ entries }) => entries.delete('/etc/logrotate.d/brokerkit'),
      'wrote /etc/logrotate.d/brokerkit',
    ],
    [
      'needrestart, which would restart services by itself,',
      ({ entries }) =>
        entries.set(path.dirname(NEEDRESTART_FILE), {
          kind: 'folder',
          text: '',
          owner: 'root:root',
          mode: '0755',
        }),
      `wrote ${NEEDRESTART_FILE}`,
    ],
    [
      'another owner',
      ({ entries }) => {
        const name = CONFIG_FILES[QUORUM_UNIT]
        entries.set(name, { ...entries.get(name)!, owner: 'ubuntu:ubuntu' })
      },
      `set owner and mode of ${CONFIG_FILES[QUORUM_UNIT]}`,
    ],
    ['a unit that was disabled', ({ enabled }) => enabled.delete(BROKER_UNIT), `enabled ${BROKER_UNIT}`],
    [
      'a rotation of logs that is off',
      ({ enabled }) => enabled.delete(ROTATION_TIMER),
      `started ${ROTATION_TIMER}`,
    ],
    ['another release in use', (machine) => (machine.current = 'r0'), 'uses release r1 instead of r0'],
    [
      'a value of the kernel',
      ({ kernel }) => kernel.set('/proc/sys/vm/dirty_ratio', '20'),
      'set vm.dirty_ratio to 60',
    ],
    ['a user without sudo', (machine) => (machine.groups = ['kafka']), 'added kafka to the group sudo'],
  ]

  test.each(edits)('apply corrects %s without restarting a service', async (_, edit, done) => {
    const trial = await provisioned()
    edit(trial.machine(2))
    const { changes, deeds } = await trial.apply()
    expect(changes.map(({ node, what }) => [node, what])).toEqual([[2, done]])
    expect(deeds).toEqual([])
    expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
  })

  test('apply starts a service that was stopped', async () => {
    const trial = await provisioned()
    trial.machine(3).processes.delete(BROKER_UNIT)
    expect((await trial.look()).services).toEqual([
      { node: 3, unit: BROKER_UNIT, what: 'start', because: 'it is inactive', atOnce: true },
    ])
    expect((await trial.apply()).deeds).toEqual([{ node: 3, unit: BROKER_UNIT, what: 'started' }])
  })

  test('apply restarts a broker that still runs with the settings of an edited file', async () => {
    const trial = await provisioned()
    const process = trial.machine(1).processes.get(BROKER_UNIT)!
    const startedWith = process.startedWith.map((sum) => sum.replace(/^.{64}/, '0'.repeat(64)))
    trial.machine(1).processes.set(BROKER_UNIT, { ...process, startedWith })
    const { services, changes } = await trial.look()
    expect(changes).toEqual([])
    expect(services.map(({ because }) => because)).toEqual([
      'it was started with another server.properties, broker.service',
    ])
    expect((await trial.apply()).deeds).toEqual([{ node: 1, unit: BROKER_UNIT, what: 'restarted' }])
  })

  test('apply reloads a unit if systemd still has an older version of it', async () => {
    const trial = await provisioned()
    trial.machine(1).loaded.set(BROKER_UNIT, 'an older text')
    const { changes } = await trial.apply()
    expect(changes.map(({ what }) => what)).toEqual([`reloaded ${BROKER_UNIT} in systemd`])
    expect(trial.machine(1).loaded.get(BROKER_UNIT)).toBe(
      trial.machine(1).entries.get(`${UNIT_FOLDER}/${BROKER_UNIT}`)!.text,
    )
  })
})

test('apply that fails at one node leaves the remaining nodes unchanged', async () => {
  const trial = await provisioned()
  trial.machine(2).breaks = true
  await expect(trial.apply({ retentionHours: '24', releaseId: 'r2' })).rejects.toThrow(/node 2/)
  expect(trial.machines.map(({ current }) => current)).toEqual(['r1', 'r2', 'r1'])
  expect(trial.machine(3).entries.get(CONFIG_FILES[BROKER_UNIT])!.text).toContain('log.retention.hours=72')
  expect(trial.machine(3).processes.has(BROKER_UNIT)).toBe(true)
  trial.machine(2).breaks = false
  await trial.apply({ retentionHours: '24', releaseId: 'r2' })
  expect(trial.machines.map(({ current }) => current)).toEqual(['r2', 'r2', 'r2'])
})

describe('a rolling restart', () => {
  async function withTopic(...assignment: number[][]): Promise<ProvisioningTrial> {
    const trial = await provisioned()
    trial.fate.topics.set('orders', assignment)
    return trial
  }

  const others = { retentionHours: '24' }

  test.each([
    [1, [2, 3, 1]],
    [2, [1, 3, 2]],
    [3, [1, 2, 3]],
  ])('with node %i as the controller follows the order %j', async (controller, order) => {
    const trial = await withTopic([1, 2, 3])
    trial.fate.controller = controller
    expect((await trial.apply(others)).deeds.map(({ node }) => node)).toEqual(order)
  })

  test('restarts a broker only when every broker leads its own partitions again', async () => {
    const trial = await withTopic([1, 2, 3], [2, 3, 1], [3, 1, 2])
    const ledByOthers: number[] = []
    for (const machine of trial.machines) {
      const attempt = machine.attempt.bind(machine)
      machine.attempt = (command, options) => {
        if (same(command, restartUnit(''))) ledByOthers.push(trial.fate.leaders.size)
        return attempt(command, options)
      }
    }
    await trial.apply(others)
    expect(ledByOthers).toEqual([0, 0, 0])
    expect(trial.fate.leaders).toEqual(new Map())
  })

  test('is refused if a partition has one replica, unless --accept-unavailable is given', async () => {
    const trial = await withTopic([1, 2, 3], [2])
    const before = trial.state()
    await expect(trial.apply(others)).rejects.toThrow(
      /orders-1: its only copy is on node 2[^]*--accept-unavailable/,
    )
    expect(trial.state()).toEqual(before)
    expect((await trial.apply(others, true)).deeds).toHaveLength(3)
  })

  test('refuses before the first change if the last nodes have a topic that needs both', async () => {
    const trial = await withTopic([1, 3])
    await expect(trial.apply(others)).rejects.toThrow(
      /node 1, 3 cannot be restarted[^]*acks=all needs 2 replicas in sync, but only node 1 would be/,
    )
    expect((await trial.look(others)).services).toHaveLength(3)
  })

  test('stops when the lock is lost, and the next run completes it', async () => {
    const trial = await withTopic([1, 2, 3])
    trial.lockedFor = 2
    await expect(trial.apply(others)).rejects.toThrow('the lock is lost')
    trial.lockedFor = Infinity
    await trial.apply(others)
    expect(await trial.apply(others)).toMatchObject({ changes: [], deeds: [] })
  })
})

test('apply names a host that it loses, and the next run completes the work', async () => {
  const wanted = { releaseId: 'r2', retentionHours: '24' }
  const whole = await provisioned()
  whole.fate.topics.set('orders', [[1, 2, 3]])
  await whole.apply(wanted)
  for (let commands = 0; commands < 120; commands += 3) {
    const trial = await provisioned()
    trial.fate.topics.set('orders', [[1, 2, 3]])
    trial.machine(3).reachableFor = commands
    const run = trial.apply(wanted)
    await run.catch((error: Error) => expect(error.message).toMatch(/node 3: the connection was lost/))
    expect(trial.machines.every(({ processes }) => processes.has(BROKER_UNIT))).toBe(true)
    trial.machine(3).reachableFor = Infinity
    await trial.apply(wanted)
    expect({ commands, state: trial.rest() }).toEqual({ commands, state: whole.rest() })
  }
}, 120_000)

test("each host's audit log has planned and completed changes, and no runs without changes", async () => {
  const trial = await provisioned()
  await trial.apply()
  trial.machine(2).enabled.delete(BROKER_UNIT)
  await trial.apply()
  const lines = (id: number): { outcome: string; verb: string; changes: string[] }[] =>
    trial
      .machine(id)
      .entries.get(AUDIT_LOG)!
      .text.trim()
      .split('\n')
      .map((line) => JSON.parse(line))
  expect(lines(1).map(({ outcome }) => outcome)).toEqual(['begun', 'done'])
  expect(lines(2).slice(2)).toMatchObject([
    {
      verb: 'apply',
      outcome: 'begun',
      changes: [`enabled ${BROKER_UNIT}`],
      who: expect.stringMatching(/.@./),
    },
    { verb: 'apply', outcome: 'done', changes: [`enabled ${BROKER_UNIT}`] },
  ])
})

describe.each([
  ['a first run', async () => new ProvisioningTrial(), {}],
  [
    'a run with another release, other settings and less memory',
    () => provisioned(),
    { releaseId: 'r2', retentionHours: '24', memoryMiB: 1024 },
  ],
] as const)('%s that dies at any command', (_, start, wanted: Wanted) => {
  test('is completed by the next run', async () => {
    const whole = await start()
    whole.fate.commands = 0
    await whole.apply(wanted)
    const commands = whole.fate.commands
    expect(commands).toBeGreaterThan(20)
    for (const command of deathsAmong(commands)) {
      const trial = await start()
      await trial.die(command, () => trial.apply(wanted))
      await trial.apply(wanted)
      expect({ command, state: trial.state() }).toEqual({ command, state: whole.state() })
      expect(await trial.apply(wanted)).toMatchObject({ changes: [], deeds: [] })
    }
  }, 120_000)
})
