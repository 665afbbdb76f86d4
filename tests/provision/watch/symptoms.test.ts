/** From real clients and a real broker to the findings of `doctor`. The broker's clock skips the time between attempts. */
import { execFileSync } from 'node:child_process'
import { Kafka, logLevel } from 'kafkajs'

import { ShardedMap } from '../../../broker/metadata/sharded-map.ts'
import { createAcls } from '../../../client/admin/acls.ts'
import { alterQuotas } from '../../../client/admin/quotas.ts'
import { Cluster } from '../../../client/cluster.ts'
import { metricsSocketUrl, readSymptoms } from '../../../common/http/read-metrics.ts'
import type { Acl } from '../../../common/protocol/acl-codes.ts'
import { CreateTopics } from '../../../common/protocol/apis/create-topics.ts'
import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import type { HeapUse } from '../../../common/runtime/symptoms.ts'
import { heapProblems } from '../../../diagnosis/heap-problems.ts'
import type { Problem } from '../../../diagnosis/known-problems.ts'
import { topicProblems } from '../../../diagnosis/topic-problems.ts'
import { aclsOf } from '../../../provision/users/rights.ts'
import { symptomProblems, symptomsOnHosts } from '../../../provision/watch/symptoms.ts'
import { facts as clusterFacts, host, node, viewOf } from '../../support/cluster-facts.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const PLACE = { kind: 'hosts', nodes: [] } as const
const SHOP = { ...ADMIN, user: 'shop', password: 'secret' }
const PATIENCE_MS = 120_000

