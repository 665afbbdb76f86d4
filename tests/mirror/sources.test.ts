/** Sources that differ from this cluster, and stored notes of other releases. */
import { createAcls } from '../../client/admin/acls.ts'
import { Connection } from '../../client/connection.ts'
import { Producer } from '../../client/producer/producer.ts'
import { MIRROR_TOPIC } from '../../common/mirror.ts'
import { DescribeProducers } from '../../common/protocol/apis/describe-producers.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { MirrorStore } from '../../mirror/store.ts'
import { wantedSettings } from '../../mirror/sync/settings.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { useTwoClusters } from './two-clusters.ts'

const twoClusters = useTwoClusters()
const folder = tempFolder()

test("Redpanda's delete.retention.ms=-1 keeps tombstones for ever", async () => {
  const wanted = wantedSettings([{ name: 'delete.retention.ms', value: '-1', source: 'DEFAULT_CONFIG' }])
  expect(Number(wanted['delete.retention.ms'])).toBeGreaterThan(Date.now())
  await (await twoClusters()).target.create('users', wanted)
})

test.each([
  ['9223372036854775807', 'DEFAULT_CONFIG', undefined],
  ['10000', 'STATIC_BROKER_CONFIG', undefined],
  ['10000', 'DYNAMIC_TOPIC_CONFIG', undefined],
  ['1', 'DEFAULT_CONFIG', undefined],
  ['1', 'STATIC_BROKER_CONFIG', '1'],
] as const)('flush.messages=%s from %s gives the topic here %s of its own', (value, source, own) => {
  expect(wantedSettings([{ name: 'flush.messages', value, source }])['flush.messages']).toBe(own)
})

test('check names the broker settings that differ', async () => {
  const two = await twoClusters({ 'offsets.retention.minutes': '129600', 'message.max.bytes': '5000000' })
  expect((await two.run('check')).staysBehind.filter((line) => line.includes('broker'))).toEqual([
    expect.stringContaining('message.max.bytes=5000000, and this cluster has 1048588'),
  ])
})

test.each([1, 2])('check passes if the source deletes records just before fetch %i', async (nth) => {
  const two = await twoClusters()
  for (const value of ['a', 'b']) await two.source.write('orders', value)
  two.options = { ...two.options, intervalMs: 1000 }
  const real = Object.getOwnPropertyDescriptors(Connection.prototype)
  using stack = new DisposableStack()
  stack.defer(() => void Object.defineProperties(Connection.prototype, real))
  let fetches = 0
  Object.assign(Connection.prototype, {
    async request(this: Connection, ...args: unknown[]): Promise<unknown> {
      if (args[0] === Fetch && ++fetches === nth) await two.source.deleteBefore('orders', nth)
      return Reflect.apply(real.request.value!, this, args)
    },
  })
  expect((await two.run('check')).problems).toEqual([])
  expect(await two.source.bounds('orders')).toEqual([nth, 2])
})

test('a source with an old protocol needs the names of its groups, and is asked for each', async () => {
  const two = await twoClusters()
  await two.source.write('orders', 'a')
  await two.source.commit('idle', 'orders', 1)
  const { prototype } = Connection
  const real = Object.getOwnPropertyDescriptors(prototype)
  using stack = new DisposableStack()
  stack.defer(() => void Object.defineProperties(prototype, real))
  Object.assign(prototype, {
    async versions(this: Connection) {
      const found = await real.versions.value!.call(this)
      return {
        ...found,
        apiKeys: found.apiKeys.filter(
          ({ apiKey }) => apiKey !== DescribeProducers.key && apiKey !== Metadata.key,
        ),
      }
    },
    async request(this: Connection, ...args: Parameters<Connection['request']>) {
      return args[0].name === 'ListGroups'
        ? { errorCode: 0, groups: [] }
        : real.request.value!.apply(this, args)
    },
  })
  expect((await two.run('check')).problems).toMatchObject([
    { what: expect.stringContaining('older than Kafka 2.8') },
  ])
  two.options = { ...two.options, groups: ['idle'] }
  expect(await two.run('check')).toMatchObject({ groups: 1, problems: [] })
})

test('check, status and fail-over name missing users, but no account numbers', async () => {
  const secured = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  }
  const two = await twoClusters(secured, secured)
  await two.source.create('orders')
  two.start()
  const acl = {
    resourceType: 'Topic',
    resourceName: 'orders',
    patternType: 'literal',
    host: '*',
    operation: 'read',
    permission: 'allow',
  } as const
  await createAcls(
    two.source.client,
    ['User:shop', 'User:12345'].map((principal) => ({ ...acl, principal })),
  )
  await two.until(({ remarks }) => remarks.join().includes('no password here: shop.'))
  const { users, staysBehind } = await two.run('check')
  expect([users, staysBehind.join()]).toEqual([['shop'], expect.stringMatching(/by number.*12345/)])
  expect((await two.run('fail-over')).remarks.join()).toContain('no password here: shop.')
})

test('the last release and this one read the same notes, and a newer format is refused', async () => {
  const { client } = (await twoClusters()).target
  const checkout = folder('former')
  unpackFormerRelease(checkout)
  const last = (await import(`${checkout}/mirror/store.ts`)) as { MirrorStore: typeof MirrorStore }
  const [store, former] = [new MirrorStore(client, systemClock), new last.MirrorStore(client, systemClock)]
  await store.write(['accepted', 'new', [1]], ['users', '', ['shop']])
  await former.write(['accepted', 'old', [2]])
  const producer = new Producer(client)
  await producer.send({ topic: MIRROR_TOPIC, key: 'acls ', value: '{}', headers: { version: '2' } })
  await producer.close()
  await store.refresh()
  expect([former.get('accepted', 'new'), store.get('accepted', 'old')]).toEqual([[1], [2]])
  expect(() => store.get('acls')).toThrow('A newer release')
})
