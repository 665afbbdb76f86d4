/** `restart` restarts the brokers one at a time. */
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  clusterNameOption,
  withoutOption,
  nodeOption,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

export const restart = verb<AcceptUnavailable & { readonly node?: number }>({
  name: 'restart',
  summary: 'restart the brokers one at a time, controller last',
  description:
    'Restarts the brokers one at a time, controller last. Waits until each is back in sync and leads its partitions again ' +
    'before it restarts the next. Refused if partitions would become unavailable.\n\n' +
    'The brokers of one node restart together. With --node, other hosts may be unreachable.',
  options: [
    nodeOption('restart only the brokers of this node'),
    acceptUnavailableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, acceptUnavailable = false }) {
    const { restartHosts } = await import('../apply/apply-hosts.ts')
    const restarted = await restartHosts(target, { ...options, acceptUnavailable }, node)
    return {
      exitCode: EXIT_CODES.done,
      text: '',
      json: { ok: true, restarted, changed: restarted.length },
    }
  },
  local: { instead: 'run stop, then npm run provision' },
})
