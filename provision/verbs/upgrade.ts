/** `upgrade` installs the release of this checkout, one node at a time. */
import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { RELEASE_BEFORE, UPGRADE_WITH_STOP } from '../release/versions.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  withoutOption,
  undoOption,
  verb,
  type AcceptUnavailable,
  type Undo,
} from './verb.ts'

export const upgrade = verb<AcceptUnavailable & Undo & { readonly preview?: true }>({
  name: 'upgrade',
  summary: 'install the release of this checkout, node by node',
  description:
    'Installs the release of this checkout on the hosts, one node at a time, controller last. Changes nothing else. ' +
    'If a node fails, the upgrade stops there and the other nodes keep serving. ' +
    'It also fails if a connector that ran before does not run afterwards.\n\n' +
    'It first shows both versions, and the upgrade notes of the changelog between them. ' +
    'If cluster.yaml has the key release, that key gets the new release. ' +
    `From a version before ${RELEASE_BEFORE.version}, all brokers stop for the upgrade, which needs --accept-unavailable.`,
  options: [
    new Option('--preview', 'show the versions and the upgrade notes, and change nothing'),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
    undoOption(),
  ],
  async hosts({ target, ...options }, { acceptUnavailable = false, undo, preview }) {
    const { previewUpgrade, upgradeHosts } = await import('../apply/upgrade.ts')
    if (preview) {
      const { upgradeNotesLines } = await import('../apply/upgrade-notes.ts')
      const notes = await previewUpgrade(target, options)
      const next = notes.stopsBrokers
        ? `Nothing was changed. To upgrade with a stop: ${UPGRADE_WITH_STOP}`
        : 'Nothing was changed. To see the changes on each host: npm run provision -- plan\n' +
          'The upgrade refuses topics that need all of their replicas. To list them: npm run provision -- doctor'
      return {
        exitCode: EXIT_CODES.done,
        text: [...upgradeNotesLines(notes), next].join('\n'),
        json: { ok: true, ...notes, changed: 0 },
      }
    }
    const result = await upgradeHosts(target, { ...options, acceptUnavailable, undo })
    const isKept = target.clusterFile?.release !== undefined
    const changed = result.changes.length + result.deeds.length
    const left = result.left.map(({ node, name }) => `  node ${node}: ${name}`)
    return {
      exitCode: EXIT_CODES.done,
      text: [
        `${changed === 0 ? '0 changed: all nodes use' : 'All nodes use'} ${result.releases.join(', ')} (version ${result.version})${isKept ? '. cluster.yaml names it, so apply keeps it.' : ''}`,
        ...(left.length === 0
          ? []
          : ['upgrade did not change these differences. To apply them: npm run provision -- apply', ...left]),
      ].join('\n'),
      json: { ok: true, ...result, changed },
    }
  },
  local: { instead: 'read "Before you upgrade" in CHANGELOG.md, run stop, then npm run provision' },
})
