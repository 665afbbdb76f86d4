/** The tutorial's Streams application as a process, in the versions that a team might deploy. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import type { Site } from '../connect/copy/site.ts'
import { WORKERS_CHECKOUT } from '../connect/support/worker-process.ts'

export const tutorialFile = (name: string): string =>
  readFileSync(path.resolve(import.meta.dirname, '../../examples/report', name), 'utf8')

/** Each version is an edit of the tutorial's file. `counted` is SQL for the orders that it sums. */
export const VERSIONS = {
  tutorial: { edit: [/^/, ''], counted: 'true' },
  'with a peek': { edit: [/\.toStream\(\)/, '$&.peek(() => {})'], counted: 'true' },
  'with a filter': {
    edit: [/\.groupBy\(/, '.filter((line) => line.cents >= 500)$&'],
    counted: 'cents >= 500',
  },
  'without sums': { edit: [/^lines\s+\.groupBy[^]*\.to\('sales'\)/m, ''], counted: undefined },
  'with filters on new columns': {
    edit: [
      /(orders)(?=\.leftJoin)|(entries)(?=\.groupBy)/g,
      "$&.filter((row) => row.deleted_at === null && ('$1' !== '' || row.is_test === false))",
    ],
    counted: 'true',
    listed: 'deleted_at IS NULL',
    booked: 'deleted_at IS NULL AND NOT is_test',
  },
} as const
export type Version = keyof typeof VERSIONS

/** Only the topic of refunds gets compacted, so only its stream needs a store. */
const STREAMS = `
for (const [name, store] of [['payments'], ['refunds', 'refund-keys'], ['fees', 'fee-rows']]) {
  const entries = builder[name === 'fees' ? 'table' : 'stream']('shop.ledger.' + name, captured({ store }))
  const subtracts = name === 'fees' ? [(sum, row) => ({ cents: sum.cents - row.cents })] : []
  entries.groupBy(() => 'ledger.' + name, { name })
    .aggregate(() => ({ cents: 0 }), (sum, row) => ({ cents: sum.cents + row.cents }), ...subtracts, name)
    .toStream()
    .to('totals')
}
`

export class ReportProcess {
  output = ''
  hasEnded = false
  readonly #child

  constructor({ broker, converters }: Site, version: Version, home: string) {
    const [pattern, replacement] = VERSIONS[version].edit
    const url = converters['schema.registry.url']
    const imports = `
      import { KafkaStreams, StreamsBuilder, captured as read } from '${WORKERS_CHECKOUT}/lib/streams.js'
      const serdes = {}
      if (${url !== undefined}) {
        const { avro, SchemaRegistry } = await import('${WORKERS_CHECKOUT}/lib/schemas.js')
        const registry = new SchemaRegistry({ urls: ['${url}'] })
        Object.assign(serdes, { key: avro(registry), value: avro(registry) })
      }
      const captured = (options) => read({ ...options, ...serdes })`
    const file = path.join(broker.folder, `${version}.mjs`)
    writeFileSync(
      file,
      tutorialFile('report.mjs')
        .replace(/^(?=const streams)/m, STREAMS)
        .replace(pattern, replacement)
        .replace(/^import .*/m, imports),
    )
    this.#child = execa(process.execPath, [file], {
      env: {
        BOOTSTRAP_SERVERS: broker.address,
        HOME: path.join(broker.folder, home),
        XDG_STATE_HOME: undefined,
      },
      reject: false,
      buffer: false,
      forceKillAfterDelay: 60_000,
    })
    this.#child.stderr.on('data', (text: Buffer) => (this.output += text.toString()))
    void this.#child.then(() => (this.hasEnded = true))
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name)
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.signal(signal)
    await this.#child
  }
}
