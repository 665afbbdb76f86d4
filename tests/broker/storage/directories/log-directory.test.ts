import { CrashingFiles } from '../../../support/crashing-files.ts'
import { clientBatch, openLogs, storageConfig, TOPIC_ID, valuesOf } from '../../../support/log-scene.ts'

const NEW_TOPIC_ID = 'ZbcdefghijklmnopqrstuQ'
const topicConfig = storageConfig.topic(new Map())

test.each([
  ['in the same run of the broker', false],
  ['after a crash', true],
])(
  'a topic that is created again %s does not get the start offset of the old one',
  async (_when, crashes) => {
    let files = new CrashingFiles()
    let logs = await openLogs('/logs', files)
    const killAndStart = async (): Promise<void> => {
      files = files.afterCrash(() => 0.999)
      await logs.close()
      logs = await openLogs('/logs', files)
    }
    const old = await logs.create('t', 0, TOPIC_ID, topicConfig)
    await old.appendAsLeader(clientBatch(['a', 'b', 'c']), 0)
    await old.raiseLogStartOffset(2)
    await logs.delete('t', 0)
    if (crashes) await killAndStart()
    const log = await logs.create('t', 0, NEW_TOPIC_ID, topicConfig)
    await log.appendAsLeader(clientBatch(['kept']), 0)
    await killAndStart()
    expect(valuesOf(logs.get('t', 0)!)).toEqual([{ offset: 0, value: 'kept' }])
    await logs.close()
  },
)
