import { pack } from '../../../streams/packed.ts'
import { bytes } from '../../../streams/serdes.ts'
import { TestDriver } from '../../../streams/test-driver.ts'
import { changelogName, sinksOf, topicName } from '../../../streams/topology/plan.ts'
import { type Answer, answerOf, type Input, topologyOf } from './runs.ts'

/** Does with our driver what Recorder.java does with Java's. */
export function play(
  name: string,
  inputs: readonly Input[],
  cacheBytes: number,
  crashesAt: readonly number[] = [],
): Answer {
  const topology = topologyOf(name)
  const driver = new TestDriver(topology, {
    'statestore.cache.max.bytes': cacheBytes,
    startAt: 0,
    onWarning() {},
  })
  const topics = topology.subtopologies.flatMap((plan) => [
    ...sinksOf(plan).map((topic) => topicName('test', topic)),
    ...plan.stores.map((store) => changelogName('test', store)),
  ])
  const outputs = (name === 'topic by function' ? ['long', 'short'] : topics).map((topic) => ({
    topic,
    output: driver.output(topic, { key: bytes, value: bytes }),
  }))
  const written = inputs.flatMap(({ topic, value, waitMs, ...details }, step) => {
    if (crashesAt.includes(step)) driver.crash()
    driver.advance(waitMs)
    driver.input(topic).pipe(value, details)
    return outputs.flatMap(({ topic, output }) =>
      output.readAll().map(({ key, value, timestamp, headers }) => ({
        step,
        topic,
        timestamp,
        key: key && pack(key),
        value: value && pack(value),
        headers: headers.map((header) => `${header.key}:${pack(header.value!)}`),
      })),
    )
  })
  driver.close()
  return answerOf(written)
}
