/**
 * Sends messages to systemd on its notification socket, with the protocol of sd_notify(3): datagrams of "KEY=value"
 * lines to a Unix socket. Node cannot send these, so this file calls libc (docs/design/hosts.md).
 *
 * The constants are those of Linux, where systemd runs.
 */
import { Buffer } from 'node:buffer'
import { getSystemErrorMap } from 'node:util'

/** Sends a message to the service manager without waiting. Throws if the message is not accepted. */
export type Notify = (message: string) => void

const AF_UNIX = 1
const SOCK_DGRAM = 2
const SOCK_CLOEXEC = 0o2_000_000
const MSG_DONTWAIT = 0x40
const MSG_NOSIGNAL = 0x4000
const MAX_PATH_BYTES = 107

/** `name`: the value of NOTIFY_SOCKET, either a path or an abstract name after "@". */
export async function openNotifySocket(name: string): Promise<Notify> {
  const address = addressOf(name)
  const { default: koffi } = await import('koffi')
  const libc = koffi.load(null)
  const socket = libc.func('int socket(int domain, int type, int protocol)')
  const sendto = libc.func(
    'intptr_t sendto(int fd, const void *message, size_t bytes, int flags, const void *address, uint32_t addressBytes)',
  )
  const failed = (what: string): Error => new Error(`${name}: ${what} failed: ${errorText(koffi.errno())}`)
  const fd = Number(socket(AF_UNIX, SOCK_DGRAM + SOCK_CLOEXEC, 0))
  if (fd < 0) throw failed('making a socket')
  return (message) => {
    const bytes = Buffer.from(message)
    const flags = MSG_DONTWAIT + MSG_NOSIGNAL
    if (Number(sendto(fd, bytes, bytes.length, flags, address, address.length)) < 0) throw failed('sending')
  }
}

/**
 * Builds a sockaddr_un: the address family in the machine's byte order (little-endian on all supported machines),
 * then the name.
 */
function addressOf(name: string): Buffer {
  const isAbstract = name.startsWith('@')
  if (!isAbstract && !name.startsWith('/'))
    throw new Error(`NOTIFY_SOCKET is ${name}: it must be a path or @NAME`)
  const text = Buffer.from(isAbstract ? `\0${name.slice(1)}` : `${name}\0`)
  if (text.length > MAX_PATH_BYTES + 1)
    throw new Error(`NOTIFY_SOCKET is longer than ${MAX_PATH_BYTES} bytes: ${name}`)
  const family = Buffer.alloc(2)
  family.writeUInt16LE(AF_UNIX)
  return Buffer.concat([family, text])
}

function errorText(errno: number): string {
  const [code, text] = getSystemErrorMap().get(-errno) ?? [`errno ${errno}`, 'unknown']
  return `${code} (${text})`
}
