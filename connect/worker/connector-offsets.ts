/** Shows and changes the offsets of a connector (KIP-875). A source has them in the worker's log, and a sink in its group. */
import { setTimeout as sleep } from 'node:timers/promises'

import {
  alterGroupOffsets,
  deleteGroupOffsets,
  describeGroup,
  listGroupOffsets,
  removeGroupMembers,
} from '../../client/admin/groups.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import type { Cluster } from '../../client/cluster.ts'
import { isOneOf } from '../../client/consumer/group/member.ts'
import { resolve } from '../config/references.ts'
import type { Flat, Position, TopicPartition } from '../plugin/data.ts'
import type { Sink, SnapshotRequest } from '../plugin/plugins.ts'
import { settingsOf } from '../plugin/read-settings.ts'
import type { StoredConnector } from '../store/configs.ts'
import { SourceOffsets } from '../store/offsets.ts'
import { Clients } from '../tasks/clients.ts'
import { type Level, messageOf, type TaskOrder } from '../tasks/order.ts'
import { contextOf } from '../tasks/task-parts.ts'
import { orderOf } from './launcher.ts'
import type { LocalTasks } from './local-tasks.ts'
import { Refusal, type WorkerParts } from './worker-parts.ts'

/** The offset null removes the partition. */
export interface OffsetChange {
  readonly partition: Flat
  readonly offset: Flat | null
}

const DESTINATION_TIMEOUT_MS = 60_000
const STOP_MARGIN_MS = 3000

export class ConnectorOffsets {
  readonly #parts: WorkerParts
  readonly #connector: StoredConnector
  readonly #order: TaskOrder
  readonly #sink: Sink | undefined
  readonly #hide: (text: string) => string

  constructor(parts: WorkerParts, connector: StoredConnector) {
    const { properties, hide } = resolve(connector.properties, parts.config.given)
    const plugin = parts.config.catalog.get(properties['connector.class'] ?? '', 'source', 'sink')
    this.#parts = parts
    this.#connector = connector
    this.#order = orderOf(parts.config, connector.name, properties)
    this.#sink = plugin.kind === 'sink' ? plugin : undefined
    this.#hide = hide
  }

