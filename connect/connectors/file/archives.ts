/** Unpacks a rotated file. Node knows gzip and zstd. The other formats need the program that has packed the file. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import { pipeline, type Transform } from 'node:stream'
import { text } from 'node:stream/consumers'
import { createGunzip, createZstdDecompress } from 'node:zlib'

import { shellWord } from '../../../common/runtime/words.ts'

const FORMATS = new Map<string, readonly [program: string, builtIn?: () => Transform]>([
  ['.gz', ['gzip', createGunzip]],
  ['.zst', ['zstd', createZstdDecompress]],
  ['.xz', ['xz']],
  ['.lzma', ['xz']],
  ['.bz2', ['bzip2']],
  ['.lz4', ['lz4']],
  ['.zip', ['gzip']],
  ['.Z', ['gzip']],
])

/** The name that an archive had before it was packed. Undefined for any other file. */
export function unpackedName(name: string): string | undefined {
  return FORMATS.has(extname(name)) ? name.slice(0, -extname(name).length) : undefined
}

/** Returns a temporary file without a name, which has at least the first `bytes`. */
export async function unpack(path: string, archive: FileHandle, bytes: number): Promise<FileHandle> {
  const [program, builtIn] = FORMATS.get(extname(path))!
  const { ino } = await archive.stat()
  const temporary = join(tmpdir(), `brokerkit-${randomUUID()}`)
  const copy = await open(temporary, 'wx+', 0o600)
  try {
    await rm(temporary)
    const chunks: AsyncIterable<Buffer> = builtIn
      ? pipeline(archive.createReadStream(), builtIn(), () => {})
      : outputOf(program, archive)
    let size = 0
    for await (const chunk of chunks) {
      await copy.appendFile(chunk)
      if ((size += chunk.length) >= bytes) break
    }
    return copy
  } catch (cause) {
    await copy.close()
    const advice = adviceOf(path, ino, program, cause as Error)
    throw new Error(`${path} may have lines that are not in Kafka, and ${advice}`, { cause })
  }
}

async function* outputOf(program: string, archive: FileHandle): AsyncGenerator<Buffer> {
  const child = spawn(program, ['-dc'], { stdio: [archive.fd, 'pipe', 'pipe'] })
  await once(child, 'spawn')
  const ended = Promise.all([text(child.stderr!), once(child, 'close')])
  try {
    yield* child.stdout! as AsyncIterable<Buffer>
    const [complaint] = await ended
    if (child.exitCode !== 0) throw new Error(complaint.trim().split('\n')[0] || `${program} has failed`)
  } finally {
    child.kill()
    await ended
  }
}

function adviceOf(
  path: string,
  ino: number,
  program: string,
  { message, syscall }: NodeJS.ErrnoException,
): string {
  if (syscall === 'write') return `cannot be unpacked into ${tmpdir()}: ${message}. Make room there.`
  // The text keeps the archive's place among the rotated files. Later archives get the same path, but not the same inode.
  const names = [path, `${path}.${ino}.txt`, join(dirname(path), `aside-${ino}-${basename(path)}`)]
  const [archive, saved, aside] = names.map(shellWord)
  const command = `${program} -dc < ${archive} > ${saved}; touch -r ${archive} ${saved}; mv ${archive} ${aside}`
  return syscall?.startsWith('spawn')
    ? `the task cannot run ${program} to unpack it: ${message}. Install ${program} for the worker. Or, where it is installed, type: ${command}`
    : `cannot be unpacked: ${message.replace(/[.;]$/, '')}. Put a sound copy in its place. If there is none, the task can go on with the lines before the damage. For that, type: ${command}`
}
