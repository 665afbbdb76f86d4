/**
 * Locks `.lock` in each log directory, so that only one broker uses it.
 * Apache Kafka locks the same file in the same way, so neither starts on a directory that the other
 * one uses.
 */
import { readFileSync, statSync } from 'node:fs'

import { type FileLock, lockFile } from '../../../common/runtime/file-lock.ts'
import type { Files } from '../files.ts'

const FILE = '.lock'
const SQLITE_CANTOPEN = 14

export type DirectoryLock = FileLock

/** Another process uses the directory. */
export class DirectoryLockedError extends Error {
  override readonly name = 'DirectoryLockedError'
}

/** Locks the directory. Throws DirectoryLockedError, whose message names the directory and, if known, the process. */
export function lockDirectory(directory: string): DirectoryLock {
  const path = `${directory}/${FILE}`
  const lock = tryToLock(path)
  if (lock !== undefined) return lock
  throw new DirectoryLockedError(
    `${directory} is in use by ${ownerOf(path)}: two brokers must not share a log directory. ` +
      'Stop that one first, or give this one another log.dirs',
  )
}

/** Adds the path and advice to errors, because SQLite gives neither. */
function tryToLock(path: string): DirectoryLock | undefined {
  try {
    return lockFile(path)
  } catch (cause) {
    const { errcode = 0, message } = cause as Error & { errcode?: number }
    if ((errcode & 0xff) === SQLITE_CANTOPEN)
      throw new Error(
        `${path} cannot be created: ${message}. Does the folder belong to the user that the broker runs as?`,
        { cause },
      )
    const advice = statSync(path).size > 0 ? ': it should be empty, remove it while no broker runs here' : ''
    throw new Error(`${path} cannot be locked: ${message}${advice}`, { cause })
  }
}

/**
 * Describes the process that holds the lock, from /proc. Processes of other hosts and containers are not there.
 * SQLite also reports "locked" if the file system has no locks at all (ENOLCK).
 */
function ownerOf(path: string): string {
  const pid = lockHolder(path)
  if (pid === undefined) {
    return 'a process on another host or in another container, or its file system does not support locks'
  }
  if (pid === process.pid) return `another broker in this process (pid ${pid})`
  return `the process with pid ${pid}${commandOf(pid)}`
}

function lockHolder(path: string): number | undefined {
  const inode = statSync(path).ino
  const row = (readText('/proc/locks') ?? '')
    .split('\n')
    .map((line) => /POSIX\s+ADVISORY\s+WRITE\s+(\d+)\s+[0-9a-f]+:[0-9a-f]+:(\d+)\s/.exec(line))
    .find((match) => match !== null && Number(match[2]) === inode)
  return row?.[1] === undefined || row[1] === '0' ? undefined : Number(row[1])
}

function commandOf(pid: number): string {
  const words = (readText(`/proc/${pid}/cmdline`) ?? '').split('\0').filter((word) => word !== '')
  return words.length === 0 ? '' : ` (${words.join(' ').slice(0, 200)})`
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}

/** For a directory that has been locked once. */
export function ignoresCase(files: Pick<Files, 'exists'>, directory: string): boolean {
  return files.exists(`${directory}/${FILE.toUpperCase()}`)
}
