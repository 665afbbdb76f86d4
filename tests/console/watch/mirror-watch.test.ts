import type { MirrorStatus } from '../../../common/mirror.ts'
import { WHOLE_SIGHT } from '../../../console/http/handler.ts'
import type { Neighbours } from '../../../console/parts.ts'
import { MirrorWatch, visiblePart } from '../../../console/watch/mirror-watch.ts'
import type { WatchedNode } from '../../../console/watch/node-problems.ts'
import { mirrorProblems } from '../../../diagnosis/mirror-problems.ts'
import { mirrorStatus } from '../../support/mirror-status.ts'

test("a silent mirror is no recovery, and is a problem unless a neighbour's mirror answers", async () => {
  let status: MirrorStatus | null = mirrorStatus({}, {})
  const heard = new Map<number, unknown>()
  const neighbours = { answering: () => [2], share: () => () => heard } as unknown as Neighbours
  const watch = new MirrorWatch('', neighbours, async () => JSON.stringify(status))
  const seenAt = async (atMs: number, ...nodes: object[]): Promise<unknown[]> => {
    await watch.looks[0]!.look()
    const problems = watch.problems({ nodes: nodes as WatchedNode[] }, atMs)
    return [watch.canSee({ kind: 'mirror-stopped' }), ...problems.map(({ about }) => about)]
  }
  expect(await seenAt(0)).toEqual([true, 'unreachable'])
  status = null
  expect(await seenAt(1)).toEqual([false, 'unreachable'])
  expect(await seenAt(61_000)).toEqual([false, 'silent'])
  expect(watch.metrics()).not.toContain('orders')
  expect(await seenAt(62_000, { report: { services: [{ name: 'mirror', isReady: false }] } })).toEqual([
    false,
  ])
  heard.set(2, { value: mirrorProblems(mirrorStatus({}, { kind: 'deleted' })) })
  expect(await seenAt(63_000)).toEqual([true, 'deleted'])
})

test('a visitor does not learn the name of a hidden topic', () => {
  const status = {
    ...mirrorStatus({}, { topic: 'orders' }, { what: 'orders' }),
    groups: { count: 1, copiedAtMs: 0, late: [{ group: 'billing', why: 'waits for orders' }] },
    held: [{ what: 'orders', dueAtMs: 0 }],
    remarks: ['orders'],
  }
  const sight = { ...WHOLE_SIGHT, isWhole: false, topic: () => false }
  expect(JSON.stringify(visiblePart(status, sight))).not.toContain('orders')
})
