/** What each suite costs, without its slow tests. `npm test -- --record` writes costs.tsv. A row that ends in "estimated" has not been measured. */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { ROOT, shortName, textOf } from './sources.ts'

export interface Cost {
  /** CPU seconds, with the programs that the suite starts. */
  readonly cpu: number
  /** The time from its start to its end, beside other suites. */
  readonly seconds: number
}

const FILE = path.join(import.meta.dirname, 'costs.tsv')
const ROW = /^(.+)\t([\d.]+)\t([\d.]+).*/gm

export const COSTS = new Map<string, Cost>()
for (const [, name, cpu, seconds] of textOf(FILE).matchAll(ROW))
  COSTS.set(path.join(ROOT, name!), { cpu: Number(cpu), seconds: Number(seconds) })

/** A new suite counts as cheap, so that `npm test` runs it. `npm run check` asks for its cost. */
export function costOf(suite: string): Cost {
  return COSTS.get(suite) ?? { cpu: 1, seconds: 1 }
}

export function cpuOf(suites: readonly string[]): number {
  return suites.reduce((sum, suite) => sum + costOf(suite).cpu, 0)
}

export function recordCost(suite: string, { cpu, seconds }: Cost): void {
  const rows = [...textOf(FILE).matchAll(ROW)]
    .filter(([, name]) => name !== shortName(suite) && existsSync(path.join(ROOT, name!)))
    .map(([row]) => row)
    .concat(`${shortName(suite)}\t${cpu.toFixed(1)}\t${Math.ceil(seconds)}`)
  writeFileSync(FILE, `suite\tCPU seconds\tseconds\n${rows.toSorted().join('\n')}\n`)
}
