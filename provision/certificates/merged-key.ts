/**
 * Decides which versions a master key has, when the brokers and this machine disagree. The brokers count, because a checkout may
 * be new or old: it may lack a version, or still have one that was retired. This is a pure function.
 */
import type { KeyVersions } from '../../broker/encryption/key-file.ts'

export interface KeyPlaces {
  /** The files of the brokers that have one. */
  readonly inUse: readonly KeyVersions[]
  /** The files that `destroy` has left on hosts. */
  readonly left: readonly KeyVersions[]
  /** The file on this machine. It has no versions if it does not exist. */
  readonly here: KeyVersions
  /** Versions that this machine has kept after they were retired. */
  readonly retired: KeyVersions
}

export interface MergedKey {
  /** The first one wraps. Empty if no place has the key. */
  readonly versions: KeyVersions
  /** The versions that brokers do not get. */
  readonly spare: KeyVersions
}

/** A spare version goes to the brokers only if it is in `needed`: the versions that have wrapped the data keys. */
export function mergedKey({ inUse, left, here, retired }: KeyPlaces, needed: ReadonlySet<string>): MergedKey {
  const files = [inUse, left].find(({ length }) => length > 0) ?? [here]
  const known = new Map([...files, ...left, here, retired].flatMap((versions) => [...versions]))
  const used = files.toSorted(byTrust(files, here)).flatMap((versions) => [...versions.keys()])
  const wanted = new Set([...used, ...[...known.keys()].filter((version) => needed.has(version))])
  return {
    versions: new Map([...wanted].map((version) => [version, known.get(version)!])),
    spare: new Map([...known].filter(([version]) => !wanted.has(version))),
  }
}

/** Prefers a file whose first version most brokers can unwrap, then one with which most brokers wrap, then that of this machine. */
function byTrust(
  files: readonly KeyVersions[],
  here: KeyVersions,
): (a: KeyVersions, b: KeyVersions) => number {
  const firstOf = (versions: KeyVersions): string => versions.keys().next().value ?? ''
  const unwrap = (file: KeyVersions): number => files.filter((other) => other.has(firstOf(file))).length
  const wrap = (file: KeyVersions): number => files.filter((other) => firstOf(other) === firstOf(file)).length
  const isHere = (file: KeyVersions): number => Number(firstOf(file) === firstOf(here))
  return (a, b) => unwrap(b) - unwrap(a) || wrap(b) - wrap(a) || isHere(b) - isHere(a)
}
