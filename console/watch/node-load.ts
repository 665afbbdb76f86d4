/** Computes the load of a node from the counters of its brokers, for the charts of its page. */
import { REQUEST_PHASES } from '../../common/runtime/metrics.ts'
import type { LoadCounters, Symptoms } from '../../common/runtime/symptoms.ts'
import type { NodeLoad } from '../api/cluster.ts'

type Report = Pick<Symptoms, 'broker' | 'uptimeMs' | 'load'>
type Reading = LoadCounters & { readonly uptimeMs: number }

export class LoadMeter {
  /** The last two different readings of each broker. */
  readonly #readings = new Map<number, { readonly now: Reading; readonly former?: Reading }>()

  /** `reports` are the latest of a node's brokers. The result is empty until each has counted twice. */
  take(reports: readonly Report[]): NodeLoad {
    const pairs = reports.flatMap((report) => this.#pairOf(report) ?? [])
    if (pairs.length === 0 || pairs.length < reports.length) return {}
    const sum = (valueOf: (pair: (typeof pairs)[number]) => number): number =>
      pairs.reduce((all, pair) => all + valueOf(pair), 0)
    const perSecond = (name: 'cpuMs' | 'receivedBytes' | 'sentBytes'): number =>
      sum(({ now, former }) => (1000 * (now[name] - former[name])) / (now.uptimeMs - former.uptimeMs))
    const produces = sum(({ now, former }) => now.produces - former.produces)
    const phases = REQUEST_PHASES.map((phase) => [
      `${phase}Ms`,
      sum(({ now, former }) => now.produceMs[phase] - former.produceMs[phase]) / produces,
    ])
    return {
      heapBytes: sum(({ now }) => now.heapBytes),
      cpuPercent: perSecond('cpuMs') / 10,
      receivedRate: perSecond('receivedBytes'),
      sentRate: perSecond('sentBytes'),
      ...(produces > 0 && (Object.fromEntries(phases) as NodeLoad)),
    }
  }

  #pairOf({ broker, uptimeMs, load }: Report): { now: Reading; former: Reading } | undefined {
    if (load === undefined) return undefined
    const last = this.#readings.get(broker)?.now
    // The counters of a broker that has restarted begin again.
    if (last?.uptimeMs !== uptimeMs)
      this.#readings.set(broker, {
        now: { ...load, uptimeMs },
        ...(last && last.uptimeMs < uptimeMs && { former: last }),
      })
    const { now, former } = this.#readings.get(broker)!
    return former && { now, former }
  }
}
