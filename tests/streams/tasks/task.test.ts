import {
  keyValueStore,
  type KStream,
  StreamsBuilder,
  TestDriver,
  type TestDriverOptions,
} from '../../../streams/api.ts'

function drive(build: (input: KStream<string | null, string>) => unknown, options: TestDriverOptions = {}) {
  const builder = new StreamsBuilder()
  build(builder.stream('in'))
  const warnings: string[] = []
  const driver = new TestDriver(builder.build(), { onWarning: (text) => warnings.push(text), ...options })
  const pipe = (...values: string[]): void =>
    values.forEach((value) => driver.input('in').pipe(value, { key: 'k', headers: { trace: 't' } }))
  return {
    driver,
    warnings,
    pipe,
    values: (topic = 'out') =>
      driver
        .output(topic)
        .readAll()
        .map(({ value }) => value),
  }
}

function good(value: string): string {
  if (value === 'bad') throw new TypeError('no good')
  return value
}

describe('a step that throws', () => {
  test('stops the task with the place of the record, and nothing of that record is committed', () => {
    const { pipe, values, driver } = drive((input) => [
      input.to('out'),
      input.mapValues(good, { name: 'check' }),
    ])
    expect(() => pipe('a', 'bad')).toThrow(
      expect.objectContaining({
        message: expect.stringContaining(
          'Step check has failed at topic in, partition 0, offset 1: no good.',
        ),
        place: { topic: 'in', partition: 0, offset: 1 },
        cause: new TypeError('no good'),
      }),
    )
    expect(values()).toEqual(['a'])
    expect(() => driver.crash()).toThrow('offset 1')
  })

  test('stops the task even if a processor before it catches the error', () => {
    const { pipe } = drive((input) =>
      input
        .processValues(
          ({ forward }) =>
            (value) =>
              expect(() => forward(value)).toThrow('no good'),
        )
        .mapValues(good),
    )
    expect(() => pipe('bad')).toThrow('no good')
  })

  test('behind a table, names the record of the last update', () => {
    const { pipe } = drive((input) =>
      input
        .toTable('table')
        .toStream()
        .mapValues((value) => good(value!)),
    )
    expect(() => pipe('a', 'bad')).toThrow('at topic in, partition 0, offset 1')
  })

  test('is counted each time that it is skipped, with a bounded number of warnings', () => {
    const { pipe, values, driver, warnings } = drive((input) => input.mapValues(good).to('out'), {
      onError: 'skip',
    })
    pipe(...Array<string>(50).fill('bad'), 'a')
    expect([values(), driver.badRecords.skipped, warnings.length]).toEqual([['a'], 50, 10])
  })

  test('gives a dead letter with the input record and the reason', () => {
    const { pipe, driver } = drive(
      (input) => input.mapValues((value) => value.trim()).mapValues(good, { name: 'check' }),
      { onError: { deadLetter: 'dead' } },
    )
    pipe('a', ' bad ')
    const [letter] = driver.output('dead').readAll()
    expect(letter).toMatchObject({ key: 'k', value: ' bad ' })
    expect(letter!.headers.map(({ key, value }) => `${key}=${String(value)}`)).toEqual([
      'trace=t',
      '__streams.errors.exception=TypeError',
      '__streams.errors.message=Step check has failed: no good.',
      '__streams.errors.topic=in',
      '__streams.errors.partition=0',
      '__streams.errors.offset=1',
    ])
  })
})

test('a result or a row that is too large names its input record', () => {
  const large = 'ä'.repeat(600_000)
  expect(() => drive((input) => input.to('out')).pipe(large)).toThrow(
    'offset 0: A record for topic out has 1200007 bytes',
  )
  expect(() => drive((input) => input.toTable('table')).pipe(large)).toThrow(
    'offset 0: A row of store table has 1200001 bytes',
  )
})

test('a store cannot be changed after the call has returned', () => {
  const store = keyValueStore('store')
  let later = (): void => {}
  drive((input) =>
    input.process((context) => () => (later = () => context.store(store).put('k', 'v')), { stores: [store] }),
  ).pipe('a')
  expect(later).toThrow('mapAsync')
})

describe('mapAsync', () => {
  test('runs as many calls as it may, also for one input record, and keeps the order', async () => {
    let [running, most] = [0, 0]
    const slowly = async (word: string): Promise<string> => {
      most = Math.max(most, (running += 1))
      await new Promise((resolve) => setTimeout(resolve, word === 'a' ? 5 : 0))
      running -= 1
      return word
    }
    const { pipe, values, driver } = drive((input) =>
      input
        .flatMapValues((line) => line.split(' '))
        .mapAsync(slowly, { concurrency: 3 })
        .to('out'),
    )
    pipe('a b c d e', 'f', 'a', 'g')
    await driver.settled()
    expect([values().join(''), most]).toEqual(['abcdefag', 3])
  })

  test('repeats the calls that a crash has interrupted, and commits one result', async () => {
    const signals: AbortSignal[] = []
    const { pipe, values, driver } = drive((input) =>
      input.mapAsync(async (value, _, signal) => (signals.push(signal), value)).to('out'),
    )
    pipe('a')
    driver.crash()
    await driver.settled()
    expect([values(), signals.map(({ aborted }) => aborted)]).toEqual([['a'], [true, false]])
  })

  test('names the record of a call that rejects or hangs', async () => {
    const call = async (value: string): Promise<string> =>
      value === 'hangs' ? new Promise(() => {}) : good(value)
    const { pipe, values, driver, warnings } = drive(
      (input) => input.mapAsync(call, { timeout: 5 }).to('out'),
      { onError: 'skip' },
    )
    pipe('hangs', 'bad', 'a')
    await driver.settled()
    expect(values()).toEqual(['a'])
    expect(warnings).toEqual([
      expect.stringContaining('offset 0: The call has not ended within its timeout of 5 ms'),
      expect.stringContaining('offset 1: no good'),
    ])
  })
})
