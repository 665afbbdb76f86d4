/** `rollback` goes back to the previous release, one node at a time. */
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  clusterNameOption,
  withoutOption,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

export const rollback = verb<AcceptUnavailable>({
  name: 'rollback',
  summary: 'go back to the previous release, one node at a time',
  description:
    'Goes back to the previous release, one node at a time, with the settings and units that it was started with. ' +
    'If an upgrade stopped half-way, only the nodes with the new release go back. The nodes keep their number of brokers.',
  options: [acceptUnavailableOption(), withoutOption(), clusterNameOption()],
  async hosts({ target, ...options }, { acceptUnavailable = false }) {
    const { rollbackHosts } = await import('../apply/rollback.ts')
    const result = await rollbackHosts(target, { ...options, acceptUnavailable })
    return {
      exitCode: EXIT_CODES.done,
      text:
        target.clusterFile?.release === undefined
          ? `All nodes use ${result.release}. The next apply brings back the release of this checkout and the settings of cluster.yaml.\n` +
            'To see what it would change: npm run provision -- plan\n' +
            `To stay on this release, add "release: ${result.release}" to cluster.yaml.`
          : `All nodes use ${result.release}. cluster.yaml names it, so apply keeps it.`,
      json: { ok: true, ...result, changed: result.changes.length + result.deeds.length },
    }
  },
  local: { instead: 'run stop, check out the older version, then npm run provision' },
})
