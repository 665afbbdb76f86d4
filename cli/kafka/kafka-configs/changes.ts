/** Reads the changes that `--alter` asks for. No error quotes a value, because values may be passwords. */
import { ToolError } from '../../failures.ts'
import { readProperties } from '../../files.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'
import type { ConfigOptions } from './options.ts'

export interface Changes {
  readonly added: ReadonlyMap<string, string>
  readonly deleted: readonly string[]
}

/** A separator is inside of brackets if a closing bracket follows before the next opening one. */
const INSIDE_BRACKETS = String.raw`[^[\]]*\]`
const COMMA = new RegExp(`,(?!${INSIDE_BRACKETS})`)
const EQUALS_SIGN = new RegExp(`=(?!${INSIDE_BRACKETS})`)

export async function changesOf(given: ConfigOptions): Promise<Changes> {
  const [text, file] = [given.text('add-config'), given.text('add-config-file')]
  if (text !== undefined && file !== undefined)
    throw new ToolError('Only one of --add-config or --add-config-file must be specified')
  if (text === undefined && file === undefined && !given.has('delete-config'))
    throw new ToolError(
      'At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter',
    )
  const added =
    file === undefined ? new Map(text === undefined ? [] : pairsOf(text)) : await readProperties(file)
  const wrong = added.keys().find((key) => !/^[$\w.-]*$/.test(key))
  if (wrong !== undefined) throw new ToolError(`Invalid character found for config key: ${wrong}`)
  const deleted = given.all('delete-config').flatMap((keys) => keys.split(',').map((key) => key.trim()))
  // Brokers may list quotas in the order in which they got them.
  const ordered = new Map(inHashOrder([...added], ([key]) => stringHash(key)))
  return { added: ordered, deleted: deleted.filter((key) => key !== '') }
}

function pairsOf(text: string): [string, string][] {
  // Kafka drops all brackets, and so would store another password than the user has typed.
  if (/SCRAM-SHA-\d+\s*=/.test(text) && /[[\]]/.test(text.replaceAll(/=\s*\[[^[\]]*\]\s*(,|$)/g, '')))
    throw new ToolError(
      '--add-config cannot take a password with brackets in it. Write SCRAM-SHA-512=password=… into a file, and use --add-config-file.',
    )
  return text.replace(/,+$/, '').split(COMMA).map(pairOf)
}

function pairOf(text: string): [string, string] {
  const [key = '', value, ...more] = text.split(EQUALS_SIGN).map((part) => part.trim())
  if (value === undefined || more.length > 0)
    throw new ToolError(
      'requirement failed: Invalid entity config: all configs to be added must be in the format "key=val" or  "key=[val1,val2]" to group values which contain commas.',
    )
  return [key, value.replaceAll(/[[\]]/g, '').trim()]
}
