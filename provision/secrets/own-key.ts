/** Finds and makes the age key of the person or job that runs the command. No message quotes a private key. */
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import process from 'node:process'

import { decodeText, withoutHashComments } from '../../common/runtime/text-file.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { newPrivateKey, publicKeyOf } from '../../common/security/age.ts'

const KEY_VARIABLE = 'BROKERKIT_AGE_KEY'
const FILE_VARIABLE = 'BROKERKIT_AGE_KEY_FILE'
const PRIVATE_KEY = /AGE-SECRET-KEY-[A-Z0-9-]+/gi

export interface OwnKey {
  readonly privateKey: string
  readonly publicKey: string
}

/** The file that has the key, unless BROKERKIT_AGE_KEY has it. */
export function ownKeyFile(): string {
  const named = process.env[FILE_VARIABLE]
  if (!named) return path.join(homedir(), '.config', 'brokerkit', 'age.key')
  if (!hasPrivateKey(named)) return path.resolve(named)
  throw new ProvisionError(
    `${FILE_VARIABLE} has a key, but must name a file. Put the key into ${KEY_VARIABLE}`,
  )
}

/** The variable or the file that has the key. */
export function ownKeyPlace(): string {
  return process.env[KEY_VARIABLE]?.trim() ? KEY_VARIABLE : ownKeyFile()
}

/** Says where `ownKeys` has looked in vain. */
export function noOwnKey(): string {
  return `there is no age key here: ${KEY_VARIABLE} is empty, and ${ownKeyFile()} does not exist`
}

/** Empty if there is no key. A file of age may have several. Throws ProvisionError if a key is damaged. */
export async function ownKeys(): Promise<OwnKey[]> {
  // A CI system sets the variable to nothing if the job may not see the secret.
  const given = process.env[KEY_VARIABLE]?.trim()
  if (given) return keysIn(given, KEY_VARIABLE)
  const file = ownKeyFile()
  if (!existsSync(file)) return []
  const bytes = await readFile(file).catch((error: Error) => {
    throw new ProvisionError(`${file} cannot be read: ${error.message}`)
  })
  return keysIn(decodeText(bytes, file, withoutHashComments), file)
}

/** Writes a new key as `age-keygen` does, and returns its public key. Throws ProvisionError if the file exists. */
export async function makeOwnKey(file: string): Promise<string> {
  const privateKey = await newPrivateKey()
  const publicKey = (await publicKeyOf(privateKey))!
  if (existsSync(file)) {
    const [present] = await readFile(file)
      .then((bytes) => keysIn(decodeText(bytes, file, withoutHashComments), file))
      .catch(() => [])
    throw new ProvisionError(
      `${file} exists, and was not changed. ${present === undefined ? '' : `Its public key is ${present.publicKey}. `}` +
        'For another key: npm run provision -- secrets new-key --out FILE',
    )
  }
  try {
    await mkdir(path.dirname(file), { recursive: true, mode: 0o700 })
    await writeFile(file, `# public key: ${publicKey}\n${privateKey}\n`, {
      flag: 'wx',
      mode: 0o600,
      flush: true,
    })
  } catch (error) {
    throw new ProvisionError(`${file} cannot be written: ${(error as Error).message}`)
  }
  return publicKey
}

export function hasPrivateKey(text: string): boolean {
  return text.search(PRIVATE_KEY) >= 0
}

async function keysIn(text: string, source: string): Promise<OwnKey[]> {
  const keys: OwnKey[] = []
  for (const privateKey of text.match(PRIVATE_KEY) ?? []) {
    const publicKey = await publicKeyOf(privateKey)
    if (publicKey === undefined)
      throw new ProvisionError(`the age key in ${source} is damaged. Copy it again`)
    keys.push({ privateKey, publicKey })
  }
  if (keys.length > 0) return keys
  throw new ProvisionError(
    `${source} has no private age key. Such a key begins with AGE-SECRET-KEY-, and has no passphrase`,
  )
}
