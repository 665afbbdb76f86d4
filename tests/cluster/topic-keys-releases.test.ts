/** Topic keys in real processes, with the last release and the tool that dumps logs. */
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { KeptKey } from '../../provision/certificates/master-keys.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { type BrokerOptions, type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { WireClient } from '../support/wire-client.ts'
import { runOurs } from '../cli/harness/in-process.ts'

const newPath = tempFolder()
const [former, folder] = [newPath('former'), newPath('broker')]
const quorum = `embedded:${path.join(folder, 'metadata.db')}`
const KEYED = { 'encryption.key': 'main' }
const started: { broker: BrokerProcess; client: WireClient }[] = []

async function start(options: BrokerOptions): Promise<(typeof started)[number]> {
  const broker = await startBroker({ quorum, ...options })
  started.push({ broker, client: new WireClient([broker.address]) })
  return started.at(-1)!
}

async function stopAll(): Promise<void> {
  for (const { broker, client } of started.splice(0)) await client.close().then(() => broker.stop())
}

afterAll(stopAll)

test('the last release opens sealed logs, and this one opens what that has added', async () => {
  unpackFormerRelease(former)
  mkdirSync(folder)
  await KeptKey.in(folder, 'main').save()
  const present = await start({ folder })
  await present.client.createTopic('cards', { replicationFactor: 1, configs: KEYED })
  await present.client.write('cards', 0, ['a'])
  await stopAll()
  const past = await start({ folder, release: former })
  await past.client.write('cards', 0, ['b'])
  expect(await past.client.readAll('cards', 0)).toEqual(['a', 'b'])
  await stopAll()
  expect(await (await start({ folder })).client.readAll('cards', 0)).toEqual(['a', 'b'])
}, 240_000)

test('kafka-dump-log shows the headers, and says that the records are sealed', async () => {
  const file = path.join(folder, 'logs', 'cards-0', `${'0'.repeat(20)}.log`)
  const { stdout, code } = await runOurs(['kafka-dump-log', '--files', file, '--print-data-log'])
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /baseOffset: 1 .* compresscodec: none .* isvalid: true sealedWithKey: [\da-f]{16}\n\| The records are encrypted/,
  )
})
