/**
 * Reports which partitions differ between two metadata images. A few changes are reported at once. The
 * changes of a topic with thousands of partitions are spread over several turns of the event loop.
 */
import type { ImageDelta, MetadataImage, TopicImage } from '../metadata/image.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { Turns } from '../../common/runtime/event-loop.ts'

export interface ChangedPartitionsOptions {
  /** The latest image. */
  readonly image: () => MetadataImage
  /** Called with each partition that was added, changed or removed. The latest image has its new state. */
  readonly changed: (topic: string, index: number) => void
  readonly clock: Clock
}

export class ChangedPartitions {
  readonly #options: ChangedPartitionsOptions
  /** Topics to compare, each as it was at the last comparison. */
  readonly #waiting = new Map<string, TopicImage | undefined>()
  #isComparing = false
  #isClosed = false

  constructor(options: ChangedPartitionsOptions) {
    this.#options = options
  }

  /** `previous` is the image before `delta`; undefined before the first image. */
  take(delta: ImageDelta, previous: MetadataImage | undefined): void {
    for (const name of delta.topics) {
      if (!this.#waiting.has(name)) this.#waiting.set(name, previous?.topics.get(name))
    }
    if (!this.#isComparing) void this.#compare()
  }

  close(): void {
    this.#isClosed = true
  }

  /** Never rejects. Also compares what is added while it waits for its next turn. */
  async #compare(): Promise<void> {
    this.#isComparing = true
    const turns = new Turns(this.#options.clock)
    for (const [name, before] of this.#waiting) {
      this.#waiting.delete(name)
      const topic = this.#options.image().topics.get(name)
      const count = Math.max(topic?.partitions.length ?? 0, before?.partitions.length ?? 0)
      for (let index = 0; index < count; index += 1) {
        if (topic?.partitions[index] === before?.partitions[index]) continue
        this.#options.changed(name, index)
        if (turns.isOver()) await turns.next()
        if (this.#isClosed) return
      }
    }
    this.#isComparing = false
  }
}