describe('lasting refusals', () => {
  const brokers = new InProcessCluster(tempFolder()('c'), {
    ...saslSettings({ shop: SHOP.password }),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'connection.failed.authentication.delay.ms': '0',
    'log.initial.task.delay.ms': '0',
    'log.retention.check.interval.ms': '200',
    'connections.max.idle.ms': '-1',
  })
  let skippedMs = 0
  let admin: WireClient
  let shop: WireClient

  async function asNewClient(
    login: typeof SHOP,
    work: (cluster: Cluster) => Promise<unknown>,
  ): Promise<void> {
    const cluster = new Cluster({ bootstrap: brokers.address(1), login, clientId: 'app' })
    await work(cluster).finally(() => cluster.close())
  }

  /** Repeats the attempt until there is a problem. The file gives shop the right to write orders. */
  async function problemsOf(attempt: () => Promise<unknown>, wanted = 'clients-refused'): Promise<Problem[]> {
    const facts = { image: viewOf().image, users: { shop: { write: ['orders'] } }, bootstrap: '' }
    let problems: Problem[] = []
    skippedMs += 600_000
    await waitUntil(
      async () => {
        skippedMs += 20_000
        await attempt().catch(() => {})
        const symptoms = await readSymptoms([metricsSocketUrl(brokers.folderOf(1), 1)])
        problems = symptomProblems({ ...facts, symptoms }, [], PLACE).filter(
          ({ kind, severity }) => kind === wanted && severity !== 'notice',
        )
        return problems.length > 0
      },
      'a problem',
      PATIENCE_MS / 2,
    )
    return problems
  }

  beforeAll(async () => {
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs }
    brokers.options = { clock, metricsFolder: brokers.folderOf(1) }
    await brokers.start(1)
    admin = new WireClient([brokers.address(1)], PATIENCE_MS, { login: ADMIN })
    shop = new WireClient([brokers.address(1)], PATIENCE_MS, { login: SHOP })
    await admin.createTopic('orders', { replicationFactor: 1, configs: { 'cleanup.policy': 'compact' } })
    await asNewClient(ADMIN, (cluster) =>
      createAcls(cluster, aclsOf('shop', [['describe', 'Topic', 'orders']])),
    )
  }, PATIENCE_MS)

  afterAll(async () => {
    await Promise.all([admin.close(), shop.close()])
    await brokers.stop()
  }, PATIENCE_MS)

  test(
    'a missing right of cluster.yaml leads to apply',
    async () => {
      // Other work moves the revision of the metadata all the time.
      const attempt = () =>
        shop
          .produce('orders', 0, ['a'])
          .then(() => admin.createTopic(`other-${skippedMs}`, { replicationFactor: 1 }))
      expect(await problemsOf(attempt)).toMatchObject([
        {
          text: expect.stringMatching(
            /^broker 1 keeps refusing Produce for topic "orders" from .* of user "shop" at 127.0.0.1 since .* UTC: TOPIC_AUTH/,
          ),
          cause: 'cluster.yaml gives shop a permission that the cluster lacks: write Topic:orders.',
          steps: [{ run: 'npm run provision -- apply' }],
        },
      ])
    },
    PATIENCE_MS,
  )

  test(
    'a producer that is out of order writes again after the advised restart',
    async () => {
      const topic = 'stuck'
      await admin.createTopic(topic, { replicationFactor: 1 })
      const kafka = new Kafka({
        brokers: [brokers.address(1)],
        sasl: { mechanism: 'plain', username: ADMIN.user, password: ADMIN.password },
        logLevel: logLevel.NOTHING,
      })
      const [stuck, restarted] = [kafka.producer({ idempotent: true }), kafka.producer({ idempotent: true })]
      const recordsOf = (...values: string[]) => ({ topic, messages: values.map((value) => ({ value })) })
      try {
        await stuck.connect()
        // orders refuses a record without a key. kafkajs then also takes back the sequences of the stored batch.
        const topicMessages = [recordsOf('a', 'b'), { ...recordsOf('no key'), topic: 'orders' }]
        await expect(stuck.sendBatch({ topicMessages })).rejects.toMatchObject({ type: 'INVALID_RECORD' })
        expect(await problemsOf(() => stuck.send(recordsOf('c')))).toMatchObject([
          {
            text: expect.stringContaining('OUT_OF_ORDER_SEQUENCE_NUMBER'),
            command: expect.stringMatching(/^restart the application.* send the records again/),
          },
        ])
        await stuck.disconnect()
        await restarted.connect()
        expect(await restarted.send(recordsOf('c'))).toMatchObject([{ errorCode: 0, baseOffset: '2' }])
        skippedMs += 60_000
        await restarted.send(recordsOf('d'))
        const symptoms = await readSymptoms([metricsSocketUrl(brokers.folderOf(1), 1)])
        expect(symptoms).toMatchObject([{ refusals: [] }])
      } finally {
        await Promise.all([stuck.disconnect(), restarted.disconnect()])
      }
    },
    PATIENCE_MS,
  )

  test('an ACL that denies is the cause, even if a right of cluster.yaml is missing too', () => {
    const [allow] = aclsOf('*', [['write', 'Topic', 'ord*']])
    const denials: readonly Acl[] = [{ ...allow!, permission: 'deny' }]
    const acls = new ShardedMap(new Map([[0, new Map([['one', denials]])]]))
    const refusal = {
      error: 'TOPIC_AUTHORIZATION_FAILED',
      api: 'Produce',
      user: 'shop',
      address: '10.0.4.7',
      right: { operation: 'write', type: 'Topic', name: 'orders' },
      sinceMs: 0,
      mayBeOver: false,
    }
    const heap = { liveBytes: 0, limitBytes: 1 }
    const kept = { partitions: 0, connections: 0 }
    const symptoms = [{ broker: 1, uptimeMs: 0, refusals: [refusal], heap, state: [], errors: [], kept }]
    const facts = { symptoms, image: { ...viewOf().image!, acls }, users: { shop: { write: ['orders'] } } }
    const [problem] = symptomProblems({ ...facts, bootstrap: '' }, [], PLACE)
    expect(problem!.cause).toBe('an ACL of User:* denies it: deny write Topic:ord*.')
    expect(problem!.command).not.toContain('apply')
  })

  test(
    'any other right leads to access',
    async () => {
      const [problem] = await problemsOf(() =>
        asNewClient(SHOP, (cluster) => cluster.requestAny(FindCoordinator, { coordinatorKeys: ['a; b'] })),
      )
      expect(problem!.names).toEqual({ topics: [], groups: ['a; b'] })
      expect(problem!.steps).toContainEqual({ run: "npm run provision -- access shop describe 'Group:a; b'" })
    },
    PATIENCE_MS,
  )

  test(
    "any error has the broker's reason, but normal answers do not count",
    async () => {
      const problems = await problemsOf(() =>
        asNewClient(ADMIN, async (cluster) => {
          const topic = {
            name: 'orders',
            numPartitions: 1,
            replicationFactor: 1,
            assignments: [],
            configs: [],
          }
          await cluster.requestAny(CreateTopics, { topics: [topic], timeoutMs: 1000 })
          await cluster.requestAny(DescribeConfigs, {
            resources: [{ resourceType: 2, resourceName: 'none', configurationKeys: null }],
          })
          await admin.produce('orders', 0, ['without a key'])
        }),
      )
      expect(problems).toMatchObject([
        { about: 'INVALID_RECORD:admin:orders', cause: expect.stringMatching(/^the broker says: .*key/) },
      ])
    },
    PATIENCE_MS,
  )

  test(
    'a wrong password',
    async () => {
      const problems = await problemsOf(() =>
        asNewClient({ ...SHOP, password: 'old' }, (cluster) => cluster.refresh([])),
      )
      expect(problems).toMatchObject([
        { text: expect.stringMatching(/client "app" of user "shop" at .*LOGIN_FAILED \(wrong password\)$/) },
      ])
    },
    PATIENCE_MS,
  )

  test(
    'a quota that stops a client',
    async () => {
      const setLimit = (limit: number | null) =>
        asNewClient(ADMIN, (cluster) =>
          alterQuotas(cluster, { 'client-id': null }, { producer_byte_rate: limit }),
        )
      await setLimit(1)
      await shop.produce('orders', 0, ['a'.repeat(3_000)])
      expect(await problemsOf(async () => {}, 'clients-throttled')).toMatchObject([
        {
          severity: 'warning',
          text: expect.stringMatching(
            /^the quota producer_byte_rate=1 of the default client-id .* user "shop"/,
          ),
          command: expect.stringContaining(
            'clients --entity-default --alter --delete-config producer_byte_rate',
          ),
        },
      ])
      await setLimit(null)
    },
    PATIENCE_MS,
  )

  test(
    'a limit on connections',
    async () => {
      await admin.setBrokerConfig(brokers.address(1), '', 'max.connections.per.ip', '1')
      const problems = await problemsOf(() => asNewClient(SHOP, (cluster) => cluster.refresh([])))
      expect(problems).toMatchObject([
        {
          cause: expect.stringMatching(
            /max.connections.per.ip is reached. 127.0.0.1 has the most connections: \d/,
          ),
        },
      ])
    },
    PATIENCE_MS,
  )
})

