/** `set-brokers` changes how many brokers each node runs, while clients keep working. */
import { Argument, InvalidArgumentError, Option } from 'commander'

import { MAX_PROCESSES } from '../../common/broker-ids.ts'
import { counted } from '../../common/runtime/words.ts'
import type { BrokerCount, BrokersSet } from '../membership/set-brokers.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import type { Progress } from '../operator/progress.ts'
import { requireYes } from '../operator/prompt.ts'
import { interruptible } from './interruptible.ts'
import {
  DEFAULT_THROTTLE_MIB,
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  hostsOnly,
  throttleOption,
  verb,
  type AcceptUnavailable,
  type Throttle,
} from './verb.ts'

export const setBrokers = verb<AcceptUnavailable & Throttle & { readonly yes?: true }>({
  name: 'set-brokers',
  summary: 'change how many brokers each node runs, to use more cores',
  description:
    'Changes how many brokers each node runs. One broker uses little more than one core. Writes the number into cluster.yaml, ' +
    'restarts the nodes one at a time, and spreads the replicas of each node over its brokers. The restarts also apply other ' +
    'edits of cluster.yaml. Clients keep working. If a run ends early, repeat it.\n\n' +
    'Each extra broker adds 1000 to the id and the ports of its node: node 2 runs broker 2 on port 9092, broker 1002 on 10092, ' +
    'and so on. Clients must be able to reach all these ports. The command lists them, and asks before it changes anything.',
  arguments: [
    new Argument(
      '<number>',
      `1 to ${MAX_PROCESSES}, or auto: one broker for four cores, at most 4`,
    ).argParser(parseNumber),
  ],
  options: [
    hostsOnly(new Option('--yes', 'do not ask: clients can reach the new ports')),
    hostsOnly(throttleOption()),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    clusterNameOption(),
  ],
  async hosts(
    { target, ...place },
    { yes = false, throttle = DEFAULT_THROTTLE_MIB, acceptUnavailable = false },
    [word],
  ) {
    const { setBrokers: set } = await import('../membership/set-brokers.ts')
    const confirm = (count: BrokerCount): Promise<void> => confirmPorts(count, yes, place.progress)
    const options = { ...place, acceptUnavailable, throttleMiB: throttle, confirm }
    const result = await set(target, options, parseNumber(word!))
    const changed = result.changes.length + result.deeds.length + result.moved.replicas
    return {
      exitCode: EXIT_CODES.done,
      text: textOf(result, changed),
      json: { ok: true, ...result, changed },
    }
  },
  async local(place, _options, [word]) {
    const { setBrokersLocal } = await import('../local/set-brokers-local.ts')
    const result = await interruptible((cancel) => setBrokersLocal({ ...place, cancel }, parseNumber(word!)))
    const changed = result.restarted.length + result.moved.replicas
    return {
      exitCode: EXIT_CODES.done,
      text: summaryOf(result, changed),
      json: { ok: true, ...result, changed },
    }
  },
})

function parseNumber(text: string): number | 'auto' {
  if (text.toLowerCase() === 'auto') return 'auto'
  if (/^[1-9]\d?$/.test(text) && Number(text) <= MAX_PROCESSES) return Number(text)
  throw new InvalidArgumentError(`The number of brokers on a node is 1 to ${MAX_PROCESSES}, or auto.`)
}

/** Only the operator knows the firewalls between the clients and the nodes. */
async function confirmPorts(
  { before, processes, ports }: BrokerCount,
  yes: boolean,
  progress: Progress,
): Promise<void> {
  const notice = [
    `Each node will run ${processes} brokers instead of ${before}. From now on, these ports must be open on each node:`,
    ...ports.map((one) => `  for ${one.by}: ${one.ports.join(', ')}`),
    'A client that cannot reach a port cannot write or read the partitions of the broker there. Its bootstrap.servers can stay.',
  ].join('\n')
  if (yes) return progress.line(`\n${notice}\n`)
  await requireYes({
    question: `\n${notice}\n\nAre these ports open? Type yes to continue: `,
    withoutTerminal: `${notice}\nNothing was changed, because there is no terminal to ask on. If the ports are open: npm run provision -- set-brokers ${processes} --yes`,
  })
}

function summaryOf(
  { processes, moved }: { processes: number; moved: { replicas: number } },
  changed: number,
): string {
  const brokers = counted(processes, 'broker')
  return changed === 0
    ? `0 changed: each node runs ${brokers} already`
    : `Each node runs ${brokers} now (${moved.replicas} replicas moved).`
}

function textOf(result: BrokersSet, changed: number): string {
  const { ports, kept } = result
  return [
    summaryOf(result, changed) + (changed === 0 ? '' : ` Ports for clients: ${ports[0]!.ports.join(', ')}.`),
    ...kept.map(
      ({ node, path }) =>
        `node ${node} keeps ${path}, because it has logs that were set aside. They may hold the last copy of their records: docs/runbooks/removed-files.md#stray-folders`,
    ),
  ].join('\n')
}
