/** Reads the IP addresses that a host itself has, whatever other machines call it, and checks which others it reaches. */
import { BlockList, isIP } from 'node:net'

import { asRoot, command, script, type Command } from './shell.ts'

export interface OwnAddresses {
  /** In the notation of the host. */
  readonly all: readonly string[]
  /** Compares addresses, not their text, so any notation works. */
  has(address: string): boolean
}

/** Lists the addresses of the host's interfaces, without loopback and link-local addresses. */
export function lookAtAddresses(): Command {
  return asRoot(command('hostname', '--all-ip-addresses'))
}

export function parseAddresses(stdout: string): OwnAddresses {
  const all = stdout.split(/\s+/).filter((word) => isIP(word) !== 0)
  const list = new BlockList()
  for (const address of all) list.addAddress(address, familyOf(address))
  return { all, has: (address) => isIP(address) !== 0 && list.check(address, familyOf(address)) }
}

/**
 * Prints each address at which the host cannot reach this port. A refused connection has passed the firewall, so it counts
 * only with `mustListen`. Sends nothing, so brokers log nothing.
 */
export function lookForBlocked(
  port: number,
  addresses: readonly string[],
  { mustListen = false } = {},
): Command {
  return script(
    `port=$1; must_listen=$2; shift 2
{ for address in "$@"; do
  { said=$(LC_ALL=C timeout 4 bash -c ': < "/dev/tcp/$0/$1"' "$address" "$port" 2>&1) ||
    case "$must_listen $said" in false*'Connection refused'*) ;; *) echo "$address" ;; esac; } &
done; wait; } | sort -V`,
    String(port),
    String(mustListen),
    ...addresses,
  )
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4'
}
