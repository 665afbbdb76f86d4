/**
 * Carries out one request of bucket-requests.ts on a host. Reads a BucketQuestion as JSON from stdin, and prints the Prefix.
 * Kits of other releases call it, so fields may only be added.
 */
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { json } from 'node:stream/consumers'

import { answer, storeOf, type BucketRequest } from './bucket-requests.ts'
import { printOutcome } from './open-quorum.ts'

export interface BucketQuestion {
  readonly request: BucketRequest
  readonly settings: Readonly<Record<string, string>>
  /** The texts of files, by the setting that names each. So a new login is tested before it replaces one that works. */
  readonly files?: Readonly<Record<string, string>>
}

await printOutcome(async () => {
  // The parser's message might quote the login.
  const {
    request,
    settings,
    files = {},
  } = (await json(process.stdin).catch(() => {
    throw new Error('the request is not JSON')
  })) as BucketQuestion
  // In memory, so that a full disk does not matter.
  const folder = await mkdtempDisposable('/dev/shm/brokerkit-')
  try {
    const tried = { ...settings }
    for (const [setting, text] of Object.entries(files)) {
      tried[setting] = path.join(folder.path, setting)
      await writeFile(tried[setting], text)
    }
    return await answer(storeOf(tried), request)
  } catch (error) {
    const copy = path.join(folder.path, 'bucket.login.file')
    throw new Error((error as Error).message.replace(copy, 'the file that bucket.loginFile names'), {
      cause: error,
    })
  } finally {
    await folder.remove()
  }
})
