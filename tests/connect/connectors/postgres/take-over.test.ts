import { debezium } from '../../../setup/debezium.ts'
import { postgres } from '../../../setup/postgres.ts'
import { both, describeWith } from '../../../support/requires.ts'
import { startJavaWorker } from '../../support/java-worker.ts'
import { startWorkerProcess } from '../../support/worker-process.ts'
import { Pipeline } from './pipeline.ts'
import { connectorOf } from './scenario.ts'

await describeWith(both(postgres, debezium), 'take-over', ([programs, jars]) => {
  test('we go on within a transaction where Debezium stopped, and Debezium goes on where we stopped', async () => {
    await using pipeline = await Pipeline.start(programs)
    const how = ['distributed', pipeline.broker.folder, pipeline.workerSettings('enabled')] as const
    const theirs = pipeline.add(await startJavaWorker(jars, ...how))
    await theirs.rest.put('shop', connectorOf(pipeline.server, 'shop'))
    await pipeline.arrived()
    await pipeline.amidChanges(100_000)
    await theirs.stop()

    const ours = pipeline.add(await startWorkerProcess(...how))
    await pipeline.arrived()
    await pipeline.amidChanges(100_000)
    await ours.stop()

    pipeline.add(await startJavaWorker(jars, ...how))
    await pipeline.change(100)
    await pipeline.arrived()
    expect(pipeline.firstDifference()).toBeUndefined()
    const midway = expect.not.stringMatching(/^(c [12]00000|tombstone 1?49991)$/)
    expect([...pipeline.lastOfRuns.values()]).toEqual([midway, midway, 'c 200100'])
  }, 600_000)
})
