/** A consumer of one partition. It reports every answer to the history. */
import type { Client, Leader } from './client.ts'
import type { History } from './history.ts'
import { EARLIEST, fetchFrom, type Found, LATEST, offsetAt } from './reads.ts'
import type { Story } from './story.ts'
import type { Incarnation } from './topics.ts'
import type { World } from './world.ts'

const RETRY_MS = 100
/** One poll in this many also asks for the log end offset. */
const LATEST_ONE_IN = 8
/** One poll in this many asks for the leader again, even without an error. */
const LEADER_ONE_IN = 6
/** One poll in this many goes back in a tiered topic. */
const BACK_ONE_IN = 15

export interface ConsumerOptions {
  readonly world: World
  readonly client: Client
  readonly story: Story
  /** When the broker last opened its logs. Of earlier records it knows only the last batch of each producer. */
  readonly openedMs: (brokerId: number) => number
  readonly incarnation: Incarnation
  readonly index: number
}

export class Consumer {
  readonly #o: ConsumerOptions
  readonly #history: History
  #leader: Leader | undefined
  #position = 0

  constructor(options: ConsumerOptions) {
    this.#o = options
    this.#history = options.incarnation.histories[options.index]!
  }

  async poll(): Promise<void> {
    const { world, client, incarnation, index } = this.#o
    const { topicId } = incarnation
    if (world.random() * LEADER_ONE_IN < 1) this.#leader = undefined
    this.#leader ??= await client.leaderOf(topicId, index)
    // After a power cut of all machines, fewer records may remain than the consumer has read.
    this.#position = Math.min(this.#position, this.#history.highWatermark)
    if (incarnation.plan.isTiered && world.random() * BACK_ONE_IN < 1)
      this.#position = Math.floor(world.random() * this.#position)
    if (this.#leader === undefined) return world.sleep(RETRY_MS)
    await this.#askForEnd(this.#leader)
    const found = await fetchFrom(client, this.#leader, { topicId, index, offset: this.#position })
    if (found?.error === 'NONE') return this.#take(this.#leader, found)
    if (found?.error === 'OFFSET_OUT_OF_RANGE') await this.#reset(this.#leader)
    this.#leader = undefined
    await world.sleep(RETRY_MS)
  }

  #take({ brokerId, leaderEpoch }: Leader, found: Found): void {
    const since = Math.round(this.#o.openedMs(brokerId))
    this.#history.answered(`broker ${brokerId}, started at ${since} ms, in epoch ${leaderEpoch}`, found)
    this.#position = Math.max(this.#position, found.startOffset)
    for (const [offset, record] of found.records) {
      if (offset < this.#position) continue
      if (offset !== this.#position && !this.#history.hasGaps) {
        this.#o.story.violation(`${this.#history.name}: offset ${offset} follows ${this.#position - 1}`)
      }
      this.#history.read(offset, record)
      this.#position = offset + 1
    }
    this.#position = Math.max(this.#position, found.next)
  }

  /** ListOffsets names the topic. A topic that is deleted and created again may have given its name to a successor. */
  async #offset(leader: Leader, timestamp: typeof LATEST | typeof EARLIEST): Promise<number | undefined> {
    const { client, incarnation, index } = this.#o
    const { name, isFleeting } = incarnation.plan
    return isFleeting === true ? undefined : offsetAt(client, leader, { name, index, timestamp })
  }

  async #askForEnd(leader: Leader): Promise<void> {
    if (this.#o.world.random() * LATEST_ONE_IN >= 1) return
    const latest = await this.#offset(leader, LATEST)
    if (latest !== undefined) this.#history.sawLatest(latest)
  }

  /** Only deleted records may be missing. */
  async #reset(leader: Leader): Promise<void> {
    const { story, incarnation } = this.#o
    const start = incarnation.plan.isTrimmed === true ? await this.#offset(leader, EARLIEST) : 0
    if (start === undefined) return
    if (start <= this.#position) {
      story.violation(
        `${this.#history.name}: offset ${this.#position} is out of range at broker ${leader.brokerId}`,
      )
    }
    this.#position = start
  }
}
