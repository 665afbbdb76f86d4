/** `upgrade` installs the release of this checkout, one node at a time. */
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  clusterNameOption,
  withoutOption,
  undoOption,
  verb,
  type AcceptUnavailable,
  type Undo,
} from './verb.ts'

export const upgrade = verb<AcceptUnavailable & Undo>({
  name: 'upgrade',
  summary: 'install the release of this checkout, node by node',
  description:
    'Installs the release of this checkout on the hosts, one node at a time, controller last. Changes nothing else. ' +
    'If a node fails, the upgrade stops there and the other nodes go on serving.\n\n' +
    'If cluster.yaml has the key release, that key gets the new release.',
  options: [acceptUnavailableOption(), withoutOption(), clusterNameOption(), undoOption()],
  async hosts({ target, ...options }, { acceptUnavailable = false, undo }) {
    const { upgradeHosts } = await import('../apply/upgrade.ts')
    const result = await upgradeHosts(target, { ...options, acceptUnavailable, undo })
    const isKept = target.clusterFile?.release !== undefined
    const changed = result.changes.length + result.deeds.length
    const left = result.left.map(({ node, name }) => `  node ${node}: ${name}`)
    return {
      exitCode: EXIT_CODES.done,
      text: [
        `${changed === 0 ? '0 changed: all nodes use' : 'All nodes use'} ${result.releases.join(', ')}${isKept ? '. cluster.yaml names it, so apply keeps it.' : ''}`,
        ...(left.length === 0
          ? []
          : ['upgrade did not change these differences. To apply them: npm run provision -- apply', ...left]),
      ].join('\n'),
      json: { ok: true, ...result, changed },
    }
  },
  local: { instead: 'run stop, then npm run provision' },
})
