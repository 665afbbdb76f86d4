/**
 * Reads and writes the generation of a log directory (broker/replication/generations.ts).
 *
 *   generation   {"id":"…","generation":N}: the id stays with the directory, and with its copies, wherever it is mounted
 */
import { type Files, replaceFile } from '../files.ts'

export const GENERATION = 'generation'

export interface Generation {
  readonly id: string
  readonly generation: number
}

/** Returns undefined if the file is missing or damaged. */
export function readGeneration(files: Files, directory: string): Generation | undefined {
  const content = files.readFile(`${directory}/${GENERATION}`)
  try {
    const { id, generation } = JSON.parse(String(content)) as Generation
    return typeof id === 'string' && Number.isSafeInteger(generation) ? { id, generation } : undefined
  } catch {
    return undefined
  }
}

export function writeGeneration(files: Files, directory: string, value: Generation): Promise<void> {
  return replaceFile(files, `${directory}/${GENERATION}`, JSON.stringify(value))
}
