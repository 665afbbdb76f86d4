/**
 * The certificate authority of one cluster. It issues the certificates of the quorum's members and of the brokers, and both
 * trust no other authority. It is kept beside cluster.yaml, in .brokerkit/NAME/certificates/authority.pem. This file has the
 * private key and the certificate. While a new authority replaces an old one, the file also has the certificates of the old
 * ones that are still trusted.
 *
 * Hosts get the certificates, never this key. A control machine without the file uses the authorities that the hosts trust. It
 * cannot issue certificates, but everything else works.
 *
 * Users' certificates come from a second authority, in users-authority.pem. The quorum gives all rights to every certificate
 * of the first one.
 */
import { createHmac, createPrivateKey, X509Certificate } from 'node:crypto'
import { chmod, mkdir, readFile, stat } from 'node:fs/promises'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { certificatesIn, keyIn } from '../../common/runtime/pem.ts'
import { decodeText, pemBlocks } from '../../common/runtime/text-file.ts'
import { assertShareable } from '../secrets/guard.ts'
import { hasSecretsFile, secretsFileOf } from '../secrets/secrets-file.ts'
import { issueLeaf, makeAuthority, type KeyAndCertificate } from './x509.ts'
import { isVouchedFor } from './host-certificates.ts'
import { hideFromGit } from '../operator/gitignore.ts'

const DAY_MS = 24 * 3_600_000
/** Certificates are valid from an hour ago, because the clocks of hosts may be behind. */
const BACKDATED_MS = 3_600_000
/** Clients that follow the rules of browsers refuse a leaf certificate that is valid for longer. */
export const LEAF_DAYS = 825
const AUTHORITY_DAYS = 3_650

export interface WantedLeaf {
  /** The common name is the cluster's name followed by this. A user's common name is only this. */
  readonly name: string
  readonly addresses: readonly string[]
  readonly uses: readonly ('server' | 'client')[]
}

export interface AuthorityPlace {
  readonly cluster: string
  /** The cluster's folder on the control machine (`clusterFolder`). */
  readonly folder: string
  /** Set for the authority that issues the users' certificates. */
  readonly ofUsers?: true
}

export class Authority {
  readonly #place: AuthorityPlace
  readonly #key: string | undefined
  /** The authority's own certificate, then those of the other trusted authorities. Each is PEM. */
  readonly #certificates: readonly string[]
  /** True if the folder does not have this version of the authority yet, so that no host knows it. */
  readonly isNew: boolean
  #saving: Promise<void> | undefined

  private constructor(
    place: AuthorityPlace,
    key: string | undefined,
    certificates: readonly string[],
    isNew: boolean,
  ) {
    this.#place = place
    this.#key = key
    this.#certificates = certificates
    this.isNew = isNew
  }

