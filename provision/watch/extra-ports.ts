/** Checks whether a host reaches the ports through which the extra brokers of the other nodes replicate. */
import { nounFor } from '../../common/runtime/words.ts'
import { portsOfBrokers } from '../cluster-file/processes.ts'
import type { SecurityMode } from '../cluster-file/security.ts'
import { lookForBlocked } from '../commands/addresses.ts'
import { replicationPort } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'

export interface BlockedPort {
  readonly address: string
  readonly port: number
  /** The try got no answer, not even a refusal. */
  readonly isSilent?: boolean
}

/**
 * Leaves out addresses whose first port is out of reach, too: then the cause is not a forgotten port, and each try would take
 * seconds. A refused connection counts only with `mustListen`, because no broker may be there.
 */
export async function blockedExtraPorts(
  { host }: Node,
  addresses: readonly string[],
  {
    mode = 'none',
    processes,
    mustListen = false,
  }: { readonly mode: SecurityMode | undefined; readonly processes: number; readonly mustListen?: boolean },
): Promise<BlockedPort[]> {
  if (processes === 1 || addresses.length === 0) return []
  const blockedAt = async (port: number, those: readonly string[]): Promise<BlockedPort[]> => {
    const { stdout } = await host.run(lookForBlocked(port, those, { mustListen }))
    return stdout.split('\n').flatMap((address) => (address === '' ? [] : [{ address, port }]))
  }
  const [first, ...extras] = portsOfBrokers(replicationPort(mode !== 'none'), processes)
  const away = await blockedAt(first!, addresses)
  const reached = addresses.filter((address) => !away.some((other) => other.address === address))
  const blocked: BlockedPort[] = []
  // One after another, because sshd limits the sessions of a connection.
  for (const port of extras) blocked.push(...(await blockedAt(port, reached)))
  return blocked
}

/** "port 10092" or "ports 10092, 11092". */
export function portNames(ports: readonly number[]): string {
  return `${nounFor(ports.length, 'port')} ${ports.join(', ')}`
}
