/**
 * kafka-share-groups --redrive. It deletes no letter. A bookmark in each partition of the dead-letter topic moves past a letter only when
 * the brokers have its record again. So a run that is killed may repeat records, but loses none.
 */
import { describeConfigs } from '../../../client/admin/configs.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import { alterShareGroupOffsets, listShareGroupOffsets } from '../../../client/admin/share-groups.ts'
import { REDRIVE_SUFFIX } from '../../../common/share-groups.ts'
import type { TopicPartition } from '../../../client/cluster.ts'
import { allChecked } from '../../../client/errors.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { messageOf, ToolError } from '../../failures.ts'
import { compareTexts } from '../../partitions.ts'
import { type Column, tableLines } from '../../text/columns.ts'
import { allPartitions, type LogRange, rangesOf } from '../kafka-consumer-groups/positions.ts'
import { NAME_COLUMN } from '../kafka-consumer-groups/session.ts'
import { type Letter, LetterReader, placeOf } from './letters.ts'
import type { ShareSession } from './options.ts'

const TOPIC_SETTING = 'errors.deadletterqueue.topic.name'
/** The topic has taken each record before, so only its own limit should count. */
const MAX_RECORD_BYTES = 100 * 1024 * 1024

export async function redrive(session: ShareSession): Promise<void> {
  const { given, terminal, cluster } = session
  const groupId = given.required('group')
  const [group] = allChecked(await describeConfigs(cluster, [{ type: 'group', name: groupId }]))
  const deadLetterTopic = group!.entries.find(({ name }) => name === TOPIC_SETTING)?.value
  if (!deadLetterTopic)
    return session.complain(
      `Group ${groupId} has no dead letters, because it does not have the setting ${TOPIC_SETTING}.`,
    )
  // The ends are fixed now, so a record that fails again waits for the next run.
  const ranges = await rangesOf(cluster, await allPartitions(cluster, [deadLetterTopic]))
  const run = new Redrive(session, groupId)
  try {
    for (const range of ranges) await run.through(range)
  } catch (error) {
    session.complain(
      `${messageOf(error)}\nThe next run begins with the first letter that was not sent, and may repeat records after it.`,
    )
  }

  const topics = Array.from(run.counts, ([topic, records]) => ({ topic, records }))
  topics.sort((a, b) => compareTexts(a.topic, b.topic))
  const [executed, { skipped }] = [given.has('execute'), run]
  if (topics.length > 0)
    terminal.log(
      'WARN',
      `Every group that reads ${topics.map(({ topic }) => topic).join(' or ')} gets these records again, not only ${groupId}.`,
    )
  if (session.json) return terminal.json({ executed, groupId, deadLetterTopic, topics, skipped })
  if (topics.length === 0)
    return terminal.out(
      `No dead letter of group ${groupId} in ${deadLetterTopic} ${executed ? 'was' : 'would be'} sent back.`,
    )
  const columns: Column<(typeof topics)[number]>[] = [
    { title: 'GROUP', ...NAME_COLUMN, cell: () => groupId },
    { title: 'FROM', ...NAME_COLUMN, cell: () => deadLetterTopic },
    { title: 'TO', ...NAME_COLUMN, cell: (row) => row.topic },
    { title: executed ? 'SENT' : 'TO-SEND', cell: (row) => row.records },
  ]
  terminal.out(tableLines(columns, topics).join('\n'))
  if (!executed) terminal.out('\nNothing was sent. To send these records, add --execute.')
}

class Redrive {
  /** The records that were sent, or would be, by their topic. */
  readonly counts = new Map<string, number>()
  /** The letters that have no record to send. */
  skipped = 0
  readonly #session: ShareSession
  readonly #bookmarkGroup: string
  readonly #reader: LetterReader
  /** Undefined in a dry run. */
  readonly #producer: Producer | undefined
  readonly #stop: AbortSignal

