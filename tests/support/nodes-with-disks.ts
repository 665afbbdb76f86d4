/**
 * Nodes with several brokers and data disks, in the process of the test. The brokers and their files are real. Only the size of
 * each disk is made up: its free space is that size less the files in its folder.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import path from 'node:path'

import { loadConfig } from '../../broker/config/config.ts'
import { brokerIdsOf } from '../../common/broker-ids.ts'
import { configOf, settingsOfBrokers } from '../../broker/config/node-config.ts'
import { tcp } from '../../broker/network/network.ts'
import { BrokerServer } from '../../broker/server.ts'
import { lockDirectory } from '../../broker/storage/directories/directory-lock.ts'
import type { MeasureSpace } from '../../broker/storage/disk-space.ts'
import { nodeFiles } from '../../broker/storage/files.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { parseView } from '../../provision/cluster/cluster-view.ts'
import type { Brokers } from '../../provision/membership/rebalance/survey.ts'
import { alterMany, electPreferred, reassign } from '../../provision/on-host/admin-requests.ts'
import { logFolders, moveToFolders } from '../../provision/on-host/log-folders.ts'
import { MemoryQuorum } from './memory-quorum.ts'

export interface NodeParts {
  readonly processes?: number
  /** The size of each disk, in MiB. */
  readonly disks: readonly number[]
}

const MIB = 2 ** 20
export const RESERVE_BYTES = 8 * MIB

const SETTINGS = {
  listeners: 'PLAINTEXT://127.0.0.1:0',
  'quorum.connect': 'embedded:not-used',
  'disk.reserve.percent': '0',
  'disk.reserve.min.bytes': String(RESERVE_BYTES),
  'log.segment.delete.delay.ms': '500',
  'log.index.size.max.bytes': '4096',
  // A throttle lets one response pass at once.
  'replica.fetch.response.max.bytes': String(MIB / 2),
  'replica.fetch.max.bytes': String(MIB / 4),
  'auto.leader.rebalance.enable': 'false',
  'controlled.shutdown.enable': 'false',
}

export class NodesWithDisks {
  readonly #quorum = new MemoryQuorum()
  readonly #folder: string
  readonly #parts: readonly NodeParts[]
  readonly #servers = new Map<number, BrokerServer>()

  /** The nodes have the ids 1, 2, … */
  constructor(folder: string, parts: readonly NodeParts[]) {
    this.#folder = folder
    this.#parts = parts
  }

  disk(node: number, index: number): string {
    return path.join(this.#folder, `node-${node}`, `disk-${index}`)
  }

  /** Counts the records only, and also those of logs that are about to be deleted. */
  usedBytes(disk: string): number {
    try {
      return readdirSync(disk, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.log'))
        .reduce((sum, name) => sum + statSync(path.join(disk, name)).size, 0)
    } catch (error) {
      const wasRenamed = (error as NodeJS.ErrnoException).code === 'ENOENT'
      if (wasRenamed && statSync(disk).isDirectory()) return this.usedBytes(disk)
      throw error
    }
  }

  address(broker: number): string {
    return `127.0.0.1:${this.#servers.get(broker)!.endpoints[0]!.port}`
  }

  get bootstrap(): string[] {
    return [...this.#servers.keys()].map((broker) => this.address(broker))
  }

  async start(): Promise<void> {
    for (const [index, { processes = 1, disks: sizes }] of this.#parts.entries()) {
      const id = index + 1
      const disks = sizes.map((_, at) => this.disk(id, at))
      for (const disk of disks) mkdirSync(disk, { recursive: true })
      const measure: MeasureSpace = async (directory) => {
        const at = disks.findIndex((disk) => directory.startsWith(disk))
        const totalBytes = sizes[at]! * MIB
        return { fileSystem: disks[at]!, totalBytes, usableBytes: totalBytes - this.usedBytes(disks[at]!) }
      }
      const context = { network: tcp, files: nodeFiles, lock: lockDirectory, measure, bootId: 'boot' }
      const config = loadConfig(
        {
          ...SETTINGS,
          'node.id': String(id),
          'log.dirs': disks.join(),
          'broker.processes': String(processes),
        },
        { file: path.join(this.#folder, `node-${id}`, 'server.properties'), environment: {} },
      )
      for (const settings of settingsOfBrokers(config, brokerIdsOf(id, processes))) {
        const own = configOf(settings)
        const server = new BrokerServer({
          config: own,
          store: this.#quorum.store(),
          clock: systemClock,
          logger: silentLogger,
          random: Math.random,
          context: { ...context, newUuid: randomUUID },
          onFailure(error) {
            throw error
          },
        })
        await server.start()
        this.#servers.set(own.brokerId, server)
      }
    }
  }

  /** Without ids, stops all brokers. */
  async stop(...brokers: number[]): Promise<void> {
    const stopping = brokers.length > 0 ? brokers : [...this.#servers.keys()]
    await Promise.all(stopping.map((broker) => this.#servers.get(broker)!.stop()))
    for (const broker of stopping) this.#servers.delete(broker)
  }

  /** Sends the requests that the tool on a host sends. */
  get brokers(): Brokers {
    const routeTo = (broker = 1) => ({ bootstrap: [this.address(broker)] })
    const settings = new Map(Object.entries(SETTINGS))
    return {
      nodes: this.#parts.map(({ processes = 1 }, index) => ({ id: index + 1, processes, settings })),
      view: async () => {
        const { revision, tree } = this.#quorum.backup()
        return parseView({ members: [], tree: { revision, entries: [...tree.values()] } }, [])
      },
      logFolders: async (ids) =>
        new Map(await Promise.all(ids.map(async (id) => [id, await logFolders(routeTo(id))] as const))),
      alterSettings: (changes) => alterMany(routeTo(), changes),
      reassign: (replicas) => reassign(routeTo(), replicas),
      async moveToFolders(orders) {
        for (const [broker, its] of orders) await moveToFolders(routeTo(broker), its)
      },
      electPreferred: (partitions) =>
        electPreferred(
          routeTo(),
          Object.fromEntries([...partitions].map(([topic, all]) => [topic, [...all]])),
        ),
    }
  }
}
