/** Runs the checks of the watch. A check or a look that fails leaves the others running, and is a problem itself. */
import { errorLine } from '../../diagnosis/failed-check.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import type { Context, Failure, Neighbours } from '../parts.ts'
import { whenDue, type Look, type Looking } from './looking.ts'
import { isCurrent, type Scene } from './node-problems.ts'

export interface Check {
  /** What it checks, such as "the groups". */
  readonly name: string
  /** Called at least once a second. `atMs` is monotonic. */
  problems(scene: Scene, atMs: number): readonly Problem[]
  /** False while the absence of this finding does not show a recovery. Undefined for a finding of another check. */
  canSee?(finding: Finding, scene: Scene): boolean | undefined
  readonly looks?: readonly Look[]
  /** Whole lines for `/metrics`. */
  metrics?(): string
  stop?(): Promise<void>
}

/** A check counts as failing for this long after it has thrown, so that a check which throws now and then gets one alert. */
const FAILING_MS = 60_000

export class Checks {
  readonly #context: Context
  readonly #checks: readonly Check[]
  readonly #lookings: readonly Looking[]
  readonly #thrown = new Map<Check, { readonly error: string; readonly atMs: number }>()
  /** The check that last found each kind of problem. */
  readonly #finders = new Map<string, Check>()
  readonly #shared: () => ReadonlyMap<number, { readonly value: readonly Failure[] }>

  /** `onLook` is called after each look. */
  constructor(
    context: Context,
    neighbours: Neighbours,
    checks: readonly Check[],
    onLook: () => void,
    stopping: AbortSignal,
  ) {
    this.#context = context
    this.#checks = checks
    this.#lookings = checks.flatMap(({ looks = [] }) =>
      looks.map((look) => whenDue(context, look, onLook, stopping)),
    )
    this.#shared = neighbours.share('failures', () => this.failures())
  }

  startLooks(): void {
    for (const start of this.#lookings) start()
  }

  problems(scene: Scene): Problem[] {
    const atMs = this.#context.clock.monotonicMs()
    for (const [check, thrown] of this.#thrown)
      if (atMs - thrown.atMs >= FAILING_MS) this.#thrown.delete(check)
    const found = this.#checks.flatMap((check) => {
      const problems = this.#tried(check, () => check.problems(scene, atMs), [])
      for (const { kind } of problems) this.#finders.set(kind, check)
      return problems
    })
    return [...found, ...this.#failureProblems(scene)]
  }

  /** Undefined if no check has an answer. */
  canSee(finding: Finding, scene: Scene): boolean | undefined {
    const finder = this.#finders.get(finding.kind)
    if (finder === undefined ? this.#thrown.size > 0 : this.#thrown.has(finder)) return false
    return this.#checks
      .map((check) => this.#tried(check, () => check.canSee?.(finding, scene), false))
      .find((answer) => answer !== undefined)
  }

  failures(): Failure[] {
    return [
      ...[...this.#thrown].map(([{ name }, { error }]) => ({ verb: 'check', name, error }) as const),
      ...this.#lookings.flatMap((looking) => looking.failure() ?? []),
    ]
  }

  metrics(): string {
    return this.#checks.map((check) => this.#tried(check, () => check.metrics?.() ?? '', '')).join('')
  }

  async stop(): Promise<void> {
    await Promise.all(this.#checks.map(async (check) => check.stop?.()))
  }

  #tried<T>(check: Check, work: () => T, otherwise: T): T {
    const { clock, logger } = this.#context
    try {
      return work()
    } catch (error) {
      if (!this.#thrown.has(check)) logger.error({ err: error }, `the check of ${check.name} has failed`)
      this.#thrown.set(check, { error: errorLine(error), atMs: clock.monotonicMs() })
      return otherwise
    }
  }

  /** Only one console sends alerts, so it reports the failures of the others too. */
  #failureProblems({ nodes, self, snapshot }: Scene): Problem[] {
    const shared = this.#shared()
    const consoles = [
      { node: nodes.find(({ id }) => id === self), failures: this.failures() },
      ...nodes.map((node) => ({ node, failures: (node.report && shared.get(node.id)?.value) ?? [] })),
    ]
    return consoles.flatMap(({ node, failures }) =>
      failures
        .filter(({ verb }) => verb === 'check' || isCurrent(snapshot))
        .map(({ verb, name, error }) => ({
          kind: 'check-failed',
          node,
          about: name,
          text: `the console${node ? ` on node ${node.id}` : ''} cannot ${verb} ${name}: ${error}`,
        })),
    )
  }
}
