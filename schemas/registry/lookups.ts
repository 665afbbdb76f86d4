/** Finds things in the state, or throws the refusal that Confluent's clients expect. All is pure. */
import { type Config, type Definition, type Level, type Mode, type Version } from './records.ts'
import { Refusal, shown } from './refusal.ts'
import type { State } from './state.ts'

export type VersionName = number | 'latest'

const MAX_REFERENCED = 1000

export function versionsOf(state: State, subject: string, withDeleted = false): Version[] {
  const versions = state.versionsOf(subject, withDeleted)
  if (versions.length === 0) throw new Refusal('noSubject', `Subject '${subject}' not found.`)
  return versions
}

export function versionOf(state: State, subject: string, name: VersionName, withDeleted = false): Version {
  const versions = versionsOf(state, subject, withDeleted)
  const found = name === 'latest' ? versions.at(-1) : versions.find(({ version }) => version === name)
  if (found === undefined) throw new Refusal('noVersion', `Version ${name} not found.`)
  return found
}

/** A soft-deleted version keeps its id readable. */
export function versionsWithId(state: State, id: number): readonly Version[] {
  const versions = state.withId(id)
  if (versions.length === 0) throw new Refusal('noSchema', `Schema ${id} not found`)
  return versions
}

/** The subject's own settings, and the global ones for the rest. */
export function configOf(
  { configs, defaultLevel }: State,
  subject: string | null,
): Config & { compatibilityLevel: Level } {
  const config = { ...configs.get(null), ...configs.get(subject) }
  return { ...config, compatibilityLevel: config.compatibilityLevel ?? defaultLevel }
}

export function modeOf({ modes }: State, subject: string | null): Mode {
  const global = modes.get(null) ?? 'READWRITE'
  return global === 'READONLY_OVERRIDE' ? global : (modes.get(subject) ?? global)
}

/** The text of each schema that `definition` needs, by the reference's name. A schema comes after all that it references. */
export function referencedTexts(state: State, definition: Definition): Map<string, string> {
  const texts = new Map<string, string>()
  const open = new Set<Version>()
  const visit = ({ references = [] }: Definition): void => {
    for (const { name, subject, version } of references) {
      if (texts.has(name)) continue
      const found = state.version(subject, version)
      const named = `The reference ${shown(name)} names version ${version} of the subject ${shown(subject)}`
      if (found === undefined)
        throw new Refusal('invalidSchema', `${named}, which does not exist. Register that schema first.`)
      if (open.has(found)) throw new Refusal('invalidSchema', `${named}, which refers back to itself.`)
      if (open.add(found).size + texts.size > MAX_REFERENCED)
        throw new Refusal('invalidSchema', `The schema refers to more than ${MAX_REFERENCED} others.`)
      visit(found)
      open.delete(found)
      texts.set(name, found.schema)
    }
  }
  visit(definition)
  return texts
}

/** A name stands for one text. Stored schemas may break this rule, and `referencedTexts` then takes the first text. */
export function mustNameOneVersion(state: State, definition: Definition): void {
  const named = new Map<string, Version>()
  const users = new Set([definition])
  for (const { references = [] } of users)
    for (const { name, subject, version } of references) {
      const found = state.version(subject, version)
      if (found === undefined) continue
      const other = named.get(name) ?? found
      if (other.schema !== found.schema)
        throw new Refusal(
          'invalidSchema',
          `The reference ${shown(name)} names both version ${other.version} of ${shown(other.subject)} and, through another reference, version ${version} of ${shown(subject)}. Use the same version in all references.`,
        )
      named.set(name, found)
      users.add(found)
    }
}

/** The subjects that have this id, and then the subjects that refer to it directly or indirectly. */
export function subjectsThatUse(state: State, id: number): string[] {
  const users = new Set(state.withId(id))
  for (const user of users) for (const referrer of state.referrersOf(user)) users.add(referrer)
  return [...new Set(Array.from(users, ({ subject }) => subject))]
}
