/**
 * Reads the private key, the certificate chain and the trusted authorities of a listener or a client from its settings. The content
 * of a file decides its format, because `ssl.keystore.type` is often wrong: Java also opens PKCS12 files as JKS.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ConfigError } from '../properties/config-error.ts'
import { decodeText, EncodingError, lossyText, pemBlocks } from '../runtime/text-file.ts'
import { PasswordError, readJavaStore, type Store } from './java-stores.ts'

const MAX_FILE_BYTES = 4 * 1024 * 1024
const FORMATS = ['PEM', 'PKCS12', 'JKS']

type StoreKey =
  | `ssl.${StoreKind}.${'location' | 'type' | 'password'}`
  | (typeof KEYS)[StoreKind]['inline'][number]
  | 'ssl.key.password'

export interface StoreSettings {
  get(key: StoreKey): string | null
  /** The name of the setting that gives the value, with the prefix of a listener if it has one. */
  nameOf(key: StoreKey): string
}

export interface Keystore {
  readonly key: KeyObject
  /** The certificate of the key, then its issuers. */
  readonly chain: readonly [X509Certificate, ...X509Certificate[]]
}

/** Rejects with a ConfigError that names the setting, the file and the reason. */
export async function readKeystore(settings: StoreSettings): Promise<Keystore | undefined> {
  return read(settings, 'keystore', async ({ openKey, certificates }) => {
    if (openKey === undefined) throw new ConfigError('it has no private key')
    let key: KeyObject
    try {
      key = await openKey(settings.get('ssl.key.password') ?? settings.get('ssl.keystore.password') ?? '')
    } catch (error) {
      if (error instanceof ConfigError) throw error
      throw new ConfigError(`${passwordProblem(settings, 'ssl.key.password')}, or the private key is damaged`)
    }
    return { key, chain: chainOf(key, await parseAll(certificates)) }
  })
}

/** Rejects like `readKeystore`. */
export async function readTruststore(settings: StoreSettings): Promise<X509Certificate[] | undefined> {
  return read(settings, 'truststore', ({ trusted }) => {
    if (trusted.length === 0) throw new ConfigError('it has no certificate')
    return parseAll(trusted)
  })
}

export type StoreKind = 'keystore' | 'truststore'

const KEYS = {
  keystore: {
    location: 'ssl.keystore.location',
    type: 'ssl.keystore.type',
    password: 'ssl.keystore.password',
    inline: ['ssl.keystore.key', 'ssl.keystore.certificate.chain'],
  },
  truststore: {
    location: 'ssl.truststore.location',
    type: 'ssl.truststore.type',
    password: 'ssl.truststore.password',
    inline: ['ssl.truststore.certificates'],
  },
} as const

/** The setting that gives a store, and its file unless the store is inline. A listener's own setting comes first. */
export function sourceOf(
  settings: StoreSettings,
  kind: StoreKind,
): { setting: string; path?: string } | undefined {
  const { location, inline } = KEYS[kind]
  const given = [location, inline[0]].filter((key) => settings.get(key))
  const key = given.find((one) => settings.nameOf(one) !== one) ?? given[0]
  return key && { setting: settings.nameOf(key), ...(key === location && { path: settings.get(key)! }) }
}

async function read<Result>(
  settings: StoreSettings,
  kind: StoreKind,
  use: (store: Store) => Promise<Result>,
): Promise<Result | undefined> {
  const source = sourceOf(settings, kind)
  if (source === undefined) return undefined
  const { setting, path } = source
  try {
    if (path === undefined)
      return await use(readPem(KEYS[kind].inline.map((key) => settings.get(key)).join('\n')))
    return await use(await readStore(path, settings, kind))
  } catch (error) {
    const isFromSystem = 'syscall' in (error as Error)
    const isExplained = error instanceof ConfigError || error instanceof EncodingError
    const reason = isExplained || isFromSystem ? (error as Error).message : 'it is damaged'
    const where = path === undefined ? setting : `${setting}=${path}`
    throw new ConfigError(`${where} cannot be used: ${reason}`, isFromSystem ? { cause: error } : {})
  }
}

