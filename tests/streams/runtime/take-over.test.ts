/** Java's word count and ours take turns under one application id, on Apache Kafka's server. Each is killed in mid-count. */
import { Cluster, describeGroup } from '../../../client/api.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { wordCount } from '../../setup/word-count.ts'
import { killable } from '../../support/client-process.ts'
import { startKafkaServer } from '../../support/kafka-server.ts'
import { describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { JVM } from '../../support/tool-jvm.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Counters, goesOn, STEP_MS } from './counters.ts'
import { QUICK_GROUPS } from './scene.ts'
import { Tally } from './word-count.ts'

const newPath = tempFolder()

await describeWith(wordCount, "Java's Kafka Streams", (program) => {
  test('hands over to ours and takes back, and no count is lost or doubled', async () => {
    const tools = await kafkaTools.find()
    if (!tools.available) throw new Error(tools.missing)
    const overrides = {
      ...QUICK_GROUPS,
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
    }
    const server = await startKafkaServer(tools.value, { overrides, jvm: [...JVM, '-Xmx512m'] })
    const cluster = new Cluster({ bootstrap: [server.address], onWarning() {} })
    const tally = await Tally.start(cluster, 'turns', 2)
    const stateDir = newPath('state')
    const ours = new Counters({
      'application.id': 'turns',
      'bootstrap.servers': server.address,
      'state.dir': stateDir,
    })
    const jvm = [
      ...JVM,
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=error',
      '-cp',
      program.classPath,
      program.mainClass,
    ]
    const startJava = () =>
      killable(program.java, [...jvm, server.address, 'turns', 'turns.lines', 'turns.counts', stateDir, '1'])
    let java = startJava()
    try {
      await tally.write('w1')
      await tally.counted(STEP_MS)
      await tally.whileWriting(async () => {
        await goesOn(tally)
        await java.kill()
        ours.start()
        ours.start()
        await goesOn(tally)
        await ours.kill()
        ours.start()
        await goesOn(tally)
        await ours.endAll('SIGKILL')
      })
      await waitUntil(
        async () => (await describeGroup(cluster, 'turns')).members.length === 0,
        'our sessions end',
        STEP_MS,
      )
      java = startJava()
      await tally.writeRandom(200)
      await tally.counted(STEP_MS)
      expect(tally.gapsAndRepeats).toEqual([])
    } finally {
      await Promise.all([java.kill(), tally.close(), server.kill()])
      cluster.close()
      await Promise.all([ours.endAll('SIGKILL'), server.stop()])
    }
  }, 600_000)
})
