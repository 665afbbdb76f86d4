/** Finds a replication throttle that is still set although no replica is being moved. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import { BROKER_UNIT, PORTS, USER } from '../commands/host-layout.ts'
import { quote } from '../commands/shell.ts'
import { NOTE } from '../../common/throttles.ts'
import { listed } from '../../common/runtime/words.ts'
import { isRebalanceThrottle } from '../membership/throttle.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { isSeen, type ClusterFacts } from './facts.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { run, say } from '../../diagnosis/steps.ts'

const SIDES = ['leader', 'follower'] as const
const SHOWN = 3

/** It is only a notice while all throttled replicas are in sync, because somebody may want it. */
export function throttleProblems(
  { topics, brokerConfigs, brokers }: MetadataImage,
  { nodes }: ClusterFacts,
): Problem[] {
  const all = [...topics.values()]
  if (all.some(({ partitions }) => partitions.some((partition) => isReassigned(partition)))) return []
  if (isRebalanceThrottle({ brokerConfigs, topics })) {
    const text = 'the throttle of rebalance is set, but no replica is moving to another broker'
    const cause = 'rebalance is running, or was interrupted.'
    return [{ kind: 'throttle-left', text, cause, ...run('npm run provision -- rebalance') }]
  }
  const throttled = all.filter(({ configs }) =>
    SIDES.some((side) => (configs.get(`${side}.replication.throttled.replicas`) ?? '') !== ''),
  )
  const rates = [...brokerConfigs]
    .filter(([broker]) => broker === '' || brokers.has(Number(broker)))
    .flatMap(([broker, settings]) =>
      SIDES.map((side) => `${side}.replication.throttled.rate`)
        .filter((key) => settings.has(key))
        .map((key) => ({ broker, key, rate: Number(settings.get(key)) })),
    )
  const node = nodes.filter(isSeen).find(({ id }) => brokers.has(id))
  if (throttled.length === 0 || rates.length === 0 || node === undefined) return []
  const server = quote(hostAndPort(node.address, PORTS[BROKER_UNIT][0]))
  const removals = [...Map.groupBy(rates, ({ broker }) => broker)].map(
    ([broker, own]) =>
      `sudo -iu ${USER} kafka-configs --bootstrap-server ${server} --alter --entity-type brokers ` +
      `${broker === '' ? '--entity-default' : `--entity-name ${broker}`} --delete-config ${[...own.map(({ key }) => key), ...(brokerConfigs.get(broker)!.has(NOTE) ? [NOTE] : [])].join(',')}`,
  )
  const names = listed(
    throttled.map(({ name }) => name),
    SHOWN,
  )
  const isOfConsole = brokerConfigs
    .get('')
    ?.keys()
    .some((key) => key.startsWith(`${NOTE}.`))
  const isBehind = throttled.some(({ partitions }) =>
    partitions.some(({ isr, replicas }) => replicas.some((id) => brokers.has(id) && !isr.includes(id))),
  )
  return [
    {
      kind: 'throttle-left',
      text: `replication of ${names} is throttled to ${Math.min(...rates.map(({ rate }) => rate))} bytes a second, but no replica is being moved`,
      ...(isOfConsole
        ? say(
            'in the web UI, open Replica moves, and click Remove the throttle. That puts your own rates back',
          )
        : run(`${node.ssh} -- ${quote(removals.join(' && '))}`)),
      ...(isBehind && { severity: 'warning' }),
    },
  ]
}
