/** The release with which a run plans hosts: the one of its checkout, or the one that cluster.yaml names. */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../provision/commands/host-layout.ts'
import type { Answer } from '../../../provision/on-host/plan-program.ts'
import { plannedHosts } from '../../../provision/apply/planned-hosts.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { smallCheckout, type SmallCheckout } from '../../support/small-checkout.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const THEIRS = '3f2a9c1d5e6b7a80'
const TEXTS: Answer = [
  { serverProperties: 'theirs=1\n', quorumConfig: '{}', units: { [BROKER_UNIT]: 'b', [QUORUM_UNIT]: 'q' } },
]
const FACTS = [
  'os ubuntu 22.04',
  'machine x86_64',
  'cores 8',
  'memoryKiB 16000000',
  'diskKiB 200000000 100000000',
  'glibc glibc 2.35',
  'systemd 249',
].join('\n')

const newPath = tempFolder()
let checkout: SmallCheckout

beforeEach(async () => {
  const folder = newPath('trial')
  await mkdir(folder)
  checkout = smallCheckout(folder)
})

/** Plans a host that uses the release THEIRS. `release` is the line in cluster.yaml. */
async function planned(
  release: string,
  ofCheckout = false,
  answers: [RegExp, string][] = [],
): Promise<ReleasedHost & { lines: string[] }> {
  const file = path.join(checkout.root, 'cluster.yaml')
  const quorum = `quorum: { etcd: { file: ${checkout.etcd} } }`
  await writeFile(
    file,
    `name: demo\nsecurity: none\n${release}nodes: [{ id: 1, address: 10.0.1.11 }]\n${quorum}\n`,
  )
  const clusterFile = await readClusterFile(file)
  const target = { clusterFile, inventory: inventoryFromClusterFile(clusterFile)! }
  const host = new ScriptedHost([
    ...answers,
    [/memoryKiB/, FACTS],
    [/^[^\n]*date \+%s%N/, String(Date.now())],
    [/back-to/, `${THEIRS}\n-\n${THEIRS}`],
    [/VERIFIED/, `${THEIRS} present 1000`],
    [/meta\.properties|secure-cluster/, 'absent'],
    [/plan-program/, JSON.stringify(TEXTS)],
  ])
  const lines: string[] = []
  const progress = { ...silentProgress, line: (text: string) => void lines.push(text) }
  const nodes = [{ host, inventory: target.inventory.nodes[0]! }]
  const [one] = await plannedHosts(
    nodes,
    target,
    { progress, root: checkout.root },
    ofCheckout ? 'upgrade' : undefined,
  )
  return { ...one!, lines }
}

test("without a release key, or for an upgrade, hosts get the checkout's release", async () => {
  const { release, plan } = await planned('')
  expect(release.id).toMatch(/^[0-9a-f]{16}$/)
  expect(plan.serverProperties).toContain('node.id=1')
  expect((await planned(`release: ${THEIRS}\n`, true)).release).toMatchObject({ id: release.id })
  expect((await planned(`release: "${release.id}"\n`)).plan.units).toEqual(plan.units)
})

test('a new cluster uses the cores of its hosts', async () => {
  expect((await planned('')).plan.settings.get('broker.processes')).toBe('2')
})

test('a slow disk gets a warning, and the run goes on', async () => {
  const { diskSyncs, lines } = await planned('', false, [[/measure a sync/, '1000000000 163840']])
  expect(diskSyncs).toEqual([
    { node: 1, folder: '/home/kafka/logs', syncMs: 25, acksAllMs: 75, isSlow: true },
  ])
  expect(lines).toContainEqual(expect.stringContaining('!! node 1: the disk of /home/kafka/logs is slow'))
})

test.each([true, false])(
  'a release without the sync by default keeps it if a rollback has set it: %s',
  async (isSet) => {
    const key = 'log.flush.interval.messages'
    const { host } = await planned(`release: ${THEIRS}\n`, false, [
      [/BROKER_KEYS/, JSON.stringify({ [key]: { ...BROKER_KEYS[key], default: 2 ** 63 } })],
      [/server\.properties$/, `listeners=PLAINTEXT://:9092\n${isSet ? `${key}=1` : ''}`],
    ])
    expect((host as ScriptedHost).sent.join().includes(`"${key}":"1"`)).toBe(isSet)
  },
)
