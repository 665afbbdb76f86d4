/**
 * Finds the suites that a change concerns: they import a changed file or start it as a program, directly or through
 * other files.
 */
import path from 'node:path'
import { execa } from 'execa'

import { needsHosts } from './needs.ts'
import { reachable, sourcesOf } from './sources.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
/** Folders that provisioning copies to hosts. All suites that run hosts test all of these folders. */
const ON_HOSTS = /^(broker|client|common|provision|systemd)\//

/** Returns the files that differ from the commit, and new files, relative to the folder of the project. */
export async function changedFiles(since: string): Promise<string[]> {
  const git = async (...args: readonly string[]): Promise<string[]> => {
    const { failed, stdout, stderr } = await execa('git', args, { cwd: ROOT, reject: false })
    if (failed)
      throw new Error(`git cannot say what has changed since ${since}: ${stderr ?? 'is it installed?'}`)
    return stdout.split('\n').filter((line) => line !== '')
  }
  const [tracked, untracked] = await Promise.all([
    git('diff', '--name-only', '--relative', since, '--'),
    git('ls-files', '--others', '--exclude-standard'),
  ])
  return [...tracked, ...untracked]
}

/** Returns each suite that a change of these files may concern, with the number of imports between them. */
export function concernedBy(
  changed: readonly string[],
  suites: readonly string[],
): ReadonlyMap<string, number> {
  const users = new Map<string, string[]>()
  for (const file of reachable(suites, sourcesOf))
    for (const source of sourcesOf(file)) users.set(source, [...(users.get(source) ?? []), file])
  const distances = new Map(changed.map((file) => [path.join(ROOT, file), 0]))
  for (const [file, distance] of distances)
    for (const user of users.get(file) ?? []) if (!distances.has(user)) distances.set(user, distance + 1)
  const isOnHosts = changed.some((file) => ON_HOSTS.test(file))
  return new Map(
    suites.flatMap((suite) => {
      const distance = distances.get(suite) ?? (isOnHosts && needsHosts(suite) ? Infinity : undefined)
      return distance === undefined ? [] : [[suite, distance]]
    }),
  )
}
