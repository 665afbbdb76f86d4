/**
 * Gives the topics of a rebuilt quorum their present `encryption.key` and data keys. With those of an old snapshot, new records
 * would be plain, or the data keys would return to a master key that has leaked or is gone.
 */
import { masterIn, withMaster } from '../../broker/encryption/kept-setting.ts'
import { encodeWrappedKey, laterMaster, type WrappedKey } from '../../broker/encryption/wrapped-key.ts'
import { decodeConfigs, encodeConfigs } from '../../broker/metadata/json-values.ts'
import * as keys from '../../broker/metadata/keys.ts'
import type { KeyValue } from '../../broker/metadata/snapshot.ts'
import { latestOf, wrappedKeyIn } from '../cluster/topic-keys.ts'
import { parseDataKeys, readDataKeys } from '../commands/topic-keys.ts'
import type { Gathered } from './gather.ts'
import { knownFrom, readable, type Known } from './known-topics.ts'

/** The data keys beside the logs, by topic id. It has an entry for each topic with a log. */
export type KeysOfLogs = ReadonlyMap<string, readonly WrappedKey[]>

export async function keysOfLogs({ nodes }: Pick<Gathered, 'nodes'>): Promise<KeysOfLogs> {
  const found = new Map<string, WrappedKey[]>()
  const read = async ({ host: { host }, directories }: Gathered['nodes'][number]): Promise<void> => {
    const ofFolder = new Map<string, WrappedKey[]>()
    for (const { path, partitions } of directories) {
      for (const { topic, partition, topicId } of partitions) {
        if (topicId === undefined) continue
        if (!found.has(topicId)) found.set(topicId, [])
        ofFolder.set(`${path}/${topic}-${partition}`, found.get(topicId)!)
      }
    }
    const { stdout } = await host.run(readDataKeys(directories.map(({ path }) => path)))
    for (const { folder, text } of parseDataKeys(stdout)) ofFolder.get(folder)?.push(...wrappedKeyIn(text))
  }
  await Promise.all(nodes.map(read))
  return found
}

/**
 * `present` is the latest known tree. The last key of `rebuilt` stays the last one, because it marks the quorum as complete.
 * `changes` says in words where the result differs from the snapshot or from the present. This is a pure function.
 */
export function restoredKeys(
  rebuilt: readonly KeyValue[],
  present: readonly KeyValue[] | undefined,
  ofLogs: KeysOfLogs,
): { readonly entries: KeyValue[]; readonly changes: string[] } {
  const [old, now] = [knownFrom({ entries: rebuilt }), knownFrom({ entries: present ?? [] })]
  const tree = new Map(rebuilt.slice(0, -1))
  const changes: string[] = []
  for (const [name, { id }] of old.topics) {
    const isPresent = now.topics.get(name)?.id === id
    if (present !== undefined && !isPresent && !ofLogs.has(id)) {
      // The topic was deleted, and comes back empty. Its keys would ask for versions that may be retired.
      for (const [key] of old.dataKeys.get(id) ?? []) tree.delete(key)
      continue
    }
    const all = latestOf([...keysOf(old, id), ...keysOf(now, id), ...(ofLogs.get(id) ?? [])])
    for (const key of all) tree.set(keys.dataKeyKey(name, id, key.id), encodeWrappedKey(key))
    const latest = isPresent ? now : old
    const inUse = laterMaster(keysOf(latest, id), all) ?? masterIn(settingsOf(latest, name))
    const settings = settingsOf(old, name)
    const restored = masterIn(settings)
    if (inUse === restored) continue
    if (inUse === undefined)
      changes.push(`${name} is not encrypted now, and gets encryption.key=${restored} again`)
    else if (settings !== undefined) {
      tree.set(keys.topicConfigKey(name), encodeConfigs(withMaster(settings, inUse)))
      changes.push(`${name} keeps encryption.key=${inUse}, instead of ${restored ?? 'no encryption'}`)
    }
  }
  return { entries: [...tree, ...rebuilt.slice(-1)], changes }
}

function keysOf({ dataKeys }: Known, topicId: string): WrappedKey[] {
  return (dataKeys.get(topicId) ?? []).flatMap(([, value]) => wrappedKeyIn(value))
}

/** Undefined if the settings cannot be read. Brokers then go on with the master key of the newest data key. */
function settingsOf({ topicConfigs }: Known, topic: string): ReadonlyMap<string, string> | undefined {
  const text = topicConfigs.get(topic)
  return text === undefined ? new Map() : readable(text, decodeConfigs)
}
