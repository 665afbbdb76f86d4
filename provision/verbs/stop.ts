/** `stop` stops the brokers one after another, or the services of one node. */
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  clusterNameOption,
  hostsOnly,
  nodeOption,
  refuseNodesHere,
  verb,
  withoutOption,
  type AcceptUnavailable,
} from './verb.ts'

interface StopOptions extends AcceptUnavailable {
  readonly node?: number
  readonly without?: readonly number[]
}

export const stop = verb<StopOptions>({
  name: 'stop',
  summary: 'stop all brokers, or one node; the data stays',
  description:
    'Stops the brokers, one after another. The data stays.\n\n' +
    'With --node, stops one node before work on its machine. Other brokers take over its partitions first. Refused if they cannot.',
  options: [
    hostsOnly(nodeOption('stop only what is on this node')),
    acceptUnavailableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, acceptUnavailable = false }) {
    const { stopHosts } = await import('../apply/start-and-stop.ts')
    const stopped = await stopHosts(target, { ...options, acceptUnavailable }, node)
    const back =
      node === undefined
        ? 'The data is kept on the hosts.'
        : `Other brokers lead what node ${node} led. The node starts again at its next boot, or with: npm run provision -- start --node ${node}\n` +
          `Alerts about it wait for 10 minutes. For longer work: npm run provision -- silence --node ${node} --for 2h --reason TEXT`
    return {
      exitCode: EXIT_CODES.done,
      text: stopped.length === 0 ? '0 changed: nothing was running' : back,
      json: { ok: true, stopped, changed: stopped.length },
    }
  },
  async local(place, options) {
    refuseNodesHere(options)
    const { stopLocal } = await import('../local/stop-local.ts')
    const result = await stopLocal(place)
    return {
      exitCode: EXIT_CODES.done,
      text:
        result.stopped.length === 0
          ? '0 changed: no broker was running'
          : `The data is kept in ${result.folder}`,
      json: { ok: true, ...result, changed: result.stopped.length },
    }
  },
})
