/** Counts delivered records and their latencies, and words the result as Kafka's perf test does. */

const MIB = 1024 * 1024
const PERCENTILES = [50, 95, 99, 99.9]

export interface Result {
  readonly records: number
  readonly recordsPerSecond: number
  readonly mibPerSecond: number
  readonly averageLatencyMs: number
  readonly maxLatencyMs: number
  readonly latencyPercentilesMs: Readonly<Record<string, number>>
}

export class Tally {
  readonly startMs: number
  #records = 0
  #bytes = 0
  /** The number of records for each latency in milliseconds. The array has holes. */
  readonly #counts: number[] = []

  constructor(startMs: number) {
    this.startMs = startMs
  }

  add(bytes: number, latencyMs: number): void {
    this.#records += 1
    this.#bytes += bytes
    // The clock may have been set back.
    const slot = Math.max(latencyMs, 0)
    this.#counts[slot] = (this.#counts[slot] ?? 0) + 1
  }

  result(nowMs: number): Result {
    const seconds = Math.max(nowMs - this.startMs, 1) / 1000
    const counts = Object.entries(this.#counts).map(
      ([latencyMs, records]) => [Number(latencyMs), records] as const,
    )
    const percentile = (percent: number): number => {
      let below = Math.floor((percent * this.#records) / 100)
      return counts.find(([, records]) => (below -= records) < 0)?.[0] ?? 0
    }
    return {
      records: this.#records,
      recordsPerSecond: this.#records / seconds,
      mibPerSecond: this.#bytes / MIB / seconds,
      averageLatencyMs:
        counts.reduce((sum, [latencyMs, records]) => sum + latencyMs * records, 0) / this.#records,
      maxLatencyMs: counts.at(-1)?.[0] ?? 0,
      latencyPercentilesMs: Object.fromEntries(PERCENTILES.map((percent) => [percent, percentile(percent)])),
    }
  }
}

export function progressLine(result: Result): string {
  return `${result.records} records sent, ${figures(result, 1, 1)}.`
}

export function summaryLine(result: Result, what: string): string {
  const percentiles = PERCENTILES.map((percent) => `${result.latencyPercentilesMs[percent]} ms ${percent}th`)
  return `${result.records} ${what} sent, ${figures(result, 6, 2)}, ${percentiles.join(', ')}.`
}

function figures(result: Result, rateDigits: number, latencyDigits: number): string {
  const rate = `${result.recordsPerSecond.toFixed(rateDigits)} records/sec (${result.mibPerSecond.toFixed(2)} MB/sec)`
  const [average, max] = [result.averageLatencyMs, result.maxLatencyMs].map((ms) => ms.toFixed(latencyDigits))
  return `${rate}, ${average} ms avg latency, ${max} ms max latency`
}
