/**
 * Reads and writes CLUSTER.secrets.age, which lies beside cluster.yaml. Its content is JSON with the text of each secret
 * by its name. `folder` is always the cluster's folder, .brokerkit/CLUSTER.
 */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { decodeText, pemBlocks } from '../../common/runtime/text-file.ts'
import { placeOf, Repository } from '../cluster-file/git.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { labelOf, seal, unseal } from '../../common/security/age.ts'
import { isUsable } from './kinds.ts'
import { hasKey, labelText, namesOf, parseLabel, type Label, type Person, type Team } from './label.ts'
import { secretOf, type Secrets } from './merge.ts'
import { noOwnKey, ownKeys } from './own-key.ts'

/** Git's marks around the two sides of a conflict. Between them there may be the common ancestor. */
const CONFLICT = /^<{7}.*\n([^]*?)(?:^\|{7}.*\n[^]*?)?^={7}\n([^]*?)^>{7}.*\n?/gm

export interface Sealed {
  readonly label: Label
  readonly text: string
}

export function secretsFileOf(folder: string): string {
  return path.join(folder, '../..', `${path.basename(folder)}.secrets.age`)
}

export function hasSecretsFile(folder: string): boolean {
  return existsSync(secretsFileOf(folder))
}

/**
 * Needs no key. Returns nothing if there is no file, and both sides if git has left a conflict in it. Throws ProvisionError
 * if it is damaged.
 */
export async function readSealed(folder: string): Promise<Sealed[]> {
  const file = secretsFileOf(folder)
  if (!existsSync(file)) return []
  const bytes = await readFile(file).catch((error: Error) => {
    throw new ProvisionError(`${file} cannot be read: ${error.message}`)
  })
  const whole = decodeText(bytes, file, pemBlocks).replaceAll('\r\n', '\n')
  const sides = new Set(['$1', '$2'].map((side) => whole.replaceAll(CONFLICT, side)))
  return Promise.all(
    [...sides].map(async (text) => {
      const label = parseLabel(await labelOf(text))
      if (label === undefined) throw damaged(file)
      return { label, text }
    }),
  )
}

/** The people whom any committed version of the file has removed. So a revert in git lets nobody in again. */
export async function removedEarlier(folder: string): Promise<Person[]> {
  const file = await placeOf(secretsFileOf(folder))
  if (!existsSync(file)) return []
  const texts = await (await Repository.around(path.dirname(file)))?.versionsOf(file, undefined)
  const labels = await Promise.all((texts ?? []).map((text) => labelOf(text.replaceAll('\r\n', '\n'))))
  return labels.flatMap((label) => parseLabel(label)?.removed ?? [])
}

/** Throws ProvisionError if no key of this person or job fits, or if the content is damaged. */
export async function openSealed(folder: string, { label, text }: Sealed): Promise<Secrets> {
  const file = secretsFileOf(folder)
  const privateKey = await keyFor(file, label)
  try {
    const texts = JSON.parse((await unseal([privateKey], text)).toString()) as Record<string, string>
    // The names come from the label, which has only names of known kinds.
    const secrets = Object.entries(label.secrets).map(
      ([name, version]) => [name, secretOf(texts[name]!, version)] as const,
    )
    if (secrets.every(([name, secret]) => isUsable(name, secret.text))) return new Map(secrets)
  } catch {
    // The message of a parser may quote the content.
  }
  throw damaged(file)
}

export function sealedText(team: Team, secrets: Secrets): Promise<string> {
  const texts = Object.fromEntries([...secrets].map(([name, { text }]) => [name, text]))
  const keys = team.people.map(({ publicKey }) => publicKey)
  return seal(keys, `${JSON.stringify(texts, undefined, 2)}\n`, labelText(team, secrets))
}

export async function writeSealed(folder: string, team: Team, secrets: Secrets): Promise<void> {
  const file = secretsFileOf(folder)
  await replaceFile(file, await sealedText(team, secrets)).catch((error: Error) => {
    throw new ProvisionError(`${file} cannot be written: ${error.message}`)
  })
}

async function keyFor(file: string, { people, removed }: Team): Promise<string> {
  const keys = await ownKeys()
  const fitting = keys.find(({ publicKey }) => hasKey(people, publicKey))
  if (fitting !== undefined) return fitting.privateKey
  const own = keys[0]?.publicKey
  const ask = (key: string): string =>
    `ask one of ${namesOf(people)} to run this and to push the file: npm run provision -- secrets add YOUR-NAME ${key}`
  const way =
    own === undefined
      ? `${noOwnKey()}. Make a key with: npm run provision -- secrets new-key. Then ${ask('PUBLIC-KEY')}`
      : hasKey(removed, own)
        ? `your key ${own} was removed from it. Only a new key can get in`
        : `it is not encrypted for your key. Pull the latest file, or ${ask(own)}`
  throw new ProvisionError(`${file} cannot be opened, because ${way}`)
}

function damaged(file: string): ProvisionError {
  return new ProvisionError(
    `${file} is damaged, or a later release of brokerkit wrote it. Use that release, or restore the file: ` +
      `git checkout HEAD -- ${path.basename(file)} (git log shows earlier commits of it)`,
  )
}
