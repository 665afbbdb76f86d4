/** Collects the metrics of one broker. If brokers share a process, each one has its own instance. */
import { type MetricNameOf, METRICS, type MetricRow } from './metric-table.ts'

export type RequestOutcome = 'answered' | 'failed' | 'unanswered'

export const REQUEST_PHASES = ['queue', 'local', 'remote', 'throttle', 'send'] as const
export type RequestPhase = (typeof REQUEST_PHASES)[number]

/** The requests of one API. */
interface RequestSeries {
  readonly outcomes: Record<RequestOutcome, number>
  readonly seconds: Histogram
  readonly phasesMs: Record<RequestPhase, number>
}

const REQUESTS = 'kafka_network_requests_total'
const REQUEST_SECONDS = 'kafka_network_request_seconds'
export const PHASE_SECONDS = 'kafka_network_request_phase_seconds_total'

/** One value, or one for each value of the metric's label. */
type Reading = number | Iterable<readonly [label: string, value: number]>

/** The Content-Type that Prometheus expects. */
export const METRICS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

export class Metrics {
  readonly #requests = new Map<string, RequestSeries>()
  readonly #watched = new Map<MetricNameOf<'counter' | 'gauge'>, () => Reading>()
  readonly #histograms = new Map<MetricNameOf<'histogram'>, Histogram>()

  countRequest(api: string, outcome: RequestOutcome, durationMs: number): void {
    const series = this.#seriesOf(api)
    series.outcomes[outcome] += 1
    series.seconds.observe(durationMs / 1000)
  }

  /** The time that all requests of this API have spent in each phase. The caller adds to it. */
  phasesMs(api: string): Record<RequestPhase, number> {
    return this.#seriesOf(api).phasesMs
  }

  requestsOf(api: string): number {
    const { answered, failed, unanswered } = this.#seriesOf(api).outcomes
    return answered + failed + unanswered
  }

  #seriesOf(api: string): RequestSeries {
    let series = this.#requests.get(api)
    if (series === undefined) {
      series = {
        outcomes: { answered: 0, failed: 0, unanswered: 0 },
        seconds: new Histogram(METRICS[REQUEST_SECONDS].buckets),
        phasesMs: { queue: 0, local: 0, remote: 0, throttle: 0, send: 0 },
      }
      this.#requests.set(api, series)
    }
    return series
  }

  /** Registers a metric whose value is read when the metrics are requested. */
  watch(name: MetricNameOf<'counter' | 'gauge'>, read: () => Reading): void {
    this.#watched.set(name, read)
  }

  /** Creates a histogram without labels. The caller adds the values. */
  histogram(name: Exclude<MetricNameOf<'histogram'>, typeof REQUEST_SECONDS>): Histogram {
    const histogram = new Histogram(METRICS[name].buckets)
    this.#histograms.set(name, histogram)
    return histogram
  }

  /** All metrics in Prometheus' text format. */
  text(): string {
    const requests = [...this.#requests]
    const counts = requests.flatMap(([api, { outcomes }]) =>
      Object.entries(outcomes)
        .filter(([, count]) => count > 0)
        .map(([outcome, count]) => `${REQUESTS}{api="${api}",outcome="${outcome}"} ${count}`),
    )
    const times = requests.flatMap(([api, { seconds }]) => seconds.samples(REQUEST_SECONDS, `api="${api}"`))
    const phases = requests.flatMap(([api, { phasesMs }]) =>
      REQUEST_PHASES.map(
        (phase) => `${PHASE_SECONDS}{api="${api}",phase="${phase}"} ${phasesMs[phase] / 1000}`,
      ),
    )
    const lines = [
      ...family(REQUESTS, counts),
      ...family(REQUEST_SECONDS, times),
      ...family(PHASE_SECONDS, phases),
      ...[...this.#watched].flatMap(([name, read]) => family(name, samplesOf(name, read()))),
      ...[...this.#histograms].flatMap(([name, histogram]) => family(name, histogram.samples(name))),
    ]
    return `${lines.join('\n')}\n`
  }
}

function samplesOf(name: MetricNameOf<'counter' | 'gauge'>, reading: Reading): string[] {
  if (typeof reading === 'number') return [`${name} ${reading}`]
  const row: MetricRow = METRICS[name]
  return Array.from(reading, ([of, value]) => `${name}{${row.labels?.[0]}="${escapeLabel(of)}"} ${value}`)
}

function escapeLabel(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}

function family(name: keyof typeof METRICS, samples: readonly string[]): string[] {
  const { help, type } = METRICS[name]
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples]
}

/** A histogram for Prometheus. Every request adds a value, so that takes only a search and two additions. */
class Histogram {
  readonly #bounds: readonly number[]
  /** The count of each single bucket. The last bucket holds the values above every bound. */
  readonly #counts: number[]
  #sum = 0

  /** `bounds`: upper bounds in ascending order. */
  constructor(bounds: readonly number[]) {
    this.#bounds = bounds
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0)
  }

  observe(value: number): void {
    let bucket = 0
    while (bucket < this.#bounds.length && value > this.#bounds[bucket]!) bucket += 1
    this.#counts[bucket]! += 1
    this.#sum += value
  }

  /** The samples in Prometheus' text format, one per line. `labels`: the text between the braces. */
  samples(name: string, labels = ''): string[] {
    let count = 0
    const [open, own] = labels === '' ? ['', ''] : [`${labels},`, `{${labels}}`]
    const buckets = this.#counts.map((inBucket, index) => {
      count += inBucket
      return `${name}_bucket{${open}le="${this.#bounds[index] ?? '+Inf'}"} ${count}`
    })
    return [...buckets, `${name}_sum${own} ${this.#sum}`, `${name}_count${own} ${count}`]
  }
}
