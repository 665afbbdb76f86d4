/** Records Debezium's events for the scenario: `node packaging/node.cjs tests/connect/connectors/postgres/record.ts`. */
import { writeFileSync } from 'node:fs'

import { debezium } from '../../../setup/debezium.ts'
import { postgres } from '../../../setup/postgres.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { both } from '../../../support/requires.ts'
import { startBroker } from '../../../support/start-broker.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { startJavaWorker } from '../../support/java-worker.ts'
import { linesOf, recordingOf } from './recording.ts'
import { CHANGES, connectorOf, TABLES, VARIANTS } from './scenario.ts'
import { readTopics, type TextRecord } from './topic-reader.ts'

const QUIET_MS = 5000

const found = await both(postgres, debezium).find()
if (!found.available)
  throw new Error(`Missing: ${found.missing}. Type: npm run test:setup -- connectors/postgres`)
const server = await startPostgres(found.value[0])
const broker = await startBroker()
const worker = await startJavaWorker(found.value[1], 'standalone', broker.folder, {
  'bootstrap.servers': broker.address,
})

const names = Object.keys(VARIANTS)
const records: TextRecord[] = []
let lastMs = 0
const endReading = readTopics(broker.address, /.*\..*/, (record) => {
  records.push(record)
  lastMs = Date.now()
})
const hasEnds = (count: number): boolean =>
  records.filter(({ topic }) => topic.endsWith('zz_end')).length === count * names.length &&
  Date.now() > lastMs + QUIET_MS

try {
  await server.query(TABLES)
  for (const name of names) await worker.rest.put(name, connectorOf(server, name, VARIANTS[name]))
  await waitUntil(() => hasEnds(1), 'the snapshots are complete', 90_000)
  for (const sql of CHANGES) await server.query(sql)
  await waitUntil(() => hasEnds(2), 'all changes have arrived', 90_000)
  for (const name of names) {
    const lines = linesOf(records.filter(({ topic }) => topic.split('.').includes(name)))
    writeFileSync(recordingOf(name), `${lines.join('\n')}\n`)
  }
} finally {
  await Promise.all([worker.stop(), endReading()])
  await Promise.all([broker.stop(), server.stop()])
}
