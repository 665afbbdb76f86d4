/** A table whose rows change, a broker, and a reader of the table's topic. The tests put workers between them. */
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { Postgres } from '../../../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { type BrokerProcess, startBroker } from '../../../support/start-broker.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import type { JavaWorker } from '../../support/java-worker.ts'
import { readTopics } from './topic-reader.ts'

export class Pipeline {
  readonly server: PostgresServer
  readonly broker: BrokerProcess
  /** The events that the topic must have, and those that it has. No two changes look the same. */
  readonly expected = ['r 0']
  readonly seen: string[] = []
  /** The last event that each run of the task wrote. */
  readonly lastOfRuns = new Map<string, string>()
  readonly #workers: JavaWorker[] = []
  readonly #endReading: () => Promise<void>
  #rows = 0

  static async start(programs: Postgres): Promise<Pipeline> {
    const overrides = { 'group.initial.rebalance.delay.ms': '0', 'group.min.session.timeout.ms': '1000' }
    const [server, broker] = await Promise.all([startPostgres(programs), startBroker({ overrides })])
    await server.query('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0)')
    return new Pipeline(server, broker)
  }

  private constructor(server: PostgresServer, broker: BrokerProcess) {
    this.server = server
    this.broker = broker
    this.#endReading = readTopics(broker.address, /shop\.public\.t/, ({ key, value, headers }) => {
      this.seen.push(`${value ? /"op":"(.)"/.exec(value)![1] : 'tombstone'} ${/\d+/.exec(key!)![0]}`)
      this.lastOfRuns.set(new Map(headers).get('__debezium.context.runId')!, this.seen.at(-1)!)
    })
  }

  workerSettings(exactlyOnce: 'enabled' | 'disabled'): Properties {
    return {
      'bootstrap.servers': this.broker.address,
      'exactly.once.source.support': exactlyOnce,
      'key.converter.schemas.enable': 'false',
      'value.converter.schemas.enable': 'false',
      'session.timeout.ms': '3000',
      'scheduled.rebalance.max.delay.ms': '0',
    }
  }

  /** The worker ends with the pipeline. */
  add<Worker extends JavaWorker>(worker: Worker): Worker {
    this.#workers.push(worker)
    return worker
  }

  /** Adds rows in two transactions that overlap. The one that commits first has a COPY, updates and deletes. */
  async change(rows: number): Promise<void> {
    const [first, half, last] = [this.#rows + 1, this.#rows + rows / 2, (this.#rows += rows)]
    const slow = await this.server.connect()
    await slow.query(`BEGIN; INSERT INTO t SELECT generate_series(${half + 1}, ${last})`)
    await this.server.query(`COPY t (id) FROM PROGRAM 'seq ${first} ${half}';
      DO $$ BEGIN FOR one IN ${first}..${half} BY 10 LOOP
        UPDATE t SET n = 1 WHERE id = one; DELETE FROM t WHERE id = one;
      END LOOP; END $$`)
    await slow.query('COMMIT')
    await slow.end()
    for (let id = first; id <= half; id += 1) this.expected.push(`c ${id}`)
    for (let id = first; id <= half; id += 10) this.expected.push(`u ${id}`, `d ${id}`, `tombstone ${id}`)
    for (let id = half + 1; id <= last; id += 1) this.expected.push(`c ${id}`)
  }

  /** Resolves when the first of the changes are in the topic, and the others are on their way. */
  async amidChanges(rows: number): Promise<void> {
    const index = this.expected.length
    await this.change(rows)
    await this.arrived(index)
  }

  async arrived(index = -1): Promise<void> {
    const event = this.expected.at(index)!
    await waitUntil(() => this.seen.includes(event), `${event} has arrived`, 90_000).catch((cause: Error) => {
      throw new Error(`${cause.message}\n${this.#workers.at(-1)?.output().slice(-5000)}`, { cause })
    })
  }

  /** A diff of the whole lists would take minutes. */
  firstDifference(events: readonly string[] = this.seen): string | undefined {
    const at = [...this.expected, undefined].findIndex((event, index) => event !== events[index])
    return at < 0 ? undefined : `Event ${at} is ${events[at]}, not ${this.expected[at]}.`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#workers.map((worker) => worker.stop()), this.#endReading()])
    await Promise.all([this.broker.stop(), this.server.stop()])
  }
}
