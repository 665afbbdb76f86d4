/** Explains why an address cannot be listened on. */

/** Thrown if a listener cannot open. The message names the address, the reason and the setting to change. */
export class ListenError extends Error {
  override readonly name = 'ListenError'
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE:
    'the port is taken by another process, or for up to a minute by a closed connection in TIME-WAIT',
  EADDRNOTAVAIL: 'this machine has no such address; an external address belongs in advertised.listeners',
  ENOTFOUND: 'the host name cannot be resolved',
  EACCES: 'a port below 1024 needs a privilege that this process does not have',
}

export function whyNotListening(error: NodeJS.ErrnoException): string {
  return `${REASONS[error.code ?? ''] ?? error.message} (${error.code ?? 'error'})`
}
