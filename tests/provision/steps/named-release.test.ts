/** A release that another checkout made, used by a checkout that makes a different one. */
import { execFileSync } from 'node:child_process'
import { cp, readFile, readdir, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { namedRelease, type ChosenRelease } from '../../../provision/steps/named-release.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../provision/commands/host-layout.ts'
import { planNode, type ClusterSettings } from '../../../provision/plan/plan.ts'
import type { Answer } from '../../../provision/on-host/plan-program.ts'
import { archiveOf } from '../../../provision/release/release.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { unitTemplates } from '../../../provision/release/unit-templates.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { archived } from '../release/archived.ts'

const ROOT = path.resolve(import.meta.dirname, '../../..')
const newPath = tempFolder()
const NODE = { id: 1, address: '10.0.1.11' }
const SETTINGS: ClusterSettings = {
  cluster: 'demo',
  nodes: [NODE],
  brokerSettings: { 'log.retention.hours': '24' },
  memory: { brokerMiB: 1024, quorumMiB: 512 },
  trust: 'trusted',
}
/** An answer that only a different release would give. */
const THEIRS: Answer = [
  { serverProperties: 'theirs=1\n', quorumConfig: '{}', units: { [BROKER_UNIT]: 'b', [QUORUM_UNIT]: 'q' } },
]
const PROGRAM = `const answer: string = ${JSON.stringify(JSON.stringify(THEIRS))}\nprocess.stdout.write(answer)\n`

type Answers = readonly (readonly [RegExp, string])[]

function nodeThat(answers: Answers): Node & { readonly host: ScriptedHost } {
  const inventory = { ...NODE, name: 'b-1', sshHost: NODE.address, sshPort: 22, sshUser: 'u', hostKeys: [] }
  return {
    host: new ScriptedHost(answers),
    inventory,
  }
}

const lacks = (): Node => nodeThat([[/VERIFIED/, 'r2 absent 1000']])
const options = (cache: string) => ({ architecture: 'x64', cache, report: () => {} }) as const

const planOf = async ({ plan }: ChosenRelease, node: Node): Promise<unknown> =>
  (await plan([node], SETTINGS))[0]

test('a host that has the release plans its own settings, and nothing is fetched', async () => {
  const host = nodeThat([
    [/VERIFIED/, 'r1 present 1000'],
    [/plan-program/, JSON.stringify(THEIRS)],
  ])
  const cache = newPath('ours')
  const chosen = await namedRelease('r1', [host], options(cache))
  expect(await planOf(chosen, host)).toMatchObject({ node: NODE, ...THEIRS[0] })
  expect(JSON.parse(host.host.sent[0]!)).toEqual(SETTINGS)
  expect(host.host.ran.join()).not.toContain('base64')
})

test('a missing release is fetched once from another host, and refused if altered', async () => {
  const [theirs, ours] = [newPath('theirs'), newPath('ours')]
  const id = await archived(theirs, { 'broker/main.ts': 'main' })
  const packed = (await readFile(archiveOf(id, options(theirs)))).toString('base64')
  const has = (archive: string): Node & { readonly host: ScriptedHost } =>
    nodeThat([
      [/base64/, archive],
      [/VERIFIED/, `${id} present 1000`],
    ])
  const other = await archived(theirs, { 'broker/main.ts': 'altered' })
  const altered = (await readFile(archiveOf(other, options(theirs)))).toString('base64')
  await expect(namedRelease(id, [lacks(), has(altered)], options(ours))).rejects.toThrow(
    /is not the original release [0-9a-f]{16}/,
  )
  expect(await readdir(path.join(ours, 'releases'))).toEqual([])
  const { release } = await namedRelease(id, [lacks(), has(packed)], options(ours))
  expect(await readFile(release.file)).toEqual(Buffer.from(packed, 'base64'))
  const again = has('')
  await namedRelease(id, [lacks(), again], options(ours))
  expect(again.host.ran.join()).not.toContain('base64')
})

test('a release that no host has is taken from the archive on this machine', async () => {
  const cache = newPath('ours')
  const id = await archived(cache, {
    'provision/on-host/plan-program.ts': PROGRAM,
    'package.json': '{ "version": "0.6.0" }',
  })
  const chosen = await namedRelease(id, [lacks()], options(cache))
  expect(await planOf(chosen, lacks())).toMatchObject({ node: NODE, ...THEIRS[0] })
})

test('a release before the last one is refused, on a host and in the archive on this machine', async () => {
  const cache = newPath('ours')
  const host = nodeThat([
    [/VERIFIED/, 'r1 present 1000'],
    [/package.json/, '{ "version": "0.5.0" }'],
  ])
  await expect(namedRelease('r1', [host], options(cache))).rejects.toThrow('r1 (version 0.5.0) is too old')
  const id = await archived(cache, { 'package.json': '{}' })
  await expect(namedRelease(id, [lacks()], options(cache))).rejects.toThrow('(version 0.1 to 0.4) is too old')
})

test('the planning program of a release gives the same plan as its checkout', async () => {
  const folder = newPath('release')
  for (const name of ['broker', 'common', 'provision', 'systemd'])
    await cp(path.join(ROOT, name), path.join(folder, name), { recursive: true })
  await symlink(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'))
  await writeFile(path.join(folder, 'package.json'), '{"type":"module"}')
  await writeFile(path.join(folder, 'RELEASE'), '{"id":"r1"}')
  await writeFile(path.join(folder, 'SHA256SUMS'), 'e1  bin/etcd\n')
  const program = path.join(folder, 'provision/on-host/plan-program.ts')
  const said = execFileSync(process.execPath, [program], {
    input: JSON.stringify(SETTINGS),
    encoding: 'utf8',
  })
  const { serverProperties, quorumConfig, units } = planNode(
    NODE,
    SETTINGS,
    { id: 'r1', etcdSha256: 'e1' },
    unitTemplates(),
  )
  expect(JSON.parse(said)).toEqual([{ serverProperties, quorumConfig, units }])
})
