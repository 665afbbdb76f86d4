/** Turns a TRUNCATE into a delete for each row. Postgres names none of them, so the keys come from the table's topic. */
import { TRUNCATION } from '../../../common/change-headers.ts'
import { isFields } from '../../convert/values.ts'
import type { SourceRecord } from '../../plugin/data.ts'
import type { DeleteOf, Swept } from '../../plugin/plugins.ts'
import { failOfKafka } from './advice.ts'
import type { Changes } from './changes.ts'
import { WAS_TRUNCATED } from './drift.ts'
import { fullName } from './names.ts'
import type { Context } from './settings.ts'
import { markOf, type TableStates } from './table-states.ts'
import type { Table } from './table.ts'

/** Returns why copies may keep rows all the same. Call it when all earlier records are yielded. */
export async function* deletesOfTruncation(
  { topics, properties }: Context,
  states: TableStates,
  changes: Changes,
  table: Table,
): AsyncGenerator<SourceRecord[], string | undefined> {
  const [name, { topic, keyNames }] = [fullName(table), table]
  const state = states.get(name)!
  // A router may bring the rows of another table into this topic.
  const mayBeShared =
    Boolean(properties['transforms']) && states.all().some(([, { hasOwnTopic }]) => hasOwnTopic === false)
  if (keyNames.length === 0 || !(state.hasOwnTopic ?? !states.isInherited(name)) || mayBeShared)
    return WAS_TRUNCATED
  let swept: Swept
  try {
    swept = yield* topics.sweep(topic, markOf(state), deleteIn(changes, table))
  } catch (error) {
    failOfKafka(error as Error)
  }
  states.update(name, { swept: JSON.stringify(swept.mark) })
  return (
    swept.missed &&
    {
      permission: `${WAS_TRUNCATED} while the task could not read its keys (first grant the connector's Kafka user Read on the topic ${topic})`,
      records: `${WAS_TRUNCATED} after its topic had lost older records`,
      keys: `${WAS_TRUNCATED} while its topic had keys that the task cannot write again`,
    }[swept.missed]
  )
}

/**
 * Tells the topic's readers at once that they keep truncated rows. The table may never have another event. Readers of a table
 * without a key may not expect a tombstone, so only its next events tell.
 */
export async function announceTruncation(
  { topics }: Context,
  states: TableStates,
  changes: Changes,
  table: Table,
): Promise<void> {
  if (table.keyNames.length === 0) return
  const header = { key: TRUNCATION, value: String(states.get(fullName(table))!.lsn) }
  await topics.announce(table.keySchemas.widest, deleteIn(changes, table), header).catch(failOfKafka)
}

function deleteIn(changes: Changes, table: Table): DeleteOf {
  const first = table.keyNames[0]!
  return (found) => {
    // A transform may have taken the only column out of its struct.
    return changes.deletesOf(
      table,
      isFields(found) && Object.hasOwn(found, first) ? found : { [first]: found },
    )
  }
}