test.each([
  [{ evictsRecent: false }, []],
  [{ evictsRecent: true }, [['warning', expect.stringContaining('stored twice')]]],
])('a full share of producer ids with %j', (report, expected) => {
  const state = [{ kind: 'producer_ids', entries: 1, bytes: 1, ratio: 1, topic: 't', ...report } as const]
  const broker = { broker: 1, heap: { liveBytes: 1, limitBytes: 9 }, kept: { partitions: 0, connections: 0 } }
  expect(heapProblems([{ ...broker, state }], [], PLACE).map(({ severity, why }) => [severity, why])).toEqual(
    expected,
  )
})

test('a real heap that is filled is a problem, and has a cause only with enough transactional ids', () => {
  const program = `
    const { heapUse } = await import(${JSON.stringify(new URL('../../../common/runtime/heap.ts', import.meta.url))})
    const uses = [heapUse()]
    globalThis.kept = Array.from({ length: 70 }, () => new Array(2 ** 17).fill(0.5))
    while (heapUse().liveBytes < 70 * 2 ** 20) { gc(); await new Promise((resolve) => setTimeout(resolve, 5)) }
    console.log(JSON.stringify([...uses, heapUse()]))`
  const flags = ['--max-old-space-size=100', '--expose-gc', '--input-type=module', '-e', program]
  const [empty, full] = JSON.parse(
    execFileSync(process.execPath, flags, { encoding: 'utf8', timeout: PATIENCE_MS }),
  ) as [HeapUse, HeapUse]
  const causes = (heap: HeapUse, mib: number) =>
    heapProblems(
      [
        {
          broker: 1,
          heap,
          state: [{ kind: 'transactional_ids', entries: 1, bytes: mib * 2 ** 20, ratio: 0 }],
          kept: { partitions: 0, connections: 0 },
        },
      ],
      [],
      PLACE,
    ).map(({ cause }) => cause ?? 'none')
  expect(causes(empty, 0)).toEqual([])
  expect(causes(full, 1)).toEqual(['none'])
  expect(causes(full, 62)).toEqual([expect.stringMatching(/^transactional ids take about 62 MiB/)])
})

test.each([
  ['__consumer_offsets', 'delete', [1, 2], 3, ['state-topic-deletes']],
  ['__transaction_state', 'compact,delete', [1, 2], 3, ['state-topic-deletes']],
  ['__consumer_offsets', 'compact', [1, 2], 3, []],
  ['orders', 'delete', [1], 3, ['single-replica']],
  ['orders', 'delete', [1], 1, []],
])('%s with %s and the replicas %j on %d nodes: %j', (name, cleanup, replicas, nodes, kinds) => {
  const problems = topicProblems([{ name, cleanup, partitions: [{ replicas }] }], nodes, 'a:9092')
  expect(problems.map(({ kind }) => kind)).toEqual(kinds)
})

test.each([
  ['none', ':9092 --alter'],
  ['required', ':9092 --command-config client.properties --alter'],
] as const)('with security %s, a Kafka command of doctor has "%s"', (mode, options) => {
  const state = [{ kind: 'producer_ids', entries: 1, bytes: 1, ratio: 1, heapBytes: 9 } as const]
  const heap = { liveBytes: 1, limitBytes: 2 ** 32 }
  const kept = { partitions: 0, connections: 0 }
  const symptoms = [{ broker: 1, uptimeMs: 0, refusals: [], heap, state, errors: [], kept }]
  const only = host({ symptoms, security: { ...host().security, mode } })
  expect(symptomsOnHosts(clusterFacts(only, { nodes: [node(1, only)] }))).toContainEqual(
    expect.objectContaining({ command: expect.stringContaining(options) }),
  )
})
