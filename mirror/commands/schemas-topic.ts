/** Prepares `_schemas` for our registry, before its mirror ends. */
import { EARLIEST } from '../../client/admin/offsets.ts'
import { allChecked } from '../../client/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import {
  GUARDED,
  MAX_SCHEMA_ID,
  RESERVED_KEY,
  RESTORED_ID_MARGIN,
  SCHEMAS_TOPIC,
} from '../../common/schemas-topic.ts'
import type { Mirror } from '../mirror.ts'
import { CopyError } from '../problems.ts'
import { fetchOne, offsetAt, withLeader } from '../requests.ts'
import { overridesOf } from '../sync/settings.ts'
import { changeSettings, settingsOf } from '../topic-admin.ts'

const FETCH_BYTES = 2 ** 20
const PARTITION = { topic: SCHEMAS_TOPIC, partition: 0 }

/** The source's registry may have given further ids, or may still give them. Ours must not give these ids to other schemas. */
export async function protectSchemas({ target }: Mirror, end: number): Promise<void> {
  const present = overridesOf(allChecked(await settingsOf(target, [{ name: SCHEMAS_TOPIC }]))[0]!.entries)
  let highest = Number(present[RESERVED_KEY] ?? 0)
  let offset = await withLeader(target, PARTITION, (from) => offsetAt(from, EARLIEST))
  while (offset < end) {
    const { records } = await withLeader(target, PARTITION, (from) => fetchOne(from, offset, FETCH_BYTES))
    const batches = splitBatches(records)
    for (const { value } of batches.flatMap(decodeRecords))
      highest = Math.max(highest, Number(/"id"\s*:\s*(\d+)/.exec(String(value))?.[1] ?? 0))
    offset = (batches.at(-1)?.lastOffset ?? Infinity) + 1
  }
  const settings = {
    ...(present['cleanup.policy'] === 'compact' && GUARDED),
    [RESERVED_KEY]: String(Math.min(MAX_SCHEMA_ID, highest + RESTORED_ID_MARGIN)),
  }
  const [refusal] = await changeSettings(target, [[SCHEMAS_TOPIC, settings]])
  if (refusal !== undefined) throw new CopyError(refusal)
}
