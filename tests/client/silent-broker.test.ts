/** A frozen broker closes no connection. The client's timeouts are longer than the test, so they cannot be what ends the wait. */
import {
  Cluster,
  Consumer,
  createTopics,
  describeCluster,
  describeGroup,
  Producer,
} from '../../client/api.ts'
import { useCluster } from '../support/use-cluster.ts'
import { QUICK_GROUPS, takeValues } from './consumer/scene.ts'

const used = useCluster({ ...QUICK_GROUPS, 'quorum.session.timeout.ms': '4000' })
const PATIENT = { connectTimeoutMs: 600_000, requestTimeoutMs: 600_000 }

test('calls go on when their first address, leader and coordinator is frozen, also under a second name', async () => {
  const clusters: Cluster[] = []
  const connect = (...bootstrap: string[]): Cluster => {
    clusters.push(new Cluster({ bootstrap, ...PATIENT }))
    return clusters.at(-1)!
  }
  const admin = connect(...used.cluster.bootstrap)
  const { port } = await admin.retry('Finding the coordinator', () =>
    admin.withCoordinator('group', 'g', async (address) => address),
  )
  const frozen = used.cluster.ids.find((id) => used.cluster.broker(id).port === port)!
  const others = used.cluster.ids.filter((id) => id !== frozen)
  await createTopics(admin, [{ name: 't', assignment: [[frozen, ...others]] }])
  const producer = new Producer(connect(used.cluster.address(frozen)))
  const consumer = new Consumer(connect(used.cluster.address(frozen)), {
    groupId: 'g',
    autoCommit: true,
  })
  const byName = connect(`localhost:${port}`)
  try {
    consumer.subscribe('t')
    await Promise.all([
      producer.send({ topic: 't', value: 'before' }),
      takeValues(consumer, 1),
      describeCluster(byName),
    ])
    await used.cluster.pause(frozen)
    const [{ offset }, values] = await Promise.all([
      producer.send({ topic: 't', value: 'after' }),
      takeValues(consumer, 1),
      describeCluster(byName),
      describeGroup(admin, 'g'),
    ])
    await consumer.commit()
    const newcomer = connect(...[frozen, ...others].map((id) => used.cluster.address(id)))
    expect([offset, values, (await describeCluster(newcomer)).nodes.map(({ nodeId }) => nodeId)]).toEqual([
      1,
      ['after'],
      others,
    ])
  } finally {
    await Promise.allSettled([producer.close({ timeoutMs: 0 }), consumer.close({ timeoutMs: 0 })])
    for (const cluster of clusters) cluster.close()
  }
}, 120_000)
