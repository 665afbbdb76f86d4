/** For programs that get a broker's settings on stdin, because the host may not have them yet. */
import { rmSync } from 'node:fs'
import { mkdtemp, writeFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { json } from 'node:stream/consumers'

export interface GivenSettings {
  readonly settings: Readonly<Record<string, string>>
  /** The texts of files, by the setting that names each. So a new login is tested before it replaces one that works. */
  readonly files?: Readonly<Record<string, string>>
}

export function readQuestion(): Promise<unknown> {
  // The parser's message might quote the login.
  return json(process.stdin).catch(() => {
    throw new Error('the request is not JSON')
  })
}

/** `work` gets settings that name copies of the given files. */
export async function withGivenFiles<T>(
  { settings, files = {} }: GivenSettings,
  work: (settings: GivenSettings['settings']) => Promise<T>,
): Promise<T> {
  if (Object.keys(files).length === 0) return work(settings)
  // In memory, so that a full disk does not matter.
  const folder = await mkdtemp('/dev/shm/brokerkit-')
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  try {
    const tried = { ...settings }
    for (const [setting, text] of Object.entries(files)) {
      tried[setting] = path.join(folder, setting)
      await writeFile(tried[setting], text)
    }
    return await work(tried)
  } catch (error) {
    const copy = path.join(folder, 'bucket.login.file')
    throw new Error((error as Error).message.replace(copy, 'the file that bucket.loginFile names'), {
      cause: error,
    })
  }
}
