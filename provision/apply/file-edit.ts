/**
 * Writes cluster.yaml for commands that edit it. The file is written after all checks and before the hosts change. If the
 * command fails before anything has changed on the hosts, the old file is put back. If something has changed, the new file
 * stays, so that the same command or `apply` can complete the change.
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { replaceFile as replaceBytes } from '../../common/runtime/replace-file.ts'
import { decodeText, encodeTextLike } from '../../common/runtime/text-file.ts'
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
  if (edit.textAfter !== edit.textBefore) await replaceFile(edit.path, edit.textAfter)
  try {
    return await work()
  } catch (error) {
    throw await putBack(edit, done, verb, error)
  }
}

/** Replaces the file in one step, with the same permissions and encoding. */
export async function replaceFile(file: string, text: string): Promise<void> {
  await replaceBytes(file, encodeTextLike(await readFile(file), text))
}

/** Puts the old file back if necessary. Returns the error for the operator. */
async function putBack(
  { path: file, textBefore, textAfter }: FileEdit,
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
  if (textAfter !== textBefore && decodeText(await readFile(file)) === textAfter)
    await replaceFile(file, textBefore)
  return new ProvisionError(`${error.message}\nNothing was changed on the hosts, and ${name} is as it was.`, {
    cause: error,
  })
}
