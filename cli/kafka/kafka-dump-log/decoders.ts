/** Chooses how kafka-dump-log prints keys and values. */
import { ToolError, UsageError } from '../../failures.ts'
import type { Given, OptionTable } from '../../options.ts'

/** A part that is undefined is not printed. */
export type Decoder = (
  key: Buffer | undefined,
  value: Buffer | undefined,
  offset: number,
) => { readonly key?: string | undefined; readonly payload?: string | undefined }

const NOT_HERE = "brokerkit has no such log. Use Apache Kafka's own tool for it."

export const DECODER_OPTIONS = {
  'print-data-log': { help: 'Print the keys and values of the records. Each decoder implies this.' },
  'offsets-decoder': { help: 'Decode the records of __consumer_offsets.' },
  'transaction-log-decoder': { help: 'Decode the records of __transaction_state.' },
  'key-decoder-class': {
    value: 'CLASS',
    optionalValue: true,
    help: "Kafka's StringDecoder (the default), IntegerDecoder or LongDecoder, or DefaultDecoder for base64.",
  },
  'value-decoder-class': { value: 'CLASS', optionalValue: true, help: 'The same for values.' },
  'cluster-metadata-decoder': { help: NOT_HERE },
  'remote-log-metadata-decoder': { help: NOT_HERE },
  'share-group-state-decoder': { help: NOT_HERE },
} as const satisfies OptionTable

const CLASSES = new Map<string, (bytes: Buffer) => string>([
  ['StringDecoder', (bytes) => bytes.toString()],
  ['IntegerDecoder', (bytes) => String(atLeast(4, bytes).readInt32BE())],
  ['LongDecoder', (bytes) => String(atLeast(8, bytes).readBigInt64BE())],
  ['DefaultDecoder', (bytes) => bytes.toString('base64')],
])

/** Undefined if the command line does not ask for keys and values. */
export async function decoderOf(given: Given): Promise<Decoder | undefined> {
  for (const [name, { help }] of Object.entries(DECODER_OPTIONS))
    if (help === NOT_HERE && given.has(name)) throw new UsageError(`--${name} cannot be used: ${NOT_HERE}`)
  if (given.has('offsets-decoder')) return (await import('./coordinator-records.ts')).decodeGroupRecord
  if (given.has('transaction-log-decoder'))
    return (await import('./coordinator-records.ts')).decodeTransactionRecord
  if (!Object.keys(DECODER_OPTIONS).some((name) => given.has(name))) return undefined
  const [keyText, valueText] = [classOf(given, 'key-decoder-class'), classOf(given, 'value-decoder-class')]
  return (key, value) => ({ key: key && keyText(key), payload: value && valueText(value) })
}

function classOf(given: Given, option: string): (bytes: Buffer) => string {
  const typed = given.text(option) || 'StringDecoder'
  const decode = CLASSES.get(typed.replace(/^(org\.apache\.kafka\.tools\.api|kafka\.serializer)\./, ''))
  if (decode !== undefined) return decode
  throw new UsageError(
    `--${option} cannot load the Java class ${typed}.`,
    `It must be one of ${[...CLASSES.keys()].join(', ')}.`,
  )
}

function atLeast(size: number, bytes: Buffer): Buffer {
  if (bytes.length >= size) return bytes
  throw new ToolError(
    `The decoder needs ${size} bytes, and a record has only ${bytes.length}.`,
    'java.nio.BufferUnderflowException',
  )
}
