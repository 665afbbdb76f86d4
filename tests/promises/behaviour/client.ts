/** Each reader of docs/client.md meets a signal or an error in a backlog. Its next start must do the rest. */
import { numbers } from '../../client/producer/scene.ts'
import { edited, Manual } from './manuals.ts'
import { outputOf, type Program, type Result, type Scenarios, SIGTERM, type Trial } from './trial.ts'

/** More than one poll. */
const BACKLOG = numbers(800)
const LAST = String(BACKLOG.length)
const EVENTS = { 'a signal': `await ${SIGTERM}`, 'an error': "throw new Error('planned')" }

export function clientScenarios(folder: string): Scenarios {
  const manual = new Manual(folder, 'client')
  const connect = manual.take('new Cluster(')
  const write = manual.take('producer.write(')
  const properties = edited(manual.take('readClientProperties('), [
    'await listTopics(secure)',
    "JSON.stringify($&).includes('orders')",
  ])
  const withWork = (text: string): string =>
    edited(manual.take(text), ['JSON.parse(String(value))', 'await work($&)'])
  const ownLoop = withWork('await consumer.poll(')
  const loop = ownLoop.replace("close({ commit: 'handled' })", 'close()')
  const withoutCommit = edited(loop, ['await consumer.commit()', ''])
  const readers = {
    run: withWork('consumer.run('),
    ...(manual.examples.some((code) => code.includes('.runBatch(')) && {
      runBatch: edited(manual.take('.runBatch('), [
        /rows.forEach.*/,
        "{ for (const row of rows) console.log('Inserting', await work(row)) }",
      ]),
    }),
    'migrated from KafkaJS': edited(
      new Manual(folder, 'migrate-from-kafkajs').take('new Consumer('),
      [/^.*?(?=const consumer)/s, ''],
      ['String(value)', 'await work(Number(value))'],
    ),
    'own loop': ownLoop,
    transform: withWork('await transform('),
    'own transactions': edited(manual.take('.sendOffsets('), [
      'await writer.sendOffsets(',
      'for (const { value } of orders) await work(Number(value))\n$&',
    ]),
  }
  const catching = `async function main() {\n${loop}}\nmain().catch(console.error)`
  const hasty = edited(withoutCommit, ['console.log(', 'if (stop.signal.aborted) break; else $&'])
  const job = edited(withoutCommit, ['while (!stop.signal.aborted)', ''])
  const scenarios: Scenarios = {
    async 'write: a backlog'(trial) {
      await outputOf(trial.start(connect, write))
      return { stored: (await trial.read('orders')).map(({ key, value }) => String([key, value])).toSorted() }
    },
    async 'write: an error'(trial) {
      await trial.create({ orders: 1 }, { 'cleanup.policy': 'compact' })
      return { exit: await trial.start(connect, write).exit, stored: (await trial.read('orders')).length }
    },
    async 'own loop that polls once: a backlog'(trial) {
      await fill(trial)
      const output = await outputOf(trial.start(connect, work(), job))
      return { ...output, committed: await trial.committed('archive', 'orders') }
    },
    'own loop in main().catch: an error': (trial) => interrupt(trial, connect + catching, EVENTS['an error']),
    'own loop that stops at once: a signal': (trial) => interrupt(trial, connect + hasty, EVENTS['a signal']),
    'own loop without commit(): a signal': (trial) =>
      interrupt(trial, connect + withoutCommit, EVENTS['a signal']),
    'run without options: a late start and an aborted transaction': (trial) =>
      startLate(
        trial,
        connect + manual.take('consumer.run(').replaceAll(/(autoOffsetReset|readCommitted): .*/g, ''),
      ),
    async 'a properties file'(trial) {
      return outputOf(trial.start(connect, properties))
    },
  }
  for (const [reader, code] of Object.entries(readers))
    for (const [event, action] of Object.entries(EVENTS))
      scenarios[`${reader}: ${event}`] = (trial) => interrupt(trial, connect + code, action)
  for (const [index, code] of manual.rest().entries())
    scenarios[`further example ${index + 1} of the client`] = (trial) =>
      outputOf(trial.start(connect, code, 'cluster.close()'))
  return scenarios
}

function work(action = ''): string {
  return `async function work(order) { if (order === 519) { ${action} } return order }`
}

async function fill(trial: Trial): Promise<void> {
  await trial.create({ orders: 1, invoices: 1 })
  await trial.write(
    'orders',
    BACKLOG.map((value) => ({ value })),
  )
}

async function startLate(trial: Trial, code: string): Promise<Result> {
  await fill(trial)
  const program = trial.start(code)
  const has = (order: string): boolean => program.lines().includes(`Packing ${order}`)
  await program.until('a live order', async () => {
    await trial.write('orders', [{ value: LAST }])
    return has(LAST)
  })
  await trial.writeAborted('orders', '-1')
  await trial.write('orders', [{ value: '-2' }])
  await program.until('the last order', () => has('-2'))
  return { exit: await program.stop(), early: has('0'), aborted: has('-1') }
}

async function interrupt(trial: Trial, code: string, action: string): Promise<Result> {
  const handledBy = async (...programs: Program[]): Promise<string[]> => {
    const invoices = (await trial.read('invoices')).map(({ value }) => String(value))
    return [...invoices, ...programs.flatMap((one) => one.lines())].map((text) => /\d+/.exec(text)![0])
  }
  await fill(trial)
  const first = trial.start(work(action), code)
  await first.exit
  await trial.write('orders', [{ value: LAST }])
  const second = trial.start(work(), code)
  await second.until('the last order', async () => (await handledBy(second)).includes(LAST))
  const exits = [await first.exit, await second.stop()]
  const handled = await handledBy(first, second)
  const { size } = new Set(handled)
  return { exits, skipped: BACKLOG.length + 1 - size, repeated: handled.length - size }
}
