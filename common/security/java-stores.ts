/**
 * Reads the two binary formats of keystores: JKS, and PKCS12 (RFC 7292). Node opens neither JKS, nor PKCS12 truststores,
 * nor the PKCS12 files of Java 8 and OpenSSL 1. Keys are derived from passwords without blocking the event loop.
 */
import {
  createDecipheriv,
  createHmac,
  createPrivateKey,
  getCipherInfo,
  hash,
  type KeyObject,
  pbkdf2,
} from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { ConfigError } from '../properties/config-error.ts'
import { Der } from '../runtime/der.ts'

/** The content of a file. Certificates are DER. */
export interface Store {
  /** Decrypts the first private key, and fails if the password is wrong. Undefined if there is no key. */
  readonly openKey: ((password: string) => KeyObject | Promise<KeyObject>) | undefined
  readonly certificates: readonly Buffer[]
  /** The certificates that count if the file is a truststore. As in Java, the issuers of a key's certificate do not. */
  readonly trusted: readonly Buffer[]
}

/** The password is wrong, or the file is damaged. No format can tell the two apart. */
export class PasswordError extends Error {
  override readonly name = 'PasswordError'
}

/** Returns undefined for other formats. As in Java, the checksum is only verified if there is a password. */
export async function readJavaStore(bytes: Buffer, password: string | null): Promise<Store | undefined> {
  const start = bytes.toString('hex', 0, 9)
  if (start.startsWith('feedfeed00000002')) return readJks(bytes, password)
  // A sequence that begins with the version 3.
  return /^30(..){1,5}020103/.test(start) ? readPkcs12(new Der(bytes), password) : undefined
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()
const sha1 = (...parts: readonly Uint8Array[]): Buffer => hash('sha1', Buffer.concat(parts), 'buffer')
const privateKey = (key: Buffer): KeyObject => createPrivateKey({ key, format: 'der', type: 'pkcs8' })

const SHA1_BYTES = 20
const JKS_KEY_ENTRY = 1
const JKS_CHECKSUM_TEXT = Buffer.from('Mighty Aphrodite')

function readJks(bytes: Buffer, password: string | null): Store {
  let at = 8
  const take = (sizeBytes: number): Buffer => {
    if (at + sizeBytes > bytes.length) throw new RangeError('the file is cut off')
    return bytes.subarray(at, (at += sizeBytes))
  }
  const integer = (): number => take(4).readUInt32BE()
  const skipText = (): Buffer => take(take(2).readUInt16BE())
  const keys: Buffer[] = []
  const certificates: Buffer[] = []
  const trusted: Buffer[] = []
  for (let entries = integer(); entries > 0; entries -= 1) {
    const hasKey = integer() === JKS_KEY_ENTRY
    // The alias and the date.
    skipText()
    take(8)
    if (hasKey) keys.push(take(integer()))
    const count = hasKey ? integer() : 1
    for (let index = 0; index < count; index += 1) {
      skipText()
      certificates.push(take(integer()))
      if (index === 0) trusted.push(certificates.at(-1)!)
    }
  }
  const [content, checksum] = [bytes.subarray(0, at), take(SHA1_BYTES)]
  if (password !== null && !sha1(utf16(password), JKS_CHECKSUM_TEXT, content).equals(checksum))
    throw new PasswordError()
  const [key] = keys
  return { certificates, trusted, openKey: key && ((keyPassword) => openJksKey(key, utf16(keyPassword))) }
}

/** The key lies between a salt and a checksum. It is masked with a chain of hashes. */
function openJksKey(entry: Buffer, password: Buffer): KeyObject {
  const sealed = new Der(entry).at(1).octets
  const key = Buffer.from(sealed.subarray(SHA1_BYTES, -SHA1_BYTES))
  let mask = sealed.subarray(0, SHA1_BYTES)
  for (let at = 0; at < key.length; at += 1) {
    if (at % SHA1_BYTES === 0) mask = sha1(password, mask)
    key[at]! ^= mask[at % SHA1_BYTES]!
  }
  if (!sha1(password, key).equals(sealed.subarray(-SHA1_BYTES))) throw new PasswordError()
  return privateKey(key)
}

const OID = {
  data: '1.2.840.113549.1.7.1',
  plainKeyBag: '1.2.840.113549.1.12.10.1.1',
  encryptedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  localKeyId: '1.2.840.113549.1.9.21',
  trustedByJava: '2.16.840.1.113894.746875.1.1',
  pbes2: '1.2.840.113549.1.5.13',
  pbeWithTripleDes: '1.2.840.113549.1.12.1.3',
  pbeWithRc2: '1.2.840.113549.1.12.1.6',
}

/** Hashes, the hashes of HMACs, and ciphers, with Node's names. */
const ALGORITHMS: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
  '1.2.840.113549.3.7': 'des-ede3-cbc',
  '2.16.840.1.101.3.4.1.2': 'aes-128-cbc',
  '2.16.840.1.101.3.4.1.22': 'aes-192-cbc',
  '2.16.840.1.101.3.4.1.42': 'aes-256-cbc',
}

const SEQUENCE = 0x30
/** Java has the same limit. */
const MAX_ITERATIONS = 5_000_000
const ITERATIONS_PER_TURN = 1000

