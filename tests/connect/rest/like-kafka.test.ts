/** Our worker gets the calls whose answers Kafka's worker has given (record.ts). */
import { readFileSync } from 'node:fs'

import type { Answer } from '../support/rest-client.ts'
import { WorkerScene } from '../support/worker-scene.ts'
import { makeCalls, RECORDING, type Recording } from './calls.ts'

const scene = new WorkerScene()
const kafka = JSON.parse(readFileSync(RECORDING, 'utf8')) as Recording

/** We answer 400 with our own words. Kafka answers 500 to the first three. */
const OUR_WORDS: Readonly<Record<string, string>> = {
  'broken JSON': 'The JSON ends too early',
  'unknown field': 'Unrecognized field "configs"',
  'unknown state': 'It must be RUNNING, PAUSED or STOPPED',
  'no class': 'Missing required configuration "connector.class"',
  'unknown class': 'This worker has no such connector',
  'no name': 'Missing required configuration "name"',
  'no number': 'Invalid value many for configuration tasks.max',
}

/** The two workers have other plugins and keys, so only the common part of those lists counts. */
function comparable(name: string, { status, body }: Answer): Answer {
  if (name.endsWith('GET /connector-plugins'))
    return {
      status,
      body: (body as object[])
        .map((one) => JSON.stringify(one))
        .filter((one) => one.includes('FileStream'))
        .toSorted(),
    }
  if (name.endsWith('FileStreamSink/config'))
    return { status, body: { ...(body as object[])[0], importance: 0, group: 0, order_in_group: 0 } }
  if (!name.endsWith('/validate')) return { status, body }
  const { configs, ...rest } = body as { configs: { definition: object; value: { name: string } }[] }
  const some = configs.filter(({ value }) => ['name', 'topic', 'file', 'tasks.max'].includes(value.name))
  const byName = some.map(({ definition, value }) => [value.name, [Object.keys(definition), value]] as const)
  return { status, body: { ...rest, groups: 0, configs: Object.fromEntries(byName) } }
}

test("the answers and the three topics are those of Kafka's worker", async () => {
  const { rest, output } = await scene.worker('distributed', { 'exactly.once.source.support': 'disabled' })
  // Java's connector ignores the checksum and the time in the offset of a file.
  const ours = JSON.parse(
    JSON.stringify(await makeCalls(rest, scene.bootstrap, scene.folder)),
    (key, value: unknown) => (key === 'start' || key === 'modified' ? undefined : value),
  ) as Recording
  const expected = Object.entries(kafka.calls).map(([name, answer]) => {
    const words = OUR_WORDS[/\((.*)\)/.exec(name)?.[1] ?? '']
    const refusal = {
      status: 400,
      body: { error_code: 400, message: expect.stringContaining(words ?? '') as string },
    }
    return [name, words === undefined ? comparable(name, answer) : refusal]
  })
  expect(Object.entries(ours.calls).map(([name, answer]) => [name, comparable(name, answer)])).toEqual(
    expected,
  )
  expect(output()).not.toMatch(/WARN|ERROR/)
  // Java's workers skip these records and fields.
  const shared = JSON.stringify(ours.topics, (key, value: unknown) =>
    /^(brokerkit-turn-|figures$|warnings$)/.test(key) ? undefined : value,
  )
  expect(JSON.parse(shared)).toEqual(kafka.topics)
})
