/** Once retention has deleted records of an input, the changelogs have the only copy of their effects. */
import type { GroupOffset } from '../../../client/admin/groups.ts'
import { EARLIEST, LATEST } from '../../../client/admin/offsets.ts'
import { keepAdvice, refillAdvice, snapshotAdvice, tableOfTopic } from '../../../streams/reset-advice.ts'
import { cleanupOf } from '../../../streams/runtime/cleanup.ts'
import {
  BEGAN_AT,
  CAPTURED_FROM,
  decodeMetadata,
  NO_LASTING_STATE,
} from '../../../streams/tasks/offset-metadata.ts'
import { ToolError } from '../../failures.ts'
import { allPartitions, offsetsAt } from '../kafka-consumer-groups/positions.ts'
import { SCENARIOS, type Session, topicsOf } from './options.ts'

/** Refuses a reset to the beginning that would delete state for good. Other losses get a warning. */
export async function checkInputs(
  session: Session,
  internalTopics: readonly string[],
  offsets: readonly GroupOffset[],
): Promise<void> {
  const { given, terminal, cluster, allTopics } = session
  const lost: string[] = []
  for (const topic of new Set(topicsOf(given, 'input')))
    if (
      allTopics.includes(topic) &&
      (await isAboveZero(session, topic, EARLIEST)) &&
      (await cleanupOf(cluster, topic))?.hasRetention !== false
    )
      lost.push(topic)
  if (lost.length === 0) return

  const isFromBeginning =
    given.integer('to-offset') === 0 || SCENARIOS.every((name) => name === 'to-earliest' || !given.has(name))
  const mayRefuse = isFromBeginning && !given.has('accept-data-loss')
  const needed = mayRefuse ? await feedingState(session, lost, offsets) : []
  if (needed.length > 0 && (await hasLastingState(session, internalTopics)))
    throw new ToolError(
      `${needed.map(lossIn).join(' ')} The application's state may have the only copy of those records' effects, so nothing was reset or deleted.`,
      'java.lang.IllegalStateException',
      await adviceFor(session, needed, offsets),
    )
  for (const topic of lost) terminal.log('WARN', `${lossIn(topic)} The new results will lack those records.`)
}

/** Only the rows of a table can be written again. */
async function adviceFor(
  { cluster }: Session,
  topics: readonly string[],
  offsets: readonly GroupOffset[],
): Promise<string> {
  const captured = offsets.filter(({ metadata }) =>
    decodeMetadata(metadata)?.marks.some(([name]) => name === CAPTURED_FROM),
  )
  const bootstrap = cluster.settings.bootstrap[0]!
  const lines = ['To keep the state, start the application without a reset.']
  for (const topic of topics)
    if (captured.some((one) => one.topic === topic))
      lines.push(
        `${snapshotAdvice(bootstrap, topic)} Then repeat this command.`,
        `That is enough, unless the topic has rows that the table has lost, or records that stop the application. ${refillAdvice(tableOfTopic(topic))}`,
      )
    else if ((await cleanupOf(cluster, topic))?.isCompacted)
      lines.push(
        keepAdvice(bootstrap, topic),
        'Let its producer write all rows again. Then repeat this command.',
      )
  lines.push(
    'To rebuild the state from the remaining records, add --accept-data-loss. The results will lack the deleted records.',
  )
  return lines.join('\n')
}

function lossIn(topic: string): string {
  return `Topic ${topic} has lost its beginning.`
}

async function isAboveZero({ cluster }: Session, topic: string, timestamp: number): Promise<boolean> {
  return (await offsetsAt(cluster, await allPartitions(cluster, [topic]), timestamp)).some(
    (offset) => offset > 0,
  )
}

/** The offsets that Java or an earlier release has stored do not say which inputs fill the stores, or from which offset, so all of theirs count. */
async function feedingState(
  { cluster }: Session,
  topics: readonly string[],
  offsets: readonly GroupOffset[],
): Promise<string[]> {
  const partitions = await allPartitions(cluster, topics)
  const firsts = await offsetsAt(cluster, partitions, EARLIEST)
  return topics.filter((topic) => {
    const own = offsets
      .filter((one) => one.topic === topic)
      .map((one) => ({ ...one, marks: new Map(decodeMetadata(one.metadata)?.marks) }))
    const beganAt = new Map(own.map(({ partition, marks }) => [partition, marks.get(BEGAN_AT)]))
    return (
      !own.some(({ offset, marks }) => marks.get(NO_LASTING_STATE) === offset) &&
      partitions.some(
        (one, index) => one.topic === topic && firsts[index]! > (beganAt.get(one.partition) ?? 0),
      )
    )
  })
}

/** The changelogs of windows delete their old records anyway. */
async function hasLastingState(session: Session, internalTopics: readonly string[]): Promise<boolean> {
  for (const topic of internalTopics)
    if (
      topic.endsWith('-changelog') &&
      (await isAboveZero(session, topic, LATEST)) &&
      !(await cleanupOf(session.cluster, topic))?.deletes
    )
      return true
  return false
}
