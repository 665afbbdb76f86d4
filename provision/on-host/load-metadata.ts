/**
 * Runs on a node. Writes the metadata into a new quorum, about a hundred keys at a time. The cluster's id is the last key, and
 * brokers refuse metadata without it. So an incomplete load does no harm.
 *
 *   node load-metadata.ts SERVER.PROPERTIES < ENTRIES     [["/brokers/topics/t","…"],…,["/cluster/id","…"]]
 *
 * Prints one line of JSON: {"keys":N,"revision":R}. If the quorum is not empty, prints the reason and exits with 1.
 */
import { text } from 'node:stream/consumers'

import type { KeyValue } from '../../broker/metadata/snapshot.ts'
import { loadEntries } from './load-entries.ts'
import { printOutcome, readConfig } from './open-quorum.ts'

async function load([properties]: readonly string[]): Promise<object> {
  if (properties === undefined) throw new Error('usage: load-metadata.ts SERVER.PROPERTIES < ENTRIES')
  const entries = JSON.parse(await text(process.stdin)) as KeyValue[]
  return loadEntries(readConfig(properties), entries)
}

await printOutcome(() => load(process.argv.slice(2)))