  constructor(session: ShareSession, groupId: string) {
    const { cluster, given, terminal } = session
    this.#session = session
    this.#bookmarkGroup = groupId + REDRIVE_SUFFIX
    this.#reader = new LetterReader(cluster, groupId)
    this.#stop = terminal.streams.stopSignal()
    if (given.has('execute'))
      this.#producer = new Producer(cluster, {
        allowAutoCreateTopics: false,
        // A large record may have fitted only because it was compressed. Every client reads gzip.
        compression: 'gzip',
        maxRequestBytes: MAX_RECORD_BYTES,
        bufferBytes: MAX_RECORD_BYTES,
        deliveryTimeoutMs: cluster.settings.callTimeoutMs + cluster.settings.requestTimeoutMs,
      })
    terminal.atEnd(
      async () => void (await Promise.allSettled([this.#reader.close(), this.#producer?.close()])),
    )
  }

  /** Handles the letters of one partition that no earlier run has handled. */
  async through(range: LogRange): Promise<void> {
    let bookmark = Math.max(range.start, (await this.#bookmarkOf(range)) ?? 0)
    if (bookmark >= range.end) return
    // Without the right to do this, it must send nothing.
    await this.#moveBookmark(range, bookmark)
    let isFirst = true
    for await (const letters of this.#reader.read({ ...range, start: bookmark })) {
      while (letters.length > 0) {
        if (this.#stop.aborted) throw new ToolError(`Stopped at ${placeOf(letters[0]!.place)}.`)
        if (this.#producer !== undefined && (await this.#bookmarkOf(range)) !== bookmark)
          throw new ToolError(
            `Another run is sending the letters of ${partitionName(range)}. Wait until it ends.`,
          )
        // A letter that has stopped the last run goes alone. So each further try does not repeat the records behind it.
        const part = letters.splice(0, isFirst ? 1 : letters.length)
        isFirst = false
        const failure = await this.#send(part)
        bookmark = failure?.place.offset ?? part.at(-1)!.place.offset + 1
        await this.#moveBookmark(range, bookmark)
        if (failure !== undefined) throw this.#refusal(failure.place, failure.error)
      }
    }
    if (bookmark < range.end) await this.#moveBookmark(range, range.end)
  }

  #refusal(place: Letter['place'], error: unknown): ToolError {
    const group = /^[\w.-]+$/.test(this.#bookmarkGroup) ? this.#bookmarkGroup : `GROUP${REDRIVE_SUFFIX}`
    const skip = `--reset-offsets --group ${group} --topic ${place.topic}:${place.partition} --to-offset ${place.offset + 1} --execute`
    return new ToolError(
      `The dead letter at ${placeOf(place)} was not sent back: ${messageOf(error)}\nFix that, and run this again. Or, to skip this letter, run kafka-share-groups with: ${skip}`,
    )
  }

  /** Resolves with the first letter that the brokers have not confirmed. */
  async #send(letters: readonly Letter[]): Promise<{ place: Letter['place']; error: unknown } | undefined> {
    const outcomes = await Promise.allSettled(letters.map((letter) => this.#sendOne(letter)))
    for (const [index, outcome] of outcomes.entries())
      if (outcome.status === 'rejected') return { place: letters[index]!.place, error: outcome.reason }
    return undefined
  }

  async #sendOne(letter: Letter): Promise<void> {
    const { complain, terminal } = this.#session
    const name = `The dead letter at ${placeOf(letter.place)}`
    if (letter.job === undefined) {
      this.skipped += 1
      return complain(`${name} cannot be sent back, because ${letter.problem}.`)
    }
    if (letter.doubt !== undefined) terminal.log('WARN', `${name} has no copy, and ${letter.doubt}.`)
    const { topic, partition, key, value, headers } = letter.job
    await this.#producer?.send({ topic, partition, key, value, headers })
    this.counts.set(topic, (this.counts.get(topic) ?? 0) + 1)
  }

  async #bookmarkOf(partition: TopicPartition): Promise<number | null> {
    const [found] = await this.#aboutBookmark(
      listShareGroupOffsets(this.#session.cluster, this.#bookmarkGroup, [partition]),
    )
    return found !== undefined && found.error === undefined ? found.startOffset : null
  }

  async #moveBookmark({ topic, partition }: TopicPartition, startOffset: number): Promise<void> {
    if (this.#producer === undefined) return
    const offsets = [{ topic, partition, startOffset }]
    await this.#aboutBookmark(alterShareGroupOffsets(this.#session.cluster, this.#bookmarkGroup, offsets))
  }

  #aboutBookmark<Result extends Parameters<typeof allChecked>[0][number]>(
    call: Promise<Result[]>,
  ): Promise<Result[]> {
    return call.then(allChecked).catch((error: unknown) => {
      throw new ToolError(
        `The share group ${this.#bookmarkGroup}, which notes the letters that were sent back, cannot be used. ${messageOf(error)}`,
      )
    })
  }
}
