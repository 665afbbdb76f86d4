/** Workers and connectors of three machines in memory, on a secure cluster. */
import { jest } from '@jest/globals'

import { refreshCompanions, type Refresh } from '../../../provision/apply/companions.ts'
import { awaitConnectors, runningConnectors } from '../../../provision/apply/connectors-run.ts'
import { differencesOf } from '../../../provision/apply/look.ts'
import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { CONNECT_FILES, CONNECT_PLUGINS, CONNECT_UNIT } from '../../../provision/commands/host-layout.ts'
import { UNIT_FOLDER } from '../../../provision/commands/units.ts'
import { workerInstaller } from '../../../provision/steps/workers.ts'
import { secretName } from '../../../provision/secrets/service-secrets.ts'
import {
  CLUSTER_FILE,
  consolesWith,
  ProvisioningTrial,
  type Wanted,
} from '../../support/provisioning-trial.ts'
import { serveWorkers, workersWith } from '../../support/workers-in-memory.ts'
import { CONNECT } from '../../../provision/cluster-file/connectors.ts'

const A_FILE = { kind: 'file', text: '', owner: 'root:root', mode: '0644' } as const
const sink = (topics: string, more = {}): object => ({ 'connector.class': 'FileStreamSink', topics, ...more })

let trial: ProvisioningTrial
let present: Map<string, object>
let security: Wanted['security']

const wanting = async (connectors?: object): Promise<Wanted> => ({
  security,
  workers: await workersWith({ connectors }),
})
const apply = async (connectors?: object): Promise<string[]> =>
  (await trial.apply(await wanting(connectors))).changes.map(({ what }) => what)
const running = (): number => trial.machines.filter(({ processes }) => processes.has(CONNECT_UNIT)).length

async function refresh(how: Refresh = {}): Promise<void> {
  await refreshCompanions(trial.hosts(), { inventory: consolesWith() }, trial.options(), {
    ...how,
    only: 'connect',
  })
}

beforeEach(async () => {
  trial = new ProvisioningTrial()
  present = serveWorkers(trial)
  security = await wantedSecurity(trial.hosts(), CLUSTER_FILE)
})

test('without the keys nothing changes, not even if another program has the unit', async () => {
  await trial.apply({ security })
  trial.machine(1).entries.set(`${UNIT_FOLDER}/${CONNECT_UNIT}`, A_FILE)
  expect(await apply()).toEqual([])
  await expect(apply({})).rejects.toThrow('another program has the unit connect.service')
})

test('a reworded label of a file restarts no worker', async () => {
  await apply({ a: sink('orders') })
  const files = workerInstaller.files.bind(workerInstaller)
  const reworded = jest
    .spyOn(workerInstaller, 'files')
    .mockImplementation((...given) => files(...given).map((file) => ({ ...file, shownAs: 'other words' })))
  expect(await apply({ a: sink('orders') })).toEqual([])
  expect(reworded).toHaveBeenCalled()
  reworded.mockRestore()
})

test('a new cluster gets workers and connectors, and a second run changes nothing', async () => {
  await apply({ a: sink('orders') })
  expect([running(), ...present.keys()]).toEqual([3, 'a'])
  expect(await apply({ a: sink('orders') })).toEqual([])
})

test('a connector goes before its rights and comes after them, and no worker restarts', async () => {
  await apply({ a: sink('orders'), b: sink('old') })
  const edited = { a: sink('payments') }
  expect(differencesOf(await trial.look(await wanting(edited))).at(-1)?.diff).toEqual([
    '-topics=orders',
    '+topics=payments',
  ])
  expect((await apply(edited)).filter((what) => !what.includes(CONNECT_FILES.desired))).toEqual([
    'removed the connector b. Its offsets stay',
    expect.stringMatching(/^granted brokerkit-connect: read Topic:payments; revoked .*Topic:old/),
    'changed the connector a',
  ])
})

test('a connector that was made by hand is named and kept, and a plan that adopts it hides its password', async () => {
  await apply({})
  present.set('mine', sink('orders', { 'db.password': 'hunter2' }))
  expect((await trial.look(await wanting({}))).remarks).toContainEqual(
    expect.stringContaining('connector delete mine'),
  )
  expect(differencesOf(await trial.look(await wanting({ mine: sink('orders') }))).at(-1)?.diff).toContain(
    '-db.password=********',
  )
  expect((await trial.look(await wanting())).remarks).toContainEqual(
    expect.stringContaining('does not run without workers'),
  )
  await apply()
  expect([running(), ...present.keys()]).toEqual([0, 'mine'])
  expect(await apply()).toEqual([])
})

