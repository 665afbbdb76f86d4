/** Checks that the connectors that ran before an upgrade run after it. */
import { type ConnectorStatus, worstOf } from '../../diagnosis/connect-problems.ts'
import { inLine } from '../../diagnosis/words.ts'
import { connectorsOn, firstWorker } from '../cluster/worker-calls.ts'
import { CONNECT_FILES } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { isThere } from '../steps/files.ts'
import type { RollOptions } from './roll.ts'

/** A task counts as running from its start. It may take 10 s to find that it cannot connect. */
const STEADY_MS = 15_000
/** A task may fail a few times while the other system still sees its predecessor. */
const PATIENCE_MS = 60_000
const POLL_MS = 1_000

/** The names of the connectors whose tasks all run. None if no worker answers. */
export async function runningConnectors(nodes: readonly Node[]): Promise<string[]> {
  const haveWorker = await Promise.all(nodes.map(({ host }) => isThere(host, CONNECT_FILES.settings)))
  const asked = await firstWorker(nodes.filter((_, index) => haveWorker[index]))
  return [...(asked?.present ?? [])].flatMap(([name, { status }]) => (runs(status) ? name : []))
}

/** Throws ProvisionError with the error of each connector that does not come to run. */
export async function awaitConnectors(
  nodes: readonly Node[],
  names: readonly string[],
  { clock, progress }: Pick<RollOptions, 'clock' | 'progress'>,
): Promise<void> {
  if (names.length === 0) return
  await progress.step('connectors', async (result) => {
    const startMs = clock.monotonicMs()
    for (let troubledMs = startMs; clock.monotonicMs() - troubledMs < STEADY_MS; await clock.sleep(POLL_MS)) {
      const troubles = await troublesOf(nodes, names)
      if (troubles.length === 0) continue
      troubledMs = clock.monotonicMs()
      if (troubledMs - startMs >= PATIENCE_MS) throw new ProvisionError(failureText(troubles))
    }
    result('those that ran before run again')
  })
}

function runs(status: ConnectorStatus): boolean {
  return worstOf(status).state === 'RUNNING'
}

async function troublesOf(nodes: readonly Node[], names: readonly string[]): Promise<string[]> {
  // If no worker is ready, the second call waits for one, or throws with the reason.
  const present = (await firstWorker(nodes))?.present ?? (await connectorsOn(nodes[0]!))
  return names.flatMap((name) => {
    const status = present.get(name)?.status
    if (status === undefined) return `${inLine(name)}: the workers no longer have it`
    const { state, error } = worstOf(status)
    return runs(status) ? [] : `${inLine(name)}: ${error ?? `it is ${state.toLowerCase()}`}`
  })
}

function failureText(troubles: readonly string[]): string {
  return [
    'all nodes use the new release, but these connectors ran before the upgrade, and do not run now:',
    ...troubles.map((line) => `  ${line}`),
    'Fix the cause, and then: npm run provision -- apply. To undo the upgrade instead: npm run provision -- rollback',
  ].join('\n')
}
