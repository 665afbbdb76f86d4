import { StreamsBuilder } from '../../../streams/dsl/builder.ts'
import { TestDriver, type TestDriverOptions } from '../../../streams/test-driver.ts'

const drivers: TestDriver[] = []

afterEach(() => drivers.splice(0).forEach((driver) => driver.close()))

/** A driver that closes after the test. */
export function drive(define: (builder: StreamsBuilder) => unknown, options?: TestDriverOptions): TestDriver {
  const builder = new StreamsBuilder()
  define(builder)
  const driver = new TestDriver(builder.build(), { startAt: 0, onWarning() {}, ...options })
  drivers.push(driver)
  return driver
}

export function valuesOf(driver: TestDriver, topic = 'out'): unknown[] {
  return driver
    .output(topic)
    .readAll()
    .map(({ value }) => value)
}
