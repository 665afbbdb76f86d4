/** Our registry with a `_schemas` that a real mirror copies. The registry here always starts before the mirror. */
import { jest } from '@jest/globals'

import { Cluster, createTopics, Producer } from '../../../client/api.ts'
import { runCommand } from '../../../mirror/commands/run.ts'
import { startMirror } from '../../../mirror/service.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { fixed, startTestRegistry, type TestRegistry } from '../../support/registry.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

jest.setTimeout(180_000)

const TOPIC = { name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } }
const newPath = tempFolder()
let stops: (() => unknown)[] = []

afterEach(async () => {
  for (const stop of stops.toReversed()) await stop()
  stops = []
})

function kept<Part extends { stop(): unknown }>(part: Part): Part {
  stops.push(() => part.stop())
  return part
}

async function startSide(): Promise<{ brokers: InProcessCluster; bootstrap: string; cluster: Cluster }> {
  const brokers = kept(
    new InProcessCluster(newPath(crypto.randomUUID()), {
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '1',
    }),
  )
  await brokers.start(1)
  const bootstrap = brokers.address(1)
  const cluster = new Cluster({ bootstrap })
  stops.push(() => cluster.close())
  return { brokers, bootstrap, cluster }
}

/** Each returns a function that registers schema number `n` at the source, and resolves with its id. */
const SOURCES = {
  async ours({ bootstrap }: { bootstrap: string }) {
    const registry = kept(await startTestRegistry(bootstrap))
    return (n: number) => registry.register(`s${n}`, fixed(n))
  },
  async "Confluent's"({ cluster }: { cluster: Cluster }) {
    await createTopics(cluster, [TOPIC])
    return async (n: number) => {
      const [producer, version] = [new Producer(cluster), { subject: `s${n}`, version: 1 }]
      await producer.send({ topic: TOPIC.name, key: '{"keytype":"NOOP","magic":0}', value: null })
      await producer.send({
        topic: TOPIC.name,
        key: JSON.stringify({ keytype: 'SCHEMA', ...version, magic: 1 }),
        value: JSON.stringify({ ...version, id: 40 + n, schema: fixed(n), deleted: false }),
      })
      await producer.close()
      return 40 + n
    }
  },
}

const serves = async (registry: TestRegistry, id: number, n: number): Promise<boolean> =>
  (await registry.ask(`GET /schemas/ids/${id}`)).body.schema === fixed(n)

test.each([
  ['ours', 'cut-over', 'an empty'],
  ['ours', 'fail-over', 'no'],
  ["Confluent's", 'cut-over', 'no'],
  ["Confluent's", 'fail-over', 'an empty'],
] as const)(
  "the source's registry is %s: no id is given twice after a %s, with %s topic here at first",
  async (kind, name, topic) => {
    const [source, target] = [await startSide(), await startSide()]
    const options = {
      source: { bootstrap: [source.bootstrap] },
      target: { bootstrap: [target.bootstrap] },
      intervalMs: 100,
    }
    const registerThere = await SOURCES[kind](source)
    if (topic === 'an empty') await createTopics(target.cluster, [TOPIC])
    const registry = kept(await startTestRegistry(target.bootstrap))
    expect((await registry.ask('GET /subjects')).body).toEqual([])

    const first = await registerThere(1)
    const mirror = kept(startMirror(options))
    await waitUntil(() => serves(registry, first, 1), 'the first schema is here')
    let last = await registerThere(2)
    await waitUntil(() => serves(registry, last, 2), 'a later schema is here')
    expect(await registry.register('s1', fixed(1))).toBe(first)
    await expect(registry.register('new', fixed(9))).rejects.toThrow(
      /42205 The registry is read-only, because _schemas is mirrored.*mirror cut-over/,
    )

    if (name === 'fail-over') {
      await mirror.stop()
      last = await registerThere(3)
      await source.brokers.stop()
    }
    expect(await runCommand(options, { name })).toMatchObject({ problems: [], isDone: true })
    expect(await serves(registry, last, 3)).toBe(false)
    const fresh = await registry.register('new', fixed(9))
    expect(fresh).toBeGreaterThan(100_000)
    const later = kept(await startTestRegistry(target.bootstrap))
    expect([await serves(later, first, 1), await later.register('next', fixed(10))]).toEqual([
      true,
      fresh + 1,
    ])
  },
)