  async list(): Promise<Position[]> {
    if (this.#sink === undefined) return (await this.#ofSource()).all()
    return (await this.#inGroup(listGroupOffsets)).map(({ topic, partition, offset }) => ({
      partition: { kafka_partition: partition, kafka_topic: topic },
      offset: { kafka_offset: offset },
    }))
  }

  async change(changes: readonly OffsetChange[] | 'reset', tasks: LocalTasks): Promise<void> {
    const { name, target } = this.#connector
    if (target !== 'STOPPED')
      throw new Refusal(
        400,
        'Connectors must be in the STOPPED state before their offsets can be modified. ' +
          `This can be done for the specified connector by issuing a 'PUT' request to the '/connectors/${name}/stop' endpoint`,
      )
    await tasks.settled()
    await this.#untilTasksHaveStopped()
    if (this.#order.transactions) await tasks.launcher.fence(this.#connector, this.#order)
    const wanted =
      changes === 'reset'
        ? (await this.list()).map(({ partition }) => ({ partition, offset: null }))
        : changes
    if (this.#sink !== undefined)
      return this.#changeSink(this.#sink, wanted.map(sinkChangeOf), changes === 'reset')
    const stored = await this.#ofSource()
    await this.#parts.offsets.log.write(
      wanted.map(({ partition, offset }) => stored.entryOf(partition, offset)),
    )
  }

  /** The request waits among the offsets, where a task finds it at its start. */
  async requestSnapshot(request: SnapshotRequest): Promise<void> {
    const { config, configs, offsets } = this.#parts
    const { connector, properties } = this.#order
    const source = config.catalog.find(properties['connector.class'], 'source')
    if (!source?.snapshotRequests)
      throw new Refusal(
        400,
        `The connector ${connector} takes no snapshots. Name the connector that captures the table.`,
      )
    const stored = await this.#ofSource()
    let requests
    try {
      requests = source.snapshotRequests(settingsOf(source, properties), stored.all(), request)
    } catch (error) {
      throw new Refusal(400, this.#hide(messageOf(error)))
    }
    await offsets.log.write(requests.map(({ partition, offset }) => stored.entryOf(partition, offset)))
    await configs.restart(connector, { includeTasks: true, onlyFailed: false })
  }

  /** A task stores its offsets once more when it stops. If its status stays for longer than a stop can take, its worker has died. */
  async #untilTasksHaveStopped(): Promise<void> {
    const { config, statuses } = this.#parts
    const deadlineMs =
      performance.now() + config.settings['task.shutdown.graceful.timeout.ms'] + STOP_MARGIN_MS
    await statuses.log.readToEnd()
    while (statuses.taskKeysOf(this.#connector.name).length > 0 && performance.now() < deadlineMs)
      await sleep(20)
  }

  async #ofSource(): Promise<SourceOffsets> {
    return new SourceOffsets(this.#connector.name, await this.#parts.offsets.read(this.#connector.name))
  }

  #changeSink(sink: Sink, changes: readonly SinkChange[], isReset: boolean): Promise<void> {
    return this.#inGroup(async (cluster, groupId) => {
      const set = changes.flatMap(({ offset, ...partition }) =>
        offset === null ? [] : { ...partition, offset },
      )
      const removed = changes.filter(({ offset }) => offset === null)
      await cluster.metadata([...new Set(set.map(({ topic }) => topic))])
      const missing = set.find(
        ({ topic, partition }) => cluster.topic(topic)?.partitions[partition] === undefined,
      )
      if (missing !== undefined)
        throw new Refusal(
          400,
          `The partition ${partitionName(missing)} does not exist. No offset is changed.`,
        )
      const hasGroup = await this.#removeFailedTasks(cluster, groupId)
      const link = {
        log: async (level: Level, text: string) =>
          this.#parts.loggers.say(level, this.#hide(text), this.#connector.name),
      }
      await sink.forgetOffsets?.(
        contextOf(sink, this.#order, link, AbortSignal.timeout(DESTINATION_TIMEOUT_MS)),
        isReset ? 'all' : changes,
      )
      const results = [
        ...(set.length > 0 ? await alterGroupOffsets(cluster, groupId, set) : []),
        ...(removed.length > 0 && hasGroup ? await deleteGroupOffsets(cluster, groupId, removed) : []),
      ]
      const failed = results.find(({ error }) => error !== undefined)
      if (failed)
        throw new Error(
          `The offset of ${partitionName(failed)} in the group ${groupId} is not changed: ${failed.error!.message}`,
        )
    })
  }

  /** A task that failed is still a static member. Resolves with whether the group exists. */
  async #removeFailedTasks(cluster: Cluster, groupId: string): Promise<boolean> {
    try {
      const { members } = await describeGroup(cluster, groupId)
      const ours = members.filter(
        ({ instanceId }) => instanceId?.replace(/^task-\d+/, 'task-0') === this.#order.instanceId,
      )
      if (ours.length > 0)
        await removeGroupMembers(
          cluster,
          groupId,
          ours.map(({ instanceId }) => ({ groupInstanceId: instanceId })),
        )
      return true
    } catch (error) {
      if (isOneOf(error, 'GROUP_ID_NOT_FOUND')) return false
      throw error
    }
  }

  async #inGroup<T>(use: (cluster: Cluster, groupId: string) => Promise<T>): Promise<T> {
    const clients = new Clients(this.#order, (message) =>
      this.#parts.loggers.say('WARN', message, this.#connector.name),
    )
    try {
      return await use(await clients.connect('consumer', 'admin'), clients.groupId)
    } catch (error) {
      throw error instanceof Refusal ? error : new Refusal(500, this.#hide(messageOf(error)))
    } finally {
      clients.close()
    }
  }
}

type SinkChange = TopicPartition & { readonly offset: number | null }

function sinkChangeOf({
  partition: { kafka_topic: topic, kafka_partition: partition },
  offset,
}: OffsetChange): SinkChange {
  const whole = (key: string, value: Flat[string] | undefined): number => {
    if (/^\d{1,15}$/.test(String(value))) return Number(value)
    throw new Refusal(400, `${key} is ${value}. It must be a whole number of 0 or more.`)
  }
  if (typeof topic !== 'string' || partition === undefined)
    throw new Refusal(
      400,
      "The partition for a sink connector must contain the keys 'kafka_topic' and 'kafka_partition'",
    )
  if (offset !== null && !('kafka_offset' in offset))
    throw new Refusal(
      400,
      "The offset for a sink connector should either be null or contain the key 'kafka_offset'",
    )
  return {
    topic,
    partition: whole('kafka_partition', partition),
    offset: offset && whole('kafka_offset', offset['kafka_offset']),
  }
}
