/**
 * The task. A snapshot goes into the stream exactly at its own place in the WAL. With a new slot, that is the beginning. With an older
 * slot, the earlier changes come first, so a row of an interrupted snapshot still gets its delete.
 */
import type { Flat, Position } from '../../plugin/data.ts'
import type { SourceItem } from '../../plugin/plugins.ts'
import { withAdvice } from './advice.ts'
import { Catalog } from './catalog.ts'
import { Changes } from './changes.ts'
import { Events } from './events.ts'
import { isInSnapshot, lsnText, Progress } from './progress.ts'
import { ensurePublication } from './publication.ts'
import { Session } from './session.ts'
import type { Context } from './settings.ts'
import { Slot } from './slot.ts'
import { beginSnapshot } from './snapshot.ts'

type Batches = AsyncGenerator<readonly SourceItem[]>

/** While the captured tables are quiet, the offset follows the WAL this often. Postgres can then remove its old WAL. */
const QUIET_POSITION_MS = 1000

export async function* capture(context: Context): Batches {
  const { settings } = context
  const read = settings['snapshot.mode'] === 'initial_only' ? snapshotOnly : snapshotAndChanges
  try {
    yield* read(context, { server: settings['topic.prefix'] })
  } catch (error) {
    if (!context.signal.aborted) throw withAdvice(error as Error, settings)
  }
}

/** It needs no slot. One that nobody reads would fill the server's disk. */
async function* snapshotOnly(context: Context, partition: Flat): Batches {
  const stored = context.offsets.get(partition)
  if (stored && !isInSnapshot(stored)) return
  using session = await Session.open(context, 'sql')
  const { batches, lsn } = await beginSnapshot(session, context, new Events(context))
  yield* batches
  yield [{ partition, offset: new Progress({ lsn }).offset }]
}

async function* snapshotAndChanges(context: Context, partition: Flat): Batches {
  using session = await Session.open(context, 'sql')
  using replication = await Session.open(context, 'replication')
  await ensurePublication(session, context)
  const slot = new Slot(replication, context)
  const start = await slot.prepare(context.offsets.get(partition))
  const events = new Events(context)
  const snapshot = start.snapshot && (await beginSnapshot(session, context, events, start.snapshot))
  const progress = new Progress(start.offset)
  progress.owesSnapshot = snapshot !== undefined
  const changes = new Changes(context, new Catalog(session), events)
  const { 'heartbeat.interval.ms': heartbeatMs, 'heartbeat.action.query': action } = context.settings
  const isHeartbeatDue = every(heartbeatMs)
  const isPositionDue = every(QUIET_POSITION_MS)
  let reported = 0
  // The worker stores only the last position of a batch. So no offset lies between a delete and its tombstone.
  const position = (): Position => {
    reported = progress.boundary
    return { partition, offset: progress.offset }
  }

  context.log.info(`Reading the slot ${context.settings['slot.name']} from ${lsnText(progress.boundary)}.`)
  for await (const messages of slot.stream(progress.boundary)) {
    const items: SourceItem[] = []
    for (const message of messages) {
      if (snapshot && progress.owesSnapshot && progress.reaches(snapshot.lsn, message)) {
        yield [...items.splice(0), position()]
        yield* snapshot.batches
        progress.endSnapshot(snapshot.lsn)
        yield [position()]
      }
      if (message.kind === 'RELATION') await changes.learn(message.relation)
      const isNew = progress.pass(message)
      // The events that are not new still count in their transaction.
      const records = changes.recordsOf(message, progress.boundary)
      if (isNew) for (const record of records) items.push(Object.assign(record, position()))
    }
    if (heartbeatMs > 0 && !progress.owesSnapshot && isHeartbeatDue()) {
      if (action) await session.query(action)
      items.push(events.heartbeat())
    }
    if (items.length > 0 || (progress.boundary > reported && isPositionDue())) yield [...items, position()]
  }
}

/** The function returns true at most once in each interval. */
function every(intervalMs: number): () => boolean {
  let dueMs = 0
  return () => {
    const isDue = performance.now() >= dueMs
    if (isDue) dueMs = performance.now() + intervalMs
    return isDue
  }
}
