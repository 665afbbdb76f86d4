import { appendFileSync, existsSync, readFileSync } from 'node:fs'

import { kafkaConnect } from '../../setup/kafka-connect.ts'
import { describeWith } from '../../support/requires.ts'
import { slowTest } from '../../support/slow-test.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { startJavaWorker } from '../support/java-worker.ts'
import type { Mode } from '../support/worker-process.ts'
import { WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()

await describeWith(kafkaConnect, "Kafka's worker, ours, and Kafka's again", (jars) => {
  /** Each worker gets more lines. Returns the text of the source's file and of the sink's. */
  async function relay(name: string, mode: Mode, more = {}): Promise<string[]> {
    const settings = { 'bootstrap.servers': scene.bootstrap, 'group.id': name, ...more }
    const [input, output] = [`${scene.folder}/in.txt`, `${scene.folder}/out.txt`]
    const source = { 'connector.class': 'FileStreamSource', file: input, topic: name }
    for (const turn of [0, 1, 2]) {
      const lines = `line of turn ${turn}\n`.repeat(100)
      appendFileSync(input, lines)
      const worker =
        turn === 1
          ? await scene.process(mode, settings)
          : scene.keep(await startJavaWorker(jars, mode, scene.folder, settings))
      const { rest } = worker
      if (turn === 0 || mode === 'standalone') {
        await rest.put('source', source)
        await rest.until('source', 'RUNNING')
        await rest.put(name, { 'connector.class': 'FileStreamSink', file: output, topics: name })
      } else if (turn === 1) {
        await rest.put('source', { ...source, 'errors.log.enable': 'true' })
        await rest.call('POST', '/connectors', { name: 'paused', config: source, initial_state: 'PAUSED' })
      } else await rest.until('paused', 'PAUSED')
      await waitUntil(
        () => existsSync(output) && readFileSync(output, 'utf8').endsWith(lines),
        `turn ${turn} has arrived`,
        90_000,
      )
      await worker.stop()
    }
    return [input, output].map((file) => readFileSync(file, 'utf8'))
  }

  test('distributed workers go on with the connectors and offsets of each other', async () => {
    const [input, output] = await relay('shared', 'distributed')
    expect(output).toBe(input)
  }, 300_000)

  slowTest(
    'so do workers that write exactly once',
    async () => {
      const [input, output] = await relay('exact', 'distributed', {
        'exactly.once.source.support': 'enabled',
      })
      expect(output).toBe(input)
    },
    300_000,
  )

  slowTest(
    'standalone workers go on with the same offsets file',
    async () => {
      const [input, output] = await relay('alone', 'standalone')
      expect(output).toBe(input)
    },
    300_000,
  )
})
