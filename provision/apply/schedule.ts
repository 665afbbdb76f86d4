/**
 * Puts what a look has found into the order in which it is done. `plan` prints this list, and `apply` carries it out.
 *
 * Changes that need no restart come first, on all hosts at once. Then services start that serve nobody yet, the quorum before
 * the brokers. Restarts follow, one host after another and the controller's last. A change that takes effect with a restart is
 * made only in its host's turn, so a host that does not get its turn keeps its old state as a whole.
 */
import { BROKER_UNIT, QUORUM_UNIT, type Unit } from '../commands/host-layout.ts'
import type { PlannedHost, ServiceChange } from '../steps/services.ts'
import { STEPS, type ClusterLook, type PlannedChange, type StepName } from './look.ts'
import { controllerLast } from './roll.ts'
import { COMPANION_NAMES } from '../cluster-file/companions/list.ts'

export type Stage = ChangeStage | StopStage | StartStage | RestartStage

/** Changes of one step, on all hosts at once. */
export interface ChangeStage {
  readonly what: 'change'
  readonly step: StepName
  readonly changes: readonly PlannedChange[]
}

/** Stops all brokers and companions, and then makes the changes that need a restart. */
export interface StopStage {
  readonly what: 'stop'
  readonly changes: readonly PlannedChange[]
}

/** Starts a service wherever it serves nobody. `services` is empty if there is nothing to start, but only to wait for. */
export interface StartStage {
  readonly what: 'start'
  readonly unit: Unit
  readonly services: readonly ServiceChange[]
}

/** One host's turn. */
export interface RestartStage {
  readonly what: 'restart'
  readonly host: PlannedHost
  readonly units: readonly Unit[]
  readonly changes: readonly PlannedChange[]
}

/** If some quorum members must not start (`withheld`), the list ends with the start of the others. */
export function scheduleOf(hosts: readonly PlannedHost[], look: ClusterLook): Stage[] {
  const { changes, services, view, withheld, stopsAll } = look
  const turns = hostsInTurn(hosts, services)
  // A service that starts at once must get its release first (`any`). It would otherwise run the old one under the new digest.
  const startsAtOnce = ({ host, pending }: PlannedChange): boolean =>
    services.some(
      ({ node, unit, atOnce }) =>
        atOnce && node === host.inventory.id && [unit, 'any'].includes(pending.withRestart!),
    )
  const waits = (change: PlannedChange): boolean =>
    change.pending.withRestart !== undefined &&
    (stopsAll ?? (turns.includes(change.host) && !startsAtOnce(change)))
  const stageOf = (step: StepName): ChangeStage[] => {
    const due = changes.filter((change) => change.step === step && !waits(change))
    return due.length === 0 ? [] : [{ what: 'change', step, changes: due }]
  }
  const start = (unit: Unit): StartStage => {
    return { what: 'start', unit, services: services.filter((one) => one.unit === unit && one.atOnce) }
  }
  const restart = (host: PlannedHost): RestartStage => {
    const due = services.filter(({ node, atOnce }) => node === host.inventory.id && !atOnce)
    const own = changes.filter((change) => change.host === host && waits(change))
    return { what: 'restart', host, units: due.map(({ unit }) => unit), changes: own }
  }
  const first: Stage[] = [...stageOf('topics'), ...firstSteps(changes).flatMap(stageOf)]
  if (stopsAll) first.push({ what: 'stop', changes: changes.filter(waits) })
  if (withheld !== undefined) return [...first, start(QUORUM_UNIT)]
  return [
    ...first,
    start(QUORUM_UNIT),
    start(BROKER_UNIT),
    // Plain clients and brokers need their ACLs before the first broker restarts with an authorizer.
    ...stageOf('anonymous'),
    ...controllerLast(turns, view?.image).map(restart),
    // A setting of running brokers can only be changed once they run.
    ...stageOf('runtime'),
    ...stageOf('users'),
    // By now the hosts use their new release, and brokers can make the users of the companions.
    ...COMPANION_NAMES.flatMap(stageOf),
    ...stageOf('secrets'),
  ]
}

/**
 * The probe of a bucket must come before any new key. Otherwise it follows the disks, because records on them show which
 * cluster this is.
 */
function firstSteps(changes: readonly PlannedChange[]): readonly StepName[] {
  const steps = STEPS.slice(0, STEPS.indexOf('anonymous'))
  const ofDisks = Map.groupBy(
    changes.filter(({ step }) => step === 'device'),
    ({ host }) => host,
  )
  const areNew = [...ofDisks.values()].every((due) => due.some(({ pending }) => pending.makesKey))
  if (!areNew || !changes.some(({ step }) => step === 'probe')) return steps
  return [...new Set<StepName>(['user', 'release', 'probe', ...steps])]
}

/** The hosts with services that must be restarted one host at a time. With `unit`, only that service counts. */
export function hostsInTurn(
  hosts: readonly PlannedHost[],
  services: readonly ServiceChange[],
  unit?: Unit,
): PlannedHost[] {
  const due = services.filter((change) => !change.atOnce && (unit ?? change.unit) === change.unit)
  return hosts.filter(({ inventory }) => due.some(({ node }) => node === inventory.id))
}
