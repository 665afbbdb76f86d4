/**
 * Tells a client of TLS 1.2 that its certificate is refused. Without an alert, Java's clients name no cause and try
 * again until their timeout.
 *
 * Node verifies a certificate only after OpenSSL has finished the handshake, and has no call that sends an alert. But
 * during the event `secure`, the broker's last messages have not left yet, so the client still expects records without
 * encryption. With TLS 1.3 it expects encrypted ones, and gets no alert.
 */
import { writeSync } from 'node:fs'
import type { TLSSocket } from 'node:tls'
import { descriptorOf } from '../network.ts'
import type { HandshakeProblem } from './problems.ts'

/** The type of the record, its version, its length, and the level "fatal" (RFC 5246, section 7.2). */
const HEADER = [21, 3, 3, 0, 2, 2]
const BAD_CERTIFICATE = 42
const DESCRIPTIONS: Partial<Record<HandshakeProblem, number>> = {
  'wrong purpose': 43,
  expired: 45,
  'foreign authority': 48,
}

/** Call it during the event `secure`, and then close the socket. */
export function sendAlert(socket: TLSSocket, problem: HandshakeProblem): void {
  const descriptor = descriptorOf(socket)
  if (descriptor === undefined || socket.getProtocol() !== 'TLSv1.2') return
  try {
    writeSync(descriptor, Buffer.of(...HEADER, DESCRIPTIONS[problem] ?? BAD_CERTIFICATE))
  } catch {
    // The client has left, or does not read.
  }
}
