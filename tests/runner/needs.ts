/** Finds out from the imports of a test file, direct and indirect ones, what it needs. */
import path from 'node:path'

import type { Prerequisite } from '../setup/prerequisite.ts'
import { importsOf, reachable } from './sources.ts'

const SETUP_FOLDER = path.resolve(import.meta.dirname, '../setup')

const HOSTS = path.resolve(import.meta.dirname, '../support/systemd-hosts.ts')

export function needsHosts(testFile: string): boolean {
  return reachable([testFile], importsOf).has(HOSTS)
}

export function needsSetup(testFile: string): boolean {
  return setupFilesOf([testFile]).length > 0
}

function setupFilesOf(testFiles: readonly string[]): string[] {
  return [...reachable(testFiles, importsOf)].filter((file) => path.dirname(file) === SETUP_FOLDER)
}

/** Returns the prerequisites (tests/setup/) of the test files without duplicates, sorted by name. */
export async function prerequisitesOf(testFiles: readonly string[]): Promise<Prerequisite<unknown>[]> {
  const modules: object[] = await Promise.all(setupFilesOf(testFiles).map((file) => import(file)))
  const found = modules.flatMap((module) => Object.values(module).filter(isPrerequisite))
  return [...new Set(found)].toSorted((a, b) => a.name.localeCompare(b.name))
}

function isPrerequisite(value: unknown): value is Prerequisite<unknown> {
  return (
    typeof value === 'object' && value !== null && 'ensure' in value && 'find' in value && 'name' in value
  )
}
