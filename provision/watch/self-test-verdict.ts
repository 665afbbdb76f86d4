/** Compares the measurements with what brokers and quorum need (docs/design/provisioning.md). These are pure functions. */
import path from 'node:path'

import { LOG_FOLDER } from '../commands/host-layout.ts'
import type { DiskTest } from '../on-host/disk-test.ts'
import type { NetworkTest } from '../on-host/network-test.ts'
import { formatTable } from '../operator/table.ts'
import { portNames } from './extra-ports.ts'
import { hanging } from './hanging.ts'

export interface DiskFigures {
  readonly node: number
  /** Only if the node has several data disks. */
  readonly folder?: string
  readonly quorum: DiskTest
  readonly logs: DiskTest
}

export interface NetworkFigures {
  readonly from: number
  readonly to: number
  readonly test: NetworkTest | undefined
  /** Why there is no measurement. */
  readonly failed: string | undefined
}

/** Ports of extra brokers on the node `to`. */
export interface BlockedPorts {
  readonly from: number
  readonly to: number
  readonly ports: readonly number[]
}

/** A value is null if it was not measured; `shortfalls` says why. 1 MBps is 10^6 bytes per second. */
export interface DiskResult {
  readonly node: number
  /** Only if the node has several data disks. It then has one result for each. */
  readonly folder?: string
  readonly quorumSyncP50Ms: number | null
  readonly quorumSyncP99Ms: number | null
  readonly logSyncP50Ms: number | null
  readonly logSyncP99Ms: number | null
  readonly writeMBps: number | null
}

export interface NetworkResult {
  readonly from: number
  readonly to: number
  readonly roundTripP50Ms: number | null
  readonly roundTripP99Ms: number | null
  readonly sendMBps: number | null
  readonly receiveMBps: number | null
}

export interface SelfTestResult {
  readonly passed: boolean
  readonly disks: readonly DiskResult[]
  readonly network: readonly NetworkResult[]
  /** What does not meet the requirements, in words. A problem between two nodes is listed under the first one. */
  readonly shortfalls: readonly { readonly node: number; readonly text: string }[]
}

export interface SelfTest extends SelfTestResult {
  readonly cluster: string
}

/** etcd's own limit. If syncs take longer than heartbeats, the members elect a new leader again and again. */
const MAX_QUORUM_SYNC_P99_MS = 10
/** Each write with acks=all waits for two or three of these syncs. */
const MAX_LOG_SYNC_P99_MS = 100
/** About half the speed of a 1 Gbit/s link. A follower that catches up must not fall further behind. */
const MIN_WRITE_MBPS = 50
/** A thirtieth of the quorum's election timeout (300 ms). */
const MAX_ROUND_TRIP_P99_MS = 10
const MIN_NETWORK_MBPS = 50

export function judge(
  disks: readonly DiskFigures[],
  network: readonly NetworkFigures[],
  blocked: readonly BlockedPorts[] = [],
): SelfTestResult {
  const results = disks.map((figures) => diskResult(figures))
  const pairs = network.map((figures) => networkResult(figures))
  const shortfalls = [
    ...disks.flatMap((figures, index) => diskShortfalls(figures, results[index]!)),
    ...network.flatMap((figures, index) => networkShortfalls(figures, pairs[index]!)),
    ...blocked.map(({ from, to, ports }) => ({
      node: from,
      text: `node ${from} cannot connect to ${portNames(ports)} of node ${to}. Its extra brokers replicate there: correct the firewall (on AWS: npm run deploy)`,
    })),
  ]
  return { passed: shortfalls.length === 0, disks: results, network: pairs, shortfalls }
}

function diskResult({ quorum, logs, ...place }: DiskFigures): DiskResult {
  return {
    ...place,
    quorumSyncP50Ms: percentile(quorum.syncMs, 50),
    quorumSyncP99Ms: percentile(quorum.syncMs, 99),
    logSyncP50Ms: percentile(logs.syncMs, 50),
    logSyncP99Ms: percentile(logs.syncMs, 99),
    writeMBps: rate(logs.written),
  }
}

function networkResult({ from, to, test }: NetworkFigures): NetworkResult {
  return {
    from,
    to,
    roundTripP50Ms: percentile(test?.roundTripMs, 50),
    roundTripP99Ms: percentile(test?.roundTripMs, 99),
    sendMBps: rate(test?.sent),
    receiveMBps: rate(test?.received),
  }
}

