import {
  alterGroupOffsets,
  createTopics,
  deleteRecords,
  listGroupOffsets,
  Producer,
} from '../../../client/api.ts'
import { defineSink } from '../../../connect/api.ts'
import { writeAborted } from '../../support/aborted-records.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WorkerScene } from '../support/worker-scene.ts'

const DAY_MS = 86_400_000
const scene = new WorkerScene()

test.each([true, false])(
  'only a sink that applies deletes warns of what it may have missed (%s)',
  async (appliesDeletes) => {
    const name = `sink-${appliesDeletes}`
    const compacted = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1' }
    const cases = [
      { kind: 'overdue', configs: compacted, days: 8, hasGap: true },
      { kind: 'recent', configs: compacted, days: 0.5, hasGap: true },
      { kind: 'manual', configs: compacted, days: 0, hasGap: true },
      { kind: 'complete', configs: compacted, days: 8 },
      { kind: 'log', configs: {}, days: 8, hasGap: true },
      { kind: 'emptied', configs: compacted },
      { kind: 'expired', configs: {} },
    ]
    const producer = new Producer(scene.cluster)
    for (const { kind, configs, days, hasGap } of cases) {
      const place = { topic: `${name}.${kind}`, partition: 0 }
      const record = { ...place, key: '1', value: '1' }
      await createTopics(scene.cluster, [{ name: place.topic, configs }])
      await producer.send(record)
      // Like compaction, this leaves offsets without records.
      if (hasGap) await writeAborted(scene.cluster, record)
      await producer.send(record)
      if (days === undefined) await deleteRecords(scene.cluster, [{ ...place, offset: 1 }])
      else
        await alterGroupOffsets(scene.cluster, `connect-${name}`, [
          { ...place, offset: 1, metadata: days ? `caught-up-ms=${Date.now() - days * DAY_MS}` : '' },
        ])
    }
    await producer.close()
    const startedMs = Date.now()
    const sink = defineSink({ name: 'Copy', open: () => ({ appliesDeletes, async write() {} }) })
    const { rest, output } = await scene.worker('standalone', {}, [sink])
    await rest.put(name, { 'connector.class': 'Copy', 'topics.regex': `${name}.*` })
    const committed = async () =>
      (await listGroupOffsets(scene.cluster, `connect-${name}`)).filter(({ offset }) => offset > 1)
    await waitUntil(
      async () => (await committed()).length === cases.length,
      'the sink has read all topics',
      60_000,
    )
    expect(output().match(/(?<=compacted topic \S+\.)\w+|\w+(?=-0 begins at)/g)).toEqual(
      appliesDeletes ? ['expired', 'overdue'] : null,
    )
    expect(output().match(/\w+(?=-0, and cannot tell)/g)).toEqual(appliesDeletes ? ['manual'] : null)
    const caughtUp = (await committed()).filter(
      ({ metadata }) => Number(metadata?.split('=')[1]) >= startedMs,
    )
    expect(caughtUp).toHaveLength(appliesDeletes ? 5 : 0)
  },
  120_000,
)

test.each([
  ['overdue', `caught-up-ms=${Date.now() - 8 * DAY_MS}`],
  ['manual', ''],
])(
  'the advised reset gives a sink all records again, and no further warning (%s)',
  async (name, metadata) => {
    const record = { topic: name, partition: 0, key: '1', value: '1' }
    await createTopics(scene.cluster, [{ name, configs: { 'cleanup.policy': 'compact' } }])
    const producer = new Producer(scene.cluster)
    await producer.send(record)
    await writeAborted(scene.cluster, record)
    await producer.send(record)
    await producer.close()
    await alterGroupOffsets(scene.cluster, `connect-${name}`, [
      { topic: name, partition: 0, offset: 1, metadata },
    ])
    const offsets: number[] = []
    const sink = defineSink({
      name: 'Copy',
      open: () => ({
        appliesDeletes: true,
        write: async (records) => void offsets.push(...records.map(({ origin }) => origin.offset)),
      }),
    })
    const { rest, output } = await scene.worker(
      'standalone',
      { 'value.converter': 'StringConverter', 'key.converter': 'StringConverter' },
      [sink],
    )
    await rest.put(name, { 'connector.class': 'Copy', topics: name })
    const calls = () => [...output().matchAll(/reset its offsets with DELETE (\S+),/g)]
    await waitUntil(() => offsets.length > 0 && calls().length > 0, 'the sink warns', 60_000)
    await rest.call('PUT', `/connectors/${name}/stop`)
    await rest.until(name)
    expect((await rest.call('DELETE', calls()[0]![1]!.replace('NAME', name))).status).toBe(200)
    await rest.call('PUT', `/connectors/${name}/resume`)
    await waitUntil(() => offsets.length === 3, 'the sink has read the topic again', 60_000)
    expect([offsets, calls().length]).toEqual([[3, 0, 3], 1])
  },
  120_000,
)
