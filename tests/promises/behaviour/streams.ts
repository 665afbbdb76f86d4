/** The applications of docs/streams.md on a broker. The manual's join runs with the settings of its word count. */
import { setTimeout as sleep } from 'node:timers/promises'

import { edited, Manual } from './manuals.ts'
import { outputOf, type Program, type Result, type Scenarios, type Trial } from './trial.ts'

const HOUR_MS = 3_600_000
/** A full hour, within the retention of the results. */
const LONG_AGO_MS = (Math.floor(Date.now() / HOUR_MS) - 48) * HOUR_MS
const LINES = Array.from({ length: 2000 }, (_, n) => ({ key: String(n), value: `To be ${n % 7}` }))
/** A backfill lasts 20 s, unless the awaited results come earlier. */
const BACKFILL = { durationMs: 20_000, pauseMs: 100 }
const SIGN_UP_PAUSE_MS = 400

export function streamsScenarios(folder: string): Scenarios {
  const manual = new Manual(folder, 'streams')
  const count = manual.take('await streams.run()')
  const countWith = (action: string): string =>
    edited(count, ['.flatMapValues(', `.peek((_, key) => { if (key === '1000') ${action} })$&`])
  const [signalled, failing] = [
    countWith('process.kill(process.pid)'),
    countWith("throw new Error('planned')"),
  ]
  const selfChecking = manual.rest()
  const sales = edited(
    manual.take('.join(customers'),
    ['TestDriver }', 'KafkaStreams }'],
    [/const driver.*/s, edited(count, [/.*(?=const streams)/s, ''])],
    [".stream('orders', {", '$& timestamp: ({ at }) => at,'],
    ['.groupBy(', '.peek((_, key) => console.log(key))$&'],
  )
  const datedSales = edited(sales, [".table('customers', {", '$& timestamp: ({ at }) => at,'])
  return {
    'join: a backfill of old customers': (trial) => backfill(trial, datedSales),
    'join: orders just older than their customers': (trial) => signUps(trial, sales),
    'join: a backlog': (trial) => salesBacklog(trial, datedSales),
    'word count: a signal': (trial) => countBacklog(trial, signalled, count),
    'word count: an error': (trial) => countBacklog(trial, failing, count),
    ...Object.fromEntries(
      selfChecking.map((code, index) => [
        `further example ${index + 1} of Streams`,
        (trial: Trial) => outputOf(trial.start(code)),
      ]),
    ),
  }
}

async function countBacklog(trial: Trial, interrupted: string, code: string): Promise<Result> {
  const counts = async (): Promise<Result> =>
    Object.fromEntries((await trial.read('counts')).map(({ key, value }) => [String(key), String(value)]))
  await trial.create({ lines: 1, counts: 1 })
  await trial.write('lines', LINES)
  const first = await trial.start(interrupted).exit
  await trial.write('lines', [{ value: 'end' }])
  const second = trial.start(code)
  await second.until('the last word', async () => 'end' in (await counts()))
  return { exits: [first, await second.stop()], counts: await counts() }
}

function customer(key: string, at: number, country = 'FR') {
  return { key, value: JSON.stringify({ country, at }) }
}

function order(key: string, at: number, cents = 1) {
  return { key, value: JSON.stringify({ cents, at }) }
}

async function salesBacklog(trial: Trial, code: string): Promise<Result> {
  const sales = async (): Promise<string[]> =>
    (await trial.read('hourly-sales')).map(({ key, value }) => String([key, value]))
  await trial.create({ customers: 1, orders: 1, 'hourly-sales': 1 })
  await trial.write('customers', [
    customer('anna', LONG_AGO_MS - 1),
    customer('last', LONG_AGO_MS - 1, 'IT'),
    customer('anna', LONG_AGO_MS + 1.5 * HOUR_MS + 1, 'DE'),
  ])
  await trial.write('orders', [
    ...Array.from({ length: 1000 }, (_, n) =>
      order(n % 10 > 0 ? 'anna' : 'nobody', LONG_AGO_MS + n * 10_000, n),
    ),
    ...[5, 7].map((hours) => order('last', LONG_AGO_MS + hours * HOUR_MS)),
  ])
  const program = trial.start(code)
  await program.until('the last window', async () => (await sales()).some((one) => one.startsWith('IT')))
  return { exit: await program.stop(), sales: (await sales()).toSorted() }
}

/** Resolves when the application has joined a first order. */
async function startSales(trial: Trial, code: string): Promise<Program> {
  await trial.create({ customers: 1, orders: 1, 'hourly-sales': 1 })
  await trial.write(
    'customers',
    ['first', 'last'].map((key) => customer(key, LONG_AGO_MS)),
  )
  await trial.write('orders', [order('first', Date.now() + 1)])
  const program = trial.start(code)
  await program.until('the first order', () => program.lines().includes('first'))
  return program
}

async function backfill(trial: Trial, code: string): Promise<Result> {
  const program = await startSales(trial, code)
  const hasJoined = (): boolean => program.lines().includes('last')
  for (let n = 1, endMs = Infinity; performance.now() < endMs && !hasJoined(); n++) {
    await trial.write('customers', [customer(`old${n}`, LONG_AGO_MS + n)])
    if (n === 10) {
      await trial.write('orders', [order('last', Date.now())])
      endMs = performance.now() + BACKFILL.durationMs
    }
    await sleep(BACKFILL.pauseMs)
  }
  return { joinsMeanwhile: hasJoined(), exit: await program.stop() }
}

/** A stall of the machine can change the fate of a single order, so the result is that of the majority. */
async function signUps(trial: Trial, code: string): Promise<Result> {
  const program = await startSales(trial, code)
  const keys = Array.from({ length: 11 }, (_, n) => `new${n}`)
  for (const key of keys) {
    await sleep(SIGN_UP_PAUSE_MS / 4)
    const timestamp = Date.now()
    await trial.write('customers', [{ ...customer(key, timestamp), timestamp }])
    await sleep(SIGN_UP_PAUSE_MS)
    await trial.write('orders', [order(key, timestamp - 20)])
  }
  await trial.write('orders', [order('last', Date.now())])
  await program.until('the last order', () => program.lines().includes('last'))
  const joined = keys.filter((key) => program.lines().includes(key))
  return { joinsMost: joined.length > keys.length / 2, exit: await program.stop() }
}
