/**
 * The record of what was applied to a cluster: the values of cluster.yaml, and the runs that brought them there. Each host has a
 * copy, and the copy with the highest number counts. It is not in the quorum, because it must outlast a restore, and because
 * `apply` must read it while the quorum is down.
 */
import { putFile } from '../commands/files.ts'
import { STATE_FOLDER } from '../commands/kernel.ts'
import { asRoot, command, script } from '../commands/shell.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../../diagnosis/words.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Commit } from '../cluster-file/git.ts'
import { withChanges, type ValueChange, type Values } from './values.ts'
import { LATEST_CHANGE_FILE } from '../../diagnosis/evidence.ts'

export const RECORD_FILE = `${STATE_FOLDER}/applied.json`
/** Later kits may add fields. A kit that changes their meaning raises this number. */
const FORMAT = 1
const KEPT_RUNS = 100

export interface AppliedRecord {
  /** The cluster's name. A machine may bring the record of another cluster along. */
  readonly cluster?: string
  readonly values: Values
  /** The oldest first. */
  readonly runs: readonly AppliedRun[]
  /** The checkouts that made the releases, by the release's id. */
  readonly kits: Readonly<Record<string, Kit>>
}

export interface AppliedRun {
  /** Counts from 1. */
  readonly number: number
  readonly when: string
  readonly who: string
  readonly verb: string
  /** A run that stays `begun` was killed. */
  readonly outcome: 'begun' | 'done' | 'failed'
  /** Where the checkout of cluster.yaml stood. */
  readonly commit?: Commit
  /** True if cluster.yaml had edits that `commit` lacks. */
  readonly isEdited?: boolean
  readonly changes: readonly ValueChange[]
  /** The releases that the hosts used after the run. */
  readonly releases: readonly string[]
  /** The releases that the hosts used before the run. Only if the run changed them. */
  readonly releasesBefore?: readonly string[]
}

export interface Kit {
  readonly version: string
  readonly commit?: Commit
  /** True if the checkout had changes that `commit` lacks. */
  readonly isEdited?: boolean
}

export const NO_RECORD: AppliedRecord = { values: {}, runs: [], kits: {} }

/** Returns each host's copy. A missing or damaged copy is NO_RECORD, and the next run replaces it. */
export function recordsOn(nodes: readonly Node[]): Promise<AppliedRecord[]> {
  return Promise.all(
    nodes.map(async ({ host }) =>
      parseRecord((await host.attempt(asRoot(command('cat', RECORD_FILE)))).stdout, host.name),
    ),
  )
}

/** `names` are the cluster's name, and its former name while it is being renamed. */
export function newest(
  copies: readonly AppliedRecord[],
  ...names: readonly (string | undefined)[]
): AppliedRecord {
  const records = copies.filter(({ cluster }) => names.includes(cluster))
  const rank = ({ runs }: AppliedRecord): number => {
    const last = runs.at(-1)
    return last === undefined ? 0 : last.number - (last.outcome === 'begun' ? 0.5 : 0)
  }
  const when = ({ runs }: AppliedRecord): string => runs.at(-1)?.when ?? ''
  return records.toSorted((a, b) => rank(a) - rank(b) || when(a).localeCompare(when(b))).at(-1) ?? NO_RECORD
}

export async function putRecord({ host }: Node, record: AppliedRecord): Promise<void> {
  // A script sets its own umask. The services must be able to enter the folder.
  await host.run(asRoot(script('mkdir -p "$1"', STATE_FOLDER)))
  const stdin = `${JSON.stringify({ format: FORMAT, ...record })}\n`
  await host.run(putFile(RECORD_FILE, { owner: 'root:root', mode: '0640' }), { stdin })
  const last = record.runs.at(-1)
  if (last)
    await host.run(putFile(LATEST_CHANGE_FILE, { owner: 'root:root', mode: '0644' }), {
      stdin: runText(last),
    })
}

/** Old runs are dropped, unless one of their changes still holds. `made` has the makers of the run's releases. */
export function withRun(
  record: AppliedRecord,
  run: AppliedRun,
  made: AppliedRecord['kits'] = {},
): AppliedRecord {
  const all = [...record.runs, run]
  const lastByKey = new Map(all.flatMap((one) => one.changes.map(({ key }) => [key, one] as const)))
  const holding = new Set([...lastByKey.values(), lastUpgrade({ runs: all })])
  const runs = all.filter((one, index) => index >= all.length - KEPT_RUNS || holding.has(one))
  const kits = Object.entries({ ...record.kits, ...made }).slice(-KEPT_RUNS)
  return { ...record, values: withChanges(record.values, run.changes), runs, kits: Object.fromEntries(kits) }
}

/** The run that changed the releases last. */
export function lastUpgrade({ runs }: Pick<AppliedRecord, 'runs'>): AppliedRun | undefined {
  return runs.findLast(({ releasesBefore }) => releasesBefore !== undefined)
}

/** "run 7: set by ann@desk at 2026-11-21 20:15 UTC, commit 1a2b3c4". */
export function runText({ number, verb, who, when, commit, isEdited, outcome }: AppliedRun): string {
  const from =
    commit === undefined
      ? ''
      : `, from commit ${commit.id.slice(0, 7)}${isEdited ? ' with uncommitted edits' : ''}`
  const end = { done: '', begun: ' (not finished)', failed: ' (failed half-way)' }[outcome]
  return inLine(`run ${number}: ${verb} by ${who} at ${when.slice(0, 16).replace('T', ' ')} UTC${from}${end}`)
}

function parseRecord(text: string, host: string): AppliedRecord {
  let found: Partial<AppliedRecord> & { readonly format?: number }
  try {
    found = Object(JSON.parse(text)) as typeof found
  } catch {
    return NO_RECORD
  }
  const { format = 0, cluster, values, runs, kits } = found
  if (format > FORMAT) {
    throw new ProvisionError(
      `${host}: a newer brokerkit has changed this cluster, and this one cannot read its ${RECORD_FILE}. Nothing was changed. ` +
        'Get the newer one: git pull && npm ci',
    )
  }
  return format === FORMAT && cluster && values && Array.isArray(runs) && kits
    ? { cluster, values, runs, kits }
    : NO_RECORD
}
