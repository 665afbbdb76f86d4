/** What `upgrade` says before its first change: the versions of the nodes and of this kit, and the changelog's notes between them. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { compareVersions } from '../../common/runtime/version.ts'
import type { Node } from '../hosts/node.ts'
import { CHANGELOG, upgradeNotes, type VersionNotes } from '../release/changelog.ts'
import { versionOfKit } from '../release/release.ts'
import { releaseVersion } from '../steps/files.ts'
import { ROOT } from './planned-hosts.ts'

export interface UpgradeNotes {
  /** The oldest first. There are several if an upgrade has stopped half-way. */
  readonly versionsBefore: readonly string[]
  readonly version: string
  readonly notes: readonly VersionNotes[]
}

export async function readUpgradeNotes(nodes: readonly Node[], root = ROOT): Promise<UpgradeNotes> {
  const inUse = await Promise.all(nodes.map(({ host }) => releaseVersion(host, 'current')))
  const versionsBefore = [...new Set(inUse.flatMap((one) => one ?? []))].toSorted(compareVersions)
  const version = await versionOfKit(root)
  const changelog = await readFile(path.join(root, CHANGELOG), 'utf8')
  return { versionsBefore, version, notes: upgradeNotes(changelog, versionsBefore[0] ?? version, version) }
}

export function upgradeNotesLines({ versionsBefore, version, notes }: UpgradeNotes): string[] {
  return [
    `The nodes have ${versionsBefore.length === 0 ? 'no known version' : `version ${versionsBefore.join(' and ')}`}. This brokerkit is version ${version}.`,
    ...notes.flatMap((one) => ['', `Before you upgrade to ${one.version}:`, ...plainLines(one.text)]),
    ...(notes.length === 0
      ? []
      : ['', `${CHANGELOG} also lists new features and fixes, and what application developers must know.`]),
  ]
}

function plainLines(markdown: string): string[] {
  const text = markdown.replaceAll('**', '').replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, '$1 ($2)')
  return text.split('\n').map((line) => `  ${line}`.trimEnd())
}
