/** The samples of one metric in Prometheus' text format, each with the value of its first label. */
export function samplesOf(text: string, name: string): { readonly label: string; readonly value: number }[] {
  const lines = text.matchAll(new RegExp(String.raw`^${name}(?:\{\w+="((?:[^"\\]|\\.)*)".*\})? (\S+)$`, 'gm'))
  return [...lines].map(([, label = '', value]) => ({
    label: label.replaceAll(/\\(.)/g, (_all, escaped: string) => (escaped === 'n' ? '\n' : escaped)),
    value: Number(value),
  }))
}

/** The version of brokerkit in a broker's metrics. */
export function versionIn(text: string): string | undefined {
  return samplesOf(text, 'kafka_runtime_version_info')[0]?.label
}
