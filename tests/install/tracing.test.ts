/** The tracing wrappers of docs/migrate-from-kafkajs.md, with OpenTelemetry's own SDK. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { Scene } from '../client/consumer/scene.ts'
import { Manual } from '../promises/behaviour/manuals.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { installIn, outputIn, ROOT } from './user.ts'

const scene = new Scene()
const cwd = tempFolder()('project')

test("the span of each attempt is a child of the record's send", async () => {
  const topic = await scene.topic([])
  mkdirSync(cwd)
  writeFileSync(path.join(cwd, 'package.json'), '{}')
  await installIn({ cwd }, '@opentelemetry/api@1.9.0', '@opentelemetry/sdk-trace-node@2.12.2')
  const program = `
    import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
    import { Cluster, Consumer, Producer } from '${ROOT}/lib/client.js'
    const exporter = new InMemorySpanExporter()
    new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
    ${new Manual(ROOT, 'migrate-from-kafkajs').take('tracedSend')}
    const cluster = new Cluster({ bootstrap: ['${scene.brokers.bootstrap[0]}'] })
    const producer = new Producer(cluster)
    for (const value of 'ab') await tracedSend(producer, { topic: '${topic}', value, headers: { own: null } })
    const consumer = new Consumer(cluster, { groupId: 'traced', autoOffsetReset: 'earliest' })
    consumer.subscribe('${topic}')
    let calls = 0
    const handler = ({ offset }) => (++calls === 1 ? Promise.reject(new Error('planned')) : offset === 1 && consumer.close())
    await consumer.run(traced(handler), { retry: { backoffMs: 1 } })
    cluster.close()
    const spans = exporter.getFinishedSpans()
    const ids = spans.map((span) => span.spanContext().spanId)
    console.log(JSON.stringify(spans.map((span) => [span.name, ids.indexOf(span.parentSpanContext?.spanId), span.status.code])))`
  const output = await outputIn({ cwd }, process.execPath, '--input-type=module', '--eval', program)
  expect(JSON.parse(output)).toEqual([
    [`send ${topic}`, -1, 0],
    [`send ${topic}`, -1, 0],
    [`process ${topic}`, 0, 2],
    [`process ${topic}`, 0, 0],
    [`process ${topic}`, 1, 0],
  ])
}, 300_000)
