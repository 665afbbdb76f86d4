import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Files, nodeFiles } from '../../../../broker/storage/files.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { clientBatch, openLogs, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const WRITE_MS = 200
const newPath = tempFolder()

test('slow writes to several logs do not add up in one turn of the event loop', async () => {
  let nowMs = 0
  const files: Files = {
    ...nodeFiles,
    open(path, options) {
      const file = nodeFiles.open(path, options)
      const write = file.write.bind(file)
      file.write = (parts, position) => {
        if (path.endsWith('.log')) nowMs += WRITE_MS
        write(parts, position)
      }
      return file
    },
  }
  const manager = await openLogs(newPath('logs'), files, {
    clock: { ...systemClock, monotonicMs: () => nowMs },
  })
  const logs = await Promise.all(
    [0, 1, 2].map((index) => manager.create('t', index, TOPIC_ID, storageConfig.topic(new Map()))),
  )
  const appends = logs.map((log) => log.appendAsLeader(clientBatch(['x']), 0))
  const afterTurns: number[] = []
  for (const _ of logs) afterTurns.push(await nextTurn().then(() => nowMs))
  await Promise.all(appends)
  await manager.close()
  expect(afterTurns).toEqual([WRITE_MS, 2 * WRITE_MS, 3 * WRITE_MS])
})
