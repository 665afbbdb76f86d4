/** Decides whether a schema is known, and which id and version a new one gets. Only the judge does work elsewhere. */
import { MAX_SCHEMA_ID } from '../../common/schemas-topic.ts'
import { mustBeWritable } from './changes.ts'
import { incompatibilities, sourceOf } from './compatibility.ts'
import {
  byName,
  formerIdOf,
  hasSameExtras,
  hasSameReferences,
  isSameSchema,
  sameSchemas,
  unlessInvalid,
  withStoredText,
} from './identity.ts'
import type { Judge } from './judge.ts'
import { configOf, modeOf, mustNameOneVersion } from './lookups.ts'
import {
  type Definition,
  definitionOf,
  digestOf,
  type Reference,
  schemaEntry,
  typeOf,
  type Version,
} from './records.ts'
import { isInvalidSchema, Refusal, shown } from './refusal.ts'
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

/** Returns the printed offer, and the subject's version that has it. Throws for a schema that is neither valid nor stored. */
export async function lookUp(
  state: State,
  judge: Judge,
  given: Offer,
  withDeleted = false,
): Promise<{ offer: Offer; version: Version | undefined }> {
  try {
    const offer = await printed(state, judge, given)
    return { offer, version: await findVersion(state, judge, offer, withDeleted) }
  } catch (error) {
    if (!isInvalidSchema(error)) throw error
    // Another registry may have accepted this schema, and its producers must keep their id.
    const compact = ({ schema: text }: Definition) =>
      judge('compact', { type: typeOf(given), text, references: new Map() })
    let wanted: string | undefined
    for (const version of candidatesFor(state, given, withDeleted))
      if (
        hasNumbersOf(given, version) &&
        hasSameReferences(given, version) &&
        (await compact(version)) === (wanted ??= await compact(given))
      )
        return { offer: given, version }
    throw error
  }
}

/** The newest version comes first. An offer without metadata or rules matches any. */
function candidatesFor(state: State, { subject, ...offer }: Offer, withDeleted: boolean): Version[] {
  const hasExtras = (one: Version): boolean =>
    hasSameExtras(one, {
      schema: '',
      metadata: offer.metadata ?? one.metadata,
      ruleSet: offer.ruleSet ?? one.ruleSet,
    })
  return state
    .versionsOf(subject, withDeleted)
    .filter((one) => typeOf(one) === typeOf(offer) && hasExtras(one))
    .reverse()
}

/** A subject may have one schema under several ids, from an import or from release 0.4. So the closest spelling wins, and each producer keeps its id. */
async function findVersion(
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
  const candidates = candidatesFor(state, offer, withDeleted)
  const exact = candidates.find((one) => one.schema === offer.schema && digest(one, one.schema) === wanted)
  if (exact !== undefined) return exact
  for (const one of candidates) {
    const print = () => judge('print', sourceOf(state, one), normalize)
    if (!known.has(one)) known.set(one, digest(one, (await unlessInvalid(print)) ?? one.schema))
    if (known.get(one) === wanted) return one
  }
  for (const one of candidates.toReversed()) if (await isSameSchema(state, judge, offer, one)) return one
  return undefined
}

/** An offer may ask for an id and a version. */
export function hasNumbersOf(offer: Offer, { id, version }: Version): boolean {
  return (offer.id ?? id) === id && (offer.version ?? version) === version
}

export interface Sender {
  /** The schema as the caller has sent it. An import keeps it. */
  readonly text: string
  readonly mayRead: (reference: Reference) => Promise<boolean>
}

export async function register(
  state: State,
  judge: Judge,
  offer: Offer,
  sender: Sender,
): Promise<Decision<Version>> {
  const { subject } = offer
  const known = await findVersion(state, judge, offer)
  if (known !== undefined && hasNumbersOf(offer, known)) return { answer: known }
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
    const definition = definitionOf(isOurs ? offer : { ...offer, schema: sender.text })
    const version = await withStoredText(state, judge, {
      subject,
      version: offer.version ?? next,
      id: offer.id,
      ...definition,
      deleted: false,
    })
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
  const spellings = [fresh, offer.normalize ? fresh : { ...fresh, schema: sender.text }] as const
  const stored = await storedElsewhere(state, judge, subject, spellings, sender)
  const id = stored?.id ?? (await formerIdOf(state, judge, spellings)) ?? state.highestId + 1
  if (id > state.highestId) mustNameOneVersion(state, fresh)
  if (Math.max(id, next) > MAX_SCHEMA_ID)
    throw new Refusal(
      'notPermitted',
      `Ids and versions end at ${MAX_SCHEMA_ID}, and an import has used that number.`,
    )
  const version = { subject, version: next, id, ...definitionOf(stored ?? fresh), deleted: false }
  return { answer: version, entries: [schemaEntry(version)] }
}

/** The version whose id and text a new version shares. Of several ids, the closest spelling wins. */
async function storedElsewhere(
  state: State,
  judge: Judge,
  subject: string,
  [fresh, sent]: readonly [Definition, Definition],
  { mayRead }: Sender,
): Promise<Version | undefined> {
  const exact = [sent, fresh].flatMap(({ schema }) => state.withText(schema))
  const digests = [sent, fresh].map(digestOf)
  const isExact = (one: Version): boolean => digests.includes(digestOf(one))
  // A subject that was soft-deleted gets its former id back.
  const closest = exact.findLast((one) => one.subject === subject && isExact(one)) ?? exact.find(isExact)
  if (closest !== undefined) return closest
  for await (const one of sameSchemas(state, judge, fresh)) {
    const { references = [] } = one
    // The new version would let the caller read what it refers to.
    if (
      references.every((to) => isLive(state, to)) &&
      (await Promise.all(references.map(mayRead))).every(Boolean)
    )
      return one
  }
  return undefined
}

function isLive(state: State, { subject, version }: Reference): boolean {
  const found = state.version(subject, version)
  return found !== undefined && !found.deleted
}

function mustReferToLiveVersions(state: State, { references = [] }: Definition): void {
  const gone = references.find((reference) => !isLive(state, reference))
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
