/** Reports each quota that keeps pausing clients. That is only a notice, unless its pauses are longer than clients wait. */
import { type Quota, STOPPING_PAUSE_MS, type Symptoms } from '../common/runtime/symptoms.ts'
import { listed } from '../common/runtime/words.ts'
import { shownName, spanText, typedName } from './group-problems.ts'
import type { Problem } from './known-problems.ts'
import { fix } from './steps.ts'
import { clientOf, sinceText } from './symptom-words.ts'
import { toolOptions, type ToolTarget } from './tool-options.ts'

const MAX_PROBLEMS = 20

export function quotaProblems(brokers: readonly Pick<Symptoms, 'refusals'>[], target: ToolTarget): Problem[] {
  const all = brokers
    .flatMap(({ refusals }) => refusals.filter(({ error }) => error === 'THROTTLED'))
    .toSorted((a, b) => (b.throttle?.pauseMs ?? 0) - (a.throttle?.pauseMs ?? 0))
  const byQuota = Map.groupBy(all, ({ throttle, error }) => (throttle ? aboutOf(throttle) : error))
  return [...byQuota].slice(0, MAX_PROBLEMS).map(([about, paused]): Problem => {
    const stopped = paused.filter(({ throttle }) => throttle && throttle.pauseMs >= STOPPING_PAUSE_MS)
    const cases = stopped.length > 0 ? stopped : paused
    const whom = `${listed([...new Set(cases.map(clientOf))], 3)} ${sinceText(Math.min(...cases.map(({ sinceMs }) => sinceMs)))}`
    const common = { kind: 'clients-throttled', about } as const
    const throttle = cases[0]!.throttle!
    const quota = `the quota ${throttle.key}=${throttle.limit} of ${entityText(throttle)}`
    const tool = `kafka-configs ${toolOptions(target)} ${entityOptions(throttle)}`
    if (stopped.length === 0)
      return {
        ...common,
        text: `${quota} has been slowing down ${whom}`,
        ...fix`to see the quota: [[${`${tool} --describe`}]]`,
      }
    return {
      ...common,
      severity: stopped.some((one) => one.throttle!.pausesCanary) ? 'critical' : 'warning',
      text: `${quota} has been blocking ${whom}: one request causes a pause of ${spanText(throttle.pauseMs)}`,
      why: 'most clients time out after 30 s, so their requests may fail.',
      ...fix`raise the quota, or remove it: [[${`${tool} --alter --delete-config ${throttle.key}`}]]. Then restart the clients that still wait, because a pause that has begun continues`,
    }
  })
}

function aboutOf({ key, entity }: Quota): string {
  return [key, ...entity.map(([type, name]) => `${type}=${shownName(name ?? '<default>')}`)].join(':')
}

function entityText({ entity }: Quota): string {
  return entity
    .map(([type, name]) => (name === null ? `the default ${type}` : `${type} "${shownName(name)}"`))
    .join(' with ')
}

function entityOptions({ entity }: Quota): string {
  return entity
    .flatMap(([type, name]) => [
      `--entity-type ${type === 'user' ? 'users' : 'clients'}`,
      name === null ? '--entity-default' : `--entity-name ${typedName(name, 'NAME')}`,
    ])
    .join(' ')
}
