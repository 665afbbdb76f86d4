/** The version of the brokerkit that is running. Between two releases it is the next version with a suffix: `0.5.0-dev`. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

export function ownVersion(): string {
  return fieldOf('package.json', 'version') ?? 'unknown'
}

/** The digest that names the release on a provisioned host. Undefined elsewhere. */
export function ownReleaseId(): string | undefined {
  return fieldOf('RELEASE', 'id')
}

/** Negative if `a` is older than `b`. 0.5.0-dev comes after 0.4.9, and before 0.5.0. */
export function compareVersions(a: string, b: string): number {
  const keyOf = (version: string): string =>
    version.includes('-') ? version.replace('-', '.0.') : `${version}.1`
  return keyOf(a).localeCompare(keyOf(b), 'en', { numeric: true })
}

function fieldOf(name: string, field: string): string | undefined {
  const file = path.resolve(import.meta.dirname, '../..', name)
  if (!existsSync(file)) return undefined
  return (JSON.parse(readFileSync(file, 'utf8')) as Partial<Record<string, string>>)[field]
}
