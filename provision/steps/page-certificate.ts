/**
 * Installs the certificate of a companion that other machines reach. By default no authority has signed it. The cluster's authority must
 * not, because the companion could then pose as its node's broker or quorum member.
 */
import { certificatesIn, firstCertificate } from '../../common/runtime/pem.ts'
import {
  Authority,
  type AuthorityPlace,
  howToGet,
  LEAF_DAYS,
  serviceAuthorityName,
} from '../certificates/authority.ts'
import { described, isFor, isVouchedFor } from '../certificates/host-certificates.ts'
import { issueLeaf, type KeyAndCertificate, makeAuthority } from '../certificates/x509.ts'
import { sealed, type FoundCertificates } from '../commands/certificates.ts'
import { putFile } from '../commands/files.ts'
import { ROOT_ONLY } from '../commands/host-layout.ts'
import type { Pending } from '../plan/difference.ts'
import type { Host } from '../ssh/host.ts'
import { accessOf } from './files.ts'
import type { Companion } from '../cluster-file/companions/companion.ts'
import { CONSOLE } from '../cluster-file/console.ts'
import { ProvisionError } from '../operator/provision-error.ts'

const DAY_MS = 24 * 3_600_000
const RENEWED_DAYS = 30

export interface WantedPageCertificate {
  /** The operator's key and chain as PEM, or `kept` for the ones that the host has. */
  readonly own: string | undefined
  readonly names: readonly string[]
  /** Replaces a certificate of ours, even if it is still good. */
  readonly renew: boolean
  /** Gives all nodes and all renewals one issuer, so that programs can trust it. `trust` has the cluster's authorities on the host. */
  readonly shared?: { readonly place: AuthorityPlace; readonly trust: string } | undefined
}

export function lookAtPageCertificate(
  host: Host,
  found: FoundCertificates | undefined,
  { own, names, renew, shared }: WantedPageCertificate,
  nowMs: number,
  companion: Companion = CONSOLE,
): Pending[] {
  const name = `${companion.folder}/${companion.certificateFile}`
  const commonName = `brokerkit ${companion.name}`
  const present = found?.isWhole === true ? firstCertificate(found.text) : undefined
  // While the hosts trust two authorities, programs may know only the old issuer.
  const waitsForClients = certificatesIn(shared?.trust ?? '').length > 1
  const isGood =
    own === undefined
      ? (!renew || waitsForClients) &&
        present?.subject === `CN=${commonName}` &&
        (shared === undefined || issuersFor(companion, shared.trust).includes(present.issuer)) &&
        names.every((one) => isFor(present, one)) &&
        present.validToDate.getTime() > nowMs + RENEWED_DAYS * DAY_MS
      : present !== undefined && (own === 'kept' || found!.text === certificatesIn(own).join(''))
  if (isGood) return accessOf(host, 'certificate', name, found!, ROOT_ONLY)
  const given = own === 'kept' ? undefined : own
  return [
    {
      kind: 'certificate',
      name,
      before: found === undefined ? null : described(found.text),
      after:
        given === undefined
          ? `a new one for ${names.join(', ')}, ${shared === undefined ? 'which no CA has signed' : `from the CA of ${companion.title}`}`
          : described(given),
      done: `${found === undefined ? 'wrote' : 'changed'} ${name}`,
      async carryOut() {
        await host.run(putFile(name, ROOT_ONLY), {
          stdin: sealed(
            given ??
              (await issued(commonName, names, nowMs, shared && (await sharedIssuer(companion, shared)))),
          ),
        })
      },
    },
  ]
}

function issuersFor({ name }: Companion, trust: string): string[] {
  return certificatesIn(trust).map((parent) => `CN=${serviceAuthorityName(name, parent)}`)
}

/** Throws ProvisionError. */
async function sharedIssuer(
  { name, title }: Companion,
  { place, trust }: NonNullable<WantedPageCertificate['shared']>,
): Promise<KeyAndCertificate> {
  const own = await Authority.load(place)
  const issuer = own && isVouchedFor(own.certificate, trust) ? await own.forService(name) : undefined
  if (issuer !== undefined) return issuer
  const { file } = Authority.ofHosts(place, trust)
  throw new ProvisionError(
    `${title} needs a certificate, but ${file} is missing or outdated. ${howToGet(file)}`,
  )
}

/** Without a shared issuer, the key of its issuer is thrown away, so a browser that trusts this certificate trusts no other. */
async function issued(
  commonName: string,
  addresses: readonly string[],
  nowMs: number,
  shared?: KeyAndCertificate,
): Promise<string> {
  const validity = {
    notBefore: new Date(nowMs - DAY_MS),
    notAfter: new Date(nowMs + (LEAF_DAYS - 1) * DAY_MS),
  }
  const issuer = shared ?? (await makeAuthority(`${commonName} of ${addresses[0]}`, validity))
  const leaf = await issueLeaf(issuer, { ...validity, commonName, addresses, uses: ['server'] })
  return leaf.key + leaf.certificate + issuer.certificate
}
