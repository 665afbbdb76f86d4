/**
 * Apache Kafka's own producer, run by its VerifiableProducer. It is idempotent, uses acks=all and retries without end.
 * It chooses the partitions itself, and prints a line of JSON for each acknowledged record.
 *
 * Its values are `PREFIX.NUMBER`, which readers.ts converts to `java:NUMBER`. One count runs over all partitions, so each
 * partition has some of the numbers, in ascending order.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { formatProperties } from '../../common/properties/properties-file.ts'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import { startClient } from '../support/client-process.ts'
import type { Writer, WriterOptions } from './writers.ts'

/** VerifiableProducer requires a number as prefix. */
export const JAVA_PREFIX = '7'
export const JAVA_WRITER = 'java'
const RECORDS_PER_SECOND = 50
/** More than it writes in any run. VerifiableProducer does not print which records it has sent. */
const MOST_RECORDS = 1_000_000_000

const JVM = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']
const SETTINGS = {
  'client.id': JAVA_WRITER,
  'enable.idempotence': 'true',
  retries: '2147483647',
  'delivery.timeout.ms': '2147483647',
  'request.timeout.ms': '4000',
  'max.block.ms': '600000',
  'linger.ms': '0',
}

interface Said {
  readonly name: string
  readonly value?: string
  readonly partition?: number
  readonly offset?: number
}

/** `folder`: the place for its settings. */
export function javaWriter(
  options: Omit<WriterOptions, 'name' | 'random' | 'pauseMs'>,
  tools: KafkaTools,
  folder: string,
): Writer {
  const { topic, partitions, recorder, bootstrap } = options
  const settings = path.join(folder, 'java-writer.properties')
  writeFileSync(settings, formatProperties(Object.entries(SETTINGS)))
  const place = (partition: number, first: number, count: number) =>
    ({ partition: `${topic}-${partition}`, writer: JAVA_WRITER, first, count }) as const
  recorder.choosesPartitions(JAVA_WRITER)
  for (const partition of partitions) {
    recorder.record({ kind: 'sent', ...place(partition, 0, MOST_RECORDS) })
  }
  const producer = ['-cp', tools.classPath, 'org.apache.kafka.tools.VerifiableProducer']
  const target = ['--bootstrap-server', bootstrap.join(','), '--topic', topic, '--acks', '-1']
  const load = ['--throughput', String(RECORDS_PER_SECOND), '--value-prefix', JAVA_PREFIX]
  const args = [...JVM, ...producer, ...target, ...load, '--command-config', settings]
  const child = startClient(tools.java, args, ['ignore', 'pipe', 'ignore'])
  const exited = once(child, 'exit')
  createInterface({ input: child.stdout! }).on('line', (line) => {
    const { name, value, partition, offset } = JSON.parse(line) as Said
    if (name === 'producer_send_error') recorder.gaveUp(JAVA_WRITER, line)
    if (name !== 'producer_send_success' || value === undefined || partition === undefined) return
    const number = Number(value.slice(JAVA_PREFIX.length + 1))
    recorder.record({ kind: 'acknowledged', offset, ...place(partition, number, 1) })
  })
  return {
    names: [JAVA_WRITER],
    async stop() {
      child.kill('SIGTERM')
      await exited
      recorder.ended(JAVA_WRITER)
    },
  }
}
