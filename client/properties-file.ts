/** Reads a file with the settings of Java's clients, such as the client.properties that `connect` writes. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { ConfigError } from '../common/properties/config-error.ts'
import {
  type Environment,
  type Resolvable,
  resolveReferences,
} from '../common/properties/config-providers.ts'
import { parseProperties, parsePropertyLines } from '../common/properties/properties-file.ts'
import { decodeText } from '../common/runtime/text-file.ts'
import { ClientProperties } from './properties.ts'

/**
 * The file may be in UTF-8, or in UTF-16 with a byte order mark, with any line ends. If it sets `config.providers`, references such as
 * `${env:KAFKA_PASSWORD}` are replaced. Throws a ConfigError if the file or a reference cannot be read.
 */
export function readClientProperties(
  file: string | URL,
  environment: Environment = process.env,
): ClientProperties {
  const name = typeof file === 'string' ? path.resolve(file) : String(file)
  const entries = new Map<string, Resolvable>()
  for (const [key, value] of parseProperties(textOf(file, name))) entries.set(key, { value })
  if (entries.has('config.providers')) resolveReferences(entries, environment)
  for (const [key, { problem }] of entries)
    if (problem !== undefined)
      throw new ConfigError(`The value of ${key} in ${name} cannot be resolved: ${problem}`)
  return new ClientProperties(Array.from(entries, ([key, { value }]) => [key, value]))
}

function textOf(file: string | URL, name: string): string {
  try {
    return decodeText(readFileSync(file), name, parsePropertyLines)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const why =
      code === 'ENOENT'
        ? 'does not exist. To write it: brokerkit connect --output FILE'
        : `cannot be read: ${message}`
    throw new ConfigError(`The file of client settings ${name} ${why}`, { cause })
  }
}
