// Creates the databases and the output topics, starts a Connect worker and report.mjs, and prints the report when it changes.
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { Cluster, createTopics, listTopics } from 'brokerkit/client'
import { Client } from 'pg'

const DEFAULTS = {
  BOOTSTRAP_SERVERS: 'localhost:9092',
  CONNECT_PORT: '8083',
  PGHOST: 'localhost',
  PGPORT: '5432',
  PGUSER: 'postgres',
  PGPASSWORD: '',
}
for (const [name, value] of Object.entries(DEFAULTS)) process.env[name] ??= value
const { BOOTSTRAP_SERVERS, CONNECT_PORT, PGHOST, PGPORT, PGUSER } = process.env
const CONNECT_URL = `http://127.0.0.1:${CONNECT_PORT}`
const START_TIMEOUT_MS = 120_000

const stopping = new AbortController()
const { signal } = stopping
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopping.abort())
const cluster = new Cluster({ bootstrap: BOOTSTRAP_SERVERS })
const pathOf = (file) => path.join(import.meta.dirname, file)

try {
  await createDatabases()
  await createOutputTopics()
  await startConnect()
  if (!process.argv.includes('--connect-only'))
    start(pathOf('report.mjs')).once('exit', () => {
      if (!signal.aborted)
        console.error(`report.mjs has ended. To start it again, run: node ${pathOf('report.mjs')}`)
    })
  await printReport()
} catch (error) {
  if (!signal.aborted) fail(error.message)
} finally {
  cluster.close()
}

async function createDatabases() {
  const [{ wal_level: level }] = await query('postgres', 'SHOW wal_level')
  if (level !== 'logical')
    throw new Error(
      `Postgres has wal_level=${level}. Run ALTER SYSTEM SET wal_level = logical, and restart it.`,
    )
  for (const name of ['shop', 'reports']) {
    const database = `tutorial_${name}`
    if ((await query('postgres', `SELECT FROM pg_database WHERE datname = '${database}'`)).length > 0)
      continue
    await query('postgres', `CREATE DATABASE ${database}`)
    await query(database, readFileSync(pathOf(`${name}.sql`), 'utf8'))
    console.log(`Created the database ${database}.`)
  }
}

async function createOutputTopics() {
  const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1' }
  const topics = ['order_lines', 'sales'].map((name) => ({ name, partitions: 1, configs }))
  for (const { error } of await createTopics(cluster, topics))
    if (error && error.error !== 'TOPIC_ALREADY_EXISTS') throw error
}

async function startConnect() {
  const answers = () =>
    fetch(`${CONNECT_URL}/connectors`, { signal }).then(
      ({ ok }) => ok,
      () => false,
    )
  if (await answers())
    throw new Error(`Another Connect worker runs at ${CONNECT_URL}. Stop it, or set CONNECT_PORT.`)
  start(pathOf('../../packaging/brokerkit.cjs'), 'connect-distributed', pathOf('worker.properties')).once(
    'exit',
    () => signal.aborted || fail('The Connect worker has ended. Its output above has the cause.'),
  )
  await waitFor('the Connect worker', answers)
  for (const file of ['capture.properties', 'sink.properties']) {
    const lines = readFileSync(pathOf(file), 'utf8').matchAll(/^([\w.-]+) *= *(.*)/gm)
    const config = Object.fromEntries(Array.from(lines, ([, key, value]) => [key, value]))
    const response = await fetch(`${CONNECT_URL}/connectors/${config.name}/config`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(config),
      signal,
    })
    if (!response.ok) throw new Error(`${file}: ${(await response.json()).message}`)
  }
  await waitFor('the captured topics', async () => {
    const names = (await listTopics(cluster)).map(({ name }) => name)
    return names.includes('shop.public.products') && names.includes('shop.public.orders')
  })
}

async function printReport() {
  for (let last = ''; ; await sleep(1000, undefined, { signal })) {
    const report = await query('tutorial_reports', 'SELECT * FROM sales ORDER BY id').then(
      (rows) => rows.map(({ id, orders, cents }) => `${id}: orders=${orders} cents=${cents}`).join('\n'),
      (error) => error.message,
    )
    if (report !== last) console.log(`\n${report || 'The report is empty.'}`)
    last = report
  }
}

async function query(database, sql) {
  const client = new Client({ database, connectionTimeoutMillis: 10_000 }).on('error', () => {})
  try {
    await client.connect().catch((error) => {
      throw new Error(
        `Cannot connect to Postgres at ${PGHOST}:${PGPORT} as ${PGUSER}: ${error.message || error.code}. Check PGHOST, PGPORT, PGUSER and PGPASSWORD.`,
      )
    })
    return (await client.query(sql)).rows
  } finally {
    await client.end()
  }
}

function start(...args) {
  signal.throwIfAborted()
  const child = spawn(process.execPath, args, { stdio: 'inherit' })
  signal.addEventListener('abort', () => child.kill())
  return child
}

async function waitFor(what, isReady) {
  for (
    const endMs = Date.now() + START_TIMEOUT_MS;
    !(await isReady());
    await sleep(200, undefined, { signal })
  )
    if (Date.now() > endMs)
      throw new Error(`Timed out waiting for ${what}. The worker's output above has the cause.`)
}

function fail(message) {
  console.error(message)
  process.exitCode = 1
  stopping.abort()
}
