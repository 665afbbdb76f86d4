/** Watches what clients get: the canary, the brokers' lasting refusals, and their heaps. Each console looks at its own node. */
import { readSymptoms } from '../../common/http/read-metrics.ts'
import { LASTING_MS, type Symptoms } from '../../common/runtime/symptoms.ts'
import { canaryProblems, type CanaryReport, isHealthy, routeOf } from '../../diagnosis/canary-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { quotaProblems } from '../../diagnosis/quota-problems.ts'
import { damageProblems } from '../../diagnosis/damage-problems.ts'
import { removalProblems } from '../../diagnosis/removal-problems.ts'
import { heapProblems } from '../../diagnosis/heap-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { errorAndUserOf, refusalProblems } from '../../diagnosis/refusal-problems.ts'
import { summedRefusals } from '../../diagnosis/refusal-sum.ts'
import { type ToolTarget, toolTargetOf } from '../../diagnosis/tool-options.ts'
import { Canary } from '../canary/canary.ts'
import { canaryMetrics } from '../canary/metrics.ts'
import { keyOf, type Sample } from '../history/series.ts'
import type { Changing, Context, Neighbours } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import type { Check } from './check.ts'
import type { Look } from './looking.ts'
import { LoadMeter } from './node-load.ts'
import { isCurrent, type Scene } from './node-problems.ts'
import { topicProblems } from '../../diagnosis/topic-problems.ts'
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { type ErrorLine, RECENT_ERROR_MS } from '../../diagnosis/evidence.ts'

const SYMPTOMS_EVERY_MS = 5_000
/** These kinds come from the reports of all brokers together. */
const OF_ALL_BROKERS = [
  'clients-refused',
  'clients-throttled',
  'records-lost',
  'records-set-aside',
  'replica-incomplete',
  'state-nearly-full',
]

/** Consoles of different releases read this, so fields may only be added. */
interface ClientsReport {
  readonly canary: readonly CanaryReport[]
  readonly symptoms: readonly Symptoms[]
}

export class ClientWatch implements Check {
  readonly name = 'what clients get'
  readonly looks: readonly Look[]
  readonly #settings: Context['settings']
  readonly #target: ToolTarget
  readonly #canary: Canary
  /** Of all nodes whose consoles answer. */
  readonly #all: () => ClientsReport
  readonly #load = new LoadMeter()
  #symptoms: readonly Symptoms[] = []

