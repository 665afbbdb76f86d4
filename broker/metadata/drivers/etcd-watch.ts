/**
 * Follows the tree on one member at a time, and changes to another member when this one goes silent. A frozen member
 * keeps its connections open and sends nothing. To tell that from a quiet tree, the broker writes a key, the *beat*,
 * through any member after QUIET_MS without an event. The watch is given up if it does not show a committed revision in
 * time. The next watch, on another member, continues where this one ended.
 *
 * Each new watch starts with the last event that was seen, the *anchor*. If another event is in its place, the quorum
 * was restored from a backup, and its revisions have already passed the known ones. Then the whole tree is read again.
 * This also happens if the next events have been compacted.
 */
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { TreeUpdate } from '../store.ts'
import type { EtcdGateway } from './etcd-gateway.ts'
import type { EtcdHistory } from './etcd-history.ts'
import type { EtcdTree, Header, KeyValue, WatchEvent } from './etcd-tree.ts'

const CHECK_MS = 200
const QUIET_MS = 1_000
/** How long a committed revision may take to show up. If calls are given more time than this, the watch gets as much. */
const PATIENCE_MS = 800
const RETRY_MS = 100
const READ_RETRY_MS = 1_000
const REPORTED_EVERY_MS = 30_000

interface WatchReply {
  readonly header?: Header
  readonly created?: boolean
  readonly canceled?: boolean
  readonly cancel_reason?: string
  readonly compact_revision?: string
  readonly events?: readonly WatchEvent[]
}

export interface EtcdWatchOptions {
  readonly gateway: EtcdGateway
  readonly tree: EtcdTree
  readonly clock: Clock
  readonly logger: Logger
  readonly closing: AbortSignal
  /** Reads the whole tree. */
  readonly read: () => Promise<TreeUpdate>
  readonly history: EtcdHistory
  /** Writes a key that the watch sees. */
  readonly beat: () => Promise<void>
  readonly listener: (update: TreeUpdate) => void
}

/** Why the tree must be read again: the next events were compacted, or the quorum went back to an earlier state. */
type Gap = 'compacted' | 'rewound'

export class EtcdWatch {
  readonly #options: EtcdWatchOptions
  /** The last revision that the listener has got. */
  #revision = 0
  #memberAt: number
  #stream = new AbortController()
  #heardMs = 0
  #openedMs = 0
  #created = false
  /** The highest revision that is known to be committed, and since when the watch has failed to show it. */
  #expected = 0
  #missingSinceMs: number | undefined
  #beating = false
  /** The last event that was seen, including those of clients' keys. The next watch has to start with it. */
  #anchor: WatchEvent | undefined
  #isAnchored = false
  #gap: Gap | undefined
  #reportedMs = -Infinity

  constructor(options: EtcdWatchOptions, memberAt: number) {
    this.#options = options
    this.#memberAt = memberAt % options.gateway.members.length
  }

  /** The member that serves the watch: "host:port". */
  get member(): string {
    return this.#options.gateway.members[this.#memberAt]!
  }

  /** Delivers the tree, and then every change. */
  start(tree: TreeUpdate): void {
    this.#deliver(tree)
    void this.#follow()
    this.#checkLater()
  }

