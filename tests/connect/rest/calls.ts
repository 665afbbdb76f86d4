/** The calls that Kafka's worker and ours both get, and what they leave in the three topics. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

import { waitUntil } from '../../support/wait-until.ts'
import { recordsOf } from '../support/records-of.ts'
import type { Answer, RestClient } from '../support/rest-client.ts'

export const RECORDING = new URL('../../fixtures/connect/rest.json', import.meta.url)

export interface Recording {
  readonly calls: Record<string, Answer>
  /** The last value of each key, by topic. */
  readonly topics: Record<string, Record<string, unknown>>
}

/** The worker must be distributed, with the usual settings of worker-process.ts. */
export async function makeCalls(rest: RestClient, bootstrap: string, folder: string): Promise<Recording> {
  const calls: Record<string, Answer> = {}
  const call = async (line: string, body?: unknown): Promise<void> => {
    const [method = '', path = ''] = line.split(' ')
    const name = `${Object.keys(calls).length + 1} ${line}`
    // Kafka's worker refuses calls while it rebalances.
    await waitUntil(
      async () => !/rebalance/.test(JSON.stringify((calls[name] = await rest.call(method, path, body)))),
      name,
    )
  }
  const until = (path: string, wanted: RegExp): Promise<void> =>
    waitUntil(
      async () => wanted.test(JSON.stringify((await rest.call('GET', path)).body)),
      `${path} has ${wanted}`,
      90_000,
    )
  const [input, output] = [`${folder}/in.txt`, `${folder}/out.txt`]
  const source = { 'connector.class': 'FileStreamSource', file: input, topic: 'lines' }
  const sink = { 'connector.class': 'FileStreamSinkConnector', file: output, topics: 'lines', 'tasks.max': 1 }
  const inFile = (offset: unknown): object => ({ offsets: [{ partition: { filename: input }, offset }] })
  const inTopic = (offset: unknown): object => ({
    offsets: [{ partition: { kafka_topic: 'lines', kafka_partition: 0 }, offset }],
  })
  writeFileSync(input, 'foo\nbar\n')

  for (const path of ['/', '/health', '/connectors', '/connector-plugins', '/nothing'])
    await call(`GET ${path}`)
  await call('DELETE /connectors')
  for (const part of ['', '/config', '/status', '/tasks', '/tasks/0/status', '/offsets', '/topics'])
    await call(`GET /connectors/nope${part}`)
  for (const part of ['pause', 'resume', 'stop', 'topics/reset']) await call(`PUT /connectors/nope/${part}`)
  await call('POST /connectors/nope/restart')
  await call('POST /connectors/nope/tasks/0/restart')
  await call('PATCH /connectors/nope/config', {})
  await call('DELETE /connectors/nope')
  await call('DELETE /connectors/nope/offsets')

  await call('POST /connectors (broken JSON)', '{"name": ')
  await call('POST /connectors (unknown field)', { name: 'src', configs: source })
  await call('POST /connectors (no class)', { name: 'src', config: {} })
  await call('POST /connectors (unknown class)', { name: 'src', config: { 'connector.class': 'Nope' } })
  await call('POST /connectors (no topic)', {
    name: 'src',
    config: { 'connector.class': 'FileStreamSource', file: input },
  })
  await call('POST /connectors (no name)', { config: source })
  await call('POST /connectors (two names)', { name: 'src', config: { ...source, name: 'other' } })
  await call('POST /connectors (no number)', { name: 'src', config: { ...source, 'tasks.max': 'many' } })
  await call('POST /connectors (no topics)', { name: 'dst', config: { ...sink, topics: undefined } })
  await call('POST /connectors (unknown state)', { name: 'src', config: source, initial_state: 'asleep' })

  await call('POST /connectors', { name: 'src', config: source })
  await rest.until('src', 'RUNNING')
  await call('POST /connectors (again)', { name: 'src', config: source })
  await until('/connectors/src/offsets', /"position":8/)
  await call('PUT /connectors/dst/config', sink)
  await until('/connectors/dst/offsets', /"kafka_offset":2/)
  await waitUntil(
    () => existsSync(output) && readFileSync(output, 'utf8') === 'foo\nbar\n',
    'the sink has written',
  )
  for (const name of ['src', 'dst']) {
    await until(`/connectors/${name}/topics`, /lines/)
    for (const part of ['', '/config', '/status', '/tasks', '/tasks/0/status', '/offsets', '/topics'])
      await call(`GET /connectors/${name}${part}`)
  }
  await call('GET /connectors/')
  await call('GET /connectors?expand=status&expand=info')
  await call('GET /connectors/src/tasks/7/status')
  await call('POST /connectors/src/tasks/7/restart')
  await call('PATCH /connectors/src/offsets (running)', inFile({ position: 4 }))
  await call('DELETE /connectors/src/offsets (running)')
  await call('POST /connectors/src/restart')
  await call('POST /connectors/src/tasks/0/restart')
  await rest.until('src', 'RUNNING')
  await call('POST /connectors/src/restart?includeTasks=true&onlyFailed=true')
  await call('POST /connectors/src/restart?includeTasks=true')
  await call('PUT /connectors/src/config', { ...source, 'batch.size': '10' })
  await call('PATCH /connectors/src/config', { 'batch.size': null, 'errors.tolerance': 'all' })
  await call('PUT /connectors/src/pause')
  await until('/connectors/src/status', /PAUSED.*PAUSED/)
  await call('GET /connectors/src/status (paused)')

  for (const name of ['src', 'dst']) {
    await call(`PUT /connectors/${name}/stop`)
    await until(`/connectors/${name}/status`, /STOPPED.*"tasks":\[\]/)
    await call(`GET /connectors/${name}/status (stopped)`)
  }
  await call('GET /connectors/src (stopped)')
  await call('PATCH /connectors/src/offsets (none)', { offsets: [] })
  await call('DELETE /connectors/src/offsets')
  await call('GET /connectors/src/offsets (reset)')
  await call('PATCH /connectors/src/offsets', inFile({ position: 4 }))
  await until('/connectors/src/offsets', /"position":4/)
  await call('GET /connectors/src/offsets (altered)')
  await call('PATCH /connectors/dst/offsets (wrong)', inTopic({ position: 1 }))
  await call('PATCH /connectors/dst/offsets', inTopic({ kafka_offset: 1 }))
  await call('GET /connectors/dst/offsets (altered)')
  await call('DELETE /connectors/dst/offsets')
  await call('GET /connectors/dst/offsets (reset)')
  await call('PUT /connectors/dst/topics/reset')
  await call('DELETE /connectors/dst')
  await call('PUT /connectors/src/resume')
  await until('/connectors/src/offsets', /"position":8/)
  await call('POST /connectors (stopped)', { name: 'a bü', config: source, initial_state: 'STOPPED' })
  await until('/connectors/a%20b%C3%BC/status', /STOPPED/)
  await call('GET /connectors/a%20b%C3%BC/status')

  await call('GET /connector-plugins/FileStreamSink/config')
  await call('GET /connector-plugins/Nope/config')
  await call('PUT /connector-plugins/FileStreamSource/config/validate', {
    ...source,
    name: 'x',
    topic: undefined,
  })
  await call('PUT /connector-plugins/FileStreamSink/config/validate (other class)', source)
  await call('PUT /admin/loggers/quiet', { level: 'debug' })
  await call('GET /admin/loggers/quiet')
  await call('GET /admin/loggers/nope')
  await call('PUT /admin/loggers/quiet (wrong)', { level: 'loud' })
  await call('PUT /admin/loggers/quiet?scope=cluster', { level: 'WARN' })
  await rest.until('src', 'RUNNING')

  const text = JSON.stringify({ calls, topics: await contentsOf(bootstrap) }, (key, value: unknown) =>
    VARYING.has(key) ? typeof value : value,
  )
  return JSON.parse(text.replaceAll(folder, 'FOLDER')) as Recording
}

const VARYING = new Set([
  'version',
  'commit',
  'kafka_cluster_id',
  'worker_id',
  'generation',
  'discoverTimestamp',
  'last_modified',
  'documentation',
])

async function contentsOf(bootstrap: string): Promise<Recording['topics']> {
  const contents: Recording['topics'] = {}
  for (const topic of ['workers-configs', 'workers-offsets', 'workers-status'])
    for (const { key, value } of await recordsOf(bootstrap, topic))
      // Kafka's workers sign their calls to each other with this key.
      if (String(key) !== 'session-key') (contents[topic] ??= {})[String(key)] = JSON.parse(String(value))
  return contents
}
