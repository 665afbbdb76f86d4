/** Decides whether a schema is known, and which id and version a new one gets. Only the judge does work elsewhere. */
import { MAX_SCHEMA_ID } from '../../common/schemas-topic.ts'
import { mustBeWritable } from './changes.ts'
import { incompatibilities, sourceOf } from './compatibility.ts'
import type { Judge } from './judge.ts'
import { configOf, modeOf, mustNameOneVersion } from './lookups.ts'
import { type Definition, definitionOf, digestOf, schemaEntry, typeOf, type Version } from './records.ts'
import { Refusal, shown } from './refusal.ts'
import type { State } from './state.ts'
import type { Decision } from './store.ts'

/** A schema as a caller has sent it for a subject. */
export interface Offer extends Definition {
  readonly subject: string
  readonly id?: number | undefined
  readonly version?: number | undefined
  readonly normalize?: boolean | undefined
}

/** The digests of our prints of stored schemas. Another registry may have printed the stored text. */
const prints = { plain: new WeakMap<Version, string>(), normalized: new WeakMap<Version, string>() }

/** Returns the offer with our print of its text. The version -1 of a reference becomes the latest version. */
export async function printed(state: State, judge: Judge, offer: Offer): Promise<Offer> {
  const normalize = offer.normalize || configOf(state, offer.subject).normalize === true
  const references = offer.references?.map((one) =>
    one.version === -1 ? { ...one, version: state.versionsOf(one.subject).at(-1)?.version ?? -1 } : one,
  )
  if (normalize) references?.sort(byName)
  const schema = await judge('print', sourceOf(state, { ...offer, references }), normalize)
  return { ...offer, references, normalize, schema }
}

/** Finds the newest version that has the printed offer. An offer without metadata or rules matches any. */
export async function findVersion(
  state: State,
  judge: Judge,
  offer: Offer,
  withDeleted = false,
): Promise<Version | undefined> {
  const { normalize = false } = offer
  const known = normalize ? prints.normalized : prints.plain
  const digest = (one: Definition, schema: string): string =>
    digestOf({ schema, references: normalize ? one.references?.toSorted(byName) : one.references })
  const wanted = digest(offer, offer.schema)
  const candidates = state
    .versionsOf(offer.subject, withDeleted)
    .filter((one) => typeOf(one) === typeOf(offer) && hasExtrasOf(offer, one))
    .reverse()
  const exact = candidates.find((one) => one.schema === offer.schema && digest(one, one.schema) === wanted)
  if (exact !== undefined) return exact
  for (const one of candidates) {
    if (!known.has(one)) known.set(one, digest(one, await printOrText(state, judge, one, normalize)))
    if (known.get(one) === wanted) return one
  }
  return undefined
}

function byName(a: { name: string }, b: { name: string }): number {
  return a.name < b.name ? -1 : 1
}

function hasExtrasOf({ metadata, ruleSet }: Definition, stored: Definition): boolean {
  if (metadata === undefined && ruleSet === undefined) return true
  const asked = { schema: '', metadata: metadata ?? stored.metadata, ruleSet: ruleSet ?? stored.ruleSet }
  return digestOf(asked) === digestOf({ schema: '', metadata: stored.metadata, ruleSet: stored.ruleSet })
}

/** A stored schema that we cannot parse must not stop lookups of the subject's other versions. */
async function printOrText(state: State, judge: Judge, one: Version, normalize: boolean): Promise<string> {
  try {
    return await judge('print', sourceOf(state, one), normalize)
  } catch (error) {
    if (error instanceof Refusal && error.kind === 'invalidSchema') return one.schema
    throw error
  }
}

/** Returns the version that makes a registration of the printed offer needless. */
export async function registered(state: State, judge: Judge, offer: Offer): Promise<Version | undefined> {
  const found = await findVersion(state, judge, offer)
  const fits = (offer.id ?? found?.id) === found?.id && (offer.version ?? found?.version) === found?.version
  return fits ? found : undefined
}

