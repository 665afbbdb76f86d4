/** Reads the IP addresses that a host itself has, whatever other machines call it, and checks which others it reaches. */
import { BlockList, isIP } from 'node:net'

import { hostAndPort } from '../operator/host-and-port.ts'
import { asRoot, command, script, type Command } from './shell.ts'

/** Long enough for two lost packets. */
export const CONNECT_SECONDS = 4
/** A listener for a check ends by itself after this time, even if the control machine has vanished. */
const LISTEN_SECONDS = 60

export interface Port {
  /** An address or a name. */
  readonly host: string
  readonly port: number
}

export type TryResult = 'open' | 'refused' | 'unknown name' | 'no answer'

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
  { said=$(LC_ALL=C timeout ${CONNECT_SECONDS} bash -c ': < "/dev/tcp/$0/$1"' "$address" "$port" 2>&1) ||
    case "$must_listen $said" in false*'Connection refused'*) ;; *) echo "$address" ;; esac; } &
done; wait; } | sort -V`,
    String(port),
    String(mustListen),
    ...addresses,
  )
}

/** Connects to all ports at once, and sends nothing. Prints a line for each port: its index, and "open" or the error. */
export function tryPorts(ports: readonly Port[]): Command {
  return script(
    `index=0
while [ $# -gt 0 ]; do
  { if said=$(LC_ALL=C timeout ${CONNECT_SECONDS} bash -c ': < "/dev/tcp/$0/$1"' "$1" "$2" 2>&1); then said=open; fi
    printf '%s %s\\n' "$index" "$(printf '%s' "$said" | head -n 1)"; } &
  index=$((index + 1)); shift 2
done; wait`,
    ...ports.flatMap(({ host, port }) => [host, String(port)]),
  )
}

export function parseTries(stdout: string, count: number): TryResult[] {
  const said = new Map(
    [...stdout.matchAll(/^(\d+) (.*)$/gm)].map(([, index, text]) => [Number(index), text!]),
  )
  return Array.from({ length: count }, (_, index) => resultOf(said.get(index) ?? ''))
}

/** Understands the words of tryPorts(), and Node's error codes. */
export function resultOf(said: string): TryResult {
  if (said === 'open') return said
  if (/Connection refused|ECONNREFUSED/.test(said)) return 'refused'
  return /name resolution|not known|No address|ENOTFOUND|EAI_AGAIN/.test(said) ? 'unknown name' : 'no answer'
}

/**
 * Accepts and closes connections at this address until stdin is closed. Prints "listening" once something listens there, or
 * else "cannot". It uses a program of systemd, because a new host has no Node yet.
 */
export function listenForCheck({ host, port }: Port): Command {
  return script(
    `timeout ${LISTEN_SECONDS} systemd-socket-activate --listen="$1" --accept true < /dev/null > /dev/null 2>&1 &
listener=$!; trap 'kill $listener 2> /dev/null || true; wait' EXIT
listens() { [ -n "$(ss -Hltn src "$1")" ]; }
while kill -0 $listener 2> /dev/null && ! listens "$1"; do sleep 0.05; done
if listens "$1"; then echo listening; else echo cannot; fi
cat > /dev/null`,
    hostAndPort(host, port),
  )
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4'
}
