/** Reads the files that a command line names. The readers load only when a tool needs them. */
import { ToolError } from './failures.ts'

/** Reads a file in the format of Java's properties. */
export async function readProperties(file: string): Promise<Map<string, string>> {
  const { parseProperties } = await import('../common/properties/properties-file.ts')
  return parseProperties(await readText(file))
}

/** Reads a text file that the user has named, in any encoding. */
export async function readText(file: string): Promise<string> {
  const { decodeText } = await import('../common/runtime/text-file.ts')
  const { readFileSync } = await import('node:fs')
  try {
    return decodeText(readFileSync(file))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') throw new ToolError(file, 'java.nio.file.NoSuchFileException')
    throw new ToolError(`${file} cannot be read: ${message}`, 'java.io.IOException')
  }
}

/** Like `readText`, with the error that Kafka's tools have for files of offsets and partitions. */
export function readInput(file: string): Promise<string> {
  return readText(file).catch((error: ToolError) => {
    const why = error.message === file ? 'It does not exist.' : error.message
    throw new ToolError(`Unable to read file ${file}`, 'java.io.IOException', why)
  })
}
