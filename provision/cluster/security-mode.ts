/** Reads from the hosts how secure a cluster is. */
import { parseProperties } from '../../broker/config/properties-file.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { securityModeOf, strictest, type SecurityMode } from '../plan/security.ts'

/** Undefined if no host has been provisioned. */
export async function securityModeOn(nodes: readonly Node[]): Promise<SecurityMode | undefined> {
  const found = await Promise.all(nodes.map(({ host }) => host.attempt(readFile(CONFIG_FILES[BROKER_UNIT]))))
  const present = found.filter(({ exitCode }) => exitCode === 0)
  return strictest(present.map(({ stdout }) => securityModeOf(parseProperties(stdout))))
}