/** `text` is the schema as the caller has sent it. An import keeps it. */
export async function register(
  state: State,
  judge: Judge,
  offer: Offer,
  text: string,
): Promise<Decision<Version>> {
  const { subject } = offer
  const known = await registered(state, judge, offer)
  if (known !== undefined) return { answer: known }
  mustBeWritable(state, subject)
  const isImport = modeOf(state, subject) === 'IMPORT'
  if (isImport !== (offer.id !== undefined))
    throw new Refusal(
      'notPermitted',
      isImport
        ? `Subject ${subject} is in IMPORT mode, so a new schema needs an id. Send one, or set the mode READWRITE.`
        : `Subject ${subject} is not in import mode, so the registry chooses the id. Leave out the id, or set the mode IMPORT.`,
    )
  const next = (state.versionsOf(subject, true).at(-1)?.version ?? 0) + 1
  if (offer.id !== undefined) {
    const isOurs = state.withId(offer.id)[0]?.schema === offer.schema
    const definition = definitionOf(isOurs ? offer : { ...offer, schema: text })
    const version = { subject, version: offer.version ?? next, id: offer.id, ...definition, deleted: false }
    const clash = clashOf(state, version)
    if (clash !== undefined) throw new Refusal('notPermitted', clash)
    return { answer: version, entries: [schemaEntry(version)] }
  }
  if ((offer.version ?? next) !== next)
    throw new Refusal(
      'invalidSchema',
      `The version is ${offer.version}, but the next one of ${subject} is ${next}.`,
    )
  const latest = state.versionsOf(subject).at(-1)
  const { metadata = latest?.metadata, ruleSet = latest?.ruleSet } = offer
  const fresh = definitionOf({ ...offer, metadata, ruleSet })
  mustReferToLiveVersions(state, fresh)
  const problems = await incompatibilities(state, judge, subject, fresh)
  if (problems.length > 0)
    throw new Refusal(
      'incompatible',
      `Schema being registered is incompatible with an earlier schema for subject ${shown(subject)}, whose compatibility is ${configOf(state, subject).compatibilityLevel}. ${problems.join(' ')}`,
    )
  const digest = digestOf(fresh)
  const id = state.withText(fresh.schema).find((one) => digestOf(one) === digest)?.id ?? state.highestId + 1
  if (id > state.highestId) mustNameOneVersion(state, fresh)
  if (Math.max(id, next) > MAX_SCHEMA_ID)
    throw new Refusal(
      'notPermitted',
      `Ids and versions end at ${MAX_SCHEMA_ID}, and an import has used that number.`,
    )
  const version = { subject, version: next, id, ...fresh, deleted: false }
  return { answer: version, entries: [schemaEntry(version)] }
}

function mustReferToLiveVersions(state: State, { references = [] }: Definition): void {
  const gone = references.find(
    ({ subject, version }) => (state.version(subject, version) ?? { deleted: true }).deleted,
  )
  if (gone !== undefined)
    throw new Refusal(
      'invalidSchema',
      `The reference ${shown(gone.name)} names version ${gone.version} of the subject ${shown(gone.subject)}, which is deleted.`,
    )
}

/** Says why a version from elsewhere cannot keep its id and its number here. */
export function clashOf(state: State, version: Version): string | undefined {
  const { subject, id } = version
  const digest = state.digestOfId(id)
  if (digest !== undefined && digest !== digestOf(version)) {
    const [holder] = state.withId(id)
    const other = holder ? `version ${holder.version} of ${holder.subject}` : 'a schema that was deleted'
    return `Version ${version.version} of ${subject} has the id ${id}, but here that id belongs to ${other}, which differs.`
  }
  const present = state.version(subject, version.version)
  if (present === undefined || present.id === id) return undefined
  return `Version ${version.version} of ${subject} has the id ${id}, but here that version has the id ${present.id}.`
}
