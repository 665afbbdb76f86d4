/** Reads ASN.1 values (X.690), as certificates and keystores have them. Damaged input throws RangeError. */

const CONSTRUCTED = 0x20
const LONG_FORM = 0x80
const MAX_DEPTH = 32

export class Der {
  readonly tag: number
  /** The whole encoding, with tag and length. */
  readonly bytes: Buffer
  readonly content: Buffer
  readonly #depth: number

  /** Reads the value at the start of `input`. */
  constructor(input: Buffer, depth = 0) {
    if (depth > MAX_DEPTH) throw new RangeError('values are nested too deeply')
    this.#depth = depth
    this.tag = input.readUInt8(0)
    const first = input.readUInt8(1)
    const start = 2 + Math.max(0, first - LONG_FORM)
    let end = start
    // Bouncy Castle writes values without a length. Two zero bytes end them.
    if (first === LONG_FORM)
      while (input.readUInt16BE(end) !== 0) end += new Der(input.subarray(end), depth + 1).bytes.length
    else end += first < LONG_FORM ? first : input.readUIntBE(2, first - LONG_FORM)
    if (end > input.length) throw new RangeError('a value is cut off')
    this.content = input.subarray(start, end)
    this.bytes = input.subarray(0, first === LONG_FORM ? end + 2 : end)
  }

  /** The elements of a sequence or a set. */
  get children(): Der[] {
    const children: Der[] = []
    for (let at = 0; at < this.content.length; at += children.at(-1)!.bytes.length)
      children.push(new Der(this.content.subarray(at), this.#depth + 1))
    return children
  }

  /** The element at this index. Each further index goes one level deeper. */
  at(...path: readonly number[]): Der {
    return path.reduce<Der>((parent, index) => {
      const child = parent.children[index]
      if (child === undefined) throw new RangeError('a value is missing')
      return child
    }, this)
  }

  /** The bytes of an octet string, which may come in pieces. */
  get octets(): Buffer {
    return this.tag & CONSTRUCTED ? Buffer.concat(this.children.map(({ octets }) => octets)) : this.content
  }

  get integer(): number {
    return this.content.readUIntBE(0, this.content.length)
  }

  /** An object identifier, such as 2.5.4.3. */
  get oid(): string {
    const arcs: bigint[] = []
    let arc = 0n
    for (const byte of this.content) {
      arc = (arc << 7n) | BigInt(byte & 0x7f)
      if (byte & 0x80) continue
      arcs.push(arc)
      arc = 0n
    }
    const [both = 0n, ...rest] = arcs
    const root = both < 80n ? both / 40n : 2n
    return [root, both - root * 40n, ...rest].join('.')
  }
}
