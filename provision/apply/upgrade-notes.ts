/** What `upgrade` says before its first change: the versions of the nodes and of this kit, and the changelog's notes between them. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { compareVersions } from '../../common/runtime/version.ts'
import type { Node } from '../hosts/node.ts'
import { CHANGELOG, upgradeNotes, type VersionNotes } from '../release/changelog.ts'
import { versionOfKit } from '../release/release.ts'
import { KIT_BEFORE, TOO_OLD_PAGE } from '../release/versions.ts'
import { releaseVersion, type OldNode } from '../steps/old-release.ts'
import { ROOT } from './planned-hosts.ts'

export interface UpgradeNotes {
  /** The oldest first. There are several if an upgrade has stopped half-way. */
  readonly versionsBefore: readonly string[]
  readonly version: string
  readonly notes: readonly VersionNotes[]
  /** True if nodes are too old for a rolling upgrade. */
  readonly stopsBrokers: boolean
}

const STOP_LINES = [
  '',
  'THIS UPGRADE STOPS ALL BROKERS, because their version is too old to run beside the new one. All data stays.',
  'They start with the settings of cluster.yaml, also with edits that were not applied. No rollback is possible afterwards.',
  `For an upgrade without a stop, first upgrade with ${KIT_BEFORE}: ${TOO_OLD_PAGE}`,
]

export async function readUpgradeNotes(
  nodes: readonly Node[],
  old: readonly OldNode[],
  root = ROOT,
): Promise<UpgradeNotes> {
  const inUse = await Promise.all(nodes.map(({ host }) => releaseVersion(host)))
  const versionsBefore = [...new Set(inUse.flatMap((one) => one ?? []))].toSorted(compareVersions)
  const version = await versionOfKit(root)
  const changelog = await readFile(path.join(root, CHANGELOG), 'utf8')
  const notes = upgradeNotes(changelog, versionsBefore[0] ?? version, version)
  return { versionsBefore, version, notes, stopsBrokers: old.length > 0 }
}

export function upgradeNotesLines({ versionsBefore, version, notes, stopsBrokers }: UpgradeNotes): string[] {
  return [
    `The nodes have ${versionsBefore.length === 0 ? 'no known version' : `version ${versionsBefore.join(' and ')}`}. This brokerkit is version ${version}.`,
    ...notes.flatMap((one) => ['', `Before you upgrade to ${one.version}:`, ...plainLines(one.text)]),
    ...(notes.length === 0
      ? []
      : ['', `${CHANGELOG} also lists new features and fixes, and what application developers must know.`]),
    ...(stopsBrokers ? STOP_LINES : []),
  ]
}

function plainLines(markdown: string): string[] {
  const text = markdown.replaceAll('**', '').replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, '$1 ($2)')
  return text.split('\n').map((line) => `  ${line}`.trimEnd())
}
