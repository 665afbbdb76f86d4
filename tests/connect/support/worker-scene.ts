/** One broker for a test file, and workers that end with each test. */
import { mkdirSync } from 'node:fs'

import { Cluster, Producer, type ProducerRecord } from '../../../client/api.ts'
import { Catalog } from '../../../connect/config/catalog.ts'
import { workerConfigOf } from '../../../connect/config/worker-config.ts'
import type { Plugin } from '../../../connect/plugin/plugins.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { startWorker } from '../../../connect/start.ts'
import { Loggers } from '../../../connect/worker/loggers.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { recordsOf } from './records-of.ts'
import { RestClient } from './rest-client.ts'
import { type Mode, startWorkerProcess, usualSettings, type WorkerProcess } from './worker-process.ts'

export const BROKER_SETTINGS = {
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '500',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
}

export const AS_TEXT = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }

export class WorkerScene {
  /** A new one for each test. */
  folder = ''
  cluster!: Cluster
  readonly brokers: InProcessCluster
  readonly #started: { stop(): Promise<unknown> }[] = []

  /** Call it at the top of a test file. */
  constructor() {
    const newPath = tempFolder()
    this.brokers = new InProcessCluster(newPath('brokers'), BROKER_SETTINGS)
    beforeAll(async () => {
      await this.brokers.start(1)
      this.cluster = new Cluster({ bootstrap: this.bootstrap })
    })
    beforeEach(() => mkdirSync((this.folder = newPath('work'))))
    afterEach(() => Promise.all(this.#started.splice(0).map((one) => one.stop())))
    afterAll(() => {
      this.cluster.close()
      return this.brokers.stop()
    })
  }

  get bootstrap(): string {
    return this.brokers.address(1)
  }

  /** A worker inside the test's process. */
  async worker(mode: Mode, settings: Properties = {}, plugins: readonly Plugin[] = []) {
    const config = await workerConfigOf(mode, {
      ...usualSettings(mode, this.folder, settings['group.id']),
      ...this.#settings(),
      'connector.isolation': 'none',
      ...settings,
    })
    let output = ''
    const loggers = new Loggers((line) => (output += `${line}\n`))
    const started = await startWorker({ ...config, catalog: new Catalog(plugins) }, loggers)
    let stopping: Promise<void> | undefined
    return this.keep({
      rest: new RestClient(started.url),
      output: () => output,
      stop: () => (stopping ??= started.stop()),
    })
  }

  async process(mode: Mode, settings: Properties = {}, checkout?: string): Promise<WorkerProcess> {
    return this.keep(
      await startWorkerProcess(mode, this.folder, { ...this.#settings(), ...settings }, [], checkout),
    )
  }

  keep<T extends { stop(): Promise<unknown> }>(started: T): T {
    this.#started.push(started)
    return started
  }

  async produce(topic: string, values: readonly ProducerRecord['value'][]): Promise<void> {
    const producer = new Producer(this.cluster)
    await producer.sendAll(values.map((value) => ({ topic, value })))
    await producer.close()
  }

  /** Waits until the topic has at least so many. */
  async values(topic: string, count = 0): Promise<string[]> {
    let values: string[] = []
    const read = async (): Promise<string[]> =>
      (await recordsOf(this.bootstrap, topic)).map(({ value }) => String(value))
    await waitUntil(
      async () => (values = await read()).length >= count,
      `${topic} has ${count} records`,
      60_000,
    )
    return values
  }

  #settings(): Properties {
    return {
      'bootstrap.servers': this.bootstrap,
      'file.folders': this.folder,
      'offset.flush.interval.ms': '20',
      'task.restart.backoff.ms': '20',
      'task.restart.backoff.max.ms': '100',
    }
  }
}
