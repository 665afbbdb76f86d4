import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { Worker } from 'node:worker_threads'
import { GUARD_PROGRAM, type GuardData } from '../../../broker/stalls/guard-thread.ts'
import { thisHost } from '../../../console/watch/host-sources.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const host = '127.0.0.1'
const newPath = tempFolder()
const onLinux = process.platform === 'linux' ? test : test.skip

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, host), 'listening')
  return (server.address() as AddressInfo).port
}

onLinux(
  'names the disk of a hung broker, but sends its clients away only when a successor runs',
  async () => {
    let [questions, successorRuns] = [0, false]
    const broker = createServer((socket) => socket.on('error', () => {}))
    const successor = createServer({ allowHalfOpen: true }, (socket) => {
      questions += 1
      if (successorRuns) socket.end()
      socket.unref()
    })
    const [port, folder] = [await portOf(broker), newPath('run')]
    const noteFile = `${folder}/stalled-2`
    mkdirSync(folder)
    const client = connect({ host, port })
    const reset = once(client, 'error')
    const workerData: GuardData = {
      deadline: BigInt64Array.of(0n),
      writingTo: Int32Array.of(1),
      directories: ['/a', '/b'],
      ports: [port],
      noteFile,
      line: { msg: 'a test of the guard thread' },
      source: import.meta.filename,
    }
    const thread = new Worker(GUARD_PROGRAM, { eval: true, workerData, execArgv: [] })
    try {
      thread.postMessage([{ host, port: await portOf(successor) }], [])
      await waitUntil(() => questions > 1 && existsSync(noteFile), 'the thread asks again')
      expect(client.destroyed).toBe(false)

      successorRuns = true
      await once(thread, 'message')
      expect(await reset).toMatchObject([{ code: 'ECONNRESET' }])
      expect(await once(connect({ host, port }), 'error')).toMatchObject([{ code: 'ECONNREFUSED' }])
      const read = () => thisHost.lastStall(`unix:${folder}/metrics-2.sock`)
      await waitUntil(async () => (await read()).directory === '/b', 'the console can name the disk')
    } finally {
      await thread.terminate()
      broker.close()
      successor.close()
    }
  },
  60_000,
)

onLinux('the thread ends by itself when it is asked to during its start', async () => {
  const workerData = {
    deadline: BigInt64Array.of(process.hrtime.bigint() + 10n ** 12n),
    source: import.meta.filename,
  }
  const thread = new Worker(GUARD_PROGRAM, { eval: true, workerData, execArgv: [] })
  thread.postMessage('end', [])
  expect(await once(thread, 'exit')).toEqual([0])
})
