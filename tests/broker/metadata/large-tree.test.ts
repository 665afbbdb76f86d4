/** A broker reads a large tree again while it serves clients. */
import process from 'node:process'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { jest } from '@jest/globals'
import type { ImageDelta } from '../../../broker/metadata/image.ts'
import { encodeAcls, userKey } from '../../../broker/metadata/security-keys.ts'
import type { TreeChange } from '../../../broker/metadata/store.ts'
import { acl, SecurityTree, userValue } from '../../support/security-tree.ts'

const ACLS = 100_000
const USERS = 5_000
const LONGEST_TURN_MS = 100

const keyOf = (index: number): string => `/kafka-acl/Topic/topic-${index}`
const allowing = (user: string): string => encodeAcls([acl(`allow ${user} read Topic:any`)])

function written(key: string, value: string, modRevision = 1): TreeChange {
  return { key, entry: { key, value, createRevision: 1, modRevision } }
}

function usedMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

// One turn may have to collect the garbage of earlier suites in this process. A turn that is too long by itself fails each time.
jest.retryTimes(2)

test('100,000 ACLs take short turns, appear in one image, and come before later changes', async () => {
  const { metadata, store } = await SecurityTree.open()
  const [value, password] = [allowing('alice'), userValue()]
  const all = [
    ...Array.from({ length: ACLS }, (_, index) => written(keyOf(index), value)),
    ...Array.from({ length: USERS }, (_, index) => written(userKey(`user-${index}`), password)),
  ]
  store.deliver({ revision: 10, reset: false, changes: all })
  await metadata.waitFor(({ revision }) => revision === 10, 60_000)
  const deltas: ImageDelta[] = []
  metadata.subscribe((_image, delta) => deltas.push(delta))
  const changes = [written(keyOf(1), allowing('bob'), 11), ...all.slice(2, -1)]

  let [startMs, longestMs] = [usedMs(), 0]
  store.deliver({ revision: 11, reset: true, changes })
  store.deliver({ revision: 12, reset: false, changes: [written(keyOf(1), allowing('carol'), 12)] })
  const seen = new Set<string>()
  do {
    await nextTurn()
    longestMs = Math.max(longestMs, usedMs() - startMs)
    startMs = usedMs()
    const { revision, acls } = metadata.image
    seen.add(
      `${revision}: ${acls.size} ${acls.get(keyOf(1))![0]!.principal} ${metadata.entry(keyOf(1))!.modRevision}`,
    )
  } while (metadata.image.revision < 12)

  expect(longestMs).toBeLessThan(LONGEST_TURN_MS)
  expect([...seen]).toEqual(['10: 100000 User:alice 1', '12: 99999 User:carol 12'])
  expect(deltas.slice(1).map(({ acls, users }) => ({ acls, users }))).toEqual([
    { acls: new Set([keyOf(1), keyOf(0)]), users: new Set([`user-${USERS - 1}`]) },
    { acls: new Set([keyOf(1)]), users: undefined },
  ])
})
