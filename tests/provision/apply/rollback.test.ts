import { execFileSync } from 'node:child_process'
import path from 'node:path'
import process from 'node:process'

import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { parseProperties } from '../../../common/properties/properties-file.ts'
import { lookBack } from '../../../provision/apply/rollback-look.ts'
import { previewOf, previewText } from '../../../provision/apply/rollback.ts'
import type { ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { PRINT_KEYS } from '../../../provision/commands/on-host.ts'
import { ignoredKeys, keysIn, saferDefaults } from '../../../provision/steps/kept-settings.ts'
import { deathsAmong } from '../../support/deaths.ts'
import { FORMER_RELEASE, unpackFormerRelease } from '../../support/former-release.ts'
import { threeOfFour } from '../../support/growing-cluster.ts'
import { provisioned, type ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const SAFER = {
  retentionHours: '720',
  settings: { 'log.flush.interval.messages': '1', 'num.partitions': '7' },
}
const SYNC = 'log.flush.interval.messages'
const NO_CHANGE = { changes: [], deeds: [] }

const running = (trial: ProvisioningTrial, key: string): unknown[] =>
  [1, 2, 3].map((id) => parseProperties(trial.machine(id).processes.get(BROKER_UNIT)!.settings).get(key))

/** The cluster got its safer settings after the upgrade from r1, which lacks the key `unknown`. */
async function upgraded(unknown?: string): Promise<ProvisioningTrial> {
  const trial = await provisioned()
  trial.fate.topics.set('orders', [[1, 2, 3]])
  trial.fate.keys.set(
    'r1',
    Object.fromEntries(Object.entries(BROKER_KEYS).filter(([key]) => key !== unknown)),
  )
  await trial.apply({ releaseId: 'r2', ...SAFER })
  return trial
}

test('a rollback keeps the retention and the synced acknowledgements', async () => {
  const trial = await upgraded()
  const result = await trial.rollBack()
  expect(running(trial, 'log.retention.hours')).toEqual(['720', '720', '720'])
  expect(running(trial, 'log.flush.interval.messages')).toEqual(['1', '1', '1'])
  expect(result).toMatchObject({ release: 'r1', settings: [], risks: [] })
  expect(await trial.apply(SAFER)).toMatchObject(NO_CHANGE)
})

test('the preview names a setting that the release ignores, which counts again after the next upgrade', async () => {
  const trial = await upgraded('num.partitions')
  const before = trial.state()
  const fetch = () => Promise.reject(new Error('a preview fetches nothing'))
  const preview = previewOf(
    await lookBack(trial.hosts(), { ...trial.options(), places: trial.places, fetch }),
  )
  expect(preview.settings).toEqual([{ key: 'num.partitions', before: '7', after: null, isIgnored: true }])
  expect(previewText(preview, {})).toMatch(/current: r2 → r1[^]*num.partitions: 7 → release r1 ignores it/)
  expect(trial.state()).toEqual(before)
  await trial.rollBack()
  await trial.upgrade({ releaseId: 'r2', ...SAFER })
  expect(running(trial, 'num.partitions')).toEqual(['7', '7', '7'])
})

test('the preview says what the earlier kit would refuse in cluster.yaml', async () => {
  const trial = await upgraded('num.partitions')
  const remarks = async (keys: object): Promise<readonly string[]> => {
    const file = { broker: { settings: {} }, ...keys } as ClusterFile
    const fetch = () => Promise.reject(new Error('a preview fetches nothing'))
    return (await lookBack(trial.hosts(), { ...trial.options(), places: trial.places, fetch, file })).notice
      .remarks
  }
  expect(await remarks({ connectors: { copy: { topics: 'orders' } } })).toEqual([])
  expect(await remarks({ broker: { settings: SAFER.settings } })).toEqual([
    expect.stringMatching(/: npm run provision -- set num.partitions=$/),
  ])
  trial.fate.groupSettings.set('share.delivery.paused', 'true')
  for (const machine of trial.machines) machine.putVersion('r1', FORMER_RELEASE)
  expect(await remarks({})).toEqual([expect.stringContaining('the workers of jobs get its jobs at once')])
})

test('a rollback to a release before the last one is refused, and changes nothing', async () => {
  const trial = await upgraded()
  for (const machine of trial.machines) machine.putVersion('r1', '0.5.0')
  await expect(trial.rollBack()).rejects.toThrow('can only go forward')
  for (const machine of trial.machines) machine.putVersion('r2', '0.6.0')
  const before = trial.state()
  await expect(trial.rollBack()).rejects.toThrow(
    /^release r1 \(version 0.5.0\) is too old.*\n.*commit 73a5058a/,
  )
  expect(trial.state()).toEqual(before)
  for (const machine of trial.machines) machine.putVersion('r1', '0.6.0')
  expect(await trial.rollBack()).toMatchObject({ release: 'r1' })
})

test('a release that would ignore a safer setting is refused', async () => {
  const trial = await upgraded('log.retention.hours')
  const before = trial.state()
  await expect(trial.rollBack()).rejects.toThrow(
    'DELETES RECORDS: retention.ms: 2592000000 (30 days) → 604800000 (7 days), for topic orders',
  )
  expect(trial.state()).toEqual(before)
})

test.each([
  [{}, '1'],
  [{ [SYNC]: '5000' }, '5000'],
])(
  'with the settings %j, a release without the sync by default gets the value %s',
  async (settings, value) => {
    const trial = await provisioned()
    trial.fate.keys.set('r1', { ...BROKER_KEYS, [SYNC]: { ...BROKER_KEYS[SYNC], default: 2 ** 63 } })
    await trial.apply({ releaseId: 'r2', settings })
    const result = await trial.rollBack()
    expect(running(trial, SYNC)).toEqual([value, value, value])
    expect(result.settings).toEqual([])
    expect(result.remarks.join().includes(`server.properties gets ${SYNC}=1`)).toBe(value === '1')
  },
)

test('a value with which the release would not start goes back, and is named', async () => {
  const trial = await upgraded()
  trial.fate.keys.set('r1', {
    ...BROKER_KEYS,
    'num.partitions': { ...BROKER_KEYS['num.partitions'], max: 5 },
  })
  expect((await trial.rollBack()).settings).toEqual([
    { key: 'num.partitions', before: '7', after: null, isIgnored: false },
  ])
})

test('a setting that has stopped an upgrade goes back with it, but a longer retention stays', async () => {
  const trial = await provisioned()
  trial.machine(2).breaksWith = 'num.partitions=7'
  await expect(trial.apply({ releaseId: 'r2', ...SAFER })).rejects.toThrow('broker')
  await trial.rollBack()
  expect(running(trial, 'log.retention.hours')).toEqual(['72', '720', '72'])
})

test('a replaced node gets the release and its units from another node, also if the run dies', async () => {
  const replaced = async (): Promise<ProvisioningTrial> => {
    const trial = await threeOfFour()
    await trial.upgrade({ releaseId: 'r2' })
    trial.lose(1)
    await trial.replace(1, undefined, {}, { releaseId: 'r2' })
    trial.fate.commands = 0
    return trial
  }
  const whole = await replaced()
  await whole.rollBack()
  expect(whole.machine(1).releases).toContain('r1')
  for (const command of deathsAmong(whole.fate.commands)) {
    const trial = await replaced()
    await trial.die(command, () => trial.rollBack())
    await trial.rollBack()
    expect({ command, state: trial.state() }).toEqual({ command, state: whole.state() })
  }
  expect(await whole.apply()).toMatchObject(NO_CHANGE)
  await expect(whole.rollBack()).rejects.toThrow('no release to roll back to')
}, 120_000)

test.each([FORMER_RELEASE, 'of today'])('the release %s says which settings it knows', (release) => {
  const cwd = release === 'of today' ? path.join(import.meta.dirname, '../../..') : newPath(release)
  if (release !== 'of today') unpackFormerRelease(cwd)
  const known = keysIn({
    exitCode: 0,
    stdout: execFileSync(process.execPath, PRINT_KEYS, { cwd, encoding: 'utf8' }),
  })
  const keys = ['log.retention.hours', 'log.flush.interval.messages', 'log.local.retention.ms', 'super.users']
  expect(known).toBeDefined()
  expect(saferDefaults(known).get(SYNC)).toBe(release === '0.6.0' ? '1' : undefined)
  expect(ignoredKeys(known, new Map(keys.map((key) => [key, '1'])))).toEqual([])
})
