/**
 * The real file system, with a disk that fails on demand. Below a folder, chosen operations throw what the
 * kernel would, or writes find no space after a number of bytes.
 */
import { nodeFiles, type Files, type OpenFile } from '../../broker/storage/files.ts'

export type Operation = 'open' | 'read' | 'write' | 'sync' | 'truncate' | 'rename' | 'remove' | 'list'

/** An error as node:fs throws it. */
export function systemError(code: string, syscall: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${syscall} '${path}'`), { code, syscall })
}

const SYSCALLS: Partial<Record<Operation, string>> = { sync: 'fdatasync', list: 'scandir' }

export class FaultyFiles implements Files {
  #fault: { folder: string; code: string; operations: ReadonlySet<Operation> } | undefined
  #held: (PromiseWithResolvers<void> & { folder: string }) | undefined
  #space: { folder: string; bytes: number } | undefined

  /** Makes these operations on files below `folder` throw `code` from now on. Default: all operations. */
  fail(folder: string, code: string, operations?: readonly Operation[]): void {
    const all: Operation[] = ['open', 'read', 'write', 'sync', 'truncate', 'rename', 'remove', 'list']
    this.#fault = { folder, code, operations: new Set(operations ?? all) }
  }

  /**
   * Lets writes below `folder` find no space after `bytes` more bytes. Truncation does not give space back.
   */
  limitSpace(folder: string, bytes: number): void {
    this.#space = { folder, bytes }
  }

  /** Holds all syncs of files below `folder` until `heal`. */
  holdSyncs(folder: string): void {
    this.#held = { folder, ...Promise.withResolvers<void>() }
  }

  heal(): void {
    this.#held?.resolve()
    this.#held = undefined
    this.#fault = undefined
    this.#space = undefined
  }

  #check(operation: Operation, path: string): void {
    const fault = this.#fault
    if (fault === undefined || !path.startsWith(fault.folder) || !fault.operations.has(operation)) return
    throw systemError(fault.code, SYSCALLS[operation] ?? operation, path)
  }

  /** How many of `bytes` still fit. */
  #take(path: string, bytes: number): number {
    if (this.#space === undefined || !path.startsWith(this.#space.folder)) return bytes
    const taken = Math.min(bytes, this.#space.bytes)
    this.#space.bytes -= taken
    return taken
  }

  open(path: string, options?: { create: boolean }): OpenFile {
    this.#check('open', path)
    const file = nodeFiles.open(path, options)
    return {
      path,
      size: () => file.size(),
      read: (target, position) => {
        this.#check('read', path)
        return file.read(target, position)
      },
      readAhead: async (position, sizeBytes) => {
        this.#check('read', path)
        await file.readAhead(position, sizeBytes)
      },
      write: (parts, position) => {
        this.#check('write', path)
        const bytes = Buffer.concat(parts)
        const taken = this.#take(path, bytes.length)
        file.write([bytes.subarray(0, taken)], position)
        if (taken < bytes.length) throw systemError('ENOSPC', 'write', path)
      },
      truncate: (sizeBytes) => {
        this.#check('truncate', path)
        file.truncate(sizeBytes)
      },
      sync: async () => {
        if (this.#held !== undefined && path.startsWith(this.#held.folder)) await this.#held.promise
        this.#check('sync', path)
        await file.sync()
      },
      close: () => file.close(),
    }
  }

  readFile(path: string): Buffer | undefined {
    this.#check('read', path)
    return nodeFiles.readFile(path)
  }

  stat(path: string): ReturnType<Files['stat']> {
    return nodeFiles.stat(path)
  }

  isLink(path: string): boolean {
    return nodeFiles.isLink(path)
  }

  exists(path: string): boolean {
    return nodeFiles.exists(path)
  }

  list(directory: string): ReturnType<Files['list']> {
    this.#check('list', directory)
    return nodeFiles.list(directory)
  }

  makeDirectory(path: string): void {
    nodeFiles.makeDirectory(path)
  }

  setModified(path: string, modifiedMs: number): void {
    nodeFiles.setModified(path, modifiedMs)
  }

  rename(from: string, to: string): void {
    this.#check('rename', from)
    nodeFiles.rename(from, to)
  }

  remove(path: string): void {
    this.#check('remove', path)
    nodeFiles.remove(path)
  }

  async removeAside(path: string): Promise<void> {
    this.#check('remove', path)
    await nodeFiles.removeAside(path)
  }

  syncDirectory(directory: string): Promise<void> {
    return nodeFiles.syncDirectory(directory)
  }
}
