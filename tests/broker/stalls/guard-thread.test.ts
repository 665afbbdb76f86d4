import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

import { GUARD_PROGRAM } from '../../../broker/stalls/guard-thread.ts'

test('the thread ends by itself when it is asked to during its start', async () => {
  const workerData = {
    deadline: BigInt64Array.of(process.hrtime.bigint() + 10n ** 12n),
    source: import.meta.filename,
  }
  const thread = new Worker(GUARD_PROGRAM, { eval: true, workerData, execArgv: [] })
  thread.postMessage('end', [])
  expect(await once(thread, 'exit')).toEqual([0])
})
