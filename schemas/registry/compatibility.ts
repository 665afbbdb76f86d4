/** Decides whom a new schema would break, and says it in words. */
import type { Misreading } from '../../common/logical-types.ts'
import { type Problem, withVersions } from '../formats/format.ts'
import type { Judge } from './judge.ts'
import type { Source } from './judge-thread.ts'
import { configOf, referencedTexts } from './lookups.ts'
import { type Definition, typeOf, type Version } from './records.ts'
import { isInvalidSchema, Refusal } from './refusal.ts'
import type { State } from './state.ts'

const MAX_MESSAGES = 10

export function sourceOf(state: State, definition: Definition): Source {
  return { type: typeOf(definition), text: definition.schema, references: referencedTexts(state, definition) }
}

/** Returns a message for each problem. Without `only`, the subject's level chooses the versions to compare with. */
export async function incompatibilities(
  state: State,
  judge: Judge,
  subject: string,
  fresh: Definition,
  only?: Version,
): Promise<string[]> {
  const {
    compatibilityLevel: level,
    compatibilityGroup: group,
    compatibilityPolicy,
  } = configOf(state, subject)
  if (level === 'NONE') return []
  const groupOf = ({ metadata }: Definition): unknown => group && metadata?.properties?.[group]
  const isInGroup = (one: Version): boolean => groupOf(one) === groupOf(fresh)
  const versions = state.versionsOf(subject).filter(isInGroup)
  const earlier = only ? [only].filter(isInGroup) : versions
  const source = sourceOf(state, fresh)
  const isLenient = compatibilityPolicy && compatibilityPolicy === 'LENIENT'
  const latest = earlier.at(-1)
  // A source that stops at a migration can fill the disk of its database, so Connect's changes need the policy STRICT.
  const isRefused = ({ isCertain, isFromConnect }: Misreading): boolean =>
    isCertain && !(isLenient ?? isFromConnect)
  const roles = (['reader', 'writer'] as const).filter(
    (role) => !level.startsWith(role === 'reader' ? 'FORWARD' : 'BACKWARD'),
  )
  for (const old of earlier.slice(level.endsWith('TRANSITIVE') ? 0 : -1).reverse()) {
    if (typeOf(old) !== source.type)
      return [
        `The new schema is ${source.type}, but version ${old.version} is ${typeOf(old)}, so consumers of either cannot read the other. Use a new topic, or set the subject's compatibility to NONE.`,
      ]
    const [problems, changes]: [string[], string[]] = [[], []]
    try {
      const stored = sourceOf(state, old)
      for (const role of roles) {
        const pairWith = <T>(own: T, other: T): [reader: T, writer: T] =>
          role === 'reader' ? [own, other] : [other, own]
        for (const problem of await judge('problems', ...pairWith(source, stored), isLenient))
          problems.push(messageOf(problem, role, old.version))
        if (problems.length + changes.length > 0) continue
        const found = (await judge('misreadings', ...pairWith(source, stored))).filter(isRefused)
        if (found.length === 0) continue
        // A change that the subject has already must not block all later versions.
        const had = await judge('misreadings', ...pairWith(sourceOf(state, latest!), stored))
        const [known, [reader, writer]] = [
          new Set(had.map(({ what }) => what)),
          pairWith(undefined, old.version),
        ]
        for (const one of found) if (!known.has(one.what)) changes.push(withVersions(one, writer, reader))
      }
    } catch (error) {
      if (!isInvalidSchema(error)) throw error
      throw new Refusal(
        'invalidSchema',
        `The comparison with version ${old.version} failed. ${error.message}`,
      )
    }
    if (problems.length > 0) return shortened(problems)
    if (changes.length > 0) return withAdvice(changes, subject)
  }
  if (source.type !== 'PROTOBUF' || (only && only.version !== versions.at(-1)?.version)) return []
  const reused = (await reusedNumbers(state, judge, source, versions)).filter(isRefused)
  return reused.length === 0
    ? []
    : withAdvice(
        reused.map(({ what }) => what),
        subject,
      )
}

/** A number that changes its name from one version to the next is a rename. After a version without it, it is another field. */
async function reusedNumbers(
  state: State,
  judge: Judge,
  source: Source,
  versions: readonly Version[],
): Promise<Misreading[]> {
  const { names, isFromConnect } = await judge('numbering', source)
  const unseen = new Map(names)
  const found: Misreading[] = []
  for (const old of versions.toReversed()) {
    if (unseen.size === 0 || typeOf(old) !== source.type) break
    const numbering = await judge('numbering', sourceOf(state, old)).catch((error: unknown) => {
      if (!isInvalidSchema(error)) throw error
    })
    for (const [place, former] of numbering?.names ?? []) {
      const own = unseen.get(place)
      unseen.delete(place)
      if (own === undefined || old === versions.at(-1) || own.some((name) => former.includes(name))) continue
      const what = `The number ${place} belongs to ${former[0]} in version ${old.version}, and to ${own[0]} in the new one. Protobuf's libraries read by number, so they get wrong values.`
      found.push({ what, isCertain: true, isFromConnect })
    }
  }
  return found
}

function withAdvice(changes: readonly string[], subject: string): string[] {
  return [
    ...shortened(changes),
    `Undo that change, and add a new field if you need one, in Protobuf with an unused number. If each consumer reads a record with its writer's schema, send {"compatibilityPolicy":"LENIENT"} to the registry with PUT /config/${encodeURIComponent(subject)}.`,
  ]
}

function shortened(messages: readonly string[]): string[] {
  const more = messages.length - MAX_MESSAGES
  return [...messages.slice(0, MAX_MESSAGES), ...(more > 0 ? [`There are ${more} more problems.`] : [])]
}

/** The changes from the version before that have passed the check, although Java's consumers may then get wrong values. */
export async function misreadings(state: State, judge: Judge, fresh: Version): Promise<string[]> {
  const old = state.versionsOf(fresh.subject).findLast(({ version }) => version < fresh.version)
  if (old === undefined || typeOf(old) !== typeOf(fresh)) return []
  const found = await judge('misreadings', sourceOf(state, fresh), sourceOf(state, old))
  return found.slice(0, MAX_MESSAGES).map((one) => withVersions(one, old.version, fresh.version))
}

function messageOf(problem: Problem, roleOfNew: 'reader' | 'writer', version: number): string {
  const { kind, path, what, remedy, example } = problem
  const [fresh, old] = ['the new schema', `version ${version}`]
  const [reader, writer] = roleOfNew === 'reader' ? [fresh, old] : [old, fresh]
  const named = (sentence: string): string =>
    sentence.replaceAll(/\b([Tt])he (reader|writer)(?:'s schema)?\b/g, (_, first: string, role: string) => {
      const name = role === 'reader' ? reader : writer
      return first === 'T' ? name[0]!.toUpperCase() + name.slice(1) : name
    })
  return [
    `${path === '' ? 'The record' : `The field ${path}`} breaks consumers with ${reader} when they read from producers with ${writer} (${kind}).`,
    named(what),
    named(remedy[roleOfNew]),
    ...(example === undefined ? [] : [`This record would fail: ${example}`]),
  ].join(' ')
}
