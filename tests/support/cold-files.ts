/** Files behind a page cache that holds exactly what was written or loaded. Notes each read that would wait for the disk. */
import path from 'node:path'
import type { Files, OpenFile } from '../../broker/storage/files.ts'

const PAGE_BYTES = 4096

export class ColdFiles {
  readonly files: Files
  /** The reads of cold bytes since `evict`, each with its stack. */
  waits: string[] = []
  /** The number of loads that have begun since `evict`. */
  loads = 0
  /** Loads wait for this, and fail if it rejects. */
  disk: () => Promise<void> = async () => {}
  readonly #pages = new Set<string>()

  constructor(inner: Files) {
    const open: Files['open'] = (name, options) => this.#watched(inner.open(name, options))
    const readFile: Files['readFile'] = (name) => {
      if (name.endsWith('.snapshot') && !this.#pages.has(`${name} 0`)) this.waits.push(new Error(name).stack!)
      return inner.readFile(name)
    }
    const own: Partial<Files> = { open, readFile }
    this.files = new Proxy(inner, {
      get: (_, key: keyof Files) => own[key] ?? inner[key]?.bind(inner),
    })
  }

  evict(): void {
    this.#pages.clear()
    this.waits = []
    this.loads = 0
  }

  #watched(file: OpenFile): OpenFile {
    const pagesOf = (position: number, sizeBytes: number): string[] => {
      const first = Math.floor(position / PAGE_BYTES)
      const length = sizeBytes === 0 ? 0 : Math.ceil((position + sizeBytes) / PAGE_BYTES) - first
      return Array.from({ length }, (_, index) => `${file.path} ${first + index}`)
    }
    const isInMemory = (position: number, sizeBytes: number): boolean =>
      pagesOf(position, sizeBytes).every((page) => this.#pages.has(page))
    const keep = (position: number, sizeBytes: number): void => {
      for (const page of pagesOf(position, sizeBytes)) this.#pages.add(page)
    }
    return {
      path: file.path,
      isInMemory,
      read: (target, position) => {
        if (!isInMemory(position, target.length))
          this.waits.push(new Error(`${path.basename(file.path)} at ${position}`).stack!)
        return file.read(target, position)
      },
      readAhead: async (position, sizeBytes) => {
        this.loads += 1
        await this.disk()
        keep(position, sizeBytes)
      },
      write: (parts, position) => {
        file.write(parts, position)
        keep(position, Buffer.concat(parts).length)
      },
      size: () => file.size(),
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      sync: () => file.sync(),
      close: () => file.close(),
    }
  }
}
