/**
 * Lets the files that ask for a sync at the same moment share one `syncfs` (docs/design/storage.md#shared-syncs). Each
 * sync of a growing file would commit the file system's journal and flush the disk's cache.
 */
import { fstatSync, statfsSync } from 'node:fs'
import { atOnce } from '../../common/runtime/at-once.ts'
import { pageCache } from './page-cache.ts'

/** `syncfs` also waits for the data of all other files. So a few files sync for themselves. */
const LEAST_FILES = 6
/** Leaves threads of Node's pool to the journal. */
const ALONE_AT_ONCE = 3
/** ext4 and XFS. Elsewhere, as on FUSE, `syncfs` may return without doing anything. */
const FILE_SYSTEMS = new Set([0xef53, 0x58465342])

interface Waiter extends PromiseWithResolvers<void> {
  readonly descriptor: number
  readonly syncAlone: (descriptor: number) => Promise<void>
}

let asked: Waiter[] = []
/** The files that wait for the next `syncfs` of each device that has one under way. */
const queues = new Map<number, Waiter[]>()

/** Has the effect of `syncAlone`. The descriptor must stay open until the result settles. */
export function syncShared(descriptor: number, syncAlone: Waiter['syncAlone']): Promise<void> {
  const waiter = { descriptor, syncAlone, ...Promise.withResolvers<void>() }
  if (asked.push(waiter) === 1) process.nextTick(begin)
  return waiter.promise
}

function begin(): void {
  const waiters = asked
  asked = []
  if (waiters.length < LEAST_FILES) return waiters.forEach((waiter) => void alone(waiter))
  for (const [device, group] of Map.groupBy(waiters, deviceOf)) {
    if (device === undefined) void allAlone(group)
    else if (queues.has(device)) queues.set(device, queues.get(device)!.concat(group))
    else void work(device, group)
  }
}

async function work(device: number, first: Waiter[]): Promise<void> {
  for (let group = first; group.length > 0; group = queues.get(device)!) {
    queues.set(device, [])
    await together(group)
    // The files that have just finished may ask again.
    await new Promise((resolve) => setImmediate(resolve))
  }
  queues.delete(device)
}

/** An error of `syncfs` may be that of any file. The syncs of the single files then tell whose it is. */
async function together(group: readonly Waiter[]): Promise<void> {
  const { descriptor } = group[0]!
  if (!(canShare(descriptor) && (await pageCache().syncFileSystem(descriptor)))) return allAlone(group)
  for (const waiter of group) {
    const error = pageCache().takeWriteError(waiter.descriptor)
    if (error === undefined) waiter.resolve()
    else waiter.reject(error)
  }
}

const allAlone = (group: readonly Waiter[]): Promise<void> => atOnce(ALONE_AT_ONCE, group, alone)

const alone = ({ descriptor, syncAlone, resolve, reject }: Waiter): Promise<void> =>
  syncAlone(descriptor).then(resolve, reject)

/** Undefined if the file is broken. Its own sync reports that. */
function deviceOf({ descriptor }: Waiter): number | undefined {
  try {
    return fstatSync(descriptor).dev
  } catch {
    return undefined
  }
}

function canShare(descriptor: number): boolean {
  try {
    return FILE_SYSTEMS.has(statfsSync(`/proc/self/fd/${descriptor}`).type)
  } catch {
    return false
  }
}
