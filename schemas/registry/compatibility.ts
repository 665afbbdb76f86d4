/** Decides whom a new schema would break, and says it in words. */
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
  const earlier = (only ? [only] : state.versionsOf(subject)).filter((one) => groupOf(one) === groupOf(fresh))
  const source = sourceOf(state, fresh)
  const isLenient = compatibilityPolicy && compatibilityPolicy === 'LENIENT'
  for (const old of earlier.slice(level.endsWith('TRANSITIVE') ? 0 : -1).reverse()) {
    if (typeOf(old) !== source.type)
      return [
        `The new schema is ${source.type}, but version ${old.version} is ${typeOf(old)}, so consumers of either cannot read the other. Use a new topic, or set the subject's compatibility to NONE.`,
      ]
    const messages: string[] = []
    try {
      const stored = sourceOf(state, old)
      if (!level.startsWith('FORWARD'))
        for (const problem of await judge('problems', source, stored, isLenient))
          messages.push(messageOf(problem, 'reader', old.version))
      if (!level.startsWith('BACKWARD'))
        for (const problem of await judge('problems', stored, source, isLenient))
          messages.push(messageOf(problem, 'writer', old.version))
    } catch (error) {
      if (!isInvalidSchema(error)) throw error
      throw new Refusal(
        'invalidSchema',
        `The comparison with version ${old.version} failed. ${error.message}`,
      )
    }
    const more = messages.splice(MAX_MESSAGES).length
    if (messages.length > 0) return more === 0 ? messages : [...messages, `There are ${more} more problems.`]
  }
  return []
}

/** The changes from the version before that pass the rules, although Java's consumers then get wrong values. */
export async function misreadings(state: State, judge: Judge, fresh: Version): Promise<string[]> {
  const old = state.versionsOf(fresh.subject).findLast(({ version }) => version < fresh.version)
  if (old === undefined || typeOf(old) !== typeOf(fresh)) return []
  const found = await judge('misreadings', sourceOf(state, fresh), sourceOf(state, old))
  return found.slice(0, MAX_MESSAGES).map((text) => withVersions(text, old.version, fresh.version))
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
