/** Extracts certificates and private keys from PEM texts (RFC 7468). Ignores any text between the blocks. */
import { X509Certificate } from 'node:crypto'

const CERTIFICATE = /-----BEGIN CERTIFICATE-----\r?\n[A-Za-z0-9+/=\s]+\n-----END CERTIFICATE-----/g
const KEY = /-----BEGIN PRIVATE KEY-----\r?\n[A-Za-z0-9+/=\s]+\n-----END PRIVATE KEY-----/

/** Returns the block of each certificate, with newlines as line ends. */
export function certificatesIn(text: string): string[] {
  return (text.match(CERTIFICATE) ?? []).map(ended)
}

/** Returns the block of the first private key. */
export function keyIn(text: string): string | undefined {
  const found = KEY.exec(text)?.[0]
  return found === undefined ? undefined : ended(found)
}

/** Returns the first certificate, or undefined if there is none or it cannot be read. */
export function firstCertificate(text: string): X509Certificate | undefined {
  const [pem] = certificatesIn(text)
  if (pem === undefined) return undefined
  try {
    return new X509Certificate(pem)
  } catch {
    return undefined
  }
}

function ended(block: string): string {
  return `${block.replaceAll('\r', '')}\n`
}
