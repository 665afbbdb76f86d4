/** Once retention has deleted records of an input, the changelogs have the only copy of their effects. */
import { listGroupOffsets } from '../../../client/admin/groups.ts'
import { EARLIEST, LATEST } from '../../../client/admin/offsets.ts'
import { keepAdvice, refillAdvice, tableOfTopic } from '../../../streams/reset-advice.ts'
import { cleanupOf } from '../../../streams/runtime/cleanup.ts'
import { CAPTURED_FROM, decodeMetadata, NO_LASTING_STATE } from '../../../streams/tasks/offset-metadata.ts'
import { ToolError } from '../../failures.ts'
import { allPartitions, offsetsAt } from '../kafka-consumer-groups/positions.ts'
import { SCENARIOS, type Session, topicsOf } from './options.ts'

/** Refuses a reset to the beginning that would delete state for good. Other losses get a warning. */
export async function checkInputs(session: Session, internalTopics: readonly string[]): Promise<void> {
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
  const needed = isFromBeginning && !given.has('accept-data-loss') ? await feedingState(session, lost) : []
  if (needed.length > 0 && (await hasLastingState(session, internalTopics)))
    throw new ToolError(
      `${needed.map(lossIn).join(' ')} The remaining records cannot rebuild the application's state, so nothing was reset or deleted.`,
      'java.lang.IllegalStateException',
      await adviceFor(session, needed),
    )
  for (const topic of lost) terminal.log('WARN', `${lossIn(topic)} The new results will lack those records.`)
}

/** Compaction would delete the events of a stream, so only a topic that is known to hold a table gets that advice. */
async function adviceFor({ cluster, applicationId }: Session, topics: readonly string[]): Promise<string> {
  const captured = (await listGroupOffsets(cluster, applicationId)).filter(({ metadata }) =>
    decodeMetadata(metadata)?.marks.some(([name]) => name === CAPTURED_FROM),
  )
  const lines: string[] = []
  for (const topic of topics)
    if (captured.some((one) => one.topic === topic) || (await cleanupOf(cluster, topic))?.isCompacted)
      lines.push(
        keepAdvice(cluster.settings.bootstrap[0]!, topic),
        `${refillAdvice(tableOfTopic(topic))} If no connector writes the topic, let its producer write all rows again. Then repeat this command.`,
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

/** Java and earlier releases do not say which inputs fill their stores, so all of theirs count. */
async function feedingState(
  { cluster, applicationId }: Session,
  topics: readonly string[],
): Promise<string[]> {
  const harmless = (await listGroupOffsets(cluster, applicationId)).filter(({ offset, metadata }) =>
    decodeMetadata(metadata)?.marks.some(([name, value]) => name === NO_LASTING_STATE && value === offset),
  )
  return topics.filter((topic) => !harmless.some((one) => one.topic === topic))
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
