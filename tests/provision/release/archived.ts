import { createHash } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import path from 'node:path'

import { writeArchive, type ArchiveEntry } from '../../../provision/release/archive.ts'
import { archiveOf, idOfSums } from '../../../provision/release/release.ts'

/** Writes the archive of a small release with these files, and returns its id. */
export async function archived(cache: string, files: Readonly<Record<string, string>>): Promise<string> {
  const sums = new Map([['bin/etcd', '0'.repeat(64)]])
  const entries = Object.entries(files).map(([name, content]): ArchiveEntry => {
    sums.set(name, createHash('sha256').update(content).digest('hex'))
    return { path: name, mode: 0o644, content: Buffer.from(content) }
  })
  const id = idOfSums(sums)
  const list = [...sums].map(([name, sum]) => `${sum}  ${name}\n`).join('')
  await mkdir(path.join(cache, 'releases'), { recursive: true })
  await writeArchive(archiveOf(id, { architecture: 'x64', cache }), [
    ...entries,
    { path: 'SHA256SUMS', mode: 0o644, content: Buffer.from(list) },
  ])
  return id
}
