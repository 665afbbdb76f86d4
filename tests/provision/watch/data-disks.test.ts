import { decodeBroker, encodeBroker } from '../../../broker/metadata/keys.ts'
import type { DiskFacts } from '../../../provision/watch/data-disks.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import type { ClusterFacts } from '../../../provision/watch/facts.ts'
import { formatStatus } from '../../../provision/watch/status-text.ts'
import { statusFrom } from '../../../provision/watch/status.ts'
import { GIB, facts, host, viewOf } from '../../support/cluster-facts.ts'
import { encodedBroker } from '../../support/fake-brokers.ts'

const WELL = {
  ...host().vitals.logs,
  reserveBytes: 5 * GIB,
  flaw: undefined,
  deviceBytes: undefined,
  hasServed: true,
}

function withSecond(second: Partial<DiskFacts>, fields: Partial<ClusterFacts> = {}): ClusterFacts {
  const disks = [
    { ...WELL, folder: '/home/kafka/logs', partitions: [] },
    { ...WELL, folder: '/home/kafka/logs2', partitions: ['orders-0'], ...second },
  ]
  return facts(host({ disks }), fields)
}

test.each<[Partial<DiskFacts>, string, string]>([
  [{ flaw: 'not mounted' }, 'volume-not-mounted', 'the disk of /home/kafka/logs2 on node 2 is not mounted'],
  [{ flaw: 'read-only' }, 'disk-failing', 'the disk of /home/kafka/logs2 on node 2 is read-only'],
  [
    { usedBytes: 90 * GIB, freeBytes: 10 * GIB },
    'disk-nearly-full',
    '/home/kafka/logs2 on node 2 is 90 % full',
  ],
  [{ freeBytes: GIB }, 'disk-below-reserve', '1.0 GiB free in /home/kafka/logs2'],
])('a second disk with %j is named', (second, kind, text) => {
  expect(diagnose(withSecond(second))).toMatchObject([
    { kind, problem: expect.stringContaining(text) as string },
  ])
})

test('a disk that looks well, but whose replicas the broker has taken offline, is named', () => {
  const offlineReplicas = new Map([['bxG99n83Suy3ANMlsalfZA', new Set([0])]])
  const entries = { '/brokers/ids/2': encodeBroker({ ...decodeBroker(encodedBroker()), offlineReplicas }) }
  const view = viewOf({ partitions: [{ leader: 1, isr: [1, 3] }], entries })
  expect(diagnose(withSecond({}, { view }))[0]).toMatchObject({
    kind: 'disk-failing',
    problem: 'the disk of /home/kafka/logs2 on node 2 is offline',
  })
})

test('status has a row for each disk of a node that has several', () => {
  const text = formatStatus(statusFrom(withSecond({}), [], null))
  expect(text).toContain('all is well')
  expect(text).toMatch(/^\s*2 +\/home\/kafka\/logs2 +20 % +80\.0 GiB +1$/m)
})

test('a full disk beside an emptier one gets the advice to rebalance', () => {
  expect(diagnose(withSecond({ usedBytes: 90 * GIB, freeBytes: 10 * GIB }))).toMatchObject([
    { command: 'another disk is only 20 % full: npm run provision -- rebalance --preview' },
  ])
})
