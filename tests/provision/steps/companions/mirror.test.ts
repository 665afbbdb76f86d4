/** The key `mirror` of cluster.yaml, and the mirrors of three machines in memory. */
import { rmSync, writeFileSync } from 'node:fs'

import { ClientProperties } from '../../../../client/properties.ts'
import { parseProperties } from '../../../../common/properties/properties-file.ts'
import { optionsOf } from '../../../../mirror/settings.ts'
import { parseClusterFile } from '../../../../provision/cluster-file/cluster-file.ts'
import { MIRROR } from '../../../../provision/cluster-file/companions/mirror.ts'
import { withMirror } from '../../../../provision/cluster-file/edit.ts'
import { mirrorInstaller } from '../../../../provision/steps/companions/mirror.ts'
import { consolesWith, ProvisioningTrial } from '../../../support/provisioning-trial.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const newPath = tempFolder()
const fileWith = (text: string) =>
  parseClusterFile(`name: demo\nnodes: [{ id: 1, address: 10.0.1.11 }]\n${text}`, newPath('cluster.yaml'))

test("the hosts need the source's file once, and no change shows its content", async () => {
  const [trial, from] = [new ProvisioningTrial(), newPath('old.properties')]
  const clusterFile = fileWith(`users: { mirror: {} }
mirror: { from: ${from}, topics: ['a{1,2}', b], groups: [], delay: 0s, maxRate: 1MiB/s, topicSettings: { retention.ms: -1 } }`)
  const apply = async () =>
    trial.apply({ mirror: await mirrorInstaller.wanted!({ clusterFile, inventory: consolesWith() }, false) })
  await expect(apply()).rejects.toThrow(`mirror.from: ${from} does not exist`)
  writeFileSync(from, 'bootstrap.servers=hidden:9092')
  expect(JSON.stringify((await apply()).changes)).not.toContain('hidden:9092')
  const { text } = trial.machine(2).entries.get(MIRROR.settings)!
  expect(await optionsOf(new ClientProperties(parseProperties(text)))).toMatchObject({
    node: 2,
    source: { bootstrap: ['hidden:9092'] },
    topics: ['a{1,2}', 'b'],
    groups: [],
    delayMs: 0,
    maxBytesPerSecond: 2 ** 20,
    topicSettings: { 'retention.ms': '-1' },
  })
  writeFileSync(from, 'bootstrap.servers=outdated:9092')
  expect((await apply()).changes).toEqual([])
  rmSync(from)
  expect((await apply()).changes).toEqual([])
})

test.each([
  ["mirror: { from: a, topics: ['*'] }", 'mirror.topics[0]: "*" is not a regular expression'],
  ['mirror: { from: "old:9092" }', 'must be the path of a file'],
  ['mirror: { from: a, delay: soon }', '"soon" is not a time'],
  ['mirror: { from: a, maxRate: 5MiB }', '"5MiB" is not a rate'],
  ['mirror: { from: a, topicSettings: { retention: 1 } }', 'mirror.topicSettings.retention'],
  ['topics: { a: { settings: { mirror.state: paused } } }', 'only the mirror sets this'],
  ['mirror: { from: a }\nusers: { brokerkit-mirror: {} }', 'the mirror logs in with this name'],
])('%s is refused', (text, message) => {
  expect(() => fileWith(text)).toThrow(message)
})

test('an edit keeps the other lines', () => {
  const mirror = { from: 'a', topics: ['b.*'] }
  expect(withMirror('# mine', mirror, undefined, '')).toBe('# mine\nmirror:\n  from: a\n  topics: ["b.*"]\n')
  expect(
    withMirror('mirror:\n  from: a # old\n  topics:\n    - c\n  acls: false\n', mirror, { from: 'a' }, ''),
  ).toBe('mirror:\n  from: a # old\n  topics:\n    ["b.*"]\n  acls: false\n')
})
