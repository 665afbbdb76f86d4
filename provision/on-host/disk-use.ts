/**
 * Runs on a node, sent through stdin like quorum-view.ts. Prints, as one line of JSON, how many bytes each topic has in the log
 * directories of all its brokers, by the age of the records. The forecast of disk use (diagnosis/disk-forecast.ts) needs this. Argument: the
 * server.properties file. Imports only Node's own modules.
 *
 * A segment's bytes count as spread evenly from the first to the last timestamp in its time index. The index shows when records
 * were written, even if the file is a new copy. If the index has no entries, the times of the file count.
 */
import { closeSync, openSync, readFileSync, readSync, readdirSync, statSync } from 'node:fs'

/** The line of JSON that is printed. */
export interface DiskUse {
  /** The lines of server.properties about retention, the reserve and min.insync.replicas, as written. */
  readonly settings: Readonly<Record<string, string>>
  /** False if there were too many segments to look at all of them. */
  readonly complete: boolean
  readonly topics: readonly TopicUse[]
}

export interface TopicUse {
  readonly name: string
  /** The number of partitions on this node. */
  readonly partitions: number
  /**
   * How long the node has had the topic, in days. Values above 1 make no difference, because the forecast looks back only one
   * day.
   */
  readonly ageDays: number
  /** Bytes by age in whole days: [0, 12345] means 12345 bytes of the last 24 hours. */
  readonly bytesByDay: readonly (readonly [number, number])[]
}

const DAY_MS = 86_400_000
const OLDEST_DAY = 400
const MAX_SEGMENTS = 200_000
const TIME_ENTRY_BYTES = 12

const [propertiesFile] = process.argv.slice(2)
const now = Date.now()
const properties = readFileSync(propertiesFile!, 'utf8')
  .split('\n')
  .map((line) => /^\s*([^#!=\s][^=\s]*)\s*=\s*(.*?)\s*$/.exec(line))
  .flatMap((match): [string, string][] => (match === null ? [] : [[match[1]!, match[2]!]]))
const folders = (new Map(properties).get('log.dirs') ?? '').split(',').filter((folder) => folder !== '')
const topics = new Map<string, { partitions: number; ageDays: number; byDay: Map<number, number> }>()
let segments = 0

for (const folder of folders.flatMap(withExtraFolders)) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const topic = /^(.+)-\d+$/.exec(entry.name)?.[1]
    if (!entry.isDirectory() || topic === undefined || segments >= MAX_SEGMENTS) continue
    try {
      addPartition(topic, `${folder}/${entry.name}`)
    } catch (error) {
      // The broker may delete or rename folders and files in the meantime.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}
const found: DiskUse = {
  settings: Object.fromEntries(
    properties.filter(([key]) =>
      /^(log\.retention\.|log\.cleanup\.policy$|disk\.reserve\.|min\.insync\.replicas$)/.test(key),
    ),
  ),
  complete: segments < MAX_SEGMENTS,
  topics: [...topics].map(([name, { partitions, ageDays, byDay }]) => ({
    name,
    partitions,
    ageDays,
    bytesByDay: [...byDay],
  })),
}
process.stdout.write(`${JSON.stringify(found)}\n`)

/** broker/config/node-brokers.ts has the rule for the names of the extra brokers' folders. */
function withExtraFolders(folder: string): string[] {
  const extras = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && /^broker\.[1-9]\d{3,9}$/.test(entry.name))
    .map(({ name }) => `${folder}/${name}`)
  return [folder, ...extras]
}

function addPartition(topic: string, folder: string): void {
  const known = topics.get(topic) ?? { partitions: 0, ageDays: 0, byDay: new Map<number, number>() }
  topics.set(topic, known)
  known.partitions += 1
  const { birthtimeMs, mtimeMs } = statSync(folder)
  const bornMs = birthtimeMs > 0 ? birthtimeMs : mtimeMs
  known.ageDays = Math.max(known.ageDays, (now - bornMs) / DAY_MS)
  for (const name of readdirSync(folder)) {
    if (!name.endsWith('.log') || segments >= MAX_SEGMENTS) continue
    segments += 1
    const { size, mtimeMs: lastWrittenMs, birthtimeMs: madeMs } = statSync(`${folder}/${name}`)
    const times = timesOf(`${folder}/${name.slice(0, -4)}.timeindex`)
    const [firstMs, lastMs] = times ?? [madeMs > 0 ? madeMs : lastWrittenMs, lastWrittenMs]
    spread(known.byDay, size, firstMs, lastMs)
  }
}

/** Returns the first and the last timestamp of a time index. Undefined if it has none that can be right. */
function timesOf(file: string): [number, number] | undefined {
  let descriptor: number
  try {
    descriptor = openSync(file, 'r')
  } catch {
    return undefined
  }
  try {
    const entries = Math.floor(statSync(file).size / TIME_ENTRY_BYTES)
    const at = (index: number): number => {
      const bytes = Buffer.alloc(8)
      readSync(descriptor, bytes, 0, 8, index * TIME_ENTRY_BYTES)
      return Number(bytes.readBigInt64BE(0))
    }
    if (entries < 2) return undefined
    const [first, last] = [at(0), at(entries - 1)]
    return first > 0 && first <= last && last <= now + DAY_MS ? [first, last] : undefined
  } finally {
    closeSync(descriptor)
  }
}

function spread(byDay: Map<number, number>, bytes: number, firstMs: number, lastMs: number): void {
  const newest = Math.max(0, (now - lastMs) / DAY_MS)
  const oldest = Math.max(newest, (now - firstMs) / DAY_MS)
  const add = (day: number, part: number): void => {
    const key = Math.min(day, OLDEST_DAY)
    byDay.set(key, (byDay.get(key) ?? 0) + Math.round(part))
  }
  if (oldest - newest < 1e-6 || newest >= OLDEST_DAY) return add(Math.floor(newest), bytes)
  for (let day = Math.floor(newest); day < Math.min(oldest, OLDEST_DAY + 1); day++) {
    const until = day === OLDEST_DAY ? oldest : Math.min(oldest, day + 1)
    add(day, (bytes * (until - Math.max(newest, day))) / (oldest - newest))
  }
}
