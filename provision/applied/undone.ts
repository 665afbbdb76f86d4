/** Finds the changes that a checkout would undo although it has never seen them, and says what to do about them. */
import { inLine } from '../../diagnosis/words.ts'
import type { Checkout } from './checkout.ts'
import { runText, type AppliedRecord, type AppliedRun } from './record.ts'
import { changesByApply, valueText, type ValueChange, type Values } from './values.ts'

export interface Undone extends ValueChange {
  readonly run: AppliedRun
  /** What the checkout has instead of `after`. */
  readonly instead: string | null
}

/** The key of an Undone that is about the release in use, not about a line of cluster.yaml. */
export const RELEASE_IN_USE = 'release in use'

/**
 * Also notes the runs whose changes `wanted` has. Without git's history, an edit of a current file looks like an old file. Then
 * only a return to an earlier value counts as undoing.
 */
export async function undoneBy(wanted: Values, record: AppliedRecord, checkout: Checkout): Promise<Undone[]> {
  const history = Map.groupBy(
    record.runs.flatMap((run) => run.changes.map((change) => ({ ...change, run }))),
    ({ key }) => key,
  )
  const lacking = new Set(
    [...history.values()].flatMap((changes) => {
      const { key, after, run } = changes.at(-1)!
      return (wanted[key] ?? null) === after ? [] : [run]
    }),
  )
  await checkout.remember(
    record.runs.filter((run) => !lacking.has(run)),
    'file',
  )
  const undone: Undone[] = []
  for (const { key, after: instead } of changesByApply(record.values, wanted)) {
    const changes = history.get(key) ?? []
    const last = changes.at(-1)
    if (last === undefined || checkout.remembers(last.run, 'file')) continue
    const isSeen =
      (await checkout.hasHad(key, last.after, last.run)) ?? !changes.some(({ before }) => before === instead)
    if (!isSeen) undone.push({ ...last, instead })
  }
  return undone
}

/** The changes by run, and the ways forward. `fileName` is that of cluster.yaml. */
export function undoneLines(undone: readonly Undone[], fileName: string, verb = 'apply'): string[] {
  const byRun = Map.groupBy(
    undone.toSorted((a, b) => a.run.number - b.run.number),
    ({ run }) => run,
  )
  const changes = [...byRun].flatMap(([run, those]) => [
    `  ${runText(run)}`,
    ...those.map(({ key, before, after, instead }) => {
      const from = before === undefined ? '' : `${valueText(before)} → `
      return `    ${inLine(`${key}: ${from}${valueText(after)}. This checkout has ${valueText(instead)}`)}`
    }),
  ])
  const isOfRelease = ({ key }: Undone): boolean => key === RELEASE_IN_USE
  const rolledBack = undone.some((one) => isOfRelease(one) && one.run.verb === 'rollback')
  return [
    ...changes,
    ...(undone.every(isOfRelease)
      ? []
      : [
          `To keep them, get the newer ${fileName}: git pull. If nobody has committed it yet, write these values into your ${fileName}.`,
        ]),
    ...(!undone.some(isOfRelease)
      ? []
      : [
          `To keep the release, ${rolledBack ? '' : 'get the newer brokerkit (git pull && npm ci), or '}add the line "release:" to ${fileName}.`,
        ]),
    `To undo them on purpose: npm run provision -- ${verb} --undo ${[...byRun.keys()].at(-1)!.number}`,
  ]
}
