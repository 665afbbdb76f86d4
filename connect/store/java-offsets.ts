/**
 * The offsets file of Java's standalone worker: a serialized HashMap<byte[], byte[]>.
 *
 *   the class HashMap | load factor, threshold | block: buckets, size | key, value, key, value, … | end of block
 *
 * The first array describes its class. Later arrays refer to it by a handle. Classes and objects get handles in their order.
 */
import { isUtf8 } from 'node:buffer'

export type JavaOffset = [key: string, value: string | null]

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const text = (name: string): Buffer => Buffer.concat([Buffer.of(0, name.length), Buffer.from(name)])

const MAP_CLASS = Buffer.concat([
  hex('aced00057372'),
  text('java.util.HashMap'),
  hex('0507dac1c31660d103000246'),
  text('loadFactor'),
  hex('49'),
  text('threshold'),
  hex('7870'),
])
const LOAD_FACTOR = hex('3f400000')
const BLOCK = hex('7708')
const FIRST_ARRAY = Buffer.concat([hex('7572'), text('[B'), hex('acf317f8060854e00200007870')])
const LATER_ARRAY = hex('7571007e0002')
const FIRST_ARRAY_HANDLE = 0x7e0003
const NULL = hex('70')
const REFERENCE = hex('71')
const END = hex('78')

/** An empty file has no offsets, as in Java. */
export function readJavaOffsets(bytes: Buffer): JavaOffset[] {
  if (bytes.length === 0) return []
  let at = 0
  const arrays: string[] = []
  const refuse = (): never => {
    if (at === 0)
      throw new Error(
        "The file is not an offsets file of Kafka Connect: it does not begin with Java's serialized HashMap.",
      )
    throw new Error(`The offsets file is damaged or cut off at byte ${at} of ${bytes.length}.`)
  }
  const take = (length: number): Buffer =>
    at + length > bytes.length ? refuse() : bytes.subarray(at, (at += length))
  const skips = (mark: Buffer): boolean => {
    const isThere = mark.equals(bytes.subarray(at, at + mark.length))
    if (isThere) at += mark.length
    return isThere
  }
  const next = (): string | null => {
    if (skips(NULL)) return null
    if (skips(REFERENCE)) return arrays[take(4).readUInt32BE() - FIRST_ARRAY_HANDLE] ?? refuse()
    if (!skips(arrays.length === 0 ? FIRST_ARRAY : LATER_ARRAY)) refuse()
    const array = take(take(4).readUInt32BE())
    arrays.push(isUtf8(array) ? array.toString() : refuse())
    return arrays.at(-1)!
  }
  if (!skips(MAP_CLASS)) refuse()
  take(8)
  if (!skips(BLOCK)) refuse()
  const entries: JavaOffset[] = []
  for (let left = take(8).readUInt32BE(4); left > 0; left -= 1) entries.push([next() ?? refuse(), next()])
  return skips(END) && at === bytes.length ? entries : refuse()
}

export function javaOffsetsOf(entries: Iterable<Readonly<JavaOffset>>): Buffer {
  const all = [...entries]
  const arrays = all
    .flat()
    .flatMap((item, index) =>
      item === null
        ? [NULL]
        : [index === 0 ? FIRST_ARRAY : LATER_ARRAY, int32(Buffer.byteLength(item)), Buffer.from(item)],
    )
  // Java computes the threshold and the buckets anew when it reads the map.
  return Buffer.concat([
    MAP_CLASS,
    LOAD_FACTOR,
    int32(12),
    BLOCK,
    int32(16),
    int32(all.length),
    ...arrays,
    END,
  ])
}

function int32(value: number): Buffer {
  return hex(value.toString(16).padStart(8, '0'))
}
