/**
 * A seeded fuzzer for all code that decodes data from the network: every message of every API, in both directions and
 * all versions, record batches with their compressed records, and logins (logins.ts).
 *
 * The seed and the number of a case determine its input. There are three kinds: random bytes, a damaged valid encoding,
 * and a valid encoding, which must be encoded to equal bytes after decoding. Some inputs have very many small parts.
 * For any input, the decoder must return a value or throw its own error within a second. The number of decoded values
 * is limited to a small factor of the number of bytes.
 */
import { readdirSync } from 'node:fs'

import { isDeepStrictEqual } from 'node:util'
import { type Codec, CODECS, compress } from '../../common/protocol/compression.ts'
import { crc32c } from '../../common/protocol/crc32c.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { ByteReader, MalformedFrameError } from '../../common/protocol/reader.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords, encodeBatch } from '../../common/protocol/record-codec.ts'
import type { AnyApi, Fields, Message } from '../../common/protocol/schema.ts'
import { atOnce } from '../../common/protocol/steps.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import { checkHeader } from '../../broker/storage/log/append-rules.ts'
import { checkRecords, recordRules } from '../../broker/storage/log/record-check.ts'
import { crowdedBatch } from '../support/crowded-batch.ts'
import { storageConfig } from '../support/log-scene.ts'
import { crowd, generateStruct } from './generate.ts'
import { fuzzLogin } from './logins.ts'
import { mutate } from './mutate.ts'
import { Random } from './random.ts'

/** Limit on the decoded values per byte. Structs also have the fields that their version lacks. */
const MAX_VALUES_PER_BYTE = 40
const MAX_CASE_MS = 1000
const MAX_RECORD_BYTES = 1024 * 1024
const CROWDED = 0.01
/** A login costs as much as many other cases. */
const LOGINS = 0.04

const protocol = new URL('../../common/protocol/', import.meta.url)

/** Every message table of the broker. All machines use one order, because cases pick a table by its index. */
export const MESSAGES: readonly Message<Fields>[] = await loadMessages()

async function loadMessages(): Promise<Message<Fields>[]> {
  const files = ['apis', 'records'].flatMap((folder) =>
    readdirSync(new URL(folder, protocol))
      .toSorted()
      .map((file) => `${folder}/${file}`),
  )
  const modules = await Promise.all(
    files.map((file) => import(new URL(file, protocol).href) as Promise<Record<string, unknown>>),
  )
  const tables = modules.flatMap((module) => Object.values(module).filter(isTable))
  return tables.flatMap((table) => ('request' in table ? [table.request, table.response] : [table]))
}

function isTable(value: unknown): value is AnyApi | Message<Fields> {
  return typeof value === 'object' && value !== null && ('request' in value || 'decode' in value)
}

export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure'
}

/** Runs one case. Throws a FuzzFailure that says how to repeat it. */
export async function runCase(seed: number, index: number): Promise<void> {
  const random = new Random(seed, index)
  const before = process.threadCpuUsage()
  let what = 'a batch'
  try {
    if (random.chance(0.2)) {
      fuzzBatch(random)
      checkTimeSince(before)
    } else if (random.chance(LOGINS)) {
      what = 'a login'
      await fuzzLogin(random)
      checkTimeSince(before)
    } else {
      const message = random.pick(MESSAGES)
      const version = message.versions.min + random.below(message.versions.max - message.versions.min + 1)
      what = `${message.name} v${version}`
      fuzzMessage(message, version, random)
    }
  } catch (error) {
    const again = `npm run fuzz -- --seed ${seed} --case ${index}`
    throw new FuzzFailure(`${what}: ${(error as Error).stack}\nagain: ${again}`, { cause: error })
  }
}

/** Only the processor time of this thread counts, because a busy machine may delay it. */
function checkTimeSince(before: NodeJS.CpuUsage): void {
  const { user, system } = process.threadCpuUsage(before)
  const tookMs = (user + system) / 1000
  if (tookMs > MAX_CASE_MS) throw new Error(`it took ${Math.round(tookMs)} ms of the processor`)
}

function fuzzMessage(message: Message<Fields>, version: number, random: Random): void {
  if (random.chance(0.2)) return decodeHostile(message, version, random.bytes(random.below(200)))
  const value = generateStruct(message.fields, version, random)
  const bytes = encode(message, version, value)
  if (random.chance(0.2)) return checkRoundTrip(message, version, bytes)
  if (random.chance(CROWDED) && crowd(value, random)) {
    return decodeHostile(message, version, encode(message, version, value))
  }
  decodeHostile(message, version, mutate(bytes, random))
}

