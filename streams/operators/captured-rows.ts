/** The first step behind a captured topic. It keeps a migration from changing results. */
import { REPEATED, SHARED_KEY, SUPERSEDED, TRUNCATED } from '../../common/change-headers.ts'
import { type Fields, snapshotRows } from '../change-events.ts'
import { truncationRefusal } from '../reset-advice.ts'
import type { Layout } from '../stores/layouts.ts'
import { STREAM_BEGAN } from '../tasks/offset-metadata.ts'
import { hashOf } from '../topology/lineage.ts'
import type { NodeContext, Rows, SourceNode, StreamRecord } from '../topology/plan.ts'
import { columnTypeCheck } from './column-types.ts'
import type { Operator } from './flow.ts'

const has = ({ headers }: StreamRecord, name: string): boolean => headers.some(({ key }) => key === name)

/** Stops a table that has rows from before a TRUNCATE, because those get no deletes. */
export const untilTruncated: Operator = (context) => (record) => {
  const header = record.headers.find(({ key }) => key === TRUNCATED)
  if (header) {
    const { topic, offset } = context.place()!
    const [passed, number] = [
      context.mark(`truncated:${hashOf([topic]).slice(0, 5)}`),
      Number(String(header.value)),
    ]
    if (passed.value < number && offset > 0) context.refuse(...truncationRefusal(topic, String(number)))
    passed.value = Math.max(passed.value, number)
  }
  context.forward(record)
}

/** Leaves out the rows of a snapshot that the stream has had. Compaction may have left only the repeat, which must then pass. */
export function withoutRepeats(topics: readonly string[], keys: Layout): Operator {
  const checks = topics.map(columnTypeCheck)
  const id = hashOf(topics).slice(0, 5)
  const warned = new Set<string>()
  return (context) => {
    const ownChecks = checks.map((check) => check(context, undefined))
    // Release 0.6 fills no implicit store. It drops this mark, because compaction may take keys before they are recalled.
    const whole = `@keys:${id}`
    const isWhole = context.committedMarks.every((names) => names.has(whole) || !names.has(STREAM_BEGAN + id))
    if (isWhole) context.mark(whole).value = 1
    const hasAllKeys = !keys.isImplicit || isWhole
    const wasReading = readingTimeOf(context, id, topics.length)
    /** All rows of one snapshot have the same place in the WAL. These are the places of each topic's first record, or 0 for a change. */
    const firstLsns = topics.map((topic) => context.mark(`lsn:${hashOf([topic]).slice(0, 5)}`))
    function warn(message: string): void {
      if (!warned.has(message)) context.warn(message)
      warned.add(message)
    }
    return (record) => {
      const { topic } = context.place()!
      if (has(record, SUPERSEDED))
        return warn(
          `leaves out an update in topic ${topic}, because the row was deleted or migrated before the connector could read its large values. To get each update, give the table REPLICA IDENTITY FULL.`,
        )
      ownChecks[topics.indexOf(topic)]!(record)
      const [read, isRepeat] = [snapshotRows.get(record.value as Fields), has(record, REPEATED)]
      const hasKey = hasOwnKey(record)
      const isKnown = hasKey && noteKey(context.rows(keys.name), keys, topic, record)
      const isExact = hasKey && hasAllKeys
      const wasRead = wasReading(read?.writtenMs ?? 0) && isRepeat && !isExact
      const firstLsn = firstLsns[topics.indexOf(topic)]!
      if (firstLsn.value < 0) firstLsn.value = read?.lsn ?? 0
      if (read && (isKnown || wasRead)) return
      context.forward(record)
      if (!isExact && read && (isRepeat || read.isIncremental || read.lsn !== firstLsn.value))
        warn(
          `passes on a snapshot of topic ${topic}, and cannot tell which rows it has had before. That does no harm to a copy, but a sum may count them twice. To get each row once, ${hasKey ? '' : 'key the topic by a primary key, and '}reset the application, which deletes its state.`,
        )
    }
  }
}

/** Stores the keys of records that release 0.6 has processed. */
export function recallKeys(keys: Layout): SourceNode['recall'] {
  return (rowsOf, topic, record) => {
    if (hasOwnKey(record) && !has(record, SUPERSEDED)) noteKey(rowsOf(keys.name), keys, topic, record)
  }
}

function hasOwnKey(record: StreamRecord): boolean {
  return record.key !== null && !has(record, SHARED_KEY)
}

/**
 * Stores the key with the snapshot that has brought it, or true for a change. Returns whether the stream has had the key, apart from this
 * snapshot. No snapshot repeats a row, so a key that comes twice in one is shared by two rows, or is read again after a failure or a rewind.
 */
function noteKey(rows: Rows, store: Layout, topic: string, record: StreamRecord): boolean {
  const { key, value, timestamp } = record
  const lsn = snapshotRows.get(value as Fields)?.lsn
  const snapshot = lsn ? `${lsn} ${runOf(record)}` : undefined
  const packed = store.keys.pack([topic, key])
  const origin = store.values.unpackNullable(rows.get(packed)?.value) as string | true | null
  if ((origin === null) !== (value === null))
    rows.put(packed, store.values.packNullable(value === null ? null : (snapshot ?? true)), timestamp)
  return origin !== null && origin !== snapshot
}

/** Two snapshots of a quiet database have the same place in the WAL, but not the same run of the connector's task. */
function runOf({ headers }: StreamRecord): string {
  return String(headers.find(({ key }) => key === '__debezium.context.runId')?.value ?? '').slice(0, 8)
}

/** Call the result for each record. It says whether the stream began before that time, or before compaction took any first record. */
function readingTimeOf(context: NodeContext, id: string, topics: number): (timeMs: number) => boolean {
  const [began, firsts] = [context.mark(STREAM_BEGAN + id), context.mark(`firsts:${id}`)]
  if (began.value < 0) began.value = context.now('wall')
  return (timeMs) => {
    if (context.place()!.offset === 0) firsts.value = Math.max(0, firsts.value) + 1
    return began.value < timeMs || firsts.value >= topics
  }
}
