/** Runs the examples of docs/client.md as one program. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { runOurs } from '../cli/harness/in-process.ts'
import { startBroker } from '../support/start-broker.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')

test('the examples of the page run, end by themselves, and copy orders to invoices', async () => {
  const broker = await startBroker({ overrides: { 'group.initial.rebalance.delay.ms': '0' } })
  try {
    const blocks = readFileSync(path.join(ROOT, 'docs/client.md'), 'utf8').matchAll(/^```js\n(.*?)^```/gms)
    const program = path.join(broker.folder, 'examples.mjs')
    const text = [...blocks].map(([, code]) => code).join('\n')
    writeFileSync(
      program,
      text.replace('brokerkit/client', `${ROOT}/client/api.ts`).replace('localhost:9092', broker.address),
    )
    await execa(process.execPath, [program])
    const read = `kafka-console-consumer --bootstrap-server ${broker.address} --topic invoices --exit-at-end`
    expect((await runOurs(`${read} --isolation-level read_committed`)).stdout).toMatch(
      /^\d+ (apples|pears)$/m,
    )
  } finally {
    await broker.stop()
  }
})
