/** Reads from the hosts how secure a cluster is. */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { securityModeOf, strictest } from '../plan/security.ts'
import type { SecurityMode } from '../cluster-file/security.ts'

/** Undefined if no host has been provisioned. */
export async function securityModeOn(nodes: readonly Node[]): Promise<SecurityMode | undefined> {
  return strictest((await propertiesOn(nodes)).map(securityModeOf))
}

/** The server.properties of the hosts. Leaves out a file that is missing or was emptied, because it shows no mode. */
export async function propertiesOn(nodes: readonly Node[]): Promise<ReadonlyMap<string, string>[]> {
  const found = await Promise.all(nodes.map(({ host }) => host.attempt(readFile(CONFIG_FILES[BROKER_UNIT]))))
  return found
    .map(({ stdout }) => parseProperties(stdout))
    .filter((properties) => properties.has('listeners'))
}
