import { mkdirSync, writeFileSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'

import type { RuleSettings } from '../../../console/alerts/settings.ts'
import { whenDue } from '../../../console/watch/looking.ts'
import { startMemory } from '../../../console/watch/memory.ts'
import { alertContext, finding } from '../../support/alerting-consoles.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { group, partition, REFUSED, Scene, settled } from './scene.ts'

const temp = tempFolder()

test('a check that throws is a finding, ends none of its alerts, and leaves the others running', async () => {
  const rules: Record<string, RuleSettings> = { 'group-still': { except: 'nightly-*' as never } }
  const scene = await settled('hosts', rules)
  scene.setGroups(group('billing', { stillSinceMs: 0 }), group('well', { lag: 0 }))
  scene.setBroker(2, false, REFUSED)
  await scene.pass(3)
  expect([scene.found, scene.log.lines.length]).toEqual([['node-gone 2', 'check-failed 1'], 1])
  expect(scene.finding('check-failed').problem).toMatch('cannot check the groups: TypeError')
  expect(scene.watch.failures()).toMatchObject([{ verb: 'check', name: 'the groups' }])
  scene.setBroker(2, true, null)
  const alerts = [finding('node-gone', 2), finding('group-still', null, { about: 'well' })]
  expect(alerts.map((one) => scene.watch.canSee(one))).toEqual([true, false])
  rules['group-still'] = {}
  await scene.pass(61)
  expect([scene.found, scene.watch.failures()]).toEqual([['group-still'], []])
})

test('a look that fails for a minute is a finding', async () => {
  const scene = await settled()
  scene.host.broker = undefined
  await scene.pass(66)
  expect(scene.finding('check-failed').problem).toBe(
    'the console on node 1 cannot read the state of the services: no answer',
  )
  scene.host.broker = {}
  await scene.pass(6)
  expect(scene.found).toEqual([])
})

test('so is a look that hangs', () => {
  const clock = new ManualClock()
  const look = { what: 'the sky', everyMs: () => 1, look: () => new Promise<void>(() => {}) }
  const looking = whenDue(alertContext({}, { clock }), look, () => {})
  looking()
  clock.advance(60_000)
  expect(looking.failure()).toEqual({ verb: 'read', name: 'the sky', error: 'there is no answer' })
})

test.each([
  ['stops', 0],
  ['runs', 1],
])('a look that fails while the console %s gets %d warnings', async (state, warnings) => {
  const scene = await settled()
  scene.host.broker = undefined
  // This starts the look, which fails in a later turn.
  scene.clock.advance(5_000)
  if (state === 'stops') await scene.watch.stop()
  await nextTurn()
  expect(scene.log.lines).toHaveLength(warnings)
})

test('the next console knows the restarts, the stall, the unclean election and the dead group', async () => {
  const context = alertContext({ stateFolder: temp('state') })
  const memory = startMemory(context)
  const scene = await settled('hosts', {}, (start) => (start.memory = memory))
  Object.assign(scene.host, {
    broker: { NRestarts: '3' },
    stall: { directory: '/logs', atMs: scene.clock.now() },
  })
  for (const fields of [{ inSync: [3, 1], leader: 3 }, { leader: null, inSync: [3] }, {}])
    scene.setPartitions(partition(fields))
  const dead = group('billing', {}, { members: [] })
  scene.setGroups(group('billing'))
  scene.setGroups(dead)
  await scene.pass(20)
  await memory.stop()
  const next = new Scene('hosts', {}, (start) => {
    start.clock.advance(70_000)
    start.memory = startMemory(context)
    start.setGroups(dead)
  })
  await next.pass(1)
  expect(next.found.toSorted()).toEqual([
    'disk-stalled 1',
    'group-still',
    'unclean-election',
    'unit-restarted 1',
  ])
})

test.each(['{"gro', 'null', '{"groups":{"tracks":[["a",7]]},"node":[],"unclean":null}'])(
  'a console starts with the damaged memory %s',
  async (text) => {
    const stateFolder = temp('damaged')
    mkdirSync(stateFolder, { recursive: true })
    writeFileSync(`${stateFolder}/watch.json`, text)
    const scene = await settled(
      'hosts',
      {},
      (start) => (start.memory = startMemory(alertContext({ stateFolder }))),
    )
    expect(scene.watch.failures()).toEqual([])
  },
)
