import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'

import { KEPT_METADATA, keepMetadata } from '../../../broker/metadata/kept-metadata.ts'
import type { Entry } from '../../../broker/metadata/store.ts'
import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import {
  encodeClusterId,
  encodeController,
  encodePartitionState,
  encodeTopic,
} from '../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import { encodeAcls } from '../../../broker/metadata/security-keys.ts'
import { decodeSnapshot } from '../../../broker/metadata/snapshot.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { acl, userValue } from '../../support/security-tree.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const TOPIC_ID = 'topicAAAAAAAAAAAAAAAAA'
const topic = encodeTopic({
  id: TOPIC_ID,
  assignment: [
    [1, 2],
    [2, 1],
  ],
})

/** A broker's metadata, and the log directory for the copy. */
function scene(directory: string) {
  const fold = new ImageFold(silentLogger)
  const clock = new ManualClock()
  let revision = 0
  const put = (...values: readonly (readonly [string, string])[]): void => {
    revision += 1
    const entry = (key: string, value: string): Entry => ({
      key,
      value,
      createRevision: revision,
      modRevision: revision,
    })
    fold.apply({
      revision,
      reset: false,
      changes: values.map(([key, value]) => ({ key, entry: entry(key, value) })),
    })
  }
  const { logger, lines } = recordingLogger()
  const end = keepMetadata({
    config: { brokerId: 1 },
    metadata: {
      get image() {
        return fold.image
      },
      settings: () => fold.entries(),
    },
    logs: {
      healths: [
        { path: '/failed', isOnline: false },
        { path: directory, isOnline: true },
      ],
    },
    clock,
    logger,
  })
  const file = path.join(directory, KEPT_METADATA)
  return { put, clock, file, end, lines, kept: () => decodeSnapshot(readFileSync(file, 'utf8')) }
}

const CLUSTER = ['/cluster/id', encodeClusterId('S655TMcnTLS_fixbGP-bEg')] as const

const STATE = '/brokers/topics/t/partitions/0/state'
const state = encodePartitionState({ leader: 1, leaderEpoch: 3, isr: [1] }, 1)
const folder = tempFolder()

function newFolder(): string {
  const directory = folder('logs')
  mkdirSync(directory)
  return directory
}

test('copies topics and settings, but no partition states and no controller', async () => {
  const { put, end, kept } = scene(newFolder())
  put(CLUSTER, ['/brokers/topics/t', topic], ['/controller', encodeController(1, 0)])
  put(['/config/topics/t', encodeConfigs(new Map([['retention.ms', '-1']]))])
  put([STATE, state])
  await end()
  expect(kept()).toMatchObject({ clusterId: 'S655TMcnTLS_fixbGP-bEg', revision: 3, by: 'broker 1' })
  expect(Object.fromEntries(kept().entries)).toEqual({
    '/cluster/id': CLUSTER[1],
    '/brokers/topics/t': topic,
    '/config/topics/t': '{"version":1,"config":{"retention.ms":"-1"}}',
  })
})

test('updates the copy after changes to topics, but not to partition states', async () => {
  const { put, clock, kept, end, file } = scene(newFolder())
  put(CLUSTER, ['/brokers/topics/t', topic])
  await nextTime(clock)
  expect(kept().revision).toBe(1)
  put([STATE, state])
  await nextTime(clock)
  expect(kept().revision).toBe(1)
  put(['/brokers/topics/u', topic])
  await nextTime(clock)
  expect(kept().entries.map(([key]) => key)).toContain('/brokers/topics/u')
  const { mtimeMs } = statSync(file)
  await end()
  expect(statSync(file).mtimeMs).toBe(mtimeMs)
})

test('copies users and many ACLs into a file that only its owner can read', async () => {
  const { put, end, kept, file } = scene(newFolder())
  const value = encodeAcls([acl('allow jörg read Topic:t')])
  const acls = Array.from({ length: 3_000 }, (_, n) => [`/kafka-acl/Topic/t${n}`, value] as const)
  const entries = [CLUSTER, ['/config/users/alice', userValue()] as const, ...acls]
  put(...entries)
  await end()
  expect(kept().entries).toEqual(entries)
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('writes no copy if the quorum has no cluster id', async () => {
  const { put, file, end } = scene(newFolder())
  put(['/brokers/topics/t', topic])
  await end()
  expect(existsSync(file)).toBe(false)
})

test('logs a warning if the copy cannot be written, and writes it later', async () => {
  const directory = folder('not mounted')
  const { put, clock, end, lines, kept } = scene(directory)
  put(CLUSTER)
  await nextTime(clock)
  expect(lines).toMatchObject([{ level: 'warn', msg: 'cannot keep a copy of the metadata beside the logs' }])
  mkdirSync(directory)
  await end()
  expect(kept().revision).toBe(1)
})

/** Advances the clock to the next check for changes, and waits until the check has ended. */
async function nextTime(clock: ManualClock): Promise<void> {
  clock.advance(15_000)
  await waitUntil(() => clock.pending > 0, 'it has been looked')
}
