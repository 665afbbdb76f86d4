/**
 * The program of the thread that hang-guard.ts starts.
 *
 * The thread gets the text of these functions, so they may use nothing else of this file, and no import. A thread that
 * loads a module may have to load Node's compiler for TypeScript too, and would keep its memory.
 */
// oxlint-disable unicorn/consistent-function-scoping -- see above
import type { Address } from '../network/network.ts'

// oxlint-disable-next-line typescript/consistent-type-imports -- a release has only packages that are named in this way or imported
type Koffi = typeof import('koffi')

export interface GuardData {
  /** When the event loop counts as hung, in nanoseconds of `process.hrtime`. The loop keeps moving it. */
  readonly deadline: BigInt64Array
  /** An index of `directories`, while the event loop writes there. */
  readonly writingTo: Int32Array
  readonly directories: readonly string[]
  /** The ports of the broker's listeners. */
  readonly ports: readonly number[]
  readonly noteFile: string | undefined
  /** The fields of the line that is logged about a stalled disk. */
  readonly line: object
  /** A file from which packages are found. */
  readonly source: string
}

export const GUARD_PROGRAM = `(${String(guard)})(require('node:worker_threads').workerData, ${String(noteStall)})`

/** Tells the console of this host which disk stalls. The time of the file says when. A hung broker serves no metrics. */
export function noteStall(file: string | undefined, directory: string): void {
  if (file === undefined) return
  const { chmodSync, writeFileSync } = process.getBuiltinModule('node:fs')
  try {
    writeFileSync(file, directory)
    chmodSync(file, 0o644)
  } catch {
    // The log names the disk, too.
  }
}

/** Receives the addresses of the brokers that can take over, or `end`. Sends a message after it has closed the ports. */
async function guard(data: GuardData, note: typeof noteStall): Promise<never> {
  const LOOK_MS = 250
  const [AF_INET, AF_INET6] = [2, 10]
  const { lookup } = process.getBuiltinModule('node:dns/promises')
  const { readdirSync, write } = process.getBuiltinModule('node:fs')
  const { connect } = process.getBuiltinModule('node:net')
  const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises')
  const parent = process.getBuiltinModule('node:worker_threads').parentPort!
  const libc = (process.getBuiltinModule('node:module').createRequire(data.source)('koffi') as Koffi).load(
    null,
  )
  const getsockname = libc.func('int getsockname(int socket, void *address, void *addressBytes)')
  const connectTo = libc.func('int connect(int socket, const void *address, uint32_t addressBytes)')

  // Names are looked up early, because hung syncs may fill the thread pool later.
  let successors: Address[] = []
  parent.on('message', (named: readonly Address[] | 'end') => {
    // In a thread, this ends only the thread.
    if (named === 'end') process.exit()
    const found: Address[] = (successors = [])
    for (const { host, port } of named) {
      lookup(host, { all: true }).then(
        (all) => found.push(...all.map(({ address }) => ({ host: address, port }))),
        () => found.push({ host, port }),
      )
    }
  })

  /** The kernel accepts connections for a hung broker too, but only a broker that runs answers their end with its own. */
  const runs = (address: Address): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ ...address, signal: AbortSignal.timeout(4 * LOOK_MS) })
      socket.on('end', resolve).on('error', reject).resume().end()
    })

  /**
   * Connecting to no address resets a connection, and makes a listening socket refuse. The descriptors stay open, because
   * they belong to the event loop.
   */
  const closePorts = (): void => {
    const [address, nowhere] = [Buffer.alloc(128), Buffer.alloc(16)]
    for (const descriptor of readdirSync('/proc/self/fd').map(Number)) {
      if (getsockname(descriptor, address, Uint32Array.of(address.length)) !== 0) continue
      const isInternet = [AF_INET, AF_INET6].includes(address.readUInt16LE(0))
      if (isInternet && data.ports.includes(address.readUInt16BE(2)))
        connectTo(descriptor, nowhere, nowhere.length)
    }
    parent.postMessage('closed', [])
  }

  const leftMs = (): number => Number(Atomics.load(data.deadline, 0) - process.hrtime.bigint()) / 1e6

  for (;;) {
    for (let ms = leftMs(); ms > LOOK_MS; ms = leftMs()) await sleep(ms - LOOK_MS)
    const missed = Atomics.load(data.deadline, 0)
    const hangs = (): boolean => Atomics.load(data.deadline, 0) === missed
    let [isClosed, isLogged] = [false, false]
    // If the whole process was frozen, the first sleep gives the event loop time to move the deadline.
    for (await sleep(LOOK_MS); hangs(); await sleep(LOOK_MS)) {
      if (!isClosed) {
        const hasSuccessor = await Promise.any(successors.map(runs)).then(
          () => true,
          () => false,
        )
        isClosed = hasSuccessor && hangs()
        if (isClosed) closePorts()
      }
      const directory = data.directories[Atomics.load(data.writingTo, 0)]
      if (directory === undefined || !hangs()) continue
      note(data.noteFile, directory)
      const line = { level: 'error', time: new Date().toISOString(), directory, ...data.line }
      // The log may be on the same disk, so nothing waits for this write.
      if (!isLogged) write(1, `${JSON.stringify(line)}\n`, () => {})
      isLogged = true
    }
  }
}
