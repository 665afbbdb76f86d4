/** The same changes give the bytes that Debezium gave. */
import { readFileSync } from 'node:fs'

import { OLDER_VALUES } from '../../../../common/change-headers.ts'
import { headerConverter } from '../../../../connect/convert/header-converter.ts'
import { jsonConverter } from '../../../../connect/convert/json-converter.ts'
import type { SourceRecord } from '../../../../connect/plugin/data.ts'
import { settingsOf } from '../../../../connect/plugin/read-settings.ts'
import { postgres } from '../../../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { linesOf, recordingOf } from './recording.ts'
import { CHANGES, connectorOf, TABLES, VARIANTS } from './scenario.ts'
import { Task } from './task.ts'
import type { TextRecord } from './topic-reader.ts'

/** Debezium's behaviour, where our defaults differ. */
const DEBEZIUM = {
  'publication.autocreate.mode': 'all_tables',
  'drift.handling.mode': 'warn',
  'event.converting.failure.handling.mode': 'warn',
  'include.unknown.datatypes': 'false',
}

/** What we write differently, as changes to the recordings. */
const DIFFERENCES: Readonly<Record<string, (recording: string) => string>> = {
  // Debezium's snapshot has the rows of a partition twice: also under the parent, which never gets a change.
  usual: (recording) => recording.replaceAll(/^.*usual\.public\.parts[. ].*\n/gm, ''),
  // A JavaScript Date cannot hold Debezium's numbers for infinity.
  texts: (recording) =>
    recording
      .replaceAll(/2146033979|2147472691/g, '100000000')
      .replaceAll(/92233720368(252|324)00000/g, '8640000000000000'),
  // Debezium's null for unchanged bytes would erase them in a sink.
  iso: (recording) => recording.replace('"b":null', `"b":"${btoa('__debezium_unavailable_value')}"`),
  // Debezium reports another size for a plain numeric after the snapshot. We keep the snapshot's schema.
  typed(recording) {
    const [first, second] = recording.match(/^#\w+(?= .*types\.Envelope)/gm)!
    return recording.replace(new RegExp(`^${second} .*\n`, 'm'), '').replaceAll(second!, first)
  },
}

const json = jsonConverter.create(settingsOf(jsonConverter, { 'replace.null.with.default': 'true' }), 'value')
const header = headerConverter.create({}, 'header')
const text = (data: string | Uint8Array | null): string | null =>
  data === null ? null : Buffer.from(data).toString()

function written({
  topic,
  key = null,
  keySchema,
  value,
  valueSchema,
  headers = [],
}: SourceRecord): TextRecord {
  return {
    topic,
    key: text(json.encode(key, keySchema, topic)),
    value: text(json.encode(value, valueSchema, topic)),
    // Debezium has no such header.
    headers: headers
      .filter((one) => one.key !== OLDER_VALUES)
      .map((one) => [one.key, text(header.encode(one.value, one.schema, topic))!]),
  }
}

await describeWith(postgres, "Debezium's events", (programs) => {
  let server: PostgresServer
  const tasks = new Map<string, Task>()

  beforeAll(async () => {
    // Debezium's server had the usual settings. These must change nothing.
    server = await startPostgres(programs, {
      settings: { DateStyle: 'German', bytea_output: 'escape', extra_float_digits: '-5' },
    })
    await server.query(`${TABLES}; ALTER ROLE postgres SET TimeZone = 'Asia/Kolkata'`)
    for (const [name, more] of Object.entries(VARIANTS))
      tasks.set(name, await new Task(connectorOf(server, name, { ...DEBEZIUM, ...more })).streaming())
    for (const sql of CHANGES) await server.query(sql)
  }, 60_000)

  afterAll(async () => {
    for (const task of tasks.values()) await task.stop()
    await server.stop()
  })

  test.each(Object.keys(VARIANTS))('with the settings "%s"', async (name) => {
    const task = tasks.get(name)!
    await task.until(
      () =>
        task.records.filter(({ topic }) => topic.endsWith('zz_end')).length === 2 &&
        !task.position!.offset['txId'],
    )
    const ours = linesOf(task.records.map(written))
    const theirs = readFileSync(recordingOf(name), 'utf8')
    expect(ours).toEqual((DIFFERENCES[name]?.(theirs) ?? theirs).trim().split('\n'))
  })
})
