/** Starts the task: it sets up the publication and the slot, and decides which tables need a snapshot. */
import type { Flat } from '../../plugin/data.ts'
import { withAdvice } from './advice.ts'
import { capturedTables, Catalog, type ListedTable, withoutDoubles } from './catalog.ts'
import { Drift } from './drift.ts'
import { Events } from './events.ts'
import { fullName, topicOf } from './names.ts'
import { isInSnapshot, Progress } from './progress.ts'
import { ensurePublication, isKeptUp, missingPublication, publicationOf } from './publication.ts'
import { Session } from './session.ts'
import { type Context, isInSnapshots, ON_DRIFT, OVERRIDES } from './settings.ts'
import { Slot } from './slot.ts'
import { beginSnapshot } from './snapshot.ts'
import { type Batches, Stream, withProgress } from './stream.ts'
import { TableStates, UNTIL_SNAPSHOT } from './table-states.ts'
import { TableTopics } from './table-topics.ts'
import { checkTopics, type Look, lookAtTables, TableWatch } from './table-watch.ts'

interface Parts {
  readonly states: TableStates
  readonly drift: Drift
  readonly topics: TableTopics
}

export async function* capture(context: Context): Batches {
  const { settings } = context
  const read = settings['snapshot.mode'] === 'initial_only' ? snapshotOnly : snapshotAndChanges
  try {
    const states = new TableStates(context)
    states.takeRequests()
    const drift = new Drift(context, states)
    const topics = new TableTopics(context, states, drift)
    const stored = context.offsets.get({ server: settings['topic.prefix'] })
    for await (const batch of read(context, { states, drift, topics }, stored))
      yield await topics.admit(batch)
  } catch (error) {
    if (!context.signal.aborted) throw withAdvice(error as Error, settings)
  }
}

/** It needs no slot. One that nobody reads would fill the server's disk. */
async function* snapshotOnly(
  context: Context,
  { states, drift, topics }: Parts,
  stored: Flat | undefined,
): Batches {
  const { settings } = context
  const isComplete = stored !== undefined && !isInSnapshot(stored)
  if (isComplete && !states.open().some(([, { read }]) => read)) {
    drift.failIfStale(Infinity)
    return
  }
  using session = await Session.open(context, 'sql')
  const tables = withoutDoubles(await capturedTables(session, settings))
  checkTopics(tables, settings)
  for (const listed of tables) {
    const [table, state] = [fullName(listed), states.get(fullName(listed))]
    if (state ? state.read : !isComplete && isInSnapshots(settings, table))
      states.update(table, { oid: listed.oid, read: 'blocking' })
  }
  await topics.start(tables, new Catalog(session, context, states))
  const snapshot = await beginSnapshot(session, context, new Events(context), undefined, states)
  const progress = new Progress({ lsn: snapshot.lsn })
  progress.owesSnapshot = true
  yield* withProgress(snapshot, states, progress)
  drift.failIfStale(Infinity)
}

async function* snapshotAndChanges(
  context: Context,
  { states, drift, topics }: Parts,
  stored: Flat | undefined,
): Batches {
  const { settings } = context
  using session = await Session.open(context, 'sql')
  using replication = await Session.open(context, 'replication')
  const slot = new Slot(replication, context)
  await slot.checkFree()
  const publication = await publicationOf(session, settings)
  if (stored && !publication) await slot.giveUp(missingPublication(settings))
  const watch = new TableWatch(session, context, states, drift)
  if (stored && !states.areKnown && publication) {
    // The offset has no states yet. The tables that were published count as read. Tables that are published next count as new.
    watch.adoptPublished(await lookAtTables(session, settings))
    if (settings[ON_DRIFT] === 'repair' && !isInSnapshot(stored)) {
      for (const [table] of states.all()) states.beginReading(table)
      context.reportLoss(
        'past',
        `The stored offset has no information about the tables, so the task reads all of them again. Usually nothing is wrong. Only if a table was truncated or swapped earlier, ${drift.rebuildAdvice(['SCHEMA.TABLE'])}`,
      )
    }
    if (!isInSnapshot(stored) && isKeptUp(publication, settings)) yield states.positions(stored)
  }
  await ensurePublication(session, context)
  // The look is older than the snapshot, so that the next look shows each migration that the snapshot lacks.
  const look = await lookAtTables(session, settings)
  const start = await slot.prepare(stored)
  if (!stored) watch.adoptPublished(look)
  if (!stored && settings[ON_DRIFT] === 'repair') await warnOfEarlierCapture(context, look, drift)
  const isResumed = stored && isInSnapshot(stored) && states.areKnown && !start.hasGap
  // No change would follow the rows of an unpublished table. Without a key, the snapshot after its publication would double them.
  const readsUnpublished = ({ hasKey }: ListedTable): boolean =>
    settings[ON_DRIFT] === 'reread' ? hasKey && watch.minds(look) : settings[ON_DRIFT] !== 'repair'
  if (start.snapshot && !isResumed)
    for (const listed of look.shapes.keys()) {
      const table = fullName(listed)
      if (!listed.published && !readsUnpublished(listed)) continue
      if (!start.hasGap && !isInSnapshots(settings, table)) continue
      if (start.hasGap || !states.get(table)) watch.adopt(listed, look)
      if (start.hasGap) drift.stale(table, 'may have had changes that the slot has lost', look.lsn)
      states.beginReading(table, 'blocking')
      // If the snapshot is interrupted, a row that is inserted meanwhile would come as a change too, and no key would show that.
      if (!stored && !listed.hasKey && settings[OVERRIDES].length === 0)
        states.update(table, { earlyEnd: UNTIL_SNAPSHOT })
    }
  await watch.start(look)
  await topics.start([...watch.tables], new Catalog(session, context, states))
  yield* new Stream(context, { session, replication, states, drift, watch, topics }, start.offset).read(
    slot,
    start.snapshot,
  )
}

/** People reset the offsets to get past a lost slot. The new snapshot then deletes no row of a copy. */
async function warnOfEarlierCapture(
  { settings, filledTopics, reportLoss }: Context,
  { shapes }: Look,
  drift: Drift,
): Promise<void> {
  const [topic] = await filledTopics(
    [...shapes.keys()].map(({ schema, name }) => topicOf(settings, schema, name)),
  )
  if (topic)
    reportLoss(
      'past',
      `The connector has no offset, but the topic ${topic} has records. If no row was deleted since they were written, nothing is wrong. Otherwise the copies still have such rows. To remove them, ${drift.rebuildAdvice(['*'])}`,
    )
}
