/**
 * Writes cluster.yaml for commands that edit it. The file is written after all checks and before the hosts change. If the
 * command fails before anything has changed on the hosts, the old file is put back. If something has changed, the new file
 * stays, so that the same command or `apply` can complete the change.
 */
import { existsSync } from 'node:fs'
import { copyFile, readFile } from 'node:fs/promises'
import path from 'node:path'

import { replaceFile as replaceBytes } from '../../common/runtime/replace-file.ts'
import { lineOfLoss, lossyText } from '../../common/runtime/text-file.ts'
import type { Done } from './apply.ts'
import { ProvisionError } from '../operator/provision-error.ts'

/** A change of the file at `path`. */
export interface FileEdit {
  readonly path: string
  readonly textBefore: string
  readonly textAfter: string
}

/** Writes the file, then calls `work`. `work` must record in `done` what it has changed on the hosts. */
export async function whileWritten<T>(
  edit: FileEdit,
  done: Done,
  verb: string,
  work: () => Promise<T>,
): Promise<T> {
  const bytesBefore = await readFile(edit.path)
  if (edit.textAfter !== edit.textBefore) await replaceFile(edit.path, edit.textAfter)
  try {
    return await work()
  } catch (error) {
    throw await putBack(edit, bytesBefore, done, verb, error)
  }
}

/** Replaces the file in one step, as UTF-8 with the same permissions. If that loses letters of a comment, a copy keeps them. */
export async function replaceFile(file: string, text: string): Promise<void> {
  const line = existsSync(file) ? lineOfLoss(await readFile(file)) : undefined
  if (line !== undefined) {
    const copy = `${file}.${Date.now()}.bak`
    await copyFile(file, copy)
    process.stderr.write(
      `The comment in line ${line} of ${file} is not UTF-8, so the edit writes \uFFFD for such letters. The former file is kept as ${copy}\n`,
    )
  }
  await replaceBytes(file, text)
}

/** Puts the old file back if necessary. Returns the error for the operator. */
async function putBack(
  { path: file, textBefore, textAfter }: FileEdit,
  bytesBefore: Buffer,
  { changes, deeds }: Done,
  verb: string,
  error: unknown,
): Promise<unknown> {
  if (!(error instanceof Error)) return error
  const name = path.basename(file)
  if (changes.length + deeds.length > 0) {
    return new ProvisionError(
      `${error.message}\nSome nodes already have the changes in ${name}. To complete them, repeat the same ${verb}, or run: npm run provision -- apply`,
      { cause: error },
    )
  }
  if (textAfter !== textBefore && lossyText(await readFile(file)) === textAfter)
    await replaceBytes(file, bytesBefore)
  return new ProvisionError(`${error.message}\nNothing was changed on the hosts, and ${name} is as it was.`, {
    cause: error,
  })
}
