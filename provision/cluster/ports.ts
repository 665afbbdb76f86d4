/** Tries ports from this machine and from hosts. A try sends nothing, so brokers count neither a client nor a failed login. */
import { once } from 'node:events'
import { connect } from 'node:net'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import { CONNECT_SECONDS, parseTries, resultOf, tryPorts } from '../commands/addresses.ts'
import type { Port, TryResult } from '../commands/addresses.ts'
import type { Node } from '../hosts/node.ts'
import { BROKERS } from '../plan/security.ts'

export interface ClientPort extends Port {
  readonly broker: number
  readonly listener: string
}

/** The addresses that the brokers give to clients. */
export function advertisedPorts({ brokers }: Pick<MetadataImage, 'brokers'>): ClientPort[] {
  return [...brokers.values()]
    .filter(({ shuttingDown }) => !shuttingDown)
    .toSorted((a, b) => a.id - b.id)
    .flatMap(({ id, endpoints }) =>
      endpoints
        .filter(({ listener }) => listener !== BROKERS)
        .map(({ listener, host, port }) => ({ broker: id, listener, host, port })),
    )
}

/** Returns the results in the order of `ports`. Undefined if the host cannot be asked. */
export function tryFrom({ host }: Node, ports: readonly Port[]): Promise<TryResult[] | undefined> {
  return host.run(tryPorts(ports)).then(
    ({ stdout }) => parseTries(stdout, ports.length),
    () => undefined,
  )
}

/** `isOwn` says that the address is one of this machine. */
export async function tryFromHere({ host, port }: Port): Promise<{ result: TryResult; isOwn: boolean }> {
  const socket = connect({ host, port })
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_SECONDS * 1_000) })
    return { result: 'open', isOwn: socket.localAddress === socket.remoteAddress }
  } catch (error) {
    return { result: resultOf(String((error as NodeJS.ErrnoException).code)), isOwn: false }
  } finally {
    socket.destroy()
  }
}
