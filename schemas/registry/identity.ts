/** Decides whether two texts are the same schema. Look-ups, ids and imports share this rule (docs/design/schema-registry.md). */
import { sourceOf } from './compatibility.ts'
import type { Judge } from './judge.ts'
import type { Questions } from './judge-thread.ts'
import {
  type Definition,
  definitionOf,
  digestOf,
  type Entry,
  type Reference,
  typeOf,
  usedIdEntry,
  type Version,
} from './records.ts'
import { isInvalidSchema } from './refusal.ts'
import type { State } from './state.ts'
import type { Decision } from './store.ts'

type Identity = ReturnType<Questions['identity']>

const identities = new WeakMap<Definition, Identity | undefined>()

/** Undefined for a schema that we cannot parse. */
async function identityOf(state: State, judge: Judge, definition: Definition): Promise<Identity | undefined> {
  if (identities.has(definition)) return identities.get(definition)
  // A missing reference may come with a later import, so that result is not kept.
  const source = await unlessInvalid(() => sourceOf(state, definition))
  if (source !== undefined) identities.set(definition, await unlessInvalid(() => judge('identity', source)))
  return identities.get(definition)
}

export async function unlessInvalid<T>(work: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    if (isInvalidSchema(error)) return undefined
    throw error
  }
}

export function byName(a: Reference, b: Reference): number {
  return a.name < b.name ? -1 : 1
}

export function hasSameReferences(
  { references: own = [] }: Definition,
  { references: others = [] }: Definition,
): boolean {
  const digest = (list: readonly Reference[]): string =>
    digestOf({ schema: '', references: list.toSorted(byName) })
  return own.length === others.length && (own.length === 0 || digest(own) === digest(others))
}

/** Metadata and rules belong to an id too. */
export function hasSameExtras(a: Definition, b: Definition): boolean {
  const digest = ({ metadata, ruleSet }: Definition): string => digestOf({ schema: '', metadata, ruleSet })
  return (a.metadata === b.metadata && a.ruleSet === b.ruleSet) || digest(a) === digest(b)
}

/** An Avro schema in one piece also matches one with references. A caller who sends references gets a version that has them. */
export async function isSameSchema(
  state: State,
  judge: Judge,
  offered: Definition,
  stored: Version,
): Promise<boolean> {
  const isInOnePiece = typeOf(offered) === 'AVRO' && !offered.references?.length
  if (typeOf(offered) !== typeOf(stored) || !(isInOnePiece || hasSameReferences(offered, stored)))
    return false
  const wanted = await identityOf(state, judge, offered)
  return wanted !== undefined && wanted.digest === (await identityOf(state, judge, stored))?.digest
}

/** Yields a version for each id that has this schema, in any subject. The lowest id comes first. */
export async function* sameSchemas(state: State, judge: Judge, offered: Definition): AsyncGenerator<Version> {
  const wanted = await identityOf(state, judge, offered)
  if (wanted === undefined) return
  const type = typeOf(offered)
  // The words may also be in a referenced type, or in a descriptor in base64.
  const mayHideWords = ({ schema, references = [] }: Version): boolean =>
    type === 'AVRO' ? references.length > 0 : type === 'PROTOBUF' && !schema.includes(';')
  const candidates = state.schemasWhere(
    (one) =>
      typeOf(one) === type && (wanted.words.every((word) => one.schema.includes(word)) || mayHideWords(one)),
  )
  for (const one of candidates)
    if (hasSameExtras(offered, one) && (await isSameSchema(state, judge, offered, one))) yield one
}

/** An id has one text. So a version from elsewhere takes the text that its id has here, if that is the same schema. */
export async function withStoredText(state: State, judge: Judge, version: Version): Promise<Version> {
  const [stored] = state.withId(version.id)
  if (stored === undefined || digestOf(stored) === digestOf(version) || !hasSameExtras(stored, version))
    return version
  return (await isSameSchema(state, judge, version, stored))
    ? { ...version, ...definitionOf(stored) }
    : version
}

/** What a permanent deletion keeps of a schema. */
async function lastingIdentityOf(
  state: State,
  judge: Judge,
  definition: Definition,
): Promise<string | undefined> {
  const identity = await identityOf(state, judge, definition)
  return identity && digestOf({ ...definition, references: undefined, schema: identity.digest })
}

/** Adds the identity to each id that a deletion keeps. */
export async function keepingIdentities<Answer>(
  state: State,
  judge: Judge,
  deletion: Decision<Answer>,
): Promise<Decision<Answer>> {
  const entries: Entry[] = []
  for (const entry of deletion.entries ?? []) {
    const used = entry.keytype === 'NOOP' ? entry.value : null
    const stored = used && state.withId(used.id)[0]
    entries.push(
      stored ? usedIdEntry({ ...used, identity: await lastingIdentityOf(state, judge, stored) }) : entry,
    )
  }
  return { ...deletion, entries }
}

/** The id that the schema had before it was deleted permanently. `spellings` are the schema as printed, and as it was sent. */
export async function formerIdOf(
  state: State,
  judge: Judge,
  spellings: readonly [Definition, Definition],
): Promise<number | undefined> {
  const [offered] = spellings
  const identity = await lastingIdentityOf(state, judge, offered)
  // A digest has only the numbers of referenced versions, and after a deletion these may stand for other schemas.
  const digests = offered.references?.length ? [] : spellings.map(digestOf)
  const free = [...state.formerIds.values()].filter(({ id }) => state.withId(id).length === 0)
  const former =
    free.findLast(({ digest }) => digests.includes(digest!)) ??
    free.findLast((one) => identity !== undefined && one.identity === identity)
  return former?.id
}
