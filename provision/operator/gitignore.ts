/** The folders with keys, records and archives may lie in the user's repository. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'

export const GITIGNORE = '.gitignore'

/** Makes git ignore everything in the folder. */
export function hideFromGit(folder: string): Promise<void> {
  return writeFile(path.join(folder, GITIGNORE), '*\n', { flush: true })
}