  /**
   * Loads the authority from a cluster's folder. Undefined if there is none. Throws ProvisionError if the file cannot be used.
   */
  static async load(place: AuthorityPlace): Promise<Authority | undefined> {
    const file = fileIn(place)
    const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return undefined
      throw new ProvisionError(`${file} cannot be read: ${error.message}`)
    })
    if (bytes === undefined) return undefined
    const text = decodeText(bytes, file, pemBlocks)
    const [key, certificates] = [keyIn(text), certificatesIn(text)]
    if (key === undefined || certificates.length === 0) {
      throw new ProvisionError(
        `${file} is not a certificate authority: it must have a private key and its certificate`,
      )
    }
    refuseWindows()
    if (((await stat(file)).mode & 0o077) !== 0) {
      throw new ProvisionError(
        `other users of this machine can read the key of the cluster's certificate authority. To stop that: chmod 600 ${file}`,
      )
    }
    return new Authority(place, key, certificates, false)
  }

  /** Makes a new authority. It is saved only when it issues its first certificate. */
  static async make(place: AuthorityPlace, nowMs: number): Promise<Authority> {
    refuseWindows()
    const made = await newAuthority(place, nowMs)
    return new Authority(place, made.key, [made.certificate], true)
  }

  /** Makes an authority without a key from the certificates that the hosts trust. `trust` is PEM. */
  static ofHosts(place: AuthorityPlace, trust: string): Authority {
    return new Authority(place, undefined, certificatesIn(trust), false)
  }

  get cluster(): string {
    return this.#place.cluster
  }

  /** Whether the key is here, so that the authority can issue certificates. */
  get hasKey(): boolean {
    return this.#key !== undefined
  }

  /** Where the key is, or would be. */
  get file(): string {
    return fileIn(this.#place)
  }

  get certificate(): X509Certificate {
    return new X509Certificate(this.#certificates[0]!)
  }

  /** Whether this authority replaces others. These stay trusted until all their certificates are replaced. */
  get hasPredecessors(): boolean {
    return this.#certificates.length > 1
  }

  /** The certificates that hosts must trust, as PEM. The authority's own is the first. */
  get trust(): string {
    return this.#certificates.join('')
  }

  /** Whether this authority or another trusted one has issued the certificate. */
  vouchesFor(certificate: X509Certificate): boolean {
    return isVouchedFor(certificate, this.trust)
  }

  /** Whether this authority itself has issued the certificate. */
  hasIssued(certificate: X509Certificate): boolean {
    return isVouchedFor(certificate, this.#certificates[0]!)
  }

  /** Returns a new private key and its certificate, as PEM. Throws ProvisionError if the authority's key is not here. */
  async issue(wanted: WantedLeaf, nowMs: number): Promise<string> {
    if (this.#key === undefined)
      throw new ProvisionError(
        `${this.file} is missing, so no certificate can be issued. ${howToGet(this.file, this.#place.ofUsers)}`,
      )
    await this.save()
    const notBefore = new Date(nowMs - BACKDATED_MS)
    const ends = notBefore.getTime() + LEAF_DAYS * DAY_MS
    const notAfter = new Date(Math.min(ends, this.certificate.validToDate.getTime()))
    const issuer = { key: this.#key, certificate: this.#certificates[0]! }
    const commonName = this.#place.ofUsers ? wanted.name : `${this.cluster} ${wanted.name}`
    const leaf = await issueLeaf(issuer, { ...wanted, commonName, notBefore, notAfter })
    return leaf.key + leaf.certificate
  }

  /**
   * Returns another authority, for the certificates of one service. Brokers and quorum do not trust it. Its key follows from this
   * one's, so nobody must keep it. Undefined if the key is not here.
   */
  async forService(name: string): Promise<KeyAndCertificate | undefined> {
    if (this.#key === undefined) return undefined
    const [notBefore, notAfter] = [new Date(this.certificate.validFrom), new Date(this.certificate.validTo)]
    const key = createPrivateKey(this.#key).export({ type: 'pkcs8', format: 'der' })
    const seed = createHmac('sha256', key).update(`authority of ${name}`).digest()
    return makeAuthority(serviceAuthorityName(name, this.#certificates[0]!), { notBefore, notAfter }, seed)
  }

  /**
   * Saves a new authority in the cluster's folder, readable only by this user. If the run is killed meanwhile, the old file
   * stays.
   */
  save(): Promise<void> {
    if (this.#key === undefined || !this.isNew) return Promise.resolve()
    this.#saving ??= assertShareable(this.#place.folder, 'a new CA').then(() =>
      write(this.file, this.#key + this.trust),
    )
    return this.#saving
  }

  /** Makes an authority that replaces this one. The certificates in `trusted` (each PEM) stay trusted. */
  async successor(trusted: readonly string[], nowMs: number): Promise<Authority> {
    const made = await newAuthority(this.#place, nowMs)
    return new Authority(this.#place, made.key, [made.certificate, ...trusted], true)
  }

  /** Returns this authority without the old ones that are not in `trusted` (each PEM). Its file stays as it is. */
  amongTrusted(trusted: readonly string[]): Authority {
    const certificates = this.#certificates.filter((pem, index) => index === 0 || trusted.includes(pem))
    return new Authority(this.#place, this.#key, certificates, this.isNew)
  }

  /** Returns this authority without the old ones, which are then no longer trusted. */
  withoutPredecessors(): Authority {
    if (!this.hasPredecessors) return this
    return new Authority(this.#place, this.#key, [this.#certificates[0]!], true)
  }
}

/** `parent` is the certificate of the cluster's authority, as PEM. */
export function serviceAuthorityName(service: string, parent: string): string {
  return `brokerkit ${service} authority ${new X509Certificate(parent).fingerprint256.replaceAll(':', '').slice(0, 16)}`
}

/** Says how to get the right file of an authority, or a new authority. */
export function howToGet(file: string, ofUsers = false): string {
  const folder = path.dirname(path.dirname(file))
  const copy = hasSecretsFile(folder)
    ? `Pull the latest ${path.basename(secretsFileOf(folder))}, and open it with your age key: npm run provision -- secrets sync.`
    : 'Copy that file here from the machine that made it.'
  return `${copy} If it is lost, make a new CA: npm run provision -- rotate-certs ${ofUsers ? '--new-users-ca' : '--new-ca'}`
}

function newAuthority({ cluster, ofUsers }: AuthorityPlace, nowMs: number): Promise<KeyAndCertificate> {
  const notBefore = new Date(nowMs - BACKDATED_MS)
  const notAfter = new Date(notBefore.getTime() + AUTHORITY_DAYS * DAY_MS)
  return makeAuthority(`${ofUsers ? 'users' : 'authority'} of ${cluster}`, { notBefore, notAfter })
}

function fileIn({ folder, ofUsers }: AuthorityPlace): string {
  return path.join(folder, 'certificates', ofUsers ? 'users-authority.pem' : 'authority.pem')
}

/** Writes the file into its own folder, which git ignores. */
async function write(file: string, text: string): Promise<void> {
  const folder = path.dirname(file)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await chmod(folder, 0o700)
  await hideFromGit(folder)
  await replaceFile(file, text, { mode: 0o600 })
}

/** Node cannot check or set there who may read the key. Commands that need no CA, such as `history`, work. */
function refuseWindows(): void {
  if (process.platform === 'win32')
    throw new ProvisionError(
      "This command needs the key of the cluster's CA, and Linux or macOS to protect it. On Windows, run it in WSL.",
    )
}
