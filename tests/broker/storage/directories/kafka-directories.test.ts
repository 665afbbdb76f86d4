/** The files are those that Apache Kafka 4.3 and 2.8 leave. */
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { kafkaRefusal } from '../../../../broker/storage/directories/kafka-directories.ts'
import type { LogDirectories } from '../../../../provision/on-host/log-directories.ts'
import { evidenceOf } from '../../../../provision/recovery/meta-evidence.ts'
import { judge } from '../../../../provision/recovery/meta-verdict.ts'
import { runProgram } from '../../../support/run-program.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const ROOT = path.resolve(import.meta.dirname, '../../../..')
const LOG = { 'orders-0/00000000000000000000.log': '' }
const METADATA = { '__cluster_metadata-0/00000000000000000000.log': '' }
/** Somebody has removed cluster.id. */
const META = { 'meta.properties': '#\n#Thu Dec 31 14:27:43 UTC 2026\nnode.id=1\nversion=1\n' }
const OUR_META = { 'meta.properties': '#\n#Thu, 31 Dec 2026 14:27:43 GMT\nversion=1\nnode.id=1\n' }
const KRAFT = { ...LOG, ...METADATA, ...META }
const ADVICE = /is a log directory of Apache Kafka.* mirror start/s
const newPath = tempFolder()
let count = 0

function directoryWith(files: Record<string, string>): string {
  const directory = newPath(`logs${count++}`)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(`${directory}/${name}`), { recursive: true })
    writeFileSync(`${directory}/${name}`, text)
  }
  return directory
}

function settingsFor(directory: string): string {
  const file = `${directory}.properties`
  writeFileSync(
    file,
    `node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs=${directory}\nquorum.connect=embedded:${directory}/metadata.db\n`,
  )
  return file
}

test.each([
  ['KRaft', true, KRAFT],
  ['KRaft without meta.properties', true, { ...LOG, ...METADATA }],
  ['a second disk of KRaft', true, { ...LOG, ...META }],
  ['ZooKeeper mode', true, { ...LOG, 'meta.properties': 'broker.id=1\nversion=0\n' }],
  ['KRaft after a refused start of 0.4', true, { ...KRAFT, 'metadata.db': '', '.lock': '' }],
  ['KRaft on which our broker has run', false, { ...KRAFT, '.complete-since': '' }],
  ['only formatted by Kafka', false, META],
  ['ours, copied without hidden files', false, { ...LOG, ...OUR_META }],
])('%s is refused: %s', (_, isRefused, files) => {
  expect(kafkaRefusal([newPath('missing'), directoryWith(files)]) !== undefined).toBe(isRefused)
})

test('a separate metadata.log.dir is refused only until our broker has run', () => {
  const metadata = directoryWith(METADATA)
  expect(kafkaRefusal([directoryWith(META)], metadata)).toMatch(ADVICE)
  expect(kafkaRefusal([directoryWith({ '.clock': '' })], metadata)).toBeUndefined()
})

test.each([
  ['the broker', process.execPath, [`${ROOT}/broker/main.ts`]],
  ['kafka-server-start', `${ROOT}/bin/kafka-server-start.sh`, []],
  ['kafka-storage', `${ROOT}/bin/kafka-storage.sh`, ['format', '-t', 'new', '-c']],
])('%s points to the mirror, and changes nothing', async (_, program, args) => {
  const directory = directoryWith(KRAFT)
  const look = () =>
    ['.', ...readdirSync(directory)].map((name) => [name, statSync(`${directory}/${name}`).mtimeMs])
  const before = look()
  await expect(runProgram(program, [...args, settingsFor(directory)])).rejects.toThrow(ADVICE)
  expect(look()).toEqual(before)
})

test('recover-meta points to the mirror, whatever the quorum says', async () => {
  const args = [`${ROOT}/provision/on-host/log-directories.ts`, settingsFor(directoryWith(KRAFT))]
  const found = JSON.parse(await runProgram(process.execPath, args)) as LogDirectories
  expect(judge(evidenceOf(1, found, new Map(), { members: [], image: undefined }))).toMatchObject({
    action: 'refuse',
    advice: expect.stringContaining('mirror start') as string,
  })
})