  /** Call this when a transaction was committed at `revision`. The watch must show it. */
  expect(revision: number): void {
    if (revision <= this.#expected) return
    this.#expected = revision
    if (revision > this.#revision) this.#missingSinceMs ??= this.#options.clock.monotonicMs()
  }

  /** The quorum went back to an earlier state. Ends the watch, so that the tree is read again. */
  rewound(reason: string): void {
    if (this.#gap !== 'rewound')
      this.#options.logger.error(
        { reason, seenRevision: this.#revision },
        'the metadata quorum went back to an earlier state: it was restored from a backup, or lost its data',
      )
    this.#gap = 'rewound'
    this.#stream.abort()
  }

  stop(): void {
    this.#stream.abort()
  }

  async #follow(): Promise<void> {
    const { clock, closing, logger } = this.#options
    while (!closing.aborted) {
      try {
        if (this.#gap !== undefined) await this.#readWholeTree(this.#gap)
        else await this.#watchOnce()
      } catch (error) {
        if (closing.aborted) return
        if (this.#gap === undefined) {
          // One warning for each watch that had begun is enough. quorum-silence.ts reports a quorum that does not
          // answer.
          const level = this.#created ? 'warn' : 'debug'
          // If this class gave the watch up, `error` only says that the request was aborted.
          const reason: unknown = this.#stream.signal.reason ?? error
          logger[level](
            { error: reason, member: this.member, revision: this.#revision },
            'following the metadata on another member',
          )
          this.#memberAt = (this.#memberAt + 1) % this.#options.gateway.members.length
        }
      }
      await clock.sleep(RETRY_MS, closing).catch(() => {})
    }
  }

  /** Reads the whole tree and delivers it. If that fails, `#gap` stays set. */
  async #readWholeTree(gap: Gap): Promise<void> {
    const { clock, closing, logger, read } = this.#options
    if (gap === 'compacted')
      logger.warn({ revision: this.#revision }, 'the quorum compacted changes that were not seen yet')
    this.#gap = undefined
    try {
      const tree = await read()
      // The quorum may have gone back while the tree was read.
      if (this.#gap !== undefined) return
      this.#expected = tree.revision
      this.#anchor = undefined
      this.#deliver(gap === 'rewound' ? { ...tree, rewound: true } : tree)
    } catch (error) {
      if (this.#gap !== 'rewound') this.#gap = gap
      if (closing.aborted) return
      if (clock.monotonicMs() - this.#reportedMs >= REPORTED_EVERY_MS) {
        this.#reportedMs = clock.monotonicMs()
        logger.error({ error }, 'cannot read the metadata again')
      }
      await clock.sleep(READ_RETRY_MS, closing).catch(() => {})
    }
  }

  /** Always ends with an error, because a watch never completes. */
  async #watchOnce(): Promise<never> {
    const { gateway, tree, clock, closing } = this.#options
    const stream = new AbortController()
    this.#stream = stream
    this.#created = false
    this.#isAnchored = this.#anchor === undefined
    this.#openedMs = this.#heardMs = clock.monotonicMs()
    if (this.#missingSinceMs !== undefined) this.#missingSinceMs = this.#openedMs
    const from = this.#anchor?.kv.mod_revision ?? String(this.#revision + 1)
    const create = { create_request: { ...tree.range(), start_revision: from } }
    const signal = AbortSignal.any([stream.signal, closing])
    const { member } = this
    try {
      await gateway.stream(member, '/v3/watch', create, (reply) => this.#receive(reply as WatchReply), signal)
      throw new Error(`${member} ended the watch`)
    } catch (error) {
      // Node keeps an AbortSignal.any, and what listens to it, until it is aborted.
      stream.abort(error)
      throw error
    }
  }

  #receive(reply: WatchReply): void {
    if (this.#stream.signal.aborted) return
    this.#heardMs = this.#options.clock.monotonicMs()
    if (reply.canceled) {
      if (Number(reply.compact_revision ?? 0) > 0) this.#gap ??= 'compacted'
      throw new Error(`the watch was canceled: ${reply.cancel_reason ?? 'no reason given'}`)
    }
    if (reply.created) this.#created = true
    const { events = [] } = reply
    if (events.length === 0) return
    if (!this.#isAnchored && !this.#isAnchor(events[0]!))
      return this.rewound('other changes are in its history')
    this.#isAnchored = true
    const fresh = events.filter(({ kv }) => Number(kv.mod_revision) > this.#revision)
    if (fresh.length === 0) return
    const revision = Number(fresh.at(-1)!.kv.mod_revision)
    // The first event of a transaction is its lane's key, whose value is unique.
    this.#anchor = fresh.find(({ kv }) => Number(kv.mod_revision) === revision)
    const changes = fresh.flatMap((event) => this.#options.tree.change(event) ?? [])
    this.#deliver({ revision, reset: false, changes })
  }

  #isAnchor({ type, kv }: WatchEvent): boolean {
    const identity = (key: KeyValue): string =>
      `${key.key} ${key.value} ${key.mod_revision} ${key.create_revision}`
    return type === this.#anchor?.type && identity(kv) === identity(this.#anchor!.kv)
  }

  #deliver(update: TreeUpdate): void {
    this.#revision = update.revision
    this.#options.history.reached(update.revision)
    if (this.#revision >= this.#expected) this.#missingSinceMs = undefined
    this.#options.listener(update)
  }

  #checkLater(): void {
    const { clock, closing } = this.#options
    clock.after(CHECK_MS, () => {
      if (closing.aborted) return
      this.#check(clock.monotonicMs())
      this.#checkLater()
    })
  }

  #check(now: number): void {
    const patienceMs = Math.max(PATIENCE_MS, this.#options.gateway.attemptTimeoutMs)
    if (this.#gap !== undefined) return
    if (!this.#created) {
      if (now - this.#openedMs > patienceMs) this.#abandon('it did not begin')
    } else if (this.#options.gateway.isRefusing(this.member)) {
      this.#abandon('it refuses connections')
    } else if (this.#missingSinceMs !== undefined && now - this.#missingSinceMs > patienceMs) {
      this.#abandon(`it has not shown revision ${this.#expected}, committed ${patienceMs} ms ago`)
    } else if (now - this.#heardMs > QUIET_MS && !this.#beating) {
      this.#beat()
    }
  }

  #beat(): void {
    this.#beating = true
    this.#options
      .beat()
      // Without a quorum no beat succeeds. That says nothing about the watch.
      .catch(() => {})
      .finally(() => {
        this.#beating = false
      })
  }

  #abandon(reason: string): void {
    if (!this.#stream.signal.aborted)
      this.#stream.abort(new Error(`the watch on ${this.member} is given up: ${reason}`))
  }
}
