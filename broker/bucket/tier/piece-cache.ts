/**
 * The pieces that a broker has in memory or is loading. Their bytes have a limit, however many readers there are.
 *
 * Loads begin in the order of their requests. A loaded piece stays until its reader has come for it, and further loads
 * wait for room. So each load serves a response, and readers cannot push out each other's pieces for ever.
 */
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Piece, Wanted } from './piece.ts'
import { LostObjectError } from './segment-objects.ts'

const LOADS_AT_ONCE = 32
const MAX_SLOTS = 4096
/** A reader that has not asked for this long is taken to be gone. */
const IDLE_MS = 10_000
/** Without need for room, a piece stays for this long. */
const KEPT_MS = 60_000
/** How long a failed load keeps others of the same piece away. */
const RETRY_MS = 1000

export interface Slot<Owner> extends Wanted {
  readonly owner: Owner
  /** Resolves when the slot has its `result`, or is dropped. */
  readonly ended: PromiseWithResolvers<void>
  result?: Piece | LostObjectError
  /** `awaited`: a reader got nothing, and will come again. `spent`: a reader has reached the end of the piece. */
  use: 'awaited' | 'likely' | 'spent'
  askedMs: number
  /** 0 until the load begins. */
  heldBytes: number
}

export interface PieceCacheOptions<Owner> {
  readonly clock: Clock
  readonly maxBytes: number
  readonly load: (owner: Owner, wanted: Wanted) => Promise<Piece>
}

export class PieceCache<Owner> {
  readonly #options: PieceCacheOptions<Owner>
  readonly #slots = new Set<Slot<Owner>>()
  readonly #byOwner = new Map<Owner, Set<Slot<Owner>>>()
  readonly #waiting = new Set<Slot<Owner>>()
  #loads = 0
  #heldBytes = 0

  constructor(options: PieceCacheOptions<Owner>) {
    this.#options = options
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Returns the slot that has `offset` or will have it. Returns undefined if too many loads wait. */
  demand(owner: Owner, offset: number, sizeBytes: number): Slot<Owner> | undefined {
    const slot = this.#find(owner, offset) ?? this.#add(owner, offset, sizeBytes)
    if (slot === undefined) return undefined
    slot.askedMs = this.#options.clock.monotonicMs()
    if (slot.result === undefined) slot.use = 'awaited'
    return slot
  }

  /** Loads a piece before anybody asks for it, if half of the cache is free. */
  readAhead(owner: Owner, offset: number, sizeBytes: number): void {
    if (this.#waiting.size > 0 || this.#find(owner, offset) !== undefined) return
    let needed = sizeBytes
    for (const slot of this.#slots) if (!this.#isNeedless(slot)) needed += slot.heldBytes
    if (needed <= this.#options.maxBytes / 2) this.#add(owner, offset, sizeBytes)
  }

  /** A reader has got records of the piece. */
  served(slot: Slot<Owner>, isAtEnd: boolean): void {
    slot.use = isAtEnd ? 'spent' : 'likely'
    this.#startLoads()
  }

  /** The slot must not be loading. */
  drop(slot: Slot<Owner>): void {
    if (!this.#slots.delete(slot)) return
    const others = this.#byOwner.get(slot.owner)!
    others.delete(slot)
    if (others.size === 0) this.#byOwner.delete(slot.owner)
    this.#waiting.delete(slot)
    this.#hold(slot, 0)
    slot.ended.resolve()
  }

  /** Call this about every second. */
  sweep(): void {
    for (const slot of this.#slots) {
      const isLoading = slot.result === undefined && !this.#waiting.has(slot)
      if (!isLoading && this.#idleMs(slot) > (slot.result ? KEPT_MS : IDLE_MS)) this.drop(slot)
    }
    this.#startLoads()
  }

  #find(owner: Owner, offset: number): Slot<Owner> | undefined {
    const has = (slot: Slot<Owner>): boolean =>
      slot.offset <= offset && offset < (pieceOf(slot)?.endOffset ?? slot.offset + 1)
    return this.#byOwner.get(owner)?.values().find(has)
  }

  #add(owner: Owner, offset: number, sizeBytes: number): Slot<Owner> | undefined {
    if (this.#slots.size >= MAX_SLOTS && !this.#evict()) return undefined
    const others = this.#byOwner.get(owner) ?? new Set()
    const before = others
      .values()
      .map(pieceOf)
      .find((piece) => piece?.endOffset === offset)
    const slot: Slot<Owner> = {
      owner,
      offset,
      sizeBytes,
      place: before?.next,
      ended: Promise.withResolvers(),
      use: 'likely',
      askedMs: this.#options.clock.monotonicMs(),
      heldBytes: 0,
    }
    this.#byOwner.set(owner, others.add(slot))
    this.#slots.add(slot)
    this.#waiting.add(slot)
    this.#startLoads()
    return slot
  }

  #startLoads(): void {
    for (const slot of this.#waiting) {
      if (this.#loads >= LOADS_AT_ONCE) return
      while (this.#heldBytes + slot.sizeBytes > this.#options.maxBytes) if (!this.#evict()) return
      this.#waiting.delete(slot)
      void this.#load(slot)
    }
  }

  async #load(slot: Slot<Owner>): Promise<void> {
    const { load, clock } = this.#options
    this.#loads += 1
    this.#hold(slot, slot.sizeBytes)
    try {
      slot.result = await load(slot.owner, slot)
      this.#hold(slot, slot.result.records.buffer.byteLength)
    } catch (error) {
      this.#hold(slot, 0)
      if (error instanceof LostObjectError) slot.result = error
      clock.after(RETRY_MS, () => this.drop(slot))
    }
    this.#loads -= 1
    slot.askedMs = clock.monotonicMs()
    if (slot.result !== undefined) slot.ended.resolve()
    this.#startLoads()
  }

  /** Drops one piece that no reader waits for. Returns whether there was one. */
  #evict(): boolean {
    const loaded = (): IteratorObject<Slot<Owner>> => this.#slots.values().filter(pieceOf)
    const slot =
      loaded().find((each) => this.#isNeedless(each)) ?? loaded().find(({ use }) => use === 'likely')
    if (slot !== undefined) this.drop(slot)
    return slot !== undefined
  }

  #isNeedless(slot: Slot<Owner>): boolean {
    return slot.use === 'spent' || this.#idleMs(slot) > IDLE_MS
  }

  #idleMs({ askedMs }: Slot<Owner>): number {
    return this.#options.clock.monotonicMs() - askedMs
  }

  #hold(slot: Slot<Owner>, bytes: number): void {
    this.#heldBytes += bytes - slot.heldBytes
    slot.heldBytes = bytes
  }
}

function pieceOf({ result }: Slot<unknown>): Piece | undefined {
  return result instanceof LostObjectError ? undefined : result
}
