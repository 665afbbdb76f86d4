/** Computes the load of a node from the metrics of its brokers, for the charts of its page. */
import { PHASE_SECONDS, REQUEST_PHASES } from '../../common/runtime/metrics.ts'
import { samplesOf } from '../../diagnosis/samples.ts'
import type { NodeLoad } from '../api/cluster.ts'

/** The counters of one broker. */
interface Reading {
  readonly upSeconds: number
  readonly cpuSeconds: number
  readonly bytesIn: number
  readonly bytesOut: number
  readonly produces: number
  /** In the order of REQUEST_PHASES. NaN before its first produce, and up to release 0.5. */
  readonly phaseSeconds: readonly number[]
}

export class LoadMeter {
  #last = new Map<string, Reading>()

  /** `answers` has the metrics of the brokers that answer. The rates cover the time since the last call. */
  take(answers: readonly { readonly url: string; readonly text: string }[]): NodeLoad {
    const before = this.#last
    this.#last = new Map(answers.map(({ url, text }) => [url, readingOf(text)]))
    // The counters of a broker that has restarted begin again.
    const pairs = [...this.#last].flatMap(([url, now]) => {
      const former = before.get(url)
      return former !== undefined && former.upSeconds < now.upSeconds ? [{ former, now }] : []
    })
    const heapBytes = sum(answers.map(({ text }) => total(text, 'kafka_runtime_memory_bytes', 'heap')))
    if (pairs.length === 0) return { heapBytes }
    const growth = (valueOf: (reading: Reading) => number): number =>
      sum(pairs.map(({ former, now }) => valueOf(now) - valueOf(former)))
    const seconds = growth(({ upSeconds }) => upSeconds) / pairs.length
    const produces = growth((reading) => reading.produces)
    const phases = REQUEST_PHASES.map(
      (phase, at) =>
        [`${phase}Ms`, (1000 * growth(({ phaseSeconds }) => phaseSeconds[at]!)) / produces] as const,
    )
    return {
      heapBytes,
      cpuPercent: (100 * growth(({ cpuSeconds }) => cpuSeconds)) / seconds,
      receivedRate: growth(({ bytesIn }) => bytesIn) / seconds,
      sentRate: growth(({ bytesOut }) => bytesOut) / seconds,
      ...Object.fromEntries(phases.filter(([, ms]) => Number.isFinite(ms))),
    }
  }
}

function readingOf(text: string): Reading {
  const spentIn = (phase: string): number =>
    Number(new RegExp(`^${PHASE_SECONDS}{api="Produce",phase="${phase}"} (.+)`, 'm').exec(text)?.[1])
  return {
    upSeconds: total(text, 'kafka_runtime_uptime_seconds'),
    cpuSeconds: total(text, 'kafka_runtime_cpu_seconds_total'),
    bytesIn: total(text, 'kafka_network_received_bytes_total'),
    bytesOut: total(text, 'kafka_network_sent_bytes_total'),
    produces: total(text, 'kafka_network_requests_total', 'Produce'),
    phaseSeconds: REQUEST_PHASES.map(spentIn),
  }
}

function total(text: string, name: string, label?: string): number {
  return sum(
    samplesOf(text, name).flatMap((sample) => (sample.label === (label ?? sample.label) ? sample.value : [])),
  )
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0)
}
