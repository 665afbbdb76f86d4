/** Registers the metrics of the process: memory, processor time, and how long its event loop kept others waiting. */
import { performance } from 'node:perf_hooks'
import { RecentMax, watchTurns } from './loop-turns.ts'
import type { Metrics } from './metrics.ts'
import { heapUse } from './heap.ts'
import { ownReleaseId, ownVersion } from './version.ts'

const MICROSECONDS = 1e6
const MILLISECONDS = 1e3

/** Starts watching the process. The returned function stops it. */
export function watchProcess(metrics: Metrics): () => void {
  metrics.watch('kafka_runtime_memory_bytes', () => {
    const { rss, heapUsed, arrayBuffers } = process.memoryUsage()
    return [
      ['resident', rss],
      ['heap', heapUsed],
      ['buffers', arrayBuffers],
    ]
  })
  const { limitBytes } = heapUse()
  metrics.watch('kafka_runtime_heap_bytes', () => [
    ['live', heapUse().liveBytes],
    ['limit', limitBytes],
  ])
  metrics.watch('kafka_runtime_cpu_seconds_total', () => {
    const { user, system } = process.cpuUsage()
    return [
      ['user', user / MICROSECONDS],
      ['system', system / MICROSECONDS],
    ]
  })
  metrics.watch('kafka_runtime_uptime_seconds', () => process.uptime())
  const version = ownVersion()
  const release = ownReleaseId() ?? version
  metrics.watch('kafka_runtime_version_info', () => [[version, 1]])
  metrics.watch('kafka_runtime_build_info', () => [[release, 1]])
  return watchEventLoop(metrics)
}

function watchEventLoop(metrics: Metrics): () => void {
  const delays = metrics.histogram('kafka_runtime_event_loop_delay_seconds')
  const longest = { wall: new RecentMax(), cpu: new RecentMax() }
  metrics.watch('kafka_runtime_event_loop_longest_delay_seconds', () => {
    const nowMs = performance.now()
    return Object.entries(longest).map(([clock, max]) => [clock, max.value(nowMs) / MILLISECONDS] as const)
  })
  return watchTurns(({ wallMs, cpuMs }) => {
    const nowMs = performance.now()
    delays.observe(wallMs / MILLISECONDS)
    longest.wall.add(wallMs, nowMs)
    longest.cpu.add(cpuMs, nowMs)
  })
}
