/**
 * Finds the master keys that brokers need for their replicas and cannot use. There are two sources. Brokers name such keys
 * in their registrations, up to a minute late. The files of keys are also compared with the data keys in the quorum: that is
 * never late.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { parseKeyFile } from '../../broker/encryption/key-file.ts'
import { decodeWrappedKey, type WrappedKey } from '../../broker/encryption/wrapped-key.ts'
import type { MetadataImage, MissingKey, TopicImage } from '../../broker/metadata/image.ts'
import { meaningOf } from '../../broker/metadata/keys.ts'
import type { Entry } from '../../broker/metadata/store.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { lossyText } from '../../common/runtime/text-file.ts'
import { listed, nounFor } from '../../common/runtime/words.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import { KEYS_FOLDER, parseMasterKeys, readMasterKeys } from '../commands/topic-keys.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../../diagnosis/words.ts'

/** The fingerprints of the versions in each file, by the name of the key. A file that cannot be read has none. */
export type KeyFiles = ReadonlyMap<string, readonly string[]>

export interface KeyHolder {
  /** The node's id. */
  readonly id: number
  /** Undefined if the node's files are not known. */
  readonly keyFiles?: KeyFiles | undefined
}

export interface KeyLack extends MissingKey {
  readonly node: number
  readonly topics: readonly string[]
}

export interface DataKeyOfTopic extends WrappedKey {
  readonly topicId: string
}

type Entries = readonly Pick<Entry, 'key' | 'value'>[]

const LISTED = 3
const REFUSALS_LISTED = 20

/** Returns undefined if the node has no broker, or if its broker looks for keys in another folder. */
export async function keyFilesOn({ host }: Pick<Node, 'host'>): Promise<KeyFiles | undefined> {
  const [keys, settings] = await Promise.all([
    host.attempt(readMasterKeys(KEYS_FOLDER)),
    host.attempt(readFile(CONFIG_FILES[BROKER_UNIT])),
  ])
  if (keys.exitCode !== 0 || settings.exitCode !== 0) return undefined
  if (parseProperties(settings.stdout).has('encryption.keys.dir')) return undefined
  return keyFilesOf(parseMasterKeys(keys.stdout))
}

export function keyFilesOf(contents: ReadonlyMap<string, Buffer>): KeyFiles {
  return new Map([...contents].map(([name, content]) => [name, [...versionsIn(content).keys()]]))
}

/** A damaged file has no versions. */
export function versionsIn(content: Buffer): ReadonlyMap<string, Buffer> {
  try {
    return parseKeyFile(lossyText(content), '')
  } catch {
    return new Map()
  }
}

/** Leaves out values that cannot be read. */
export function dataKeysIn(entries: Entries): DataKeyOfTopic[] {
  return entries.flatMap(({ key, value }) => {
    const meaning = meaningOf(key)
    if (meaning?.kind !== 'dataKey') return []
    return wrappedKeyIn(value).map((wrapped) => ({ ...wrapped, topicId: meaning.topicId }))
  })
}

/** Returns no key if the text is damaged. */
export function wrappedKeyIn(text: string): WrappedKey[] {
  try {
    return [decodeWrappedKey(text)]
  } catch {
    return []
  }
}

/** Of several copies of a data key, the one that was wrapped last counts. */
export function latestOf(copies: readonly WrappedKey[]): WrappedKey[] {
  const inOrder = copies.toSorted((a, b) => a.wrappedMs - b.wrappedMs)
  return [...new Map(inOrder.map((key) => [key.id, key])).values()]
}

/** Returns one lack for each node and master key. `entries` are those of the quorum. */
export function keyLacks(
  image: Pick<MetadataImage, 'topics' | 'brokers'>,
  entries: Entries,
  holders: readonly KeyHolder[],
): KeyLack[] {
  const needs = needsOf(image, entries)
  const ids = holders.map(({ id }) => id)
  return holders.flatMap(({ id: node, keyFiles }) => {
    const isThere = (broker: number): boolean => nodeOfBroker(broker, ids) === node
    const reported = [...image.brokers.values()].flatMap(({ id, missingKeys = [] }) =>
      isThere(id) ? missingKeys : [],
    )
    const own = needs.filter(({ topic }) => topic.partitions.some(({ replicas }) => replicas.some(isThere)))
    return [...Map.groupBy(own, ({ master }) => master)].flatMap(([master, those]): KeyLack[] => {
      const versions = those.flatMap((need) => need.versions)
      const reason =
        whatFileLacks(master, versions, keyFiles) ?? reported.find((key) => key.master === master)?.reason
      const topics = those.map(({ topic }) => topic.name)
      return reason === undefined ? [] : [{ node, master, topics, reason: inLine(reason) }]
    })
  })
}

interface Need {
  readonly topic: TopicImage
  readonly master: string
  /** The versions that have wrapped the topic's data keys. */
  readonly versions: readonly string[]
}

/** Whether any topic needs a master key. */
export function needsKeys(image: Pick<MetadataImage, 'topics'>, entries: Entries): boolean {
  return needsOf(image, entries).length > 0
}

function needsOf({ topics }: Pick<MetadataImage, 'topics'>, entries: Entries): Need[] {
  const keysOf = Map.groupBy(dataKeysIn(entries), ({ topicId }) => topicId)
  return [...topics.values()].flatMap((topic) => {
    const keys = keysOf.get(topic.id) ?? []
    const masters = new Set([topic.configs.get('encryption.key')?.trim(), ...keys.map((key) => key.master)])
    return [...masters].flatMap((master): Need[] => {
      const versions = new Set(keys.flatMap((key) => (key.master === master ? key.masterVersion : [])))
      return master ? [{ topic, master, versions: [...versions] }] : []
    })
  })
}

function whatFileLacks(master: string, needed: readonly string[], files?: KeyFiles): string | undefined {
  if (files === undefined || !isKeyFile(master)) return undefined
  const versions = files.get(master)
  if (versions === undefined) return `the file ${master}.key does not exist`
  if (versions.length === 0) return `the file ${master}.key is damaged`
  const absent = needed.find((version) => !versions.includes(version))
  return absent && `the file ${master}.key lacks the version ${absent}`
}

/** "node 3 cannot use the master key pii of the topic orders: the file pii.key does not exist" */
export function lackText({ node, master, topics, reason }: KeyLack): string {
  const names = `${nounFor(topics.length, 'topic')} ${listed(topics, LISTED)}`
  return `node ${node} cannot use the master key ${master} of the ${names}: ${reason}`
}

/** What the operator does about it. It restarts no broker. */
export function fixOf({ master }: Pick<KeyLack, 'master'>): string {
  if (isKeyFile(master)) return `npm run provision -- master-key ${master}`
  return `make the key service accept the brokers for ${master} again; they notice that by themselves (docs/security/topic-keys.md)`
}

/** `what` says what was not done: "node 1 was not restarted". */
export function keysRefusal(what: string, lacks: readonly KeyLack[]): string {
  return [
    `${what}, because encrypted topics could become unavailable:`,
    ...lacks.slice(0, REFUSALS_LISTED).map((lack) => `  ${lackText(lack)}`),
    ...new Set(lacks.slice(0, REFUSALS_LISTED).map((lack) => `To fix it: ${fixOf(lack)}`)),
  ].join('\n')
}
