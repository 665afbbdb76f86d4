import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { BROKER_SETTINGS, changesOn } from './on-any-kafka.ts'

const brokers = new InProcessCluster(tempFolder()('brokers'), BROKER_SETTINGS)

describe('on our brokers', () => {
  changesOn(async () => {
    await brokers.start(1, 2)
    return [1, 2].map((id) => brokers.address(id))
  })
})
afterAll(() => brokers.stop())
