/** Which version a release is, and whether this kit works with it. A cluster rolls from, and back to, the release before, and no further. */
import { compareVersions } from '../../common/runtime/version.ts'

/** The release before this one. A clone has no tags, so messages name its commit. */
export const RELEASE_BEFORE = { version: '0.6.0', commit: '73a5058a' } as const

/** Stands for the version of a release that states none. It sorts before all others. */
export const UNSTATED_VERSION = '0.1 to 0.4'

export const UPGRADE_WITH_STOP = 'npm run provision -- upgrade --accept-unavailable'
export const KIT_BEFORE = `brokerkit ${RELEASE_BEFORE.version} (commit ${RELEASE_BEFORE.commit})`
export const TOO_OLD_PAGE = 'docs/runbooks/upgrading.md#upgrade-from-an-older-release'

/** `manifest` is the text of the release's package.json. Undefined if that is missing or damaged. */
export function versionOfManifest(manifest: string): string | undefined {
  try {
    return (JSON.parse(manifest) as { version?: string }).version ?? UNSTATED_VERSION
  } catch {
    return undefined
  }
}

/** False for an unknown version. The check of the release's sums reports a damaged package.json, and `apply` replaces it. */
export function isTooOld(version: string | undefined): boolean {
  return version !== undefined && compareVersions(version, RELEASE_BEFORE.version) < 0
}

/** For example "3f2a91c8d0e1aa07 (version 0.6.0)". */
export function releaseText(id: string, version: string | null | undefined): string {
  return version ? `${id} (version ${version})` : id
}
