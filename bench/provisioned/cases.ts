/** The cases of the part `provisioned`. They run one after the other on one cluster. */
import { setTimeout as sleep } from 'node:timers/promises'
import { NODES, type NodeUsage } from '../kafka-cluster.ts'
import type { Measured } from '../measures.ts'
import { withTopics } from '../topics.ts'
import type { Waits } from './load.ts'
import type { Scene } from './scene.ts'
import { makeCold, stall } from './volumes.ts'

export const PARTITIONS = 48
export const LIVE = 'live'
const OLD = 'old'
const FAULT_AFTER_SECONDS = 3

export interface Sizes {
  /** Records a second. */
  readonly rate: number
  readonly seconds: number
  readonly stallSeconds: number
  /** Written at full speed, and replayed later. The first third is a warm-up. */
  readonly megabytes: number
}

export interface Case {
  readonly name: string
  /** The case whose records this one reads. */
  readonly needs?: Case
  measure(scene: Scene, sizes: Sizes): Promise<Measured>
}

export async function warmUp(scene: Scene, rate: number, seconds: number): Promise<void> {
  await createTopic(scene, LIVE)
  await scene.load.steady({ topic: LIVE, rate, seconds })
}

export const QUIET: Case = {
  name: 'quiet',
  async measure(scene, { rate, seconds }) {
    const cpuBefore = total(scene, 'cpuSeconds')
    const startedMs = performance.now()
    const waits = await scene.load.steady({ topic: LIVE, rate, seconds })
    return {
      ...percentiles(waits),
      clusterCores: ((total(scene, 'cpuSeconds') - cpuBefore) * 1000) / (performance.now() - startedMs),
      clusterMemory: total(scene, 'residentBytes') / 2 ** 20,
    }
  },
}

export const FULL_SPEED: Case = {
  name: 'full speed',
  async measure(scene, sizes) {
    const megabytes = (sizes.megabytes * 2) / 3
    await createTopic(scene, OLD)
    await scene.load.flood({ topic: OLD, megabytes: sizes.megabytes - megabytes })
    const cpuBefore = total(scene, 'cpuSeconds')
    const { megabytesPerSecond } = await scene.load.flood({ topic: OLD, megabytes })
    return {
      produceRate: megabytesPerSecond,
      replicationCpu: ((total(scene, 'cpuSeconds') - cpuBefore) * 1000) / megabytes,
    }
  },
}

const REPLAY: Case = {
  name: 'a consumer replays cold records',
  needs: FULL_SPEED,
  async measure({ volumes, load }, { rate, seconds, megabytes }) {
    await Promise.all(volumes.paths.map((volume) => makeCold(volume, OLD)))
    const [waits, { megabytesPerSecond }] = await Promise.all([
      load.steady({ topic: LIVE, rate, seconds }),
      sleep(1000).then(() => load.replay({ topic: OLD, megabytes, seconds })),
    ])
    return { ...percentiles(waits), replayRate: megabytesPerSecond }
  },
}

const STALL: Case = {
  name: 'a volume stalls',
  measure: (scene, { rate, stallSeconds }) =>
    longestWait(scene, rate, stallSeconds, () => stall(scene.volumes.paths[1]!, stallSeconds)),
}

/** The node stays down, so this case is the last. */
const KILL: Case = {
  name: '`kill -9` of a broker',
  async measure(scene, { rate }) {
    const { cluster } = scene
    await withTopics(cluster.bootstrap, (client) => client.waitForIsr(LIVE, NODES.length))
    // Node 2 may lead nothing since its stall.
    const node = (await cluster.controller()) === 1 ? 3 : 1
    return longestWait(scene, rate, 0, () => cluster.kill(node, ['broker']))
  },
}

export const CASES: readonly Case[] = [QUIET, FULL_SPEED, REPLAY, STALL, KILL]

async function longestWait(
  { load }: Scene,
  rate: number,
  faultSeconds: number,
  fault: () => Promise<void>,
): Promise<Measured> {
  const [{ maxMs, unread }] = await Promise.all([
    load.steady({ topic: LIVE, rate, seconds: faultSeconds + 2 * FAULT_AFTER_SECONDS }),
    sleep(FAULT_AFTER_SECONDS * 1000).then(fault),
  ])
  return { longestWait: maxMs / 1000, unread }
}

function percentiles({ p50Ms, p99Ms, unread }: Waits): Measured {
  return { latencyP50: p50Ms, latencyP99: p99Ms, unread }
}

function total({ cluster }: Scene, what: keyof NodeUsage): number {
  return NODES.reduce((sum, node) => sum + cluster.usage(node)[what], 0)
}

export function createTopic(
  { cluster }: Scene,
  topic: string,
  configs: Record<string, string> = {},
  partitions = PARTITIONS,
): Promise<void> {
  return withTopics(cluster.bootstrap, async (client) => {
    await client.createTopic(topic, { partitions, replicationFactor: NODES.length, configs })
    await client.waitForIsr(topic, NODES.length)
    await client.waitUntilServed(topic)
  })
}
