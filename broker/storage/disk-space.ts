/** Measures the free space of a file system. */
import { stat, statfs } from 'node:fs/promises'

export interface DiskSpace {
  /** Identifies the file system. All its directories have this value. */
  readonly fileSystem: string
  readonly totalBytes: number
  /** Bytes that a process without special rights can still write. */
  readonly usableBytes: number
}

/** Measures the file system of `directory`. Rejects with the errors of the system. */
export type MeasureSpace = (directory: string) => Promise<DiskSpace>

/** Runs outside the event loop, because a network file system may hang. */
export const measureSpace: MeasureSpace = async (directory) => {
  const [{ dev }, { bsize, blocks, bavail }] = await Promise.all([stat(directory), statfs(directory)])
  return { fileSystem: String(dev), totalBytes: blocks * bsize, usableBytes: bavail * bsize }
}
