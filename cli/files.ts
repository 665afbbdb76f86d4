/** Reads the files that a command line names. The readers load only when a tool needs them. */
import type { ValuesOf } from '../common/runtime/text-file.ts'
import { ToolError } from './failures.ts'

/** Reads a file in the format of Java's properties. */
export async function readProperties(file: string): Promise<Map<string, string>> {
  const { parseProperties, parsePropertyLines } = await import('../common/properties/properties-file.ts')
  return parseProperties(await readText(file, parsePropertyLines))
}

/** Reads a text file that the user has named. */
export async function readText(file: string, valuesOf?: ValuesOf): Promise<string> {
  const textFile = await import('../common/runtime/text-file.ts')
  try {
    return textFile.readText(file, valuesOf)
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
