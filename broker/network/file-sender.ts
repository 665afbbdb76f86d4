/**
 * Sends bytes of a log from the page cache to a client's socket with sendfile(2), so that the broker does not copy them.
 * Node has no such call, so this file calls libc. It works only on Linux, and only without TLS.
 */
import { createRequire } from 'node:module'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

import type { FilePlace } from '../../common/protocol/writer.ts'
import { descriptorOf } from './network.ts'

/** Returns how many bytes the socket took, which is fewer if its buffer is full. Undefined after an error. */
type SendFile = (socket: number, place: FilePlace, sizeBytes: number) => number | undefined

// oxlint-disable-next-line typescript/consistent-type-imports -- a release has only packages that are named in this way or imported
type Koffi = typeof import('koffi')

const EAGAIN = 11

let sendFile: SendFile | undefined

/** koffi takes 9 MB, so only a broker with large fetches loads it. */
function loadSendFile(): SendFile {
  try {
    const koffi = createRequire(import.meta.filename)('koffi') as Koffi
    const call = koffi.load(null).func('intptr_t sendfile(int to, int from, int64_t *position, size_t bytes)')
    return (socket, { descriptor, position }, sizeBytes) => {
      const count = Number(call(socket, descriptor, [position], sizeBytes))
      return count >= 0 ? count : koffi.errno() === EAGAIN ? 0 : undefined
    }
  } catch {
    return () => undefined
  }
}

export class FileSender {
  /** The socket's own `bytesWritten` lacks these bytes. */
  bytesWritten = 0
  readonly #socket: Socket

  /** Undefined if the socket cannot take bytes straight from a file. */
  static of(socket: Duplex): FileSender | undefined {
    // A TLS socket is a Socket too, and has the descriptor of its TCP connection.
    const isPlain = socket instanceof Socket && !('encrypted' in socket)
    return isPlain && process.platform === 'linux' ? new FileSender(socket) : undefined
  }

  private constructor(socket: Socket) {
    this.#socket = socket
  }

  /**
   * Sends as many of the bytes as the system takes now, and returns their number. Undefined if this way fails: an ordinary
   * read and write then either succeed or report the error.
   */
  send(place: FilePlace, sizeBytes: number): number | undefined {
    // Bytes that wait in Node must go first.
    if (this.#socket.writableLength > 0) return 0
    const socket = descriptorOf(this.#socket)
    if (socket === undefined) return undefined
    sendFile ??= loadSendFile()
    const count = sendFile(socket, place, sizeBytes)
    this.bytesWritten += count ?? 0
    return count
  }
}
