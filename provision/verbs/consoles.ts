/** What the verbs for the page and the alerts share. */
import { systemClock } from '../../common/runtime/clock.ts'
import type { Call } from '../../console/api/call.ts'
import type { SetSecret } from '../apply/service-secret.ts'
import type { ReachedConsole } from '../cluster/console-calls.ts'
import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import type { LocalPlace, Place } from './verb.ts'

export async function reachLocalConsole({ folder }: LocalPlace): Promise<ReachedConsole> {
  const [{ localConsole }, { consoleHere }] = await Promise.all([
    import('../local/console-local.ts'),
    import('../cluster/console-calls.ts'),
  ])
  return consoleHere(await localConsole(folder), systemClock)
}

/** Asks any console of the cluster. Throws ProvisionError. */
export async function askConsole<In, Out>(place: Place, call: Call<In, Out>, input: In): Promise<Out> {
  const { callConsole } = await import('../cluster/console-calls.ts')
  if (place.kind === 'local') return callConsole(await reachLocalConsole(place), call, input)
  const { consoleFinder } = await import('../cluster/find-console.ts')
  const opened = await consoleFinder(place.target)()
  return callConsole(opened, call, input).finally(() => opened.close())
}

/** `next` is a further line. */
export function secretOutcome(what: string, { nodes, later }: SetSecret, next?: string): Outcome {
  const lines = [
    nodes.length === 0
      ? `This machine keeps ${what}.`
      : `Node ${nodes.join(', ')} ${nodes.length === 1 ? 'has' : 'have'} ${what}.`,
    ...(later.length === 0 ? [] : [`To give it to node ${later.join(', ')}: npm run provision -- apply`]),
    ...(next === undefined ? [] : [next]),
  ]
  return { exitCode: EXIT_CODES.done, text: lines.join('\n'), json: { ok: true, nodes, later } }
}
