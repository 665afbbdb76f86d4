/** The table that Kafka's perf tests print for `--print-metrics`. It begins with an empty line. */
export function metricsTable(
  group: string,
  clientId: string,
  metrics: Readonly<Record<string, number>>,
): string {
  const rows = Object.entries(metrics).map(
    ([name, value]) => [`${group}:${name}:{client-id=${clientId}}`, value] as const,
  )
  const width = Math.max(...rows.map(([name]) => name.length))
  const lines = rows.map(([name, value]) => `${name.padEnd(width)} : ${value.toFixed(3)}`)
  return ['', `${'Metric Name'.padEnd(width)}   Value`, ...lines].join('\n')
}
