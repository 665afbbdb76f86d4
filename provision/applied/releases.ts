/** Finds out whether a run would take the hosts back to an older release. A release's id is a digest, so it tells no age. */
import { compareVersions } from '../../common/runtime/version.ts'
import { versionOfKit } from '../release/release.ts'
import type { UsedReleases } from '../commands/release.ts'
import type { Checkout } from './checkout.ts'
import { Repository } from '../cluster-file/git.ts'
import { lastUpgrade, type AppliedRecord, type Kit } from './record.ts'
import { RELEASE_IN_USE, type Undone } from './undone.ts'

/** The releases that a host has used, and the one that it shall get. */
export interface ReleaseChange extends UsedReleases {
  readonly planned: string
}

/** The brokerkit that runs, in the folder `root`. If it is an installed package, the commit is that of the project around it. */
export class OwnKit {
  readonly facts: Kit
  readonly #repository: Repository | undefined

  private constructor(facts: Kit, repository: Repository | undefined) {
    this.facts = facts
    this.#repository = repository
  }

  static async in(root: string): Promise<OwnKit> {
    const version = await versionOfKit(root)
    const repository = await Repository.around(root)
    const origin = repository && { commit: repository.head, isEdited: await repository.isEdited() }
    return new OwnKit({ version, ...origin }, repository)
  }

  async followsFrom({ commit, isEdited }: Kit): Promise<boolean> {
    const repository = this.#repository
    if (commit === undefined || isEdited === true || repository === undefined) return false
    return (await repository.has(commit)) || ((await repository.complete()) && repository.has(commit))
  }
}

/** Returns the first host's change that goes back. `maker` has made the planned releases, unless cluster.yaml names them. */
export function stepBack(
  hosts: readonly ReleaseChange[],
  { kits }: AppliedRecord,
  maker: Kit | undefined,
): ReleaseChange | undefined {
  return hosts.find(({ planned, current, history }) => {
    if (current === undefined || current === planned) return false
    return history.includes(planned) || isOlder(maker ?? kits[planned], kits[current])
  })
}

/**
 * Returns the upgrade or rollback that the checkout's own releases would undo unseen. `upgrade` is the way to go on after a
 * rollback, so it passes `mayRetry`.
 */
export async function undoneRelease(
  hosts: readonly ReleaseChange[],
  record: AppliedRecord,
  checkout: Checkout,
  kit: OwnKit,
  mayRetry: boolean,
): Promise<Undone[]> {
  const run = lastUpgrade(record)
  if (run === undefined || checkout.remembers(run, 'release')) return []
  const changing = hosts.filter(({ planned, current }) => current !== undefined && planned !== current)
  if (changing.length === 0) {
    await checkout.remember([run], 'release')
    return []
  }
  const back = stepBack(changing, record, kit.facts)
  const again = changing.find(
    ({ planned }) => !mayRetry && run.verb === 'rollback' && run.releasesBefore!.includes(planned),
  )
  const maker = record.kits[back?.current ?? '']
  const unseen = again ?? (maker !== undefined && (await kit.followsFrom(maker)) ? undefined : back)
  if (unseen === undefined) return []
  const before = run.releasesBefore!.join(', ') || null
  return [{ run, key: RELEASE_IN_USE, before, after: unseen.current!, instead: unseen.planned }]
}

function isOlder(kit: Kit | undefined, than: Kit | undefined): boolean {
  if (kit === undefined || than === undefined) return false
  const order = compareVersions(kit.version, than.version)
  return order === 0 ? (kit.commit?.time ?? Infinity) < (than.commit?.time ?? 0) : order < 0
}
