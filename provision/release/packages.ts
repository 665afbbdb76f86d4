/**
 * Finds the npm packages that a release needs on one architecture: all packages that its sources import, with their
 * dependencies in package-lock.json. The functions are pure. The lock has npm's version 3 ("packages", with their paths
 * as keys).
 */

import type { Architecture } from '../commands/facts.ts'
import { ProvisionError } from '../operator/provision-error.ts'

export interface LockedPackage {
  readonly version?: string
  readonly integrity?: string
  readonly resolved?: string
  readonly license?: string
  readonly dev?: true
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>
  readonly os?: string | readonly string[]
  readonly cpu?: string | readonly string[]
  readonly libc?: string | readonly string[]
}

export interface Lock {
  readonly packages: Readonly<Record<string, LockedPackage>>
}

export interface NeededPackage {
  /** The path below the project: "node_modules/pino". */
  readonly place: string
  readonly name: string
  readonly version: string
  /** Subresource Integrity of the package's tarball: "sha512-…". */
  readonly integrity: string
}

/** Returns the packages that a TypeScript source imports at run time, without type imports and Node's own modules. */
export function importedPackages(source: string): string[] {
  return importedModules(source)
    .filter((module) => !module.startsWith('.') && !module.startsWith('node:'))
    .map((module) =>
      module
        .split('/')
        .slice(0, module.startsWith('@') ? 2 : 1)
        .join('/'),
    )
}

/** Returns every module that a TypeScript source imports at run time, as written there. */
export function importedModules(source: string): string[] {
  const statements =
    /^\s*(?:import|export)\s+(?!type\b)(?:[\w*{}\s,$]*?\bfrom\s+)?'([^']+)'|\b(?:import|createRequire\(import\.meta\.filename\))\(\s*'([^']+)'\s*\)/gm
  return [...source.matchAll(statements)].map((match) => match[1] ?? match[2]!)
}

/** Returns the named packages and all their dependencies for Linux (glibc) on that architecture, sorted by path. */
export function neededPackages(
  lock: Lock,
  names: Iterable<string>,
  architecture: Architecture,
): NeededPackage[] {
  const needed = new Map<string, NeededPackage>()
  const queue = [...new Set(names)].map((name) => find(lock, '', name) ?? missing(name, 'the sources'))
  for (let place = queue.pop(); place !== undefined; place = queue.pop()) {
    const locked = lock.packages[place]!
    if (needed.has(place)) continue
    needed.set(place, describe(place, locked))
    const parent = place
    for (const name of Object.keys(locked.dependencies ?? {})) {
      if (locked.optionalDependencies?.[name] !== undefined) continue
      queue.push(find(lock, parent, name) ?? missing(name, parent))
    }
    for (const name of Object.keys(locked.optionalDependencies ?? {})) {
      const found = find(lock, parent, name)
      if (found !== undefined && runsOn(lock.packages[found]!, architecture)) queue.push(found)
    }
    for (const name of Object.keys(locked.peerDependencies ?? {})) {
      const found =
        locked.peerDependenciesMeta?.[name]?.optional === true ? undefined : find(lock, parent, name)
      if (found !== undefined) queue.push(found)
    }
  }
  return [...needed.values()].toSorted((a, b) => (a.place < b.place ? -1 : 1))
}

/** True if the package's os, cpu and libc fields allow Linux with glibc. */
export function runsOn(locked: LockedPackage, architecture: Architecture): boolean {
  return allows(locked.os, 'linux') && allows(locked.cpu, architecture) && allows(locked.libc, 'glibc')
}

function allows(field: string | readonly string[] | undefined, value: string): boolean {
  if (field === undefined) return true
  const entries = typeof field === 'string' ? [field] : field
  if (entries.includes(`!${value}`)) return false
  return entries.every((entry) => entry.startsWith('!')) || entries.includes(value)
}

/** Searches like Node: first node_modules of the package, then of each package around it, then of the project. */
function find(lock: Lock, from: string, name: string): string | undefined {
  for (let folder = from; ; folder = folder.slice(0, Math.max(0, folder.lastIndexOf('/node_modules/')))) {
    const place = folder === '' ? `node_modules/${name}` : `${folder}/node_modules/${name}`
    if (lock.packages[place] !== undefined) return place
    if (folder === '') return undefined
    if (!folder.includes('/node_modules/')) {
      const top = `node_modules/${name}`
      return lock.packages[top] === undefined ? undefined : top
    }
  }
}

function describe(place: string, locked: LockedPackage): NeededPackage {
  const name = place.slice(place.lastIndexOf('node_modules/') + 'node_modules/'.length)
  if (locked.version === undefined || locked.integrity === undefined) {
    throw new ProvisionError(
      `package-lock.json: ${place} has no version or integrity; a release cannot be made of it`,
    )
  }
  return { place, name, version: locked.version, integrity: locked.integrity }
}

function missing(name: string, wantedBy: string): never {
  throw new ProvisionError(
    `package-lock.json does not have ${name}, which ${wantedBy} needs: run npm install`,
  )
}