function encode(message: Message<Fields>, version: number, value: Record<string, unknown>): Buffer {
  const writer = new ByteWriter()
  message.encode(version, value, writer)
  return writer.toBuffer()
}

function checkRoundTrip(message: Message<Fields>, version: number, bytes: Buffer): void {
  const reader = new ByteReader(bytes)
  const decoded = message.decode(version, reader) as Record<string, unknown>
  if (reader.remaining !== 0) throw new Error(`${reader.remaining} of its own bytes are left over`)
  const again = encode(message, version, decoded)
  if (!again.equals(bytes)) throw new Error(`${bytes.toString('hex')} comes back as ${again.toString('hex')}`)
  const decodedAgain = message.decode(version, new ByteReader(again))
  if (!isDeepStrictEqual(decodedAgain, decoded)) throw new Error('the same bytes decode to different values')
  const inSteps = new ByteWriter()
  atOnce(message.encodeSteps(version, decoded, inSteps))
  if (!inSteps.toBuffer().equals(bytes)) throw new Error('it is encoded differently in steps')
}

function decodeHostile(message: Message<Fields>, version: number, bytes: Buffer): void {
  const decoded = decodeOrRefuse(() => message.decode(version, new ByteReader(bytes)))
  const inSteps = decodeOrRefuse(() => atOnce(message.decodeSteps(version, new ByteReader(bytes))))
  if (!isDeepStrictEqual(inSteps, decoded)) throw new Error('it decodes to something else in steps')
  if (decoded === REFUSED) return
  const values = countValues(decoded)
  const allowed = MAX_VALUES_PER_BYTE * (bytes.length + 1)
  if (values > allowed) throw new Error(`${bytes.length} bytes became ${values} values, more than ${allowed}`)
}

const REFUSED = Symbol('malformed')

function decodeOrRefuse(decode: () => unknown): unknown {
  const before = process.threadCpuUsage()
  try {
    return decode()
  } catch (error) {
    if (error instanceof MalformedFrameError) return REFUSED
    throw error
  } finally {
    checkTimeSince(before)
  }
}

function countValues(value: unknown): number {
  if (Buffer.isBuffer(value) || value === null || typeof value !== 'object') return 1
  return Object.values(value).reduce<number>((sum, part) => sum + countValues(part), 1)
}

const TOPIC = storageConfig.topic(new Map([['cleanup.policy', 'compact']]))
const NOW_MS = 1_700_000_000_000
const RULES = recordRules(TOPIC, NOW_MS)

function fuzzBatch(random: Random): void {
  const codec = random.pick(CODECS)
  const isCrowded = codec !== 'none' && random.chance(CROWDED)
  const batch = isCrowded ? crowdedBatch(codec, random.below(MAX_RECORD_BYTES)) : randomBatch(codec, random)
  const damaged = random.chance(0.3) ? damagedInside(batch, codec, random) : mutate(batch, random)
  // A checksum would find most damage, so most cases get a valid one.
  if (random.chance(0.8) && damaged.length > 21) damaged.writeUInt32BE(crc32c(damaged.subarray(21)), 17)
  try {
    const view = checkHeader(damaged, TOPIC)
    const { codec = 'none', recordCount, baseTimestamp, recordBytes } = view
    const job = { codec, recordCount, baseTimestamp, rules: RULES, skims: false, target: undefined }
    checkRecords(job, recordBytes, MAX_RECORD_BYTES)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
  }
  try {
    for (const view of splitBatches(damaged)) decodeRecords(view)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
  }
}

function randomBatch(codec: Codec, random: Random): Buffer {
  const records = Array.from({ length: 1 + random.below(5) }, () => ({
    timestamp: NOW_MS + random.below(1000),
    key: random.chance(0.5) ? null : random.bytes(random.below(20)),
    value: random.chance(0.2) ? null : random.bytes(random.below(200)),
    headers: Array.from({ length: random.below(3) }, () => ({
      key: 'h',
      value: random.chance(0.3) ? null : random.bytes(random.below(10)),
    })),
  }))
  return encodeBatch(records, { codec })
}

/** Damages records before they are compressed, so that the codec finds no error. */
function damagedInside(batch: Buffer, codec: Codec, random: Random): Buffer {
  const plain = randomBatch('none', random)
  const damaged = mutate(plain.subarray(61), random)
  const whole = Buffer.concat([batch.subarray(0, 61), compress(codec, damaged)])
  whole.writeInt32BE(whole.length - 12, 8)
  whole.writeInt32BE(plain.readInt32BE(57), 57)
  whole.writeInt32BE(plain.readInt32BE(23), 23)
  return whole
}
