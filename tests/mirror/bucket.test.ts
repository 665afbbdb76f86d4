/** Mirrored topics with a backup, tiers and topic keys, and what each kind of restore does with them. */
import { randomBytes } from 'node:crypto'
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import process from 'node:process'

import { jest } from '@jest/globals'

import { SECRETS_KEY } from '../../broker/bucket/layout.ts'
import { offsetFileName } from '../../broker/storage/file-names.ts'
import {
  alterGroupOffsets,
  Consumer,
  deleteRecords,
  describeConfigs,
  listGroupOffsets,
} from '../../client/api.ts'
import { COPIED_PRODUCERS, STATE_KEY } from '../../common/mirror.ts'
import { newPrivateKey, publicKeyOf } from '../../common/security/age.ts'
import type { Command, Reports } from '../../mirror/commands/reports.ts'
import { runCommand } from '../../mirror/commands/run.ts'
import { Mirror } from '../../mirror/mirror.ts'
import { readTopics } from '../../mirror/read-topics.ts'
import { startMirror } from '../../mirror/service.ts'
import type { MirrorOptions } from '../../mirror/settings.ts'
import { followLogStarts } from '../../mirror/sync/log-starts.ts'
import { syncTopics } from '../../mirror/sync/topics.ts'
import { isLinked } from '../../mirror/topics.ts'
import { catchUp } from '../../provision/recovery/bucket/catch-up.ts'
import { checkBackup } from '../../provision/recovery/bucket/check-backup.ts'
import { restoreCluster } from '../../provision/recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../../provision/recovery/bucket/restore-topic.ts'
import { secretOf } from '../../provision/secrets/merge.ts'
import { sealedText } from '../../provision/secrets/secrets-file.ts'
import { EARLIEST, EARLIEST_LOCAL, folderFor, Scene, TIERED } from '../broker/bucket/tier/scene.ts'
import { MemoryBucket } from '../support/memory-bucket.ts'
import { RestoreScene } from '../support/restore-scene.ts'
import { TransactionalProducer } from '../support/transactional-producer.ts'
import { waitUntil } from '../support/wait-until.ts'

type Settings = Record<string, string>

const YES = { acceptLoss: false, takeOver: false, confirm: async () => {} }
const T = { topic: 't' }
const LATEST = -1
/** Above 2^31. */
const FAR = 3_000_000_000
const KINDS: [string, Settings][] = [
  ['plain', {}],
  ['sealed and tiered', { ...TIERED, 'encryption.key': 'main' }],
]

const keys = folderFor('keys')
const masterKey = randomBytes(32).toString('base64')
mkdirSync(keys)
writeFileSync(`${keys}/main.key`, masterKey)
process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey()
const publicKey = (await publicKeyOf(process.env['BROKERKIT_AGE_KEY']))!
const team = { people: [{ name: 'ops', publicKey }], removed: [] }
const secrets = await sealedText(team, new Map([['master-keys/main.key', secretOf(masterKey)]]))
const SETTINGS = {
  'encryption.keys.dir': keys,
  'log.retention.ms': '-1',
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '50',
  'remote.fetch.max.wait.ms': '20000',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}

jest.setTimeout(180_000)

class Side extends RestoreScene {
  readonly bucket: MemoryBucket

  constructor(ids: number[], bucket = new MemoryBucket(new Map([[SECRETS_KEY, Buffer.from(secrets)]]))) {
    super(folderFor('cluster'), bucket, publicKey, ids, {
      ...SETTINGS,
      'default.replication.factor': String(ids.length),
    })
    this.bucket = bucket
  }

  get t(): Scene {
    return new Scene(this.brokers, this.client, this.bucket)
  }

  /** Resolves to the time of a point with all records. */
  async point(): Promise<number> {
    expect((await catchUp(this.site)).lacks).toEqual([])
    return (await this.site.ask('findPoint', {})).point!.takenMs
  }

  /** The committed values, up to this one. */
  async readUpTo(last: string, topic = 't'): Promise<string[]> {
    const consumer = new Consumer(this.admin, { readCommitted: true, autoOffsetReset: 'earliest' })
    consumer.assign([{ topic, partition: 0 }])
    const values: string[] = []
    await waitUntil(async () => {
      for (const { value } of await consumer.poll({ timeoutMs: 100 })) values.push(String(value))
      return values.includes(last)
    }, `${topic} has ${last}`)
    await consumer.close()
    return values
  }

  async state(): Promise<string | null | undefined> {
    const [found] = await describeConfigs(this.admin, [{ type: 'topic', name: 't' }])
    return found!.entries.find(({ name }) => name === STATE_KEY)?.value
  }

