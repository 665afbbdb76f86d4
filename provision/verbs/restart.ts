/** `restart` restarts the brokers, a companion or the machines, one node at a time. */
import { Option } from 'commander'

import { COMPANION_NAMES, type CompanionName } from '../cluster-file/companions/list.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  withoutOption,
  nodeOption,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

export const restart = verb<
  AcceptUnavailable & {
    readonly node?: number
    readonly unit?: 'broker' | CompanionName
    readonly reboot?: true
  }
>({
  name: 'restart',
  summary: 'restart brokers, a service or hosts, one node at a time',
  description:
    'Restarts the brokers one at a time, controller last. Waits until each is back in sync and leads its partitions again ' +
    'before it restarts the next. Refused if partitions would become unavailable.\n\n' +
    'The brokers of one node restart together. With --node, other hosts may be unreachable.\n\n' +
    'With --reboot, it reboots the machines, for example after a kernel update. If it is interrupted, run it again within a day: it skips the nodes that have rebooted.',
  options: [
    nodeOption('restart only on this node'),
    new Option('--unit <unit>', 'restart this service instead of the brokers').choices([
      'broker',
      ...COMPANION_NAMES,
    ]),
    new Option('--reboot', 'reboot the machines').conflicts('unit'),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, unit = 'broker', reboot, acceptUnavailable = false }) {
    if (reboot) {
      const { rebootHosts } = await import('../apply/reboot.ts')
      const rebooted = await rebootHosts(target, { ...options, acceptUnavailable }, node)
      return {
        exitCode: EXIT_CODES.done,
        text:
          node === undefined
            ? 'The nodes have rebooted, and are in sync.'
            : `Node ${node} has rebooted, and is in sync.`,
        json: { ok: true, rebooted, changed: rebooted.length },
      }
    }
    const { restartHosts } = await import('../apply/apply-hosts.ts')
    const { restartOnHosts } = await import('../apply/restart-companion.ts')
    const restarted = await (unit === 'broker'
      ? restartHosts(target, { ...options, acceptUnavailable }, node)
      : restartOnHosts(unit, target, options, node))
    return {
      exitCode: EXIT_CODES.done,
      text: '',
      json: { ok: true, restarted, changed: restarted.length },
    }
  },
  local: { instead: 'run stop, then npm run provision' },
})
