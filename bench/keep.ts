/**
 * Updates BENCHMARKS.md, which has one section for each part. Running a part replaces its section, with machine,
 * command and date, so that the origin of every number is known.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { execa } from 'execa'
import { PARTS } from './cases.ts'
import { checksumCost } from './checksum-cost.ts'
import { pageCost } from './page-cost.ts'
import { headlineTable } from './headline.ts'
import { CLUSTER_PARTS } from './parts.ts'

const FILE = path.resolve(import.meta.dirname, '../BENCHMARKS.md')
const KAFKA_VERSION = /kafka-clients-(\S+)\.jar/

const INTRODUCTION = `# Benchmarks

brokerkit beside Apache Kafka's server, on the same machine with two processors.
`

const METHOD = `Each section has the command that repeats it, with the date and the machine. Both servers run in turn, each with a new data directory.
Apache Kafka's own performance tools and kcat make the load. A number is the median of the rounds, after a warm-up that does not count. The
ratio is ours / Apache Kafka's. Rates depend on what else the machine does, ratios less so.

- A GB is 10^9 bytes of record values before compression.
- Processor time is that of the server process alone, from \`/proc\`. For both, it includes what the kernel needs to write a GB
  (\`bench/page-cost.ts\`).
- The client that measures latency sends at a fixed rate (\`bench/latency.ts\`).
- One server runs at a time, with a replication factor of 1. Sections with three servers of each kind say how they measure.
- The goals are those of this project.
`

export interface Run {
  readonly command: string
  /** How often each case was run, such as "3 rounds". Parts whose text already says this leave it out. */
  readonly times?: string
  /** The class path with Kafka's jars. */
  readonly classPath: string
}

/** Writes these sections, with the names of their parts as keys, and keeps the sections of other parts. */
export async function keepSections(written: ReadonlyMap<string, string>, run: Run): Promise<void> {
  const about = await describeRun(run)
  const kept = sectionsIn(existsSync(FILE) ? readFileSync(FILE, 'utf8') : '')
  for (const [name, text] of written) kept.set(name, `${about}\n\n${text}`)
  const sections = [...PARTS, ...CLUSTER_PARTS.map(({ name }) => name)].flatMap((name) => {
    const text = kept.get(name)
    return text === undefined ? [] : [`## ${name}\n\n${text.trim()}\n`]
  })
  writeFileSync(FILE, [INTRODUCTION, `${headlineTable(kept)}\n`, METHOD, ...sections].join('\n'))
  await execa('oxfmt', [FILE])
}

/** Returns the sections of a page, by part. */
export function sectionsIn(page: string): Map<string, string> {
  const sections = page.split(/^## /m).slice(1)
  return new Map(
    sections.map((section) => {
      const end = section.indexOf('\n')
      return [section.slice(0, end).trim(), section.slice(end)]
    }),
  )
}

async function describeRun({ command, times, classPath }: Run): Promise<string> {
  const processors = os.cpus()
  const memory = `${Math.round(os.totalmem() / 2 ** 30)} GiB`
  const java = /version "([^"]+)"/.exec((await execa('java', ['-version'], { reject: false })).stderr)?.[1]
  const jars = await execa('ls', [path.dirname(classPath.split(path.delimiter)[0]!)], { reject: false })
  const kafka = KAFKA_VERSION.exec(jars.stdout)?.[1]
  return [
    `\`${command}\`, ${times === undefined ? '' : `${times}, `}${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC.`,
    `${processors.length} × ${processors[0]?.model.trim()}, ${memory}, Linux ${os.release()}, node ${process.version},`,
    `Java ${java}, Apache Kafka ${kafka}. Load average at the end: ${os.loadavg()[0]!.toFixed(1)}.`,
    `A GB took the kernel ${pageCost().toFixed(1)} CPU-s to write to a new file, and the checksum ${checksumCost().toFixed(2)}.`,
  ].join('\n')
}