  async begin(value: string): Promise<TransactionalProducer> {
    const producer = new TransactionalProducer(this.client, value)
    await producer.init()
    await producer.produce('t', 0, [value])
    return producer
  }
}

let there: Side
let here: Side
let topicSettings: Settings
let mirror: ReturnType<typeof startMirror> | undefined

beforeEach(async () => {
  ;[there, here] = await Promise.all([new Side([1]).start(), new Side([1, 2]).start()])
  topicSettings = {}
  await there.client.createTopic('t', { replicationFactor: 1 })
  await emptySourceAt(FAR)
})

afterEach(async () => {
  await stopMirror()
  await Promise.all([there.stop(), here.stop()])
})

/** As if retention had removed all earlier records. */
async function emptySourceAt(offset: number): Promise<void> {
  await there.client.waitUntilServed('t')
  await there.stop()
  const directory = `${there.brokers.logDir(1)}/t-0`
  for (const file of globSync(`${directory}/{0,checksums-}*`)) rmSync(file)
  writeFileSync(`${directory}/${offsetFileName(offset, '.log')}`, '')
  await (await there.start()).t.reaches(EARLIEST, offset)
}

function options(): MirrorOptions {
  const [source, target] = [there, here].map(({ brokers }) => ({ bootstrap: [brokers.address(1)] }))
  return { source: source!, target: target!, topicSettings, node: 1, intervalMs: 50 }
}

function run<Name extends keyof Reports>(
  name: Name,
  more: Omit<Command, 'name'> = {},
): Promise<Reports[Name]> {
  return runCommand(options(), { ...more, name })
}

/** Starts the mirror if necessary. The records of a tiered topic then leave the disk. */
async function copied({ isOpen = false } = {}): Promise<void> {
  mirror ??= startMirror(options())
  const end = async (side: Side): Promise<number> => (await side.t.list(LATEST)).offset
  await waitUntil(async () => (await end(here)) === (await end(there)), 't is copied').catch(
    (cause: unknown) => {
      throw new Error(`t was not copied: ${JSON.stringify(mirror?.status())}`, { cause })
    },
  )
  if ('remote.storage.enable' in topicSettings && !isOpen)
    await waitUntil(
      async () => (await here.t.list(EARLIEST_LOCAL)).offset === (await end(there)),
      't is tiered',
    )
}

async function stopMirror(): Promise<void> {
  await mirror?.stop()
  mirror = undefined
}

async function groupFollowsTo(offset: number): Promise<void> {
  await alterGroupOffsets(there.admin, 'shop', [{ ...T, partition: 0, offset }])
  await waitUntil(
    async () => (await listGroupOffsets(here.admin, 'shop'))[0]?.offset === offset,
    'the group follows',
  )
}

/** Our cluster loses all disks, and comes back from its bucket. */
async function restore(request: { atMs?: number } = {}): ReturnType<typeof restoreCluster> {
  await stopMirror()
  await here.point()
  expect((await checkBackup(here.site, { readAll: true })).json).toMatchObject({ ok: true })
  await here.stop()
  here = new Side([1, 2], here.bucket)
  const report = await restoreCluster(here.site, { ...YES, ...request })
  await here.start()
  return report
}

async function cutOver(): Promise<void> {
  expect(await run('cut-over')).toMatchObject({ isDone: true, problems: [] })
}

describe.each(KINDS)('a %s topic that begins above 2^31', (_kind, settings) => {
  beforeEach(async () => {
    topicSettings = settings
    await there.t.write(['a secret'])
    await (await there.begin('aborted')).end(false)
    await copied()
  })

  test('comes back with its cluster, and the source ends its open transaction', async () => {
    const open = await there.begin('open')
    await copied({ isOpen: true })
    await groupFollowsTo(FAR)
    const { aborted, remarks } = await restore()
    expect([aborted, remarks]).toEqual([[], [expect.stringContaining('MIRRORED TOPICS: t.')]])
    const isReadable = here.t.logKeys().some((key) => here.bucket.objects.get(key)!.includes('a secret'))
    expect(isReadable).toBe(!('encryption.key' in settings))
    await expect(here.t.write(['early'])).rejects.toThrow('POLICY_VIOLATION')
    await open.end(true)
    await copied()
    await groupFollowsTo(FAR + 1)
    expect((await run('verify')).problems).toEqual([])
    await cutOver()
    const own = await here.begin('own')
    await own.end(true)
    expect(own.identity.producerId).toBeLessThan(COPIED_PRODUCERS)
    expect(await here.readUpTo('own')).toEqual(['a secret', 'open', 'own'])
    expect(await here.t.offsets(EARLIEST)).toEqual([FAR])
  })

  test('keeps a wide gap in a copy, which is not mirrored, and in a restore', async () => {
    await stopMirror()
    await emptySourceAt(2 * FAR)
    await there.t.write(['after'])
    mirror = startMirror(options())
    await waitUntil(() => mirror!.status()?.problems[0]?.kind === 'overtaken', 'the status names the loss')
    expect((await run('resume', { topics: ['t'], acceptLoss: true })).problems).toEqual([])
    await copied()
    await there.begin('open')
    await copied({ isOpen: true })
    const { text } = await restoreTopic(here.site, { ...T, atMs: await here.point(), as: 'copy' }, YES)
    expect(text).toContain('copy IS NOT MIRRORED')
    await here.client.write('copy', 0, ['own'])
    await restore()
    expect(await run('fail-over')).toMatchObject({ isDone: true, aborted: [{ firstOffset: 2 * FAR + 1 }] })
    await here.t.write(['own'])
    for (const topic of ['t', 'copy'])
      expect(await here.readUpTo('own', topic)).toEqual(['a secret', 'after', 'own'])
  })
})