  constructor(
    context: Context,
    snapshot: Changing<ClusterSnapshot>,
    neighbours: Neighbours,
    hasBucket: () => boolean,
  ) {
    const { self, nodes } = (this.#settings = context.settings)
    this.#target = toolTargetOf(context.kafka)
    const own = nodes.filter(({ id }) => self === undefined || id === self.id)
    const urls = self?.brokerMetricsUrls ?? own.flatMap((node) => node.brokerMetricsUrls ?? [])
    // A node reaches itself by loopback, which no firewall filters.
    const next = self && nodes.length > 1 ? nextOf(nodes, self.id) : []
    this.#canary = new Canary(
      context,
      snapshot,
      [...own.flatMap(({ brokers }) => brokers.map(({ id }) => id)), ...next],
      hasBucket,
    )
    const report = (): ClientsReport => ({
      canary: this.#canary
        .reports()
        .map((one) => (next.includes(one.broker) ? { ...one, from: self!.id } : one)),
      symptoms: this.#symptoms,
    })
    const shared = neighbours.share('clients', report)
    this.#all = () => {
      const all = [report(), ...neighbours.answering().flatMap((id) => shared().get(id)?.value ?? [])]
      return {
        canary: all.flatMap(({ canary }) => canary),
        symptoms: all.flatMap(({ symptoms }) => symptoms),
      }
    }
    const look = async (): Promise<void> => void (this.#symptoms = await readSymptoms(urls))
    this.looks = [
      { what: "the canary's records", everyMs: () => this.#canary.everyMs, look: () => this.#canary.round() },
      { what: "the brokers' refusals", everyMs: () => SYMPTOMS_EVERY_MS, look },
    ]
  }

  problems({ nodes, place, snapshot }: Scene): Problem[] {
    const { canary, symptoms } = this.#all()
    const isManaged = (user: string): boolean => this.#settings.managedUsers.includes(user)
    return [
      ...canaryProblems(canary, nodes, place),
      ...refusalProblems(symptoms, place, { isManaged }),
      ...quotaProblems(symptoms, this.#target),
      ...removalProblems(symptoms),
      ...damageProblems(symptoms, nodes, this.#target),
      ...heapProblems(symptoms, nodes, place, this.#target),
      ...topicProblems([...snapshot.topics.values()], nodes.length, this.#target),
    ]
  }

  canSee({ kind, about = '' }: Finding, { nodes, snapshot }: Scene): boolean | undefined {
    if (!['canary-fails', 'canary-slow', 'heap-fills', 'records-damaged', ...OF_ALL_BROKERS].includes(kind))
      return undefined
    if (!isCurrent(snapshot)) return false
    const { canary, symptoms } = this.#all()
    const brokers = nodes.flatMap((node) => node.brokers)
    // A broker that has just started has not yet counted refusals, or loaded its state.
    const isKnown = (id: number): boolean =>
      symptoms.some(({ broker, uptimeMs }) => broker === id && uptimeMs > 2 * LASTING_MS)
    const paused = summedRefusals(symptoms).paused.map(errorAndUserOf)
    if (kind === 'clients-refused' && paused.some((start) => `${about}:`.startsWith(`${start}:`)))
      return false
    if (OF_ALL_BROKERS.includes(kind)) return brokers.every(({ id, isListed }) => !isListed || isKnown(id))
    if (!this.#routes().includes(about)) return true
    if (kind === 'heap-fills' || kind === 'records-damaged') return isKnown(Number(about))
    if (this.#settings.canary === false) return true
    const report = canary.find((one) => routeOf(one) === about)
    return report !== undefined && canary.filter(({ broker }) => broker === report.broker).every(isHealthy)
  }

  /** The visits that the consoles make with today's nodes. */
  #routes(): string[] {
    const { nodes } = this.#settings
    return nodes.flatMap(({ id: from, brokers }) => [
      ...brokers.map(({ id }) => routeOf({ broker: id })),
      ...nextOf(nodes, from).map((broker) => routeOf({ broker, from })),
    ])
  }

  errorLines({ nodes, nowMs }: Scene): ErrorLine[] {
    const ids = nodes.map(({ id }) => id)
    return this.#all().symptoms.flatMap(({ broker, errors }) =>
      errors
        .filter(({ timeMs }) => nowMs - timeMs < RECENT_ERROR_MS)
        .map((line) => ({ ...line, node: nodeOfBroker(broker, ids), service: 'broker' })),
    )
  }

  /** For the charts: each node's load, and the time in which its slowest broker wrote and returned a record. A failure is a gap. */
  samples(): Sample[] {
    const { canary, symptoms } = this.#all()
    return this.#settings.nodes.flatMap(({ id, brokers }): Sample[] => {
      const isOwn = ({ broker }: { readonly broker: number }): boolean =>
        brokers.some((one) => one.id === broker)
      const times = canary
        .filter(isOwn)
        .map(({ times: { write = NaN, read = NaN }, failure }) => (failure ? NaN : write + read))
      const values = {
        ...(times.length > 0 && { canaryMs: Math.max(...times) }),
        ...this.#load.take(symptoms.filter(isOwn)),
      }
      return Object.entries(values).map(([what, value]) => [
        keyOf({ of: 'node', id, what: what as keyof typeof values }),
        value,
      ])
    })
  }

  metrics(): string {
    return canaryMetrics(this.#canary)
  }

  async stop(): Promise<void> {
    this.#canary.stop()
  }
}

/** The brokers of the node after this one. */
function nextOf(nodes: Context['settings']['nodes'], own: number): number[] {
  return nodes[(nodes.findIndex(({ id }) => id === own) + 1) % nodes.length]!.brokers.map(({ id }) => id)
}
