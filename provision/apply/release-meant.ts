/**
 * Finds the release that cluster.yaml sets for the hosts (docs/design/provisioning.md). `release: 3f2a9c1d5e6b7a80`
 * names it. `release:` without a value means the release that the hosts use. Without the key, `apply` installs the release
 * of the checkout that runs, and the verbs that add, remove or replace a node keep the release in use.
 */
import path from 'node:path'

import { withRelease } from '../cluster-file/edit.ts'
import { readYamlText } from '../cluster-file/yaml-source.ts'
import { whileWritten, type FileEdit } from './file-edit.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Done } from './apply.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { HostReleases } from '../release/rollback-target.ts'

/**
 * Undefined if the hosts have no release yet. Throws ProvisionError if a host was upgraded from the named release, or
 * if none is named and the hosts use different ones.
 */
export function releaseMeant(named: string | null, hosts: readonly HostReleases[]): string | undefined {
  if (named === null) {
    const inUse = [...new Set(hosts.flatMap(({ current }) => current ?? []))]
    if (inUse.length < 2) return inUse[0]
    throw new ProvisionError(
      `the hosts use the releases ${inUse.join(' and ')}, and cluster.yaml does not say which one to use. Nothing was changed. To roll back to the ` +
        'earlier one: npm run provision -- rollback. To use the release of this checkout: npm run provision -- upgrade',
    )
  }
  const ahead = hosts.find(
    ({ current, history, backTo }) => current !== named && backTo !== named && history.includes(named),
  )
  if (ahead === undefined) return named
  throw new ProvisionError(
    `cluster.yaml names release ${named}, but ${ahead.name} was upgraded from it to ${ahead.current}. Nothing was changed. Get the newer ` +
      `cluster.yaml from the person who upgraded, or write "release: ${ahead.current}" into this one. To roll back: npm run provision -- rollback`,
  )
}

/**
 * Returns the release for a machine that joins these nodes: of the releases in use, the one that most nodes have used.
 * After an upgrade that stopped, that is the earlier one.
 */
export function releaseToJoin(nodes: readonly HostReleases[]): string | undefined {
  const users = (id: string): number => nodes.filter(({ history }) => history.includes(id)).length
  return nodes.flatMap(({ current }) => current ?? []).toSorted((a, b) => users(b) - users(a))[0]
}

/**
 * Runs `work`, which brings these releases to the hosts, and writes their id into cluster.yaml. Without the key
 * `release` there, the file stays unchanged.
 */
export async function whileNamed<T>(
  file: ClusterFile | undefined,
  ids: readonly string[],
  done: Done,
  verb: string,
  work: () => Promise<T>,
): Promise<T> {
  const edit = file?.release === undefined ? undefined : await editOf(file, ids)
  return edit === undefined ? work() : whileWritten(edit, done, verb, work)
}

async function editOf(file: ClusterFile, ids: readonly string[]): Promise<FileEdit | undefined> {
  const { path: place, environment, release } = file
  const name = path.basename(place)
  if (ids.length > 1) {
    if (release === null) return undefined
    throw new ProvisionError(
      `${name} names one release, but machines of two architectures need two. Write "release:" without a value: then each host keeps the release that it uses`,
    )
  }
  const textBefore = readYamlText(place)
  return { path: place, textBefore, textAfter: withRelease(textBefore, ids[0]!, name, environment) }
}
