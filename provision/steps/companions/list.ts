/** Lists the installers, and reads what cluster.yaml wants of each. */
import { COMPANION_NAMES, type CompanionName } from '../../cluster-file/companions/list.ts'
import { settingsOf, type HostsTarget } from '../../hosts/fleet.ts'
import { desiredTrust } from '../companion.ts'
import { consoleInstaller } from '../console.ts'
import { workerInstaller } from '../workers.ts'
import type { Installer, Wanted } from './installer.ts'
import { mirrorInstaller } from './mirror.ts'
import { schemasInstaller } from './schemas.ts'

export const INSTALLERS: Readonly<Record<CompanionName, Installer>> = {
  console: consoleInstaller,
  schemas: schemasInstaller,
  connect: workerInstaller,
  mirror: mirrorInstaller,
}

/** Null removes a companion. A run leaves a companion alone if its name is missing. */
export type WantedCompanions = Readonly<Partial<Record<CompanionName, Wanted | null | undefined>>>

/** Asks no host. Throws ProvisionError if a file cannot be used. */
export async function wantedCompanions(target: HostsTarget, isSecure: boolean): Promise<WantedCompanions> {
  const all = COMPANION_NAMES.map(
    async (name) => [name, await wantedBy(INSTALLERS[name], target, isSecure)] as const,
  )
  return Object.fromEntries(await Promise.all(all))
}

export async function wantedBy(
  installer: Installer,
  target: HostsTarget,
  isSecure: boolean,
): Promise<Wanted | null> {
  if (installer.wanted !== undefined) return installer.wanted(target, isSecure)
  const file = settingsOf(target)
  const desired = installer.companion.desired(file)
  if (desired === undefined) return null
  return {
    ...target.inventory,
    desired: { ...desired, ...(await desiredTrust(file, isSecure)) },
    secrets: new Map(),
  }
}
