/** Finds out whether a TCP port of this machine is taken, and by which process. The latter needs Linux's /proc. */
import { readFileSync, readdirSync, readlinkSync } from 'node:fs'
import { createServer } from 'node:net'

const LISTEN = '0A'

const MAX_COMMAND_CHARS = 100

/** Returns the system's error code if a process cannot listen there. */
export function listenError(port: number, host = '127.0.0.1'): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
    server.listen({ port, host }, () => server.close(() => resolve(undefined)))
  })
}

export interface PortOwner {
  /** "process 4711 (java -jar kafka.jar)". */
  readonly name: string
  /** How to free the port: "stop it". */
  readonly advice: string
}

const UNKNOWN: PortOwner = { name: 'another process', advice: 'stop it' }
/** The kernel keeps the port of a closed connection for a minute (TIME-WAIT). */
const OUTGOING: PortOwner = {
  name: 'an outgoing connection, or by one that has just ended',
  advice: 'try again in a minute',
}

/** The process is not known if this is not Linux, or if it belongs to another user. */
export function portOwner(port: number): PortOwner {
  try {
    const sockets = socketsOn(port)
    const inodes = new Set(sockets.filter(({ listens }) => listens).map(({ inode }) => inode))
    if (sockets.length > 0 && inodes.size === 0) return OUTGOING
    const pid = readdirSync('/proc').find((entry) => /^\d+$/.test(entry) && holdsSocket(entry, inodes))
    if (pid === undefined) return UNKNOWN
    const commandLine = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
    return { ...UNKNOWN, name: `process ${pid} (${commandLine.slice(0, MAX_COMMAND_CHARS)})` }
  } catch {
    return UNKNOWN
  }
}

/** The fields of /proc/net/tcp: 1 is the local address:port in hexadecimal, 3 the state, 9 the inode. */
function socketsOn(port: number): { listens: boolean; inode: string }[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  const rows = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((table) =>
    readFileSync(table, 'latin1').split('\n'),
  )
  const fields = rows.map((row) => row.trim().split(/\s+/))
  return fields
    .filter((row) => row[1]?.endsWith(suffix))
    .map((row) => ({ listens: row[3] === LISTEN, inode: row[9]! }))
}

function holdsSocket(pid: string, inodes: ReadonlySet<string>): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => {
      const inode = /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${fd}`))?.[1]
      return inode !== undefined && inodes.has(inode)
    })
  } catch {
    return false
  }
}
