/** Reads and prints records until the command line is satisfied. It reads only as fast as stdout takes them. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { listed } from '../../../common/runtime/words.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import type { Consumer } from '../../../client/consumer/consumer.ts'
import { topicError } from '../../../client/consumer/topic-watch.ts'
import { errorOf } from '../../../client/errors.ts'
import { pollExceptionOf, print } from '../../consume.ts'
import { consumerExitCode, exceptionOf } from '../../failures.ts'
import { textFinder } from '../../patterns.ts'
import type { Terminal } from '../../tool.ts'
import type { Formatter } from './formatters.ts'
import type { Plan } from './options.ts'
import { Range } from './range.ts'

/** A partition may be at its end from the start, and then no record ends the poll. */
const END_CHECK_MS = 50
/** Most transactions end sooner, so a shorter wait needs no explanation. */
const EXPLAIN_WAIT_MS = 2000

export class Printer {
  readonly consumer: Consumer
  count = 0
  /** The reader of stdout has gone. */
  isUnread = false
  /** Why a record has ended the run. */
  failure: string | undefined
  readonly #formatter: Formatter
  readonly #plan: Plan
  readonly #terminal: Terminal
  readonly #stop: AbortSignal
  #isWanted: ((record: ConsumedRecord) => boolean) | undefined

  constructor(consumer: Consumer, formatter: Formatter, plan: Plan, terminal: Terminal) {
    this.consumer = consumer
    this.#formatter = formatter
    this.#plan = plan
    this.#terminal = terminal
    this.#stop = terminal.streams.stopSignal()
  }

  /** Resolves with the exit code. */
  async run(cluster: Cluster): Promise<number> {
    const { grep, hasOwnOptions } = this.#plan
    if (grep !== undefined) {
      const finds = await textFinder(grep)
      const has = (bytes: Buffer | null): boolean => bytes !== null && finds(bytes.toString())
      const hasIn = (record: ConsumedRecord, part: 'key' | 'value'): boolean => {
        try {
          const decoded = this.#formatter.decoder?.decode(record, part)
          return decoded === undefined ? has(record[part]) : finds(decoded.json)
        } catch {
          // Such a record may match, so the formatter must report it.
          return true
        }
      }
      this.#isWanted = (record) =>
        hasIn(record, 'value') || hasIn(record, 'key') || record.headers.some((one) => has(one.value))
    }
    try {
      const range = new Range(cluster, this.consumer, this.#stop)
      await this.#start(cluster, range)
      await this.#printAll(this.#plan.end && range)
      return this.failure === undefined ? 0 : 1
    } catch (error) {
      if (this.#stop.aborted) return 0
      this.#terminal.log(
        'ERROR',
        `Error processing message, terminating consumer process: ${pollExceptionOf(error)}`,
      )
      return consumerExitCode(error, cluster, hasOwnOptions)
    }
  }

  async #start(cluster: Cluster, range: Range): Promise<void> {
    const { topics, joinsGroup, partition, start, tail, end } = this.#plan
    if (joinsGroup)
      return this.consumer.subscribe(topics, end && { onAssigned: (added) => range.endAt(added, end) })
    const isPlain =
      typeof topics === 'string' && partition !== undefined && end === undefined && tail === undefined
    const partitions = isPlain ? [{ topic: topics, partition }] : await this.#partitions(cluster)
    if (end !== undefined) await range.endAt(partitions, end, tail !== undefined)
    if (tail !== undefined) this.consumer.assign(await range.tails(partitions, tail))
    else
      this.consumer.assign(partitions.map((one) => (start === undefined ? one : { ...one, offset: start })))
  }

