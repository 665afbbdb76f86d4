/** Finds the Unix user behind a connection on loopback, in Linux's tables of sockets. */
import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'

const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
/** The local port, the remote port, the user and the inode. */
const ROW = /^ *\d+: \w+:(\w+) \w+:(\w+)(?: +\S+){4} +(\d+) +\d+ (\d+)/gm

/** False only if the system lists its sockets, and the caller's socket belongs neither to this process's user nor to root. */
export async function mayBeOwnUser({ localPort, remotePort }: Socket): Promise<boolean> {
  const texts = await Promise.all(TABLES.map((table) => readFile(table, 'latin1').catch(() => '')))
  const sockets = [...texts.join('\n').matchAll(ROW)].map(([, from, to, user, inode]) => ({
    from: parseInt(from!, 16),
    to: parseInt(to!, 16),
    user: Number(user),
    // A socket that its process has closed shows as root's.
    isOpen: inode !== '0',
  }))
  if (!sockets.some(({ from, to }) => from === localPort && to === 0)) return true
  const callers = sockets.filter(({ from, to, isOpen }) => from === remotePort && to === localPort && isOpen)
  return callers.length > 0 && callers.every(({ user }) => user === 0 || user === process.getuid!())
}
