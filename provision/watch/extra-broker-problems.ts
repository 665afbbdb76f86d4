/**
 * Finds problems of nodes that run several brokers. It looks only at nodes whose first broker serves. Other nodes have one
 * finding for all their brokers.
 */
import { counted } from '../../common/runtime/words.ts'
import { BROKER_STEP, brokerIdsOf, processesToRun } from '../../common/broker-ids.ts'
import { BROKER_UNIT, replicationPort } from '../commands/host-layout.ts'
import { parseLine, type LogLine } from '../commands/log-line.ts'
import { inLine, namesOf } from '../../diagnosis/words.ts'
import { saidNow } from '../steps/last-words.ts'
import { portNames } from './extra-ports.ts'
import { isSeen, type ClusterFacts, type SeenNode } from './facts.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { kindOf } from './log-patterns.ts'
import { brokersOn, type BrokerStatus } from './node-brokers.ts'
import { fix, run } from '../../diagnosis/steps.ts'

const ENDED = 'extra broker ended; starting it again'
const HANGS = 'extra broker hangs; killing it'
const RECENT_MS = 60 * 60_000
/** Fewer restarts within RECENT_MS are only a notice. */
const MANY_RESTARTS = 3
/** With fewer replicas for each broker of a node, it can be chance that one of them has none. */
const ENOUGH_REPLICAS = 2
const MAX_REASON_CHARS = 200
const SET_BROKERS = 'npm run provision -- set-brokers'

interface Serving {
  readonly node: SeenNode
  readonly brokers: readonly BrokerStatus[]
}

export function extraBrokerProblems(facts: ClusterFacts): Problem[] {
  const serving = facts.nodes
    .filter(isSeen)
    .map((node) => ({ node, brokers: brokersOn(node, facts) }))
    .filter(
      ({ node, brokers }) =>
        node.host.units[BROKER_UNIT].active === 'active' && brokers[0]!.state === 'serving',
    )
  return [
    ...serving.flatMap((one) => [
      ...one.brokers.slice(1).flatMap((broker) => endedProblem(one.node, broker, facts)),
      ...beyondProblem(one, facts),
      ...blockedProblem(one, facts),
    ]),
    ...unfinishedProblem(serving, facts),
  ]
}

/**
 * Leaves out the lines of extra brokers' processes that have ended since, and the lines about their end. A line that is no
 * JSON is among the last words of the process that ends next.
 */
export function saidByPresentBrokers(lines: readonly LogLine[]): LogLine[] {
  const ended = new Set<unknown>()
  return lines
    .toReversed()
    .filter(({ text }) => {
      const { message, fields, level } = parseLine(text)
      if (message === ENDED) ended.add(fields['extraBrokerId'])
      const isPast = level === undefined ? ended.size > 0 : ended.has(fields['brokerId'])
      return message !== ENDED && !isPast
    })
    .toReversed()
}

/** Reports an extra broker that is missing, or that the first broker has started again. */
function endedProblem(
  node: SeenNode,
  { id, state, replicas }: BrokerStatus,
  { nowMs }: ClusterFacts,
): Problem[] {
  const { units, lastWords, clock, processes } = node.host
  const lines = saidNow(units[BROKER_UNIT], lastWords)
    .filter(({ unit, timeMs }) => unit === BROKER_UNIT && nowMs + clock.clockOffsetMs - timeMs! < RECENT_MS)
    .map(({ text }) => parseLine(text))
    .filter(({ message, fields }) => fields['extraBrokerId'] === id && [ENDED, HANGS].includes(message))
  const count = lines.filter(({ message }) => message === ENDED).length
  // The end of a broker that hung is logged after the hang.
  const hung = lines.slice(-2).some(({ message }) => message === HANGS)
  const reason = lines.at(-1)?.fields['reason']
  const why = hung
    ? 'it hung'
    : typeof reason === 'string'
      ? inLine(reason, MAX_REASON_CHARS)
      : 'no reason is known'
  const history = `was started again ${count <= 1 ? 'once' : `${count} times`} in the last hour: ${why}`
  const common = { node, about: String(id) }
  const name = `broker ${id} of node ${node.id}`
  if (state === 'serving') {
    if (lines.length === 0) return []
    const severity = count < MANY_RESTARTS ? 'notice' : 'warning'
    return [{ ...common, kind: 'extra-broker-restarted', text: `${name} ${history}`, severity }]
  }
  if (lines.length > 0 || brokerIdsOf(node.id, processes).includes(id)) {
    const text = `${name} is not registered in the quorum${lines.length === 0 ? '' : `. It ${history}`}`
    return [
      { ...common, kind: kindOf(BROKER_UNIT, hung ? '' : String(reason)) ?? 'extra-broker-missing', text },
    ]
  }
  return [
    {
      ...common,
      kind: 'extra-broker-missing',
      text: `${name} does not run, but has ${counted(replicas ?? 0, 'replica')}`,
      cause: `broker.processes is ${processes} on this node, which does not include this broker.`,
      ...fix`[[${SET_BROKERS} ${processesToRun(node.id, id)}]]; afterwards set-brokers can lower the number again`,
    },
  ]
}

