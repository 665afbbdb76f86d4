/** Kafka Streams with `processing.guarantee=exactly_once_v2`: a word count that is killed and started again. */
import { mkdirSync } from 'node:fs'
import { wordCount } from '../setup/word-count.ts'
import { againstThreeBrokers } from '../support/compat-target.ts'
import { killable, type Killable } from '../support/client-process.ts'
import { READERS } from '../support/group-readers.ts'
import { JVM } from '../support/tool-jvm.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'
import { countsByWord, countsOf, line, WORDS_OF_LINE } from './clients/kafka-streams/words.ts'

const TIMEOUT_MS = 600_000
const STEP_TIMEOUT_MS = 240_000
/** Long, because a reader that loses its session would read some counts twice. */
const READER_SESSION_MS = 120_000
const PARTITIONS = 2
const LINES = 150
/** Hides the warnings of Kafka Streams about changes in future versions. */
const ERRORS_ONLY = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
/** The number of committed counts at which the application is killed. */
const BEFORE_KILL = 60

const newPath = tempFolder()

await describeWith(wordCount, 'a word count by Kafka Streams', (program) => {
  againstThreeBrokers((target) => {
    test(
      'writes every count exactly once and in order, although it is killed',
      async () => {
        const bootstrap = target.bootstrap.split(',')
        const [input, output] = [target.topic('lines'), target.topic('counts')]
        const client = new WireClient(bootstrap)
        for (const topic of [input, output]) {
          await client.createTopic(topic, { partitions: PARTITIONS, replicationFactor: target.brokers })
          await client.waitForTopic(topic, bootstrap)
        }
        const lines = Array.from({ length: LINES }, (_unused, index) => line(index))
        const writing = (async () => {
          for (const [index, text] of lines.entries()) await client.write(input, index % PARTITIONS, [text])
        })()
        const state = newPath('state')
        mkdirSync(state)
        const start = (): Killable => {
          const args = [target.bootstrap, `app-${input}`, input, output, state, String(target.brokers)]
          const jvm = [...JVM, ERRORS_ONLY, '-cp', program.classPath, program.mainClass]
          return killable(program.java, [...jvm, ...args])
        }

        const reader = await READERS['kafkajs']!({
          bootstrap,
          topic: output,
          groupId: `reader-${output}`,
          sessionTimeoutMs: READER_SESSION_MS,
        })
        const untilCounted = (count: number): Promise<void> =>
          waitUntil(() => reader.values.length >= count, `${count} counts are committed`, STEP_TIMEOUT_MS)
        let application = start()
        try {
          await untilCounted(BEFORE_KILL)
          await application.kill()
          application = start()
          await writing
          await untilCounted(LINES * WORDS_OF_LINE)
          await application.stop()
          expect(countsByWord(reader.values)).toEqual(countsOf(lines))
        } finally {
          await writing
          await application.kill()
          await reader.stop()
          await client.close()
        }
      },
      TIMEOUT_MS,
    )
  })
})
