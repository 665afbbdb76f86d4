/**
 * Runs a verb that brings something of cluster.yaml to the hosts. Before the verb changes anything, it can refuse a checkout
 * that would undo a change that it has never seen. The hosts then record the run (docs/design/provisioning.md).
 */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { Checkout } from '../applied/checkout.ts'
import { putManaged } from '../applied/managed.ts'
import {
  newest,
  putRecord,
  recordsOn,
  withRun,
  type AppliedRecord,
  type AppliedRun,
} from '../applied/record.ts'
import { OwnKit, stepBack, undoneRelease, type ReleaseChange } from '../applied/releases.ts'
import { undoneBy, undoneLines, type Undone } from '../applied/undone.ts'
import {
  changesBetween,
  changesByApply,
  valuesOf,
  withChanges,
  type ValueChange,
  type Values,
} from '../applied/values.ts'
import { readClusterFile, type ClusterFile } from '../cluster-file/cluster-file.ts'
import { operator } from '../hosts/audit.ts'
import { settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { usedBy } from '../steps/kept-host.ts'
import type { ReleasedHost } from '../steps/services.ts'
import { keepsReleases, plannedHosts, ROOT, type HostsOptions } from './planned-hosts.ts'
import type { RollOptions } from './roll.ts'
import { rollOptions, type ChangingOptions } from './with-hosts.ts'
import { keepSecretsInBucket } from '../steps/bucket-secrets.ts'
import { isInterruption } from '../operator/outcome.ts'
import { refuseWeakening, wholeFile } from './risks.ts'

/** Locks the hosts while `work` runs. The edits that `work` makes in cluster.yaml count as applied. */
export function whileRecorded<T>(
  nodes: readonly Node[],
  target: HostsTarget,
  options: ChangingOptions,
  verb: string,
  work: (run: RecordedRun, roll: RollOptions) => Promise<T>,
): Promise<T> {
  return whileLocked(nodes, verb, async (assertLocked) => {
    const run = await RecordedRun.on(nodes, target, options, verb)
    const roll = { ...rollOptions(options, assertLocked), beforeChanges: () => run.write('begun') }
    // The operator must see how the verb ended, also if its record cannot be written.
    const end = async (outcome: 'done' | 'failed'): Promise<void> => {
      try {
        assertLocked()
        await run.write(outcome)
      } catch (error) {
        if (outcome === 'done')
          options.progress.line(`  this run was not recorded on all hosts: ${(error as Error).message}`)
      }
    }
    const keepSecrets = (): Promise<void> => keepSecretsInBucket(nodes, settingsOf(target), options.progress)
    const result = await work(run, roll).catch(async (error: unknown) => {
      await end('failed')
      if (run.hasBegun && !isInterruption(error)) await keepSecrets()
      throw error
    })
    await end('done')
    // An apply without changes has compared the secrets in its look.
    if (run.hasBegun || verb !== 'apply') await keepSecrets()
    if (await run.needsCommit())
      options.progress.line(
        `  ${path.basename(settingsOf(target).path)} has changed. Commit and push it, because other checkouts need it`,
      )
    return result
  })
}

/** Selects keys of cluster.yaml. */
export type Keys = (key: string) => boolean

/** These keys, and the keys below them. */
export function below(...keys: readonly string[]): Keys {
  return (key) => keys.some((one) => key === one || key.startsWith(`${one}.`))
}

const ALL: Keys = () => true
/** These verbs leave the settings in the quorum alone. */
const ONLY_FILES = ['upgrade', 'replace-node']

interface Start {
  readonly copies: ReadonlyMap<Node, AppliedRecord>
  readonly checkout: Checkout
  readonly releases: readonly string[]
  /** What cluster.yaml had on disk. Undefined if there is no such file. */
  readonly onDisk: Values | undefined
}

export class RecordedRun {
  /** As it was before this run. */
  readonly record: AppliedRecord
  #nodes: readonly Node[]
  readonly #file: ClusterFile
  readonly #options: HostsOptions
  readonly #verb: string
  readonly #start: Start
  readonly #when = new Date().toISOString()
  #applies: Keys | undefined
  #hasBegun = false
  #removed: readonly ValueChange[] = []
  #made: AppliedRecord['kits'] = {}

  private constructor(
    nodes: readonly Node[],
    file: ClusterFile,
    options: HostsOptions,
    verb: string,
    start: Start,
  ) {
    this.record = {
      ...newest([...start.copies.values()], file.name, options.clusterName),
      cluster: file.name,
    }
    this.#nodes = nodes
    this.#file = file
    this.#options = options
    this.#verb = verb
    this.#start = start
  }

  /** Changes nothing on the hosts. */
  static async on(
    nodes: readonly Node[],
    target: HostsTarget,
    options: HostsOptions,
    verb: string,
  ): Promise<RecordedRun> {
    const file = settingsOf(target)
    const [records, checkout, releases, onDisk] = await Promise.all([
      recordsOn(nodes),
      Checkout.of(file),
      releasesOn(nodes),
      valuesOnDisk(file),
    ])
    const copies = new Map(nodes.map((node, index) => [node, records[index]!]))
    return new RecordedRun(nodes, file, options, verb, { copies, checkout, releases, onDisk })
  }

  /** The unseen changes that this cluster.yaml would undo. */
  undoneByFile(): Promise<Undone[]> {
    return undoneBy(valuesOf(this.#file), this.record, this.#start.checkout)
  }

  /** Compares the hosts' releases with the planned ones. */
  async lookAtReleases(
    hosts: readonly ReleasedHost[],
  ): Promise<{ back: ReleaseChange | undefined; undone: Undone[] }> {
    const changes = await Promise.all(
      hosts.map(async (host) => ({ ...(await usedBy(host)), planned: host.release.id })),
    )
    const isUpgrade = this.#verb === 'upgrade'
    const isKept =
      keepsReleases(this.#verb, this.#file) && changes.some(({ planned, current }) => planned === current)
    const isNamed =
      this.#file.release !== undefined && !isUpgrade && changes.some(({ current }) => current !== undefined)
    // The checkout has not made such a release, and learns nothing about the last upgrade from it.
    if (isKept || isNamed) return { back: stepBack(changes, this.record, undefined), undone: [] }
    const kit = await OwnKit.in(this.#options.root ?? ROOT)
    const unknown = changes.filter(
      ({ planned, current }) => planned !== current || !this.record.kits[planned],
    )
    this.#made = Object.fromEntries(unknown.map(({ planned }) => [planned, kit.facts]))
    return {
      back: stepBack(changes, this.record, kit.facts),
      undone: await undoneRelease(changes, this.record, this.#start.checkout, kit, isUpgrade),
    }
  }

  /** Throws ProvisionError if cluster.yaml is behind the cluster in one of these keys. */
  async refuseStaleFile(keys = ALL): Promise<void> {
    this.refuse((await this.undoneByFile()).filter(({ key }) => keys(key)))
  }

  /** Throws ProvisionError if the planned releases would undo an upgrade or a rollback that the checkout has not seen. */
  async refuseStaleRelease(hosts: readonly ReleasedHost[]): Promise<ReleaseChange | undefined> {
    const { back, undone } = await this.lookAtReleases(hosts)
    this.refuse(undone)
    return back
  }

  /** Like `plannedHosts`, but refuses a checkout whose cluster.yaml or release is behind the cluster, or less safe. */
  async plannedHosts(nodes: readonly Node[], target: HostsTarget): Promise<readonly ReleasedHost[]> {
    await this.refuseStaleFile()
    const hosts = await plannedHosts(nodes, target, this.#options, this.#verb)
    await this.refuseStaleRelease(hosts)
    await refuseWeakening(hosts, this.#verb, ONLY_FILES.includes(this.#verb) ? {} : wholeFile(this.#file))
    return hosts
  }

  /** The run applies these keys as cluster.yaml has them, besides its own edits. */
  applies(keys = ALL): void {
    this.#applies = keys
  }

  /** The run takes this key away from the cluster, even if cluster.yaml lacks it already. */
  remove(key: string): void {
    this.#removed = [{ key, after: null }]
  }

  /** The run belongs in the record, although it changes nothing of cluster.yaml. */
  hasChanged(): void {
    this.#hasBegun = true
  }

  get hasBegun(): boolean {
    return this.#hasBegun
  }

  /** The node leaves the cluster, so it does not get the record. */
  leaveOut(id: number): void {
    this.#nodes = this.#nodes.filter(({ inventory }) => inventory.id !== id)
  }

  /** Adds the run to the record of each host. A run that has changed nothing only repairs copies that are behind. */
  async write(outcome: AppliedRun['outcome']): Promise<void> {
    if (outcome === 'failed' && !this.#hasBegun) this.#applies = undefined
    const isDone = outcome === 'done'
    const [changes, releases] = await Promise.all([this.#changes(isDone), releasesOn(this.#nodes)])
    const { checkout, copies, releases: releasesBefore } = this.#start
    const last = this.record.runs.at(-1)
    this.#hasBegun ||= outcome === 'begun'
    const isNews = this.#hasBegun || changes.length > 0 || (this.#applies === ALL && last?.outcome !== 'done')
    if (!isNews && !(isDone && last !== undefined)) return
    const run: AppliedRun = {
      number: (last?.number ?? 0) + 1,
      when: this.#when,
      who: operator(),
      verb: this.#verb,
      outcome,
      ...(checkout.commit && { commit: checkout.commit, isEdited: await checkout.isEdited() }),
      changes,
      releases,
      ...(!isDeepStrictEqual(releases, releasesBefore) && { releasesBefore }),
    }
    const record = isNews ? withRun(this.record, run, this.#made) : this.record
    if (isNews) await checkout.remember([run], 'file', 'release')
    const setsUsers =
      this.#applies === ALL || ['add-user', 'add-queue', 'remove-user', 'upgrade'].includes(this.#verb)
    const managed = isDone && setsUsers ? ((await fileOnDisk(this.#file)) ?? this.#file) : undefined
    const written = await Promise.allSettled(
      this.#nodes.map(async (node) => {
        if (!isDeepStrictEqual(record, copies.get(node))) await putRecord(node, record)
        if (managed) await putManaged(node, managed)
      }),
    )
    for (const one of written) if (one.status === 'rejected') throw one.reason
  }

  /** Whether the run has edited a cluster.yaml that is in a repository. */
  async needsCommit(): Promise<boolean> {
    return this.#start.checkout.commit !== undefined && (await this.#edits()).length > 0
  }

  async #edits(): Promise<ValueChange[]> {
    const [before, after] = [this.#start.onDisk, await valuesOnDisk(this.#file)]
    return before && after ? changesBetween(before, after) : []
  }

  async #changes(isDone: boolean): Promise<ValueChange[]> {
    const { values, runs } = this.record
    const edits = [...(await this.#edits()), ...(isDone ? this.#removed : [])]
    const applied = changesByApply(values, valuesOf(this.#file)).filter(({ key }) => this.#applies?.(key))
    if (runs.length > 0) return changesBetween(values, withChanges(values, [...applied, ...edits]))
    // In the first run, only an edit knows the value before.
    const others = applied.filter(({ key }) => !edits.some((edit) => edit.key === key))
    return [...others.map(({ key, after }) => ({ key, after })), ...edits]
  }

  /** Throws ProvisionError for the changes that the operator has not chosen to undo. */
  refuse(found: readonly Undone[]): void {
    const { undo = 0 } = this.#options
    const last = this.record.runs.at(-1)?.number ?? 0
    if (undo > last)
      throw new ProvisionError(
        `--undo ${undo}: the last run is ${last}. Nothing was changed. See: npm run provision -- history`,
      )
    const undone = found.filter(({ run }) => run.number > undo)
    if (undone.length === 0) return
    const lines = undoneLines(
      undone,
      path.basename(this.#file.path),
      this.#verb === 'upgrade' ? 'upgrade' : 'apply',
    )
    throw new ProvisionError(
      ['this checkout would undo changes that it has never seen. Nothing was changed.', ...lines].join('\n'),
    )
  }
}

async function releasesOn(nodes: readonly Node[]): Promise<string[]> {
  const used = await Promise.all(nodes.map(usedBy))
  return [...new Set(used.flatMap(({ current }) => current ?? []))].toSorted()
}

function fileOnDisk({ path: file, environment }: ClusterFile): Promise<ClusterFile | undefined> {
  return readClusterFile(file, environment).catch(() => undefined)
}

async function valuesOnDisk(file: ClusterFile): Promise<Values | undefined> {
  const found = await fileOnDisk(file)
  return found && valuesOf(found)
}
