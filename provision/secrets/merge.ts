/**
 * Merges two copies of a cluster's secrets, as pure functions. A copy is the secrets file, the cluster's folder, or one side
 * of a conflict in git.
 *
 * Each secret carries the digests of the texts that it has replaced. So the merge can tell a newer text from a stale one,
 * and never brings back a replaced authority or a retired version of a master key. If neither text has replaced the other,
 * the merge keeps both.
 */
import { createHash } from 'node:crypto'
import path from 'node:path'

import { certificatesIn } from '../../common/runtime/pem.ts'
import { kindOf, SET_ASIDE, versionsIn } from './kinds.ts'

/** What everybody may know of a secret. */
export interface Version {
  readonly digest: string
  /** The digests of the texts before this one, the oldest first. */
  readonly earlier: readonly string[]
}

export interface Secret extends Version {
  readonly text: string
}

/** By name. */
export type Secrets = ReadonlyMap<string, Secret>

export interface Merged {
  readonly secrets: Secrets
  /** For each secret whose two texts contradict each other: the name under which the second one is kept. */
  readonly conflicts: ReadonlyMap<string, string>
}

/** `before`: the version that this text replaces, unless it has the same text. */
export function secretOf(text: string, before?: Version): Secret {
  const digest = createHash('sha256').update('brokerkit secret ').update(text).digest('hex').slice(0, 16)
  if (before === undefined) return { text, digest, earlier: [] }
  return { text, digest, earlier: digest === before.digest ? before.earlier : historyOf(before) }
}

/** A person may go back to an earlier text. Then each version has replaced the other, and the longer history is the later. */
export function hasReplaced(a: Version, b: Version): boolean {
  if (a.digest === b.digest || !a.earlier.includes(b.digest)) return false
  return !b.earlier.includes(a.digest) || a.earlier.length > b.earlier.length
}

/** Where two texts contradict each other, the one of `first` stays in use. */
export function merge(first: Secrets, second: Secrets): Merged {
  const secrets = new Map([...second, ...first])
  const conflicts = new Map<string, string>()
  const linesIn = (name: string): string[] =>
    [first, second].flatMap((copy) => versionsIn(copy.get(name)?.text))
  const setAside = (name: string, { text, digest }: Secret): string => {
    const aside = `${SET_ASIDE}/${path.posix.basename(name)}.${digest}`
    secrets.set(aside, secretOf(text))
    return aside
  }
  /** A file of retired versions only grows, so it needs no history. */
  const retire = (name: string, more: readonly string[]): void => {
    const present = versionsIn(secrets.get(name)?.text)
    const all = new Set([...present, ...linesIn(name), ...more])
    if (all.size > present.length) secrets.set(name, secretOf(textOf(all)))
  }

  for (const [name, a] of first) {
    const [b, kind] = [second.get(name), kindOf(name)]
    if (b === undefined) continue
    if (kind === 'retired-master-key') retire(name, [])
    else if (a.digest === b.digest) secrets.set(name, b.earlier.length > a.earlier.length ? b : a)
    else if (kind === 'master-key') {
      const retiredName = name.replace(/key$/, 'retired')
      const key = laterOf(a, b) ?? joinedKey(a, b, linesIn(retiredName))
      const kept = versionsIn(key.text)
      secrets.set(name, key)
      retire(
        retiredName,
        linesIn(name).filter((line) => !kept.includes(line)),
      )
    } else {
      const later = laterOf(a, b) ?? laterAuthority(a, b)
      const [kept, other] = later === b ? [b, a] : [a, b]
      secrets.set(name, hasReplaced(kept, other) ? kept : afterBoth(kept.text, a, b))
      if (later === undefined) conflicts.set(name, setAside(name, other))
      // Older snapshots of a volume open only with its former key.
      else if (kind === 'recovery-key') setAside(name, other)
    }
  }
  return { secrets, conflicts }
}

function laterOf(a: Secret, b: Secret): Secret | undefined {
  return hasReplaced(a, b) ? a : hasReplaced(b, a) ? b : undefined
}

/** A new authority first has the certificates of the old ones after its own, and later only its own. */
function laterAuthority(a: Secret, b: Secret): Secret | undefined {
  const follows = (one: Secret, other: Secret): boolean => {
    const [ones, others] = [certificatesIn(one.text), certificatesIn(other.text)]
    return ones[0] === others[0] ? ones.length < others.length : ones.includes(others[0]!)
  }
  return follows(a, b) ? a : follows(b, a) ? b : undefined
}

/** Records may need the versions of both keys. */
function joinedKey(a: Secret, b: Secret, retired: readonly string[]): Secret {
  const live = [...versionsIn(a.text), ...versionsIn(b.text)].filter((line) => !retired.includes(line))
  return afterBoth(live.length === 0 ? a.text : textOf(new Set(live)), a, b)
}

function afterBoth(text: string, a: Version, b: Version): Secret {
  return { ...secretOf(text), earlier: [...historyOf(a), ...historyOf(b)] }
}

function historyOf({ earlier, digest }: Version): string[] {
  return [...earlier, digest]
}

function textOf(lines: ReadonlySet<string>): string {
  return [...lines].map((line) => `${line}\n`).join('')
}
