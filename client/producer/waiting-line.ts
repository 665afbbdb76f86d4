/** The records of a topic that wait for metadata or for memory. It is a linked list, because `shift` copies a long array. */
import type { Entry } from './record.ts'

interface Place {
  readonly entry: Entry
  readonly sinceMs: number
  next: Place | undefined
}

export class WaitingLine {
  length = 0
  /** The records that have left the line so far. */
  shifted = 0
  first: Place | undefined
  #last: Place | undefined

  push(entry: Entry): void {
    const place = { entry, sinceMs: performance.now(), next: undefined }
    if (this.#last === undefined) this.first = place
    else this.#last.next = place
    this.#last = place
    this.length += 1
  }

  /** The line must not be empty. */
  shift(): Entry {
    const { entry, next } = this.first!
    this.first = next
    if (next === undefined) this.#last = undefined
    this.length -= 1
    this.shifted += 1
    return entry
  }
}