function diskShortfalls(
  { node, folder, quorum, logs }: DiskFigures,
  result: DiskResult,
): SelfTestResult['shortfalls'] {
  const isFirst = folder === undefined || folder === LOG_FOLDER
  const which = folder === undefined ? '' : ` ${folder}`
  const texts = [
    isFirst ? quorum.refused : undefined,
    logs.refused,
    isFirst
      ? above(`a sync of the quorum folder takes`, result.quorumSyncP99Ms, MAX_QUORUM_SYNC_P99_MS)
      : undefined,
    above(`a sync of the log folder${which} takes`, result.logSyncP99Ms, MAX_LOG_SYNC_P99_MS),
    below(`the log disk${which} writes`, result.writeMBps, MIN_WRITE_MBPS),
  ]
  return texts.flatMap((text) => (text === undefined ? [] : [{ node, text: `node ${node}: ${text}` }]))
}

function networkShortfalls(
  { from, to, failed }: NetworkFigures,
  result: NetworkResult,
): SelfTestResult['shortfalls'] {
  const way = `node ${from} and node ${to}`
  const texts = [
    failed === undefined ? undefined : `could not be measured (does a firewall block the port?): ${failed}`,
    above(`a round trip takes`, result.roundTripP99Ms, MAX_ROUND_TRIP_P99_MS),
    below(`node ${to} receives`, result.sendMBps, MIN_NETWORK_MBPS),
    below(`node ${from} receives`, result.receiveMBps, MIN_NETWORK_MBPS),
  ]
  return texts.flatMap((text) => (text === undefined ? [] : [{ node: from, text: `${way}: ${text}` }]))
}

function above(what: string, ms: number | null, most: number): string | undefined {
  return ms === null || ms <= most
    ? undefined
    : `${what} ${ms} ms in the slowest 1 %; the limit is ${most} ms`
}

function below(what: string, mbps: number | null, least: number): string | undefined {
  return mbps === null || mbps >= least ? undefined : `${what} ${mbps} MB/s; it needs at least ${least} MB/s`
}

/** `values` must be in ascending order. */
function percentile(values: readonly number[] | undefined, percent: number): number | null {
  if (values === undefined || values.length === 0) return null
  const value = values[Math.min(values.length - 1, Math.floor((values.length * percent) / 100))]!
  return Number(value.toFixed(2))
}

function rate(moved: { readonly bytes: number; readonly ms: number } | undefined): number | null {
  if (moved === undefined || moved.bytes === 0) return null
  return Math.round(moved.bytes / 1e3 / Math.max(moved.ms, 0.001))
}

export function formatSelfTest({ cluster, passed, disks, network, shortfalls }: SelfTest): string {
  const bad = new Set(shortfalls.map(({ node }) => node))
  const figure = (value: number | null): string => (value === null ? '-' : String(value))
  const times = (p50: number | null, p99: number | null): string => `${figure(p50)} / ${figure(p99)}`
  const diskRows = disks.map((disk) => [
    disk.folder === undefined ? String(disk.node) : `${disk.node} ${path.basename(disk.folder)}`,
    times(disk.quorumSyncP50Ms, disk.quorumSyncP99Ms),
    times(disk.logSyncP50Ms, disk.logSyncP99Ms),
    figure(disk.writeMBps),
    bad.has(disk.node) ? 'see below' : 'good',
  ])
  const networkRows = network.map((pair) => [
    `${pair.from} - ${pair.to}`,
    times(pair.roundTripP50Ms, pair.roundTripP99Ms),
    `${figure(pair.sendMBps)}, ${figure(pair.receiveMBps)}`,
  ])
  return [
    `cluster ${cluster}: ${passed ? 'the machines are fast enough for brokers and quorum' : 'some checks failed'}`,
    '',
    formatTable([
      ['node', 'sync of quorum (ms)', 'sync of logs (ms)', 'writes (MB/s)', 'verdict'],
      ...diskRows,
    ]),
    '',
    ...(networkRows.length === 0
      ? []
      : [formatTable([['nodes', 'round trip (ms)', 'send, receive (MB/s)'], ...networkRows]), '']),
    'Times: the median / the slowest 1 %.',
    ...shortfalls.map(({ text }) => hanging('! ', text, 80)),
  ].join('\n')
}