async function contentOf(path: string): Promise<Buffer> {
  const found = await stat(path)
  if (!found.isFile() || found.size > MAX_FILE_BYTES)
    throw new ConfigError('it must be a file of at most 4 MiB')
  return readFile(path)
}

async function readStore(path: string, settings: StoreSettings, kind: StoreKind): Promise<Store> {
  const bytes = await contentOf(path)
  const { password } = KEYS[kind]
  const store = await readJavaStore(bytes, settings.get(password)).catch((error: unknown) => {
    throw error instanceof PasswordError
      ? new ConfigError(`${passwordProblem(settings, password)}, or the file is damaged`)
      : error
  })
  if (store !== undefined) return store
  // UTF-16 without a byte order mark has zeros between the letters. It gets the message of decodeText.
  if (lossyText(bytes).replaceAll('\0', '').includes('-----BEGIN '))
    return readPem(decodeText(bytes, path, pemBlocks))
  const type = settings.get(KEYS[kind].type) ?? 'JKS'
  const advice = FORMATS.includes(type.toUpperCase())
    ? ''
    : `; convert it from ${type} with keytool -importkeystore -deststoretype PKCS12`
  throw new ConfigError(`its format is not one of ${FORMATS.join(', ')}${advice}`)
}

function passwordProblem(settings: StoreSettings, key: StoreKey): string {
  return `${settings.nameOf(key)} is ${settings.get(key) === null ? 'missing' : 'wrong'}`
}

/** A block may have lost its line breaks in a properties file. Old encrypted keys have two headers. */
const PEM_BLOCK =
  /-----BEGIN ([A-Z\d ]+)-----(?:\s*Proc-Type: 4,ENCRYPTED\s*DEK-Info: (\S+)\s)?([^-]*)-----END \1-----/g

function readPem(text: string): Store {
  const blocks = Array.from(text.matchAll(PEM_BLOCK), ([, label = '', cipher, body = '']) => {
    return { label, cipher, der: Buffer.from(body, 'base64') }
  })
  if (blocks.length !== text.split('-----BEGIN').length - 1)
    throw new ConfigError('a PEM block is incomplete')
  const certificates = blocks.filter(({ label }) => label === 'CERTIFICATE').map(({ der }) => der)
  const block = blocks.find(({ label }) => label.endsWith('PRIVATE KEY'))
  const key = block && [
    `-----BEGIN ${block.label}-----`,
    ...(block.cipher === undefined ? [] : ['Proc-Type: 4,ENCRYPTED', `DEK-Info: ${block.cipher}`, '']),
    ...(block.der.toString('base64').match(/.{1,64}/g) ?? []),
    `-----END ${block.label}-----`,
  ]
  return {
    openKey: key && ((passphrase) => openPemKey(key.join('\n'), passphrase)),
    certificates,
    trusted: certificates,
  }
}

function openPemKey(key: string, passphrase: string): KeyObject {
  try {
    return createPrivateKey({ key, passphrase })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_OSSL_EVP_UNSUPPORTED') throw error
    throw new ConfigError(
      'its private key is encrypted with an old cipher, such as DES, RC2 or RC4; replace the key with the output of ' +
        'openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default -in FILE',
    )
  }
}

/** Takes one turn for each certificate, because a truststore may have hundreds. */
async function parseAll(certificates: readonly Buffer[]): Promise<X509Certificate[]> {
  const parsed: X509Certificate[] = []
  for (const der of certificates) parsed.push(await nextTurn(new X509Certificate(der)))
  return parsed
}

/** Files have their certificates in any order, and may have unrelated ones. */
function chainOf(key: KeyObject, certificates: readonly X509Certificate[]): Keystore['chain'] {
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key))
  if (own === undefined) throw new ConfigError('it has no certificate that belongs to the private key')
  const chain: [X509Certificate, ...X509Certificate[]] = [own]
  for (const last of chain) {
    const issuer = certificates.find(
      (one) => last.checkIssued(one) && !chain.some(({ raw }) => raw.equals(one.raw)),
    )
    if (issuer !== undefined) chain.push(issuer)
  }
  return chain
}
