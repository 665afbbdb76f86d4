/** The canary for Prometheus. Each console reports the brokers that it visits. */
import type { Canary } from './canary.ts'

const CANARY_METRICS = {
  brokerkit_canary_up:
    '0 if the last probe of the canary to this broker has failed, or if its probes keep failing. Otherwise 1.',
  brokerkit_canary_seconds: 'Time of each step of that probe, in seconds.',
  brokerkit_canary_failures_total: 'Number of probes that have failed at this step.',
} as const

export function canaryMetrics(canary: Canary): string {
  const reports = canary.reports()
  const samples: Record<string, string[]> = {
    brokerkit_canary_up: reports.map(({ broker, failure }) => `{broker="${broker}"} ${failure ? 0 : 1}`),
    brokerkit_canary_seconds: reports.flatMap(({ broker, times }) =>
      Object.entries(times).map(([step, ms]) => ofStep(broker, step, ms / 1000)),
    ),
    brokerkit_canary_failures_total: [...canary.failures].flatMap(([broker, counts]) =>
      Array.from(counts, ([step, count]) => ofStep(broker, step, count)),
    ),
  }
  return Object.entries(CANARY_METRICS)
    .flatMap(([name, help]) => [
      `# HELP ${name} ${help}\n# TYPE ${name} ${name.endsWith('_total') ? 'counter' : 'gauge'}\n`,
      ...samples[name]!.map((sample) => `${name}${sample}\n`),
    ])
    .join('')
}

function ofStep(broker: number, step: string, value: number): string {
  return `{broker="${broker}",step="${step}"} ${value}`
}