test('a connector waits for its secret, which only root can read and no plan shows', async () => {
  const connectors = { a: sink('orders', { 'db.password': '${secret:db}' }) }
  await apply(connectors)
  expect(present.size).toBe(0)
  expect((await trial.look(await wanting(connectors))).remarks).toContainEqual(
    expect.stringMatching(/connector-secret db$/),
  )
  await refresh({ secrets: new Map([[secretName('connectors', 'db'), 'hunter2']]) })
  expect(await apply(connectors)).toEqual(['created the connector a'])
  const { entries } = trial.machine(2)
  const secrets = new RegExp(
    `hunter2|${/password="(\w+)"/.exec(entries.get(CONNECT_FILES.settings)!.text)![1]}`,
  )
  const having = [...entries].filter(([, { text }]) => secrets.test(text))
  expect(having.map(([, { owner, mode }]) => `${owner} ${mode}`)).toEqual(Array(3).fill('root:root 0600'))
  for (const [path] of having) entries.delete(path)
  expect(JSON.stringify([await trial.apply(await wanting(connectors)), ...present])).not.toMatch(secrets)
  expect(entries.get(CONNECT_FILES.references)?.text).toContain('db=hunter2')
})

test('stopped workers start, and the same run brings their connectors up to date', async () => {
  await apply({ a: sink('orders') })
  for (const { processes } of trial.machines) processes.delete(CONNECT_UNIT)
  await apply({ b: sink('orders') })
  expect([running(), ...present.keys()]).toEqual([3, 'b'])
})

test('a replaced host gets its worker and plugins from the others, and a plugin that is dropped goes', async () => {
  const workers = (await workersWith({ connectors: {} }))!
  const wanted = {
    security,
    workers: { ...workers, desired: { ...workers.desired, plugins: { 'mine.ts': 'export {}' } } },
  }
  await trial.apply(wanted)
  const { entries, processes, enabled } = trial.machine(1)
  enabled.delete(CONNECT_UNIT)
  for (const path of entries.keys()) if (path.includes('connect')) entries.delete(path)
  processes.delete(CONNECT_UNIT)
  await refresh({ renewsKey: true })
  expect((await trial.apply(wanted)).changes).toEqual([])
  expect(await apply({})).toContain(`removed ${CONNECT_PLUGINS}/mine.ts`)
})

test('a service that restarts in turns keeps running on the other nodes if it fails on one', async () => {
  await apply({})
  const digestOn3 = (): string | undefined => trial.machine(3).processes.get(CONNECT_UNIT)?.digest
  const before = digestOn3()
  const inTurns = jest.replaceProperty(CONNECT, 'restart', 'in turns')
  trial.machine(2).consoleBreaks = true
  await trial
    .apply({ security, workers: await workersWith({ connect: { memoryMiB: 300 } }) })
    .finally(() => inTurns.restore())
  expect([running(), digestOn3()]).toEqual([2, before])
})

describe('the check after an upgrade', () => {
  const FAILED = { state: 'FAILED', trace: 'The certificate is not trusted.\n  at a frame' }

  /** `failsAt` gets the seconds since the upgrade. The connector `broken` has never run. */
  async function check(failsAt: (seconds: number) => boolean): Promise<void> {
    const options = trial.options()
    const startMs = options.clock.monotonicMs()
    let isUpgraded = false
    serveWorkers(trial, (name) =>
      name === 'broken' || (isUpgraded && failsAt((options.clock.monotonicMs() - startMs) / 1000))
        ? FAILED
        : { state: 'RUNNING' },
    )
    await apply({ shop: sink('orders'), broken: sink('orders') })
    const names = await runningConnectors(trial.hosts())
    expect(names).toEqual(['shop'])
    isUpgraded = true
    await awaitConnectors(trial.hosts(), names, options)
  }

  test('passes if a connector recovers', () =>
    expect(check((seconds) => seconds < 50)).resolves.toBeUndefined())

  test.each<[string, (seconds: number) => boolean]>([
    ['fails after a timeout', (seconds) => seconds >= 11],
    ['fails again and again', (seconds) => seconds % 10 > 5],
  ])('names the error of a connector that %s', (_, failsAt) =>
    expect(check(failsAt)).rejects.toThrow(/do not run now:\n  shop: The certificate is not trusted.\nFix/),
  )

  test('asks nothing of a cluster without workers', async () => {
    await apply()
    expect(await runningConnectors(trial.hosts())).toEqual([])
  })
})
