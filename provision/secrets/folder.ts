/** Reads and writes the secrets in a cluster's folder, .brokerkit/CLUSTER. Commands use these files, never the secrets file. */
import { existsSync } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import path from 'node:path'

import { refuseTwinOnDisk } from '../../common/runtime/letter-case.ts'
import { replaceFile } from '../../common/runtime/replace-file.ts'
import { readText } from '../../common/runtime/text-file.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { FOLDERS, kindOf } from './kinds.ts'
import { parseLabel, type Label } from './label.ts'
import { secretOf, type Secret, type Secrets } from './merge.ts'
import { hideFromGit } from '../operator/gitignore.ts'

/** Has the label of the secrets file as it was after the last sync. It shows which secrets were changed here since. */
export const SYNCED = 'secrets-synced.json'

export interface FolderCopy {
  readonly secrets: Secrets
  readonly synced: Label | undefined
}

/** Throws ProvisionError if a file cannot be read. */
export async function readFolder(folder: string): Promise<FolderCopy> {
  const textOf = (name: string): string => readText(path.join(folder, name)).replaceAll('\r\n', '\n')
  const has = (name: string): boolean => existsSync(path.join(folder, name))
  try {
    const synced = has(SYNCED) ? parseLabel(textOf(SYNCED)) : undefined
    const secrets = new Map<string, Secret>()
    for (const part of FOLDERS.filter(has)) {
      const names = (await readdir(path.join(folder, part))).map((file) => `${part}/${file}`)
      for (const name of names.filter(kindOf)) {
        const text = textOf(name)
        // A run that is killed while it writes a recovery key leaves an empty file.
        if (text.trim() !== '') secrets.set(name, secretOf(text, synced?.secrets[name]))
      }
    }
    return { secrets, synced }
  } catch (error) {
    throw new ProvisionError(`the secrets in ${folder} cannot be read: ${(error as Error).message}`)
  }
}

/** Only this user can read the file, and git ignores it. Throws ProvisionError. */
export async function putIntoFolder(folder: string, name: string, text: string): Promise<void> {
  const file = path.join(folder, name)
  try {
    await mkdir(path.dirname(file), { recursive: true, mode: 0o700 })
    await hideFromGit(folder)
    refuseTwinOnDisk(file)
    await replaceFile(file, text, { mode: 0o600 })
  } catch (error) {
    throw new ProvisionError(`${file} cannot be written: ${(error as Error).message}`)
  }
}
