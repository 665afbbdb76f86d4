/** Verbs that change the nodes of a cluster change no release, although cluster.yaml names none and the checkout makes another. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { RecordedRun } from '../../../provision/apply/recorded-run.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { smallCheckout } from '../../support/small-checkout.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { archived } from '../release/archived.ts'

const FACTS =
  'os ubuntu 22.04\ncores 2\nmemoryKiB 16000000\ndiskKiB 200000000 100000000\nglibc glibc 2.35\nsystemd 249'
const PROGRAM = 'provision/on-host/plan-program.ts'
const PLANS = JSON.stringify(
  [1, 2, 3].map(() => ({
    serverProperties: '',
    quorumConfig: '{}',
    units: { 'broker.service': '', 'quorum.service': '' },
  })),
)
const FILE = 'file root:root 0644 0'
const newPath = tempFolder()

interface Machine {
  /** The releases that it has used, with the current one last. */
  readonly used: readonly ('old' | 'new')[]
  readonly isMember?: false
}

const EMPTY: Machine = { used: [], isMember: false }

/** Returns the name of each machine's planned release, and what the run has printed. */
async function planned(verb: string, ...machines: Machine[]): Promise<{ releases: string[]; said: string }> {
  const folder = newPath('trial')
  mkdirSync(folder)
  const { root, etcd } = smallCheckout(folder)
  const cache = path.join(root, '.brokerkit')
  const ids = {
    old: await archived(cache, { [PROGRAM]: 'old' }),
    new: await archived(cache, { [PROGRAM]: 'new' }),
  }
  const file = path.join(root, 'cluster.yaml')
  const places = machines.map((_, index) => ({ id: index + 1, address: `10.0.1.1${index}` }))
  const keys = {
    name: 'demo',
    security: 'none',
    nodes: places,
    accept: ['cores'],
    quorum: { etcd: { file: etcd } },
  }
  writeFileSync(file, JSON.stringify(keys))
  const clusterFile = await readClusterFile(file)
  const target = { clusterFile, inventory: inventoryFromClusterFile(clusterFile)! }
  const nodes = machines.map(({ used, isMember = true }, index) => {
    const history = used.map((name) => ids[name])
    const host = new ScriptedHost([
      [/memoryKiB/, `${FACTS}\nmachine x86_64`],
      [/^[^\n]*date \+%s%N/, String(Date.now())],
      [/back-to/, [history.at(-1) ?? '-', '-', ...history].join('\n')],
      [/member\/wal/, isMember ? FILE : 'absent'],
      ...history.map((id) => [new RegExp(`VERIFIED[^]*${id}`), `${history.at(-1)} present 1000`] as const),
      [/VERIFIED/, '- absent 1000'],
      [/echo absent|meta\.properties|secure-cluster/, 'absent'],
      [/plan-program/, PLANS],
      [/:2379/, '{"members":[]}'],
    ])
    return { host, inventory: target.inventory.nodes[index]! }
  })
  const lines: string[] = []
  const progress = { ...silentProgress, line: (text: string) => void lines.push(text) }
  const run = await RecordedRun.on(nodes, target, { progress, root }, verb)
  const names = new Map(Object.entries(ids).map(([name, id]) => [id, name]))
  const hosts = await run.plannedHosts(nodes, target)
  return { releases: hosts.map(({ release }) => names.get(release.id) ?? 'checkout'), said: lines.join('\n') }
}

test.each(['replace-node', 'add-node', 'remove-node'])(
  '%s plans the release that the nodes use',
  async (verb) => {
    const { releases, said } = await planned(verb, { used: ['old'] }, { used: ['old'] }, EMPTY)
    expect(releases).toEqual(['old', 'old', 'old'])
    expect(said).toMatch(/this checkout builds release \w{16}. To use it: npm run provision -- upgrade/)
  },
)

test("upgrade plans the checkout's release", async () => {
  const { releases } = await planned('upgrade', { used: ['old'] }, { used: ['old'] }, { used: ['old'] })
  expect(releases).toEqual(['checkout', 'checkout', 'checkout'])
})

test('after an upgrade that stopped, each node keeps its release, and a new one gets the earlier', async () => {
  const { releases } = await planned('add-node', { used: ['old', 'new'] }, { used: ['old'] }, EMPTY)
  expect(releases).toEqual(['new', 'old', 'old'])
})
