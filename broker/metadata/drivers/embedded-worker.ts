/** The program of the thread that opens the shared file (embedded-tree.ts). It answers the calls of embedded-thread.ts. */
import { parentPort, workerData } from 'node:worker_threads'
import { systemClock } from '../../../common/runtime/clock.ts'
import type { Call, FromThread, PlainError, ToThread } from './embedded-messages.ts'
import { SharedTree } from './embedded-tree.ts'

const port = parentPort!
const say = (message: FromThread): void => port.postMessage(message)

const tree = new SharedTree({
  file: (workerData as { file: string }).file,
  clock: systemClock,
  onUpdate: (update) => say({ update: JSON.stringify(update) }),
  log: (log, fields, message) => say({ log, fields: withPlainError(fields), message }),
})

port.on('message', (message: ToThread) => {
  if ('close' in message) {
    tree.close()
    port.close()
    return
  }
  const { id, call, timeoutMs } = message
  run(call, timeoutMs).then(
    (value) => say({ id, value }),
    (error: unknown) => say({ id, error: plain(error) }),
  )
})

function run(call: Call, timeoutMs: number): Promise<unknown> {
  switch (call.name) {
    case 'open':
      return tree.open(timeoutMs)
    case 'commit':
      return tree.commit(call.transaction, timeoutMs)
    case 'addLease':
      return tree.addLease(call.row, timeoutMs)
    case 'beat':
      return tree.beat(call.lease, timeoutMs)
    case 'endLease':
      return tree.endLease(call.lease, timeoutMs)
    case 'leaseLeftMs':
      return tree.leaseLeftMs(call.key, timeoutMs)
    default:
      return unknownCall(call)
  }
}

function unknownCall(call: never): Promise<never> {
  return Promise.reject(new Error(`unknown call ${JSON.stringify(call)}`))
}

function plain(error: unknown): PlainError {
  return error instanceof Error
    ? { name: error.name, message: error.message }
    : { name: 'Error', message: String(error) }
}

function withPlainError(fields: object): object {
  return 'error' in fields ? { ...fields, error: plain(fields.error) } : fields
}