  async #partitions(cluster: Cluster): Promise<TopicPartition[]> {
    const { topics, partition } = this.#plan
    const isOne = typeof topics === 'string'
    const found = (await cluster.metadata(isOne ? [topics] : null, { signal: this.#stop })).topics.filter(
      ({ name, isInternal }) =>
        isOne || (!(isInternal && this.consumer.settings.excludeInternalTopics) && topics(name!)),
    )
    const partitions = found.flatMap((one) => {
      const error = errorOf(one)
      if (error !== undefined && !error.retriable) throw topicError(error, one.name!)
      return one.partitions.map(({ partitionIndex }) => ({ topic: one.name!, partition: partitionIndex }))
    })
    const chosen = partitions.filter((one) => one.partition === (partition ?? one.partition))
    if (chosen.length > 0) return chosen
    const lack =
      partitions.length === 0 ? 'does not exist' : `has only the partitions 0 to ${partitions.length - 1}`
    throw new KafkaError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      isOne ? `Topic ${topics} ${lack}.` : 'No topic matches --include.',
    )
  }

  async #printAll(range: Range | undefined): Promise<void> {
    const { maxRecords, timeoutMs } = this.#plan
    let deadlineMs = performance.now() + timeoutMs
    let explainAtMs = performance.now() + EXPLAIN_WAIT_MS
    while (
      this.count < maxRecords &&
      !(this.#stop.aborted || this.isUnread || this.failure || range?.pauseAtEnds())
    ) {
      const records = await this.consumer.poll({
        signal: this.#stop,
        timeoutMs: Math.min(deadlineMs - performance.now(), range ? END_CHECK_MS : Infinity),
        maxRecords: Math.min(
          this.consumer.settings.maxPollRecords,
          this.#isWanted ? Infinity : maxRecords - this.count,
        ),
      })
      if (records.length === 0 && performance.now() >= deadlineMs)
        throw new KafkaError('REQUEST_TIMED_OUT', `No record has arrived for ${timeoutMs} ms.`)
      if (range !== undefined && performance.now() >= explainAtMs && this.#explainWait(range))
        explainAtMs = Infinity
      if (records.length === 0) continue
      await this.#print(range?.within(records) ?? records)
      deadlineMs = performance.now() + timeoutMs
    }
  }

  /** Returns false if no transaction holds the consumer back. */
  #explainWait(range: Range): boolean {
    const names = range.heldBack().map(partitionName)
    if (names.length === 0) return false
    this.#terminal.log(
      'WARN',
      `Waiting for an open transaction in ${listed(names, 5)}. To print its records now, although it may be aborted, add --isolation-level read_uncommitted.`,
    )
    return true
  }

  async #print(records: readonly ConsumedRecord[]): Promise<void> {
    const out: Buffer[] = []
    let done = 0
    await this.#formatter.decoder?.prepare(records, this.#stop).catch((error: Error) => {
      if (!this.#stop.aborted) this.failure = `The records cannot be decoded. ${error.message}`
    })
    const end = this.#formatter.decoder && this.#stop.aborted ? 0 : records.length
    while (done < end && this.count < this.#plan.maxRecords && this.failure === undefined) {
      const record = records[done++]!
      if (this.#isWanted?.(record) ?? true) this.#format(record, out)
    }
    if (out.length > 0) this.isUnread = !(await print(this.#terminal, Buffer.concat(out)))
    // The group must not commit what nobody has seen.
    for (const record of records.slice(this.isUnread ? 0 : done).reverse())
      this.consumer.seek(record, record.offset)
  }

  #format(record: ConsumedRecord, out: Buffer[]): void {
    this.count += 1
    const before = out.length
    try {
      this.#formatter(record, out)
    } catch (error) {
      // Kafka's tool leaves the beginning of the line.
      if (this.#formatter.decoder !== undefined) out.length = before
      const problem = `The record at offset ${record.offset} of ${partitionName(record)} cannot be formatted: ${exceptionOf(error)}.`
      if (this.#plan.skipsErrors) this.#terminal.log('ERROR', `${problem} Skipping it.`)
      else this.failure = `${problem} To continue after such records, add --skip-message-on-error.`
    }
  }
}
