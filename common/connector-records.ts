/** The records of Connect's configuration topic that pause, resume and restart a connector. Workers and the web UI write them. */

type KeyAndValue = readonly [key: string, value: string]

/** Workers before Kafka 3.5 read only `state`, and know no STOPPED. */
export function targetEntry(name: string, target: 'STARTED' | 'PAUSED' | 'STOPPED'): KeyAndValue {
  const value = { state: target === 'STOPPED' ? 'PAUSED' : target, 'state.v2': target }
  return [`target-state-${name}`, JSON.stringify(value)]
}

export function restartEntry(
  name: string,
  {
    includeTasks,
    onlyFailed,
    task,
  }: { includeTasks: boolean; onlyFailed: boolean; task?: number | undefined },
): KeyAndValue {
  return [
    `restart-connector-${name}`,
    JSON.stringify({ 'include-tasks': includeTasks, 'only-failed': onlyFailed, task }),
  ]
}
