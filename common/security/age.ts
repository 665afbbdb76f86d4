/**
 * Encrypts and decrypts in the format of age (age-encryption.org/v1). Text has ASCII armor. The program `age` opens the result.
 * The library is loaded at its first use, because most commands never need it.
 */
import { buffer } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Stanza } from 'age-encryption'

/** The type of our stanza in the header. Other programs skip a stanza that they do not know. */
const LABEL = 'brokerkit-label'

const library = () => import('age-encryption')

/** Encrypts `content` for these public keys. Everybody can read `label`, but a changed label makes the file unusable. */
export async function seal(
  publicKeys: readonly string[],
  content: Uint8Array | string,
  label?: string,
): Promise<string> {
  const age = await library()
  const encrypter = new age.Encrypter()
  for (const key of publicKeys) encrypter.addRecipient(key)
  if (label !== undefined)
    encrypter.addRecipient({ wrapFileKey: () => [new age.Stanza([LABEL], Buffer.from(label))] })
  return age.armor.encode(await encrypter.encrypt(content))
}

/** Like `seal`, for a server: each part has its own turn of the event loop. */
export async function sealInTurns(publicKeys: readonly string[], parts: readonly Buffer[]): Promise<Buffer> {
  const encrypter = new (await library()).Encrypter()
  for (const key of publicKeys) encrypter.addRecipient(key)
  const rest = [...parts]
  const content = new ReadableStream<Uint8Array>({
    async pull(controller) {
      await nextTurn()
      if (rest.length > 0) controller.enqueue(rest.shift()!)
      else controller.close()
    },
  })
  return buffer(await encrypter.encrypt(content))
}

/** Throws if none of the keys fits, or if the text is damaged. */
export async function unseal(privateKeys: readonly string[], sealed: string | Buffer): Promise<Buffer> {
  const age = await library()
  const decrypter = new age.Decrypter()
  for (const key of privateKeys) decrypter.addIdentity(key)
  return Buffer.from(await decrypter.decrypt(typeof sealed === 'string' ? age.armor.decode(sealed) : sealed))
}

/** Needs no key. Undefined if the text has no label, or if its header is damaged. */
export async function labelOf(sealed: string): Promise<string | undefined> {
  const age = await library()
  const decrypter = new age.Decrypter()
  let found: Stanza | undefined
  // The library shows the header only to a key. This key opens nothing, so the decryption always fails.
  decrypter.addIdentity({
    unwrapFileKey(stanzas: Stanza[]) {
      found = stanzas.find(({ args }) => args[0] === LABEL)
      return null
    },
  })
  try {
    await decrypter.decrypt(age.armor.decode(sealed))
  } catch {}
  return found && Buffer.from(found.body).toString()
}

export async function newPrivateKey(): Promise<string> {
  return (await library()).generateX25519Identity()
}

/** Undefined if the text is not a private key. */
export async function publicKeyOf(privateKey: string): Promise<string | undefined> {
  return (await library()).identityToRecipient(privateKey).catch(() => undefined)
}

export function isPublicKey(text: string): Promise<boolean> {
  return seal([text], '').then(
    () => true,
    () => false,
  )
}
