/** The console as `npm run ui` starts it, with Apache Kafka's own server. */
import { jest } from '@jest/globals'

import { alterGroupOffsets, listGroupOffsets } from '../../client/admin/groups.ts'
import { createTopics } from '../../client/admin/topic-changes.ts'
import { describeTopics } from '../../client/admin/topics.ts'
import { Cluster } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import { getAccess } from '../../console/api/access.ts'
import { getAlerts } from '../../console/api/alerts.ts'
import {
  alterTopic,
  createTopic,
  previewAlter,
  previewReset,
  resetOffsets,
} from '../../console/api/changes.ts'
import { getGroup, getTopic, live } from '../../console/api/cluster.ts'
import { exportRecords, produceRecord, searchRecords } from '../../console/api/messages.ts'
import { getSession } from '../../console/api/session.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { consoleProcess } from '../support/console-process.ts'
import { type KafkaServer, startKafkaServer } from '../support/kafka-server.ts'
import { describeWith } from '../support/requires.ts'
import type { ConsoleClient } from '../support/test-console.ts'
import { waitUntil } from '../support/wait-until.ts'

await describeWith(kafkaTools, "the console with Apache Kafka's server", (tools) => {
  jest.setTimeout(240_000)

  let server: KafkaServer
  let cluster: Cluster
  let running: ReturnType<typeof consoleProcess>
  let web: ConsoleClient

  beforeAll(async () => {
    server = await startKafkaServer(tools, { overrides: { 'offsets.topic.num.partitions': '2' } })
    cluster = new Cluster({ bootstrap: server.address })
    allChecked(await createTopics(cluster, [{ name: 'orders', partitions: 2 }]))
    running = consoleProcess(['--port', '0', '--allow-changes'], {
      KAFKA_CLUSTERS_0_NAME: 'apache',
      KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: server.address,
    })
    web = await running.client()
    await web.allowChanges()
    for (const data of ['first', 'second', 'third'])
      await web.call(produceRecord, {
        topic: 'orders',
        partition: 0,
        key: null,
        value: { encoding: 'text', data },
        headers: [],
      })
    allChecked(await alterGroupOffsets(cluster, 'billing', [{ topic: 'orders', partition: 0, offset: 1 }]))
    const lag = () =>
      web.call(getGroup, { id: 'billing' }).then(
        ({ group }) => group.lag,
        () => null,
      )
    await waitUntil(async () => (await lag()) === 2, 'the group has its lag', 60_000)
  })

  afterAll(async () => {
    running?.child.kill()
    await running?.child
    cluster?.close()
    await server?.stop()
  })

  test('it shows the broker, the topics and the groups with their lag, and finds no problem', async () => {
    expect(await web.call(getSession, {})).toMatchObject({ cluster: 'apache', place: 'other' })
    const items = web.stream(live, {})
    const { overview, topics, groups } = (await items.next()).value!
    await items.return()
    expect(overview).toMatchObject({
      unreachable: null,
      offline: 0,
      nodes: [{ brokers: [{ isUp: true }], disks: [{ totalBytes: expect.any(Number) }] }],
    })
    expect(
      overview!.findings.filter(({ kind, severity }) => severity !== 'notice' && !kind.startsWith('disk')),
    ).toEqual([])
    expect(topics!.changed.name).toContain('orders')
    expect(groups!.changed).toMatchObject({ id: ['billing'], lag: [2] })
    expect((await web.call(getTopic, { name: 'orders' })).partitions.map(({ end }) => end)).toEqual([3, 0])
  })

  test('it finds and exports messages', async () => {
    const items = await web.items(searchRecords, { topic: 'orders', text: 'sec', order: 'newest' })
    expect(items.flatMap(({ hits }) => hits)).toMatchObject([{ offset: 1, value: { data: 'second' } }])
    expect((await web.download(exportRecords, { topic: 'orders', format: 'csv' })).text).toContain('third')
  })

  test('it creates and alters a topic, and resets a group', async () => {
    await web.call(createTopic, { name: 'made', partitions: 1, settings: [] })
    const change = { name: 'made', partitions: 3, settings: [{ name: 'retention.ms', value: '3600000' }] }
    await web.call(alterTopic, { ...change, basis: (await web.call(previewAlter, change)).basis })
    await waitUntil(
      async () => (await describeTopics(cluster, ['made']))[0]!.partitions.length === 3,
      'Kafka has the partitions',
    )

    const { rows } = await web.call(previewReset, { group: 'billing', target: { to: 'latest' } })
    const offsets = rows.map(({ topic, partition, from, to }) => ({ topic, partition, from, to }))
    await web.call(resetOffsets, { group: 'billing', offsets })
    expect(await listGroupOffsets(cluster, 'billing')).toMatchObject([{ offset: 3 }])
  })

  test('it names the rules that it cannot check, answers without an authorizer, and has metrics', async () => {
    expect((await web.call(getAlerts, {})).rules.some(({ leftOut }) => leftOut !== null)).toBe(true)
    expect((await web.call(getAccess, {})).hasAuthorizer).toBe(false)
    expect(await (await web.fetch('metrics')).text()).toMatch(/^kafka_consumergroup_lag\{.*billing/m)
  })
})
