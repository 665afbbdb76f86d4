/** Copies all schemas of any registry with Confluent's API into ours, with their ids and versions. It can be repeated. */
import { hasCode, NO_SUCH_SUBJECT, RegistryError } from '../serdes/errors.ts'
import type { SchemaRegistry } from '../serdes/registry-client.ts'
import type { Adopted } from './adoption.ts'
import { sourceOf } from './compatibility.ts'
import { JudgeThread } from './judge.ts'
import { digestOf, isInContext, recordOf, schemaEntry, type Version } from './records.ts'
import { isInvalidSchema } from './refusal.ts'
import { NOT_APPLIED } from './requests.ts'
import { State } from './state.ts'

export type Registry = Pick<SchemaRegistry, 'request'>

export interface Imported extends Adopted {
  readonly subjects: number
  /** What this registry cannot take, in words. */
  readonly leftOut: readonly string[]
  /** The versions that we cannot parse, each with the reason. They are imported too. */
  readonly invalid: readonly string[]
}

interface Parcel {
  readonly versions: Version[]
  readonly configs: (Record<string, unknown> & { subject?: string | undefined })[]
}

const SUBJECTS_AT_ONCE = 8
const PARCEL_BYTES = 1_500_000

/** If the result has clashes, nothing was written. */
export async function importSchemas(source: Registry, ours: Registry, isTrial = false): Promise<Imported> {
  const all = await subjectsAt(source)
  const subjects = all.filter((subject) => !isInContext(subject))
  const whole: Parcel = { versions: [], configs: await configsAt(source) }
  for (let at = 0; at < subjects.length; at += SUBJECTS_AT_ONCE)
    for (const read of await Promise.all(
      subjects.slice(at, at + SUBJECTS_AT_ONCE).map((one) => readSubject(source, one)),
    )) {
      whole.versions.push(...read.versions)
      whole.configs.push(...read.configs)
    }
  const leftOut = all
    .filter(isInContext)
    .map((subject) => `the subject ${subject}, which is in another context`)
  for (const config of whole.configs)
    for (const field of NOT_APPLIED.filter((one) => config[one])) {
      leftOut.push(`${field} of ${config.subject ?? 'all subjects'}`)
      delete config[field]
    }
  // A schema is older than the schemas that refer to it, so an interrupted import has no open reference.
  whole.versions.sort((a, b) => a.id - b.id)
  const highestId = await highestIdAt(source, whole.versions.at(-1))
  const send = async (query: string): Promise<Adopted> => {
    const sum = {
      added: 0,
      present: 0,
      clashes: [] as string[],
      differences: [] as string[],
      reusedIds: [] as number[],
    }
    for (const parcel of parcelsOf(whole)) {
      const { added, present, clashes, differences, reusedIds } = (await ours.request(
        'POST',
        `/import${query}`,
        {
          ...parcel,
          highestId,
        },
      )) as Adopted
      sum.added += added
      sum.present += present
      sum.clashes.push(...clashes)
      sum.differences.push(...differences)
      sum.reusedIds.push(...reusedIds)
    }
    return sum
  }
  const trial = await send('?trial=true')
  const clashes = [...new Set([...clashesWithin(whole.versions), ...trial.clashes])]
  const invalid = await invalidAmong(whole.versions)
  const adopted = isTrial || clashes.length > 0 ? { ...trial, clashes } : await send('')
  return { ...adopted, subjects: subjects.length, leftOut, invalid }
}

/** This runs here, because a trial stores nothing, and a reference may be in another part of the import. */
async function invalidAmong(versions: readonly Version[]): Promise<string[]> {
  const [state, judge] = [new State(), new JudgeThread()]
  for (const version of versions) state.take(recordOf(schemaEntry(version)), 0)
  const invalid: string[] = []
  try {
    for (const one of state.schemasWhere(() => true)) {
      try {
        await judge.ask('print', sourceOf(state, one), false)
      } catch (error) {
        if (!isInvalidSchema(error)) throw error
        for (const { version, subject, id } of state.withId(one.id))
          invalid.push(`Version ${version} of ${subject}, id ${id}: ${error.message}`)
      }
    }
    return invalid
  } finally {
    judge.close()
  }
}

/** A registry may cut a long list without a word. One that does not know `offset` sends the same list again. */
async function subjectsAt(source: Registry): Promise<string[]> {
  const all = new Set<string>()
  for (let before = -1; all.size > before;) {
    before = all.size
    const page = await source.request('GET', `/subjects?deleted=true${before > 0 ? `&offset=${before}` : ''}`)
    if (!Array.isArray(page))
      throw new RegistryError('The source has answered without a list of subjects. Check its URL.')
    for (const subject of page) all.add(subject as string)
  }
  return [...all]
}

/** Records may also name an id that the source has deleted for good. Not every registry tells it. */
async function highestIdAt(source: Registry, last: Version | undefined): Promise<number> {
  if (last === undefined) return 0
  const found = await source.request('GET', `/schemas/ids/${last.id}?fetchMaxId=true`).catch(unlessMissing)
  return Math.max(last.id, (found as { maxId?: number } | undefined)?.maxId ?? 0)
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.status === 404)) throw error
}

/** Records may name the id of a soft-deleted version, so these come along. */
async function readSubject(source: Registry, subject: string): Promise<Parcel> {
  const path = `/subjects/${encodeURIComponent(subject)}/versions`
  const live = (await source.request('GET', path).catch((error: unknown) => {
    if (hasCode(error, NO_SUCH_SUBJECT)) return []
    throw error
  })) as number[]
  const versions: Version[] = []
  for (const version of (await source.request('GET', `${path}?deleted=true`)) as number[]) {
    const found = (await source.request('GET', `${path}/${version}?deleted=true`)) as Version
    versions.push({ ...found, subject, version, deleted: !live.includes(version) })
  }
  return { versions, configs: await configsAt(source, subject) }
}

async function configsAt(source: Registry, subject?: string): Promise<Parcel['configs']> {
  const path = subject === undefined ? '/config' : `/config/${encodeURIComponent(subject)}`
  const config = await source.request('GET', path).catch(unlessMissing)
  return config === undefined ? [] : [{ ...(config as object), subject }]
}

/** `versions` are sorted by id. */
function clashesWithin(versions: readonly Version[]): string[] {
  return versions.flatMap((one, index) => {
    const before = versions[index - 1]
    return before?.id === one.id && digestOf(before) !== digestOf(one)
      ? `The source gives the id ${one.id} to different schemas of ${before.subject} and ${one.subject}.`
      : []
  })
}

function parcelsOf(whole: Parcel): Parcel[] {
  const parcels: Parcel[] = []
  let bytes = Infinity
  const parcelFor = (item: object): Parcel => {
    const own = Buffer.byteLength(JSON.stringify(item))
    bytes += own
    if (bytes > PARCEL_BYTES) {
      parcels.push({ versions: [], configs: [] })
      bytes = own
    }
    return parcels.at(-1)!
  }
  for (const version of whole.versions) parcelFor(version).versions.push(version)
  for (const config of whole.configs) parcelFor(config).configs.push(config)
  return parcels
}
