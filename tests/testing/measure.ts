/** Measures how long `brokerkit/testing` takes until its brokers are ready. It needs Linux. */
import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import os from 'node:os'
import path from 'node:path'

import { Command } from 'commander'

import { cpuSeconds, residentBytes, withDescendants } from '../../bench/process-usage.ts'
import type * as Testing from '../../testing/api.ts'

const ROUNDS = 5

const [project = '.'] = new Command('npm run bench:testing --')
  .description(`Prints the medians of ${ROUNDS} starts. A cold start has an empty compile cache.`)
  .argument('[project]', 'a folder that has installed brokerkit (default: this checkout)')
  .parse().args
const testing = createRequire(path.resolve(project, 'package.json'))('brokerkit/testing') as typeof Testing

async function measure(start: () => Promise<Testing.TestKafka>): Promise<Record<string, number>> {
  const [startedMs, ownSeconds] = [performance.now(), cpuSeconds(process.pid)]
  await using _kafka = await start()
  const wallMs = performance.now() - startedMs
  const usedSeconds = cpuSeconds(process.pid) - ownSeconds
  const pids = withDescendants(process.pid).slice(1)
  const sum = (of: (pid: number) => number): number => pids.reduce((all, pid) => all + of(pid), 0)
  return {
    'wall, ms': wallMs,
    'CPU, ms': (usedSeconds + sum(cpuSeconds)) * 1000,
    MiB: sum(residentBytes) / 2 ** 20,
  }
}

function medians(rounds: readonly Record<string, number>[]): object {
  const median = (key: string): number =>
    rounds.map((round) => round[key]!).sort((a, b) => a - b)[ROUNDS >> 1]!
  return Object.fromEntries(Object.keys(rounds[0]!).map((key) => [key, Math.round(median(key))]))
}

console.log(`${os.availableParallelism()} cores, ${os.cpus()[0]?.model}, load ${os.loadavg()[0]}`)
const table: Record<string, object> = {}
for (const name of ['startBroker', 'startCluster'] as const) {
  const cold = []
  const warm = []
  for (let round = 0; round < ROUNDS; round += 1) {
    const cache = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-cache-'))
    process.env['XDG_CACHE_HOME'] = cache
    cold.push(await measure(testing[name]))
    warm.push(await measure(testing[name]))
    rmSync(cache, { recursive: true })
  }
  table[`${name}, cold`] = medians(cold)
  table[`${name}, warm`] = medians(warm)
}
console.table(table)
