import { parseUnit, type UnitState } from '../../../provision/commands/units.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import type { ClusterFacts } from '../../../provision/watch/facts.ts'
import { formatStatus } from '../../../provision/watch/status-text.ts'
import { statusFrom } from '../../../provision/watch/status.ts'
import { NOW_MS, facts, host, unit } from '../../support/cluster-facts.ts'

const ago = (minutes: number): number => NOW_MS - minutes * 60_000

/** Times are minutes before now. */
interface Scene {
  readonly newest?: number
  readonly timerSince?: number
  readonly failed?: number
  readonly lastLine?: string
}

function cluster({ newest, timerSince = 10_000, failed, lastLine = '' }: Scene): ClusterFacts {
  const state: Partial<UnitState> =
    failed === undefined ? { active: 'inactive' } : { active: 'failed', endedMs: ago(failed) }
  const newestMs = newest === undefined ? undefined : ago(newest)
  return facts(
    host({
      backups: { newestMs, isWritable: true, lastLine, service: unit(state) },
      timers: { 'quorum-backup.timer': unit({ activeSinceMs: ago(timerSince) }) },
    }),
  )
}

const NO_QUORUM = 'no member of the quorum 10.0.1.11:2379 answered within 15000 ms'

test.each<[string, Scene]>([
  ['a new cluster', { timerSince: 70 }],
  ['one missed hour', { newest: 130 }],
  ['a host that was off for days', { newest: 5_000, timerSince: 5 }],
  ['a failure before the last backup', { newest: 5, failed: 20, lastLine: 'EACCES' }],
  ['a failure while the quorum was stopped', { newest: 80, failed: 20, lastLine: NO_QUORUM }],
])('no warning for %s', (_what, scene) => {
  expect(diagnose(cluster(scene))).toEqual([])
})

test.each<[Scene, string, string]>([
  [{ timerSince: 200 }, 'backup-old', 'node 2 has missed its hourly backups: it has no backup'],
  [{ newest: 5_000 }, 'backup-old', 'its newest backup is 3 days old'],
  [{ newest: 200, failed: 20, lastLine: NO_QUORUM }, 'backup-old', 'failed: no member of the quorum'],
  [
    { newest: 80, failed: 20, lastLine: 'ENOSPC' },
    'backup-failed',
    'ENOSPC; its newest backup is 80 min old',
  ],
])('%j is a warning', (scene, kind, problem) => {
  expect(diagnose(cluster(scene))).toMatchObject([
    { kind, node: 2, severity: 'warning', problem: expect.stringContaining(problem) },
  ])
})

test('status has the age of the newest backup as text and as JSON', () => {
  const status = statusFrom(cluster({ newest: 12 }), [], null)
  expect(status.backups).toEqual({ ageSeconds: 720, nodes: [{ node: 2, ageSeconds: 720, failed: false }] })
  expect(formatStatus(status)).toContain('\nbackup      the newest backup of the metadata is 12 min old')
  expect(formatStatus(statusFrom(cluster({ timerSince: 1 }), [], null))).toContain('\nbackup      none yet')
})

test('a host of the first release, which has no timer for log rotation, is well', () => {
  const timers = { 'log-rotation.timer': parseUnit('LoadState=not-found\nActiveState=inactive\n') }
  expect(diagnose(facts(host({ timers })))).toEqual([])
})

test('status says how far the bucket is behind and why, and nothing without a bucket', () => {
  const failure = { reason: 's3://backup/prod denies access', seconds: 30 }
  const bucket = { behindSeconds: 42, intervalSeconds: 240, storedBytes: 2 ** 31, missedRecords: 0, failure }
  expect(formatStatus(statusFrom(facts(host({ bucket })), [], null))).toContain(
    `bucket      42 s behind, has 2.0 GiB; not known for nodes 1 and 3\n            ${failure.reason}\n`,
  )
  expect(formatStatus(statusFrom(facts(host({ bucket: null })), [], null))).toContain('bucket      not known')
  expect(statusFrom(facts(host()), [], null)).not.toHaveProperty('bucket')
})