test('a partition that is empty at the source comes back at its offset', async () => {
  await copied()
  await here.t.reaches(EARLIEST, FAR)
  await restore()
  await there.t.write(['first'])
  await copied()
  expect(await here.t.read(FAR)).toEqual(['first'])
})

test('a deleted topic comes back mirrored under its name, and not under another', async () => {
  const open = await there.begin('open')
  await copied()
  await groupFollowsTo(FAR)
  await stopMirror()
  await here.client.deleteTopic('t')
  expect((await restoreTopic(here.site, T, YES)).text).toContain('MIRRORED TOPICS: t.')
  await open.end(true)
  await there.begin('never ends')
  await copied()
  await groupFollowsTo(FAR + 1)
  await here.point()
  await stopMirror()
  await here.client.deleteTopic('t')
  expect((await restoreTopic(here.site, { ...T, as: 'other' }, YES)).text).toContain('other IS NOT MIRRORED')
  await here.client.write('other', 0, ['own'])
  expect(await here.readUpTo('own', 'other')).toEqual(['open', 'own'])
})

test.each([
  ['for good', 2, 0],
  ['for the delay, if the mirror has died after creating that copy', 1, 86_400_000],
])('a restored copy keeps the records that a later copy has lacked, %s', async (_, rounds, delayMs) => {
  const follow = async (): Promise<void> => {
    const own = new Mirror({ ...options(), delayMs })
    const { pairs } = await readTopics(own)
    await syncTopics(own, pairs)
    await followLogStarts(own, pairs.filter(isLinked))
    own.close()
    await here.client.waitUntilServed('t')
  }
  for (const value of 'abc') await there.t.write([value])
  await copied()
  await here.point()
  await stopMirror()
  await follow()
  const id = (await here.admin.metadata(['t'])).topics[0]!.topicId
  await deleteRecords(there.admin, [{ ...T, partition: 0, offset: FAR + 1 }])
  await here.client.deleteTopic('t')
  await waitUntil(async () => (await run('status')).topics[0]?.state === 'waiting', 't is gone')
  for (let round = 0; round < rounds; round++) await follow()
  await here.client.deleteTopic('t')
  await restoreTopic(here.site, { ...T, id }, YES)
  await follow()
  expect(await here.t.read(FAR)).toEqual(['a', 'b', 'c'])
})

describe('after the cut-over', () => {
  let atMs: number

  beforeEach(async () => {
    await there.t.write(['a'])
    await copied()
    atMs = await here.point()
    await there.t.write(['b'])
    await cutOver()
    await here.t.write(['c'])
  })

  test('a cluster comes back cut over, or paused at a moment before it', async () => {
    expect((await restore()).remarks).toEqual([])
    expect(await here.t.write(['d'])).toBe(FAR + 3)
    expect((await run('status')).topics).toMatchObject([{ state: 'cut-over' }])
    expect((await restore({ atMs })).remarks).toContainEqual(expect.stringContaining('mirror resume'))
    expect([await here.state(), await here.t.read(FAR)]).toEqual(['paused', ['a']])
    await run('resume')
    await copied()
    await cutOver()
    await here.t.write(['own'])
    expect(await here.t.read(FAR)).toEqual(['a', 'b', 'own'])
  })

  test('a topic that goes back to a moment before it stays cut over', async () => {
    await here.client.deleteTopic('t')
    expect((await restoreTopic(here.site, { ...T, atMs }, YES)).text).toContain('t IS NOT MIRRORED')
    await here.t.write(['own'])
    expect(await here.t.read(FAR)).toEqual(['a', 'own'])
    expect(await run('status')).toMatchObject({ topics: [{ state: 'cut-over' }], problems: [] })
  })
})