/** Goes by the registrations, because the first broker logs this only when it starts. */
function beyondProblem({ node, brokers }: Serving, { wantedProcesses }: ClusterFacts): Problem[] {
  const { processes } = node.host
  const configured = brokerIdsOf(node.id, processes)
  const beyond = brokers.filter(({ id, state }) => state === 'serving' && !configured.includes(id))
  if (beyond.length === 0) return []
  const text = `node ${node.id} runs broker ${beyond.map(({ id }) => id).join(', ')} beyond broker.processes=${processes}`
  return [
    { kind: 'extra-broker-beyond', node, text, ...run(`${SET_BROKERS} ${wantedProcesses ?? processes}`) },
  ]
}

function blockedProblem({ node, brokers }: Serving, { nodes }: ClusterFacts): Problem[] {
  const first = replicationPort((node.host.security.mode ?? 'none') !== 'none')
  const used = brokers.filter(({ state }) => state === 'serving').map(({ id }) => first + id - node.id)
  const found = nodes
    .filter(isSeen)
    .flatMap((from) =>
      from.host.blockedPorts
        .filter(({ address, port }) => address === node.address && used.includes(port))
        .map(({ port }) => ({ from, port })),
    )
  if (found.length === 0) return []
  const ports = portNames([...new Set(found.map(({ port }) => port))])
  return [
    {
      kind: 'brokers-port-blocked',
      node,
      about: ports,
      text: `${namesOf([...new Set(found.map(({ from }) => from))])} cannot connect to ${ports} of node ${node.id}`,
      cause: `a firewall or a network fault between the nodes. Each extra broker replicates through its own port: ${first} plus ${BROKER_STEP} for each.`,
      ...fix`open TCP ${ports} in the same way as port ${first}. On AWS: [[npm run deploy]]`,
    },
  ]
}

/** One finding for the whole cluster, because one command mends all nodes. */
function unfinishedProblem(serving: readonly Serving[], { wantedProcesses }: ClusterFacts): Problem[] {
  const byNumber = Map.groupBy(
    serving.map(({ node }) => node),
    ({ host }) => host.processes,
  )
  const unused = serving.flatMap(({ node, brokers }) => {
    const replicas = brokers.reduce((sum, broker) => sum + broker.replicas!, 0)
    const ids = brokers.slice(1).flatMap((broker) => (broker.replicas === 0 ? [broker.id] : []))
    const counts = ids.length > 0 && replicas >= ENOUGH_REPLICAS * brokers.length
    return counts ? [`${ids.join(', ')} on node ${node.id}`] : []
  })
  if (byNumber.size <= 1 && unused.length === 0) return []
  const text =
    byNumber.size > 1
      ? `the nodes run different numbers of brokers: ${[...byNumber].map(([count, nodes]) => `${count} on ${namesOf(nodes)}`).join('; ')}`
      : `extra brokers have none of their node's replicas: ${unused.join('; ')}`
  // cluster.yaml gets a lower number only after the replicas have moved.
  const lower = byNumber.size > 1 ? '' : '; if you were lowering the number, pass the lower one instead'
  const advice = fix`[[${SET_BROKERS} ${wantedProcesses ?? Math.max(...byNumber.keys())}]]${lower}`
  return [{ kind: 'set-brokers-unfinished', text, ...advice }]
}
