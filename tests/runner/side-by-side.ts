/**
 * The runner of jest for `npm test`. Suites that run hosts mostly wait, so they run one after another beside all other
 * suites. Once the others are done, two of them run at a time.
 *
 * Suites that have not finished at the time limit fail, and the run ends.
 */
import { createRequire } from 'node:module'
import process from 'node:process'
import type jestRunner from 'jest-runner'
import type { Config, Test, TestEvents, TestRunnerContext, TestRunnerOptions } from 'jest-runner'
import type { TestWatcher, UnsubscribeFn } from 'jest-runner'

import { needsHosts } from './needs.ts'
import { NOT_FINISHED } from './results.ts'

// The types of jest-runner describe the CommonJS module.
const { default: TestRunner, EmittingTestRunner } = createRequire(import.meta.url)(
  'jest-runner',
) as typeof jestRunner

export const MINUTES_VARIABLE = 'BROKERKIT_TEST_MINUTES'

type Listener<Name extends keyof TestEvents> = (data: TestEvents[Name]) => void | Promise<void>

export default class SideBySide extends EmittingTestRunner {
  readonly #hosts: InstanceType<typeof TestRunner>
  readonly #others: InstanceType<typeof TestRunner>
  readonly #unfinished = new Map<Test, 'running' | 'waiting'>()
  readonly #onFailure: Listener<'test-file-failure'>[] = []
  #isOver = false

  constructor(config: Config.GlobalConfig, context: TestRunnerContext) {
    super(config, context)
    this.#hosts = new TestRunner({ ...config, maxWorkers: 1 }, context)
    this.#others = new TestRunner(config, context)
    this.on('test-file-start', ([test]) => void this.#unfinished.set(test, 'running'))
    this.on('test-file-success', ([test]) => void this.#unfinished.delete(test))
    this.on('test-file-failure', ([test]) => void this.#unfinished.delete(test))
  }

  on<Name extends keyof TestEvents>(name: Name, listener: Listener<Name>): UnsubscribeFn {
    const heard: Listener<Name> = async (data) => {
      if (!this.#isOver) await listener(data)
    }
    if (name === 'test-file-failure') this.#onFailure.push(listener as Listener<'test-file-failure'>)
    const subscriptions = [this.#hosts, this.#others].map((runner) => runner.on(name, heard))
    return () => subscriptions.forEach((unsubscribe) => unsubscribe())
  }

  async runTests(tests: readonly Test[], watcher: TestWatcher, { serial }: TestRunnerOptions): Promise<void> {
    for (const test of tests) this.#unfinished.set(test, 'waiting')
    const { hosts = [], others = [] } = Object.groupBy(tests, ({ path }) =>
      !serial && needsHosts(path) ? 'hosts' : 'others',
    )
    const minutes = Number(process.env[MINUTES_VARIABLE] ?? Infinity)
    const limit = timeLimit(minutes)
    const othersDone =
      others.length > 0 ? this.#others.runTests(others, watcher, { serial }) : Promise.resolve()
    const runs = [this.#oneByOne(hosts, watcher), othersDone.then(() => this.#oneByOne(hosts, watcher))]
    const isInTime = await Promise.race([Promise.all(runs).then(() => true), limit.reached])
    limit.cancel()
    if (!isInTime) await this.#fail(`${NOT_FINISHED} of ${minutes} minutes`)
  }

  async #oneByOne(left: Test[], watcher: TestWatcher): Promise<void> {
    for (let test = left.shift(); test !== undefined; test = left.shift())
      await this.#hosts.runTests([test], watcher, { serial: false })
  }

  /** Fails all suites that have not finished. Later events of these suites are ignored. */
  async #fail(why: string): Promise<void> {
    this.#isOver = true
    for (const [test, state] of this.#unfinished) {
      const error = { message: `${why}: it was ${state}`, stack: '', type: 'Error', code: undefined }
      for (const listener of this.#onFailure) await listener([test, error])
    }
  }
}

function timeLimit(minutes: number): { reached: Promise<false>; cancel: () => void } {
  if (!Number.isFinite(minutes)) return { reached: new Promise(() => {}), cancel: () => {} }
  const { promise, resolve } = Promise.withResolvers<false>()
  const timer = setTimeout(resolve, minutes * 60_000, false)
  return { reached: promise, cancel: () => clearTimeout(timer) }
}