async function readPkcs12(file: Der, password: string | null): Promise<Store> {
  const content = file.at(1, 1, 0).octets
  const mac = file.children[2]
  if (mac !== undefined && password !== null) await checkMac(mac, content, password)
  const bags: Der[] = []
  for (const part of new Der(content).children) {
    const body = part.at(1, 0)
    const safe =
      part.at(0).oid === OID.data
        ? new Der(body.octets)
        : await decrypt(body.at(1, 1), body.at(1, 2).octets, password ?? '')
    bags.push(...safe.children)
  }
  const key = bags.find(isOfType(OID.plainKeyBag, OID.encryptedKeyBag))
  const all = bags.filter(isOfType(OID.certificateBag))
  // OpenSSL marks no certificate as trusted, so all count in a file without a key.
  const isTrusted = (bag: Der): boolean =>
    key === undefined || bag.children[2]?.children.some(isOfType(OID.trustedByJava, OID.localKeyId)) === true
  return {
    certificates: all.map(certificateIn),
    trusted: all.filter(isTrusted).map(certificateIn),
    openKey: key && ((keyPassword) => keyIn(key, keyPassword)),
  }
}

function isOfType(...types: readonly string[]): (value: Der) => boolean {
  return (value) => types.includes(value.at(0).oid)
}

function certificateIn(bag: Der): Buffer {
  return bag.at(1, 0, 1, 0).octets
}

async function keyIn(bag: Der, password: string): Promise<KeyObject> {
  const value = bag.at(1, 0)
  const key =
    bag.at(0).oid === OID.plainKeyBag ? value : await decrypt(value.at(0), value.at(1).octets, password)
  return privateKey(key.bytes)
}

async function checkMac(mac: Der, content: Buffer, password: string): Promise<void> {
  const digest = nameOf(mac.at(0, 0))
  const secret = { digest, password, salt: mac.at(1).octets, iterations: iterationsOf(mac.children[2]) }
  const key = await derive(secret, 'mac', hash(digest, '', 'buffer').length)
  if (!createHmac(digest, key).update(content).digest().equals(mac.at(0, 1).octets)) throw new PasswordError()
}

async function decrypt(algorithm: Der, sealed: Buffer, password: string): Promise<Der> {
  const { cipher, key, iv } = await cipherOf(algorithm, password)
  const open = cipher === 'rc2' ? (await import('./rc2.ts')).decryptRc2 : undefined
  try {
    if (open !== undefined) return new Der(open(sealed, key, iv))
    const decipher = createDecipheriv(cipher, key, iv)
    return new Der(Buffer.concat([decipher.update(sealed), decipher.final()]))
  } catch {
    throw new PasswordError()
  }
}

async function cipherOf(
  algorithm: Der,
  password: string,
): Promise<{ cipher: string; key: Buffer; iv: Buffer }> {
  const { oid } = algorithm.at(0)
  if (oid === OID.pbes2) {
    const [derivation, scheme] = [algorithm.at(1, 0, 1), algorithm.at(1, 1)]
    const hmac = derivation.children.find(({ tag }) => tag === SEQUENCE)
    const cipher = nameOf(scheme)
    const key = await promisify(pbkdf2)(
      password,
      derivation.at(0).octets,
      iterationsOf(derivation.at(1)),
      getCipherInfo(cipher)!.keyLength,
      hmac === undefined ? 'sha1' : nameOf(hmac),
    )
    return { cipher, key, iv: scheme.at(1).octets }
  }
  if (oid !== OID.pbeWithRc2 && oid !== OID.pbeWithTripleDes) throw unknown(algorithm)
  const [cipher, keyBytes] = oid === OID.pbeWithRc2 ? ['rc2', 5] : ['des-ede3-cbc', 24]
  const secret = {
    digest: 'sha1',
    password,
    salt: algorithm.at(1, 0).octets,
    iterations: iterationsOf(algorithm.at(1, 1)),
  }
  return { cipher, key: await derive(secret, 'key', keyBytes), iv: await derive(secret, 'iv', 8) }
}

function nameOf(algorithm: Der): string {
  const name = ALGORITHMS[algorithm.at(0).oid]
  if (name === undefined) throw unknown(algorithm)
  return name
}

function unknown(algorithm: Der): ConfigError {
  return new ConfigError(
    `it uses the unknown algorithm ${algorithm.at(0).oid.slice(0, 40)}; convert it to PEM with openssl pkcs12 -legacy -in FILE`,
  )
}

function iterationsOf(value: Der | undefined): number {
  const iterations = value?.integer ?? 1
  if (iterations < 1 || iterations > MAX_ITERATIONS) throw new RangeError('too many iterations')
  return iterations
}

interface Secret {
  readonly digest: string
  readonly password: string
  readonly salt: Buffer
  readonly iterations: number
}

const PURPOSES = { key: 1, iv: 2, mac: 3 }

/** The key derivation of RFC 7292, appendix B.2. */
async function derive(
  { digest, password, salt, iterations }: Secret,
  purpose: keyof typeof PURPOSES,
  sizeBytes: number,
): Promise<Buffer> {
  const blockBytes = digest === 'sha384' || digest === 'sha512' ? 128 : 64
  const fillBlocks = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes)
  const input = Buffer.concat([fillBlocks(salt), fillBlocks(utf16(`${password}\0`))])
  let derived = Buffer.alloc(0)
  while (derived.length < sizeBytes) {
    let hashed: Buffer = Buffer.concat([Buffer.alloc(blockBytes, PURPOSES[purpose]), input])
    for (let round = 1; round <= iterations; round += 1) {
      hashed = hash(digest, hashed, 'buffer')
      if (round % ITERATIONS_PER_TURN === 0) await nextTurn()
    }
    derived = Buffer.concat([derived, hashed])
    // Each block of the input is one large number. It grows by the repeated hash plus 1.
    for (let start = 0; start < input.length; start += blockBytes) {
      for (let at = blockBytes - 1, carry = 1; at >= 0; at -= 1, carry >>= 8) {
        carry += input[start + at]! + hashed[at % hashed.length]!
        input[start + at] = carry
      }
    }
  }
  return derived.subarray(0, sizeBytes)
}
