/** Reads the date of the certificate that a broker shows to clients. This is for brokers whose metrics the console cannot read. */
import { isIP } from 'node:net'
import { connect, type ConnectionOptions } from 'node:tls'

const TIMEOUT_MS = 5_000

/** Undefined if there is no handshake. Nothing is sent, so the certificate need not be trusted: it may have expired. */
export function certificateEnd(
  host: string,
  port: number,
  tls: ConnectionOptions,
  signal: AbortSignal,
): Promise<number | undefined> {
  return new Promise((resolve) => {
    const socket = connect({
      ...(isIP(host) === 0 && { servername: host }),
      ...tls,
      host,
      port,
      rejectUnauthorized: false,
    })
    const giveUp = (): void => void socket.destroy()
    signal.addEventListener('abort', giveUp)
    socket.setTimeout(TIMEOUT_MS, giveUp).on('error', giveUp)
    socket.once('secureConnect', () => {
      resolve(socket.getPeerX509Certificate()?.validToDate.getTime())
      socket.end()
      socket.resume()
    })
    socket.once('close', () => {
      signal.removeEventListener('abort', giveUp)
      resolve(undefined)
    })
  })
}
