/**
 * A distributed worker as a member of its group. The client's consumer does the joins and heartbeats; it gets no partitions. The group's
 * protocol has a name of our own, so the coordinator never mixes these workers with Java's.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import type { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import type { Assignor } from '../../client/consumer/group/assignors.ts'
import { isOneOf } from '../../client/consumer/group/member.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import type { GroupSettings } from '../config/worker-keys.ts'
import { type Claim, shareOut, type TaskId, taskIdsOf } from './assignment.ts'
import type { LocalTasks } from './local-tasks.ts'
import type { WorkerParts } from './worker-parts.ts'

/** Each worker says which tasks exist at its offset of the configuration topic. The leader takes the newest list. */
interface Known {
  readonly all: readonly TaskId[]
  readonly offset: number
}

interface Share extends Known {
  readonly own: readonly TaskId[]
}

const AFTER_FAILURE_MS = 2000
const LEAVE_TIMEOUT_MS = 3000

export class Membership {
  /** Why the worker is not in its group. */
  trouble: string | undefined
  readonly #parts: WorkerParts
  readonly #group: GroupSettings
  readonly #tasks: LocalTasks
  readonly #consumer: Consumer
  readonly #joined = Promise.withResolvers<void>()
  #share: Share | undefined
  #claimed: readonly TaskId[] = []
  #isClosed = false

  constructor(cluster: Cluster, parts: WorkerParts, tasks: LocalTasks) {
    this.#parts = parts
    this.#tasks = tasks
    const group = (this.#group = parts.config.group!)
    this.#consumer = new Consumer(cluster, {
      groupId: group['group.id'],
      sessionTimeoutMs: group['session.timeout.ms'],
      heartbeatIntervalMs: group['heartbeat.interval.ms'],
      maxPollIntervalMs: group['rebalance.timeout.ms'],
      autoCommit: false,
      assignors: [this.#assignor()],
    })
  }

  /** Resolves with the first share. */
  join(): Promise<void> {
    this.#consumer.subscribe(this.#group['config.storage.topic'])
    this.#tasks.on('change', () => this.#rebalanceIfDue())
    void this.#poll()
    return this.#joined.promise
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#consumer.close({ timeoutMs: LEAVE_TIMEOUT_MS })
  }

  #assignor(): Assignor {
    const encode = (value: Share | (Claim & Known)): Buffer => Buffer.from(JSON.stringify(value))
    return {
      name: 'brokerkit',
      protocolType: 'connect',
      isCooperative: true,
      userData: () =>
        encode({
          ...this.#known(),
          held: (this.#claimed = this.#tasks.held),
          generation: this.#tasks.generation,
        }),
      assign(members) {
        const claims = members.map(({ userData }) => JSON.parse(String(userData)) as Claim & Known)
        const { all, offset } = claims.reduce((a, b) => (b.offset > a.offset ? b : a))
        const shares = shareOut(all, claims).map((own) => ({
          partitions: [],
          userData: encode({ all, offset, own }),
        }))
        return new Map(members.map(({ memberId }, index) => [memberId, shares[index]!]))
      },
      onShare: ({ userData }) => {
        this.#share = JSON.parse(String(userData)) as Share
        this.trouble = undefined
        this.#tasks.take(this.#share.own, this.#consumer.groupMetadata().generationId)
        this.#joined.resolve()
      },
    }
  }

  #known(): Known {
    const { configs } = this.#parts
    return { all: taskIdsOf(configs.all()), offset: configs.offset }
  }

  #rebalanceIfDue(): void {
    const share = this.#share
    if (share === undefined || this.#tasks.isClosed) return
    const [known, held] = [this.#known(), new Set(this.#tasks.held)]
    const isOutdated = known.offset > share.offset && known.all.join('\n') !== share.all.join('\n')
    if (!isOutdated && !this.#claimed.some((id) => !held.has(id) && share.all.includes(id))) return
    this.#share = undefined
    this.#consumer.enforceRebalance()
  }

  async #poll(): Promise<void> {
    const startedMs = performance.now()
    const { 'group.id': groupId, 'session.timeout.ms': sessionMs } = this.#group
    while (!this.#isClosed)
      try {
        await this.#consumer.poll()
      } catch (error) {
        if (this.#isClosed) return
        const isMixed = isOneOf(error, 'INCONSISTENT_GROUP_PROTOCOL')
        const trouble = isMixed
          ? `The group ${groupId} has Java workers, or consumers. Stop all of them first, or choose another group.id and three other topics.`
          : `The worker cannot join the group ${groupId}: ${(error as Error).message}`
        if (trouble !== this.trouble) this.#parts.loggers.say('WARN', (this.trouble = trouble))
        this.#tasks.take([])
        // A Java worker that was killed stays a member until its session ends.
        if (!isMixed || performance.now() - startedMs > sessionMs + AFTER_FAILURE_MS)
          this.#joined.reject(new ConfigError(trouble))
        await sleep(AFTER_FAILURE_MS, undefined, { ref: false })
      }
  }
}
