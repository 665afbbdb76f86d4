import { finding } from '../../support/alerting-consoles.ts'
import { group, partition, REFUSED, settled, SILENT, type Scene } from './scene.ts'

const HOUR_MS = 3_600_000

test.each<[kind: string, what: string, node: number | null, (scene: Scene) => void]>([
  ['node-gone', 'its broker is listed, but silent', 2, (scene) => scene.setBroker(2, true, SILENT)],
  ['broker-silent', 'its broker has ended', 2, (scene) => scene.setBroker(2, true, REFUSED)],
  [
    'partitions-under-min-isr',
    'they are offline',
    null,
    (scene) => scene.setPartitions(partition({ leader: null })),
  ],
  [
    'partitions-under-min-isr',
    'the setting is not read yet',
    null,
    (scene) => scene.setPartitions(partition(), { minInsyncReplicas: null }),
  ],
  [
    'partitions-under-replicated',
    'they are offline',
    null,
    (scene) => scene.setPartitions(partition({ leader: null })),
  ],
  [
    'partitions-offline',
    'the snapshot is old',
    null,
    (scene) => scene.set({ offsetsMs: scene.clock.now() - HOUR_MS }),
  ],
  ['quorum-member-unwell', 'the majority is lost', 2, (scene) => scene.setAway(2, 3)],
  ['quorum-without-majority', 'the quorum is not read yet', null, (scene) => scene.set({ quorum: null })],
  ['disk-nearly-full', 'the disk is offline', 2, (scene) => scene.setDisk(2, 1, 'offline')],
  ['disk-stalled', 'its console is silent', 2, (scene) => scene.reports.delete(2)],
])('%s is not over if %s', async (kind, _what, node, change) => {
  const scene = await settled()
  const alert = finding(kind, node, { names: { topics: ['orders'] } })
  expect(scene.watch.canSee(alert)).toBe(true)
  change(scene)
  await scene.pass(5)
  expect([scene.watch.canSee(alert), scene.watch.isGone(alert)]).toEqual([false, false])
})

test('a group that has expired has not recovered, and one without a coordinator is not gone', async () => {
  const scene = await settled()
  scene.setGroups(group('billing', { stillSinceMs: 0 }))
  const alert = scene.finding('group-still')
  const after = async (hasAllGroups: boolean): Promise<boolean[]> => {
    scene.set({ groups: new Map(), hasAllGroups })
    await scene.pass(100)
    return [scene.watch.canSee(alert), scene.watch.isGone(alert)]
  }
  expect(await after(false)).toEqual([false, false])
  expect(await after(true)).toEqual([false, true])
})
