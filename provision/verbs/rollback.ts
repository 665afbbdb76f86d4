/** `rollback` goes back to the previous release, one node at a time. */
import process from 'node:process'

import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { RELEASE_BEFORE } from '../release/versions.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  withoutOption,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

export const rollback = verb<AcceptUnavailable & { readonly preview?: true }>({
  name: 'rollback',
  summary: 'roll back to the previous release, one node at a time',
  description:
    'Rolls back to the previous release, one node at a time, with the units that it was started with. ' +
    'The brokers keep their settings. The command first names each setting that the release does not know. ' +
    'If an upgrade stopped half-way, only the nodes with the new release roll back. The nodes keep their number of brokers. ' +
    `Refused if that release is older than ${RELEASE_BEFORE.version}.`,
  options: [
    new Option('--preview', 'show what would change, and change nothing'),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { acceptUnavailable = false, preview }) {
    const { previewRollback, previewText, rollbackHosts } = await import('../apply/rollback.ts')
    if (preview) {
      const found = await previewRollback(target, options)
      return {
        exitCode: EXIT_CODES.done,
        text: previewText(found, process.stdout),
        json: { ok: true, ...found, changed: 0 },
      }
    }
    const result = await rollbackHosts(target, { ...options, acceptUnavailable })
    return {
      exitCode: EXIT_CODES.done,
      text:
        target.clusterFile?.release === undefined
          ? `All nodes use ${result.release}. The next apply reinstalls the release of this checkout.\n` +
            'To see what it would change: npm run provision -- plan\n' +
            `To stay on this release, add "release: ${result.release}" to cluster.yaml.`
          : `All nodes use ${result.release}. cluster.yaml names it, so apply keeps it.`,
      json: { ok: true, ...result, changed: result.changes.length + result.deeds.length },
    }
  },
  local: {
    instead:
      'read "Before you roll back" in CHANGELOG.md, run stop, check out the older version, then npm ci and npm run provision',
  },
})
