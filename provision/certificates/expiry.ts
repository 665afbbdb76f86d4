/** Warns about certificates that expire soon. */
import { WARNED_DAYS } from '../../diagnosis/certificate-problems.ts'
import { certificatesOf, dayOf, type HostCertificates } from './host-certificates.ts'
import { CERTIFICATE_FILES, CLIENT_CERTIFICATE_FILES } from '../commands/host-layout.ts'

const DAY_MS = 24 * 3_600_000

/** Returns a line for each certificate of the node that expires soon, with the command that renews it. */
export function expiryWarnings(node: number, found: HostCertificates, nowMs: number): string[] {
  return certificatesOf(found).flatMap(({ path, certificate }) => {
    const days = Math.floor((certificate.validToDate.getTime() - nowMs) / DAY_MS)
    if (days >= WARNED_DAYS) return []
    const when =
      days < 0 ? `expired on ${dayOf(certificate)}` : `expires in ${days} days, on ${dayOf(certificate)}`
    return [`node ${node}: ${path} ${when}. To renew it: ${renewalOf(path)}`]
  })
}

/** Says how to renew the certificates in this file of a host. */
export function renewalOf(path: string): string {
  const rotate = 'npm run provision -- rotate-certs'
  if (path === CLIENT_CERTIFICATE_FILES.forClients)
    return 'replace the files that cluster.yaml names under tls, then npm run provision -- apply'
  if (path === CLIENT_CERTIFICATE_FILES.usersTrust) return `${rotate} --new-users-ca`
  return path === CERTIFICATE_FILES.trust ? `${rotate} --new-ca` : rotate
}
