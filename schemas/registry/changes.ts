/** Decides deletions, settings, modes and repairs. All is pure. */
import { configOf, modeOf, type VersionName, versionOf, versionsOf } from './lookups.ts'
import {
  type Config,
  digestOf,
  type Entry,
  entryOf,
  type Mode,
  recordOf,
  schemaEntry,
  usedIdEntry,
  type Version,
} from './records.ts'
import { Refusal } from './refusal.ts'
import type { State } from './state.ts'
import type { Decision } from './store.ts'

export function mustBeWritable(state: State, subject: string | null): void {
  if (modeOf(state, subject).startsWith('READONLY'))
    throw new Refusal(
      'notPermitted',
      `${subject === null ? 'The registry' : `Subject ${subject}`} is in read-only mode. To change it, first set the mode READWRITE.`,
    )
}

export function deleteVersion(
  state: State,
  subject: string,
  name: VersionName,
  isPermanent: boolean,
): Decision<number> {
  const found = versionOf(state, subject, name, isPermanent || name !== 'latest')
  const named = `Subject '${subject}' Version ${found.version}`
  mustBeWritable(state, subject)
  if (isPermanent && !found.deleted)
    throw new Refusal(
      'versionNotSoftDeleted',
      `${named} was not deleted first before being permanently deleted`,
    )
  if (!isPermanent && found.deleted)
    throw new Refusal(
      'versionSoftDeleted',
      `${named} was soft deleted. Set permanent=true to delete permanently`,
    )
  mustBeUnused(state, [found], isPermanent)
  const isLast = isPermanent && state.versionsOf(subject, true).length === 1
  const entries = isPermanent ? erased([found]) : [schemaEntry({ ...found, deleted: true })]
  return { answer: found.version, entries: [...entries, ...(isLast ? withoutSettings(state, subject) : [])] }
}

export function deleteSubject(state: State, subject: string, isPermanent: boolean): Decision<number[]> {
  const [all, live] = [versionsOf(state, subject, true), state.versionsOf(subject)]
  mustBeWritable(state, subject)
  if (isPermanent && live.length > 0)
    throw new Refusal(
      'subjectNotSoftDeleted',
      `Subject '${subject}' was not deleted first before being permanently deleted`,
    )
  if (!isPermanent && live.length === 0)
    throw new Refusal(
      'subjectSoftDeleted',
      `Subject '${subject}' was soft deleted. Set permanent=true to delete permanently`,
    )
  const versions = isPermanent ? all : live
  mustBeUnused(state, versions, isPermanent)
  const entries: Entry[] = isPermanent
    ? [...erased(all), ...withoutSettings(state, subject)]
    : [{ keytype: 'DELETE_SUBJECT', subject, value: { version: all.at(-1)!.version } }]
  return { answer: versions.map(({ version }) => version), entries }
}

/** Records may still name the id of a soft-deleted schema. So its references must stay, at least as soft-deleted ones. */
function mustBeUnused(state: State, versions: readonly Version[], isPermanent: boolean): void {
  for (const one of versions) {
    const user = state.referrersOf(one).find((by) => (isPermanent || !by.deleted) && !versions.includes(by))
    if (user !== undefined)
      throw new Refusal(
        'referenced',
        `One or more references exist to version ${one.version} of ${one.subject}. First delete version ${user.version} of ${user.subject}${isPermanent ? ' permanently' : ''}.`,
      )
  }
}

function erased(versions: readonly Version[]): Entry[] {
  return versions.flatMap((one): Entry[] => [
    { keytype: 'SCHEMA', subject: one.subject, version: one.version, value: null },
    usedIdEntry({ id: one.id, digest: digestOf(one) }),
  ])
}

/** Only a permanent deletion takes them. After a soft one, the subject's next versions must still keep to its level. */
function withoutSettings({ configs, modes }: State, subject: string): Entry[] {
  return [
    ...(configs.has(subject) ? [{ keytype: 'CONFIG', subject, value: null } as const] : []),
    ...(modes.has(subject) ? [{ keytype: 'MODE', subject, value: null } as const] : []),
  ]
}

/** Fields that `config` lacks keep their values. */
export function setConfig(state: State, subject: string | null, config: Config): Decision<void> {
  mustBeWritable(state, subject)
  const value = { ...state.configs.get(subject), ...config }
  return { answer: undefined, entries: [{ keytype: 'CONFIG', subject, value }] }
}

export function deleteConfig(state: State, subject: string | null): Decision<Config> {
  if (subject !== null && !state.configs.has(subject))
    throw new Refusal('noSubject', `Subject '${subject}' not found.`)
  mustBeWritable(state, subject)
  return { answer: configOf(state, subject), entries: [{ keytype: 'CONFIG', subject, value: null }] }
}

export function setMode(state: State, subject: string | null, mode: Mode, force: boolean): Decision<Mode> {
  const beginsImport = mode === 'IMPORT' && modeOf(state, subject) !== 'IMPORT' && !force
  if (beginsImport && (subject === null ? state.subjects : [subject]).some((one) => state.versionsOf(one)[0]))
    throw new Refusal(
      'notPermitted',
      'Cannot import since found existing subjects. To import beside them, add ?force=true.',
    )
  return { answer: mode, entries: [{ keytype: 'MODE', subject, value: { mode } }] }
}

export function deleteMode({ modes }: State, subject: string | null): Decision<Mode> {
  const mode = modes.get(subject)
  if (mode === undefined && subject !== null)
    throw new Refusal('noSubject', `Subject '${subject}' not found.`)
  return { answer: mode ?? 'READWRITE', entries: [{ keytype: 'MODE', subject, value: null }] }
}

/** Writes the key of an unreadable record again, with what the registry knew of that key before. */
export function discard(state: State, offset: number): Decision<number> {
  const key = state.unreadable.find((one) => one.offset === offset)?.key
  if (key === undefined)
    throw new Refusal('noPath', `The record at offset ${offset} is not among the unreadable records.`)
  const entry = presentEntry(state, key)
  return {
    answer: offset,
    repair: { key: key ?? Buffer.alloc(0), value: entry ? recordOf(entry).value : null },
  }
}

function presentEntry(state: State, key: Buffer | null): Entry | undefined {
  let entry: Entry | undefined
  try {
    entry = entryOf({ key, value: null })
  } catch {
    return undefined
  }
  if (entry?.keytype === 'SCHEMA')
    return { ...entry, value: state.version(entry.subject, entry.version) ?? null }
  if (entry?.keytype === 'CONFIG') return { ...entry, value: state.configs.get(entry.subject) ?? null }
  if (entry?.keytype !== 'MODE') return undefined
  const mode = state.modes.get(entry.subject)
  return mode && { ...entry, value: { mode } }
}
