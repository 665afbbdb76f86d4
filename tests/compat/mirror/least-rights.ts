/** The source has TLS, SCRAM and ACLs. On both sides, the mirror's user has only the rights that the docs name. */
import {
  type Acl,
  alterGroupOffsets,
  alterPasswords,
  type Cluster,
  Consumer,
  createAcls,
  describeAcls,
  describeConfigs,
  filterOf,
  listGroupOffsets,
  Producer,
  salted,
} from '../../../client/api.ts'
import { testAuthority, tlsSettings } from '../../support/certificates.ts'
import { freePorts } from '../../support/free-ports.ts'
import { Move, type Release } from '../../support/moving-in.ts'

const MECHANISM = 'SCRAM-SHA-512'
const MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const RETENTION_HOURS = 1000
const ORDERS = { topic: 'orders', partition: 0 }

const MIRROR_THERE = [
  ...allow('visitor', 'Topic', '*', 'read', 'describeConfigs'),
  ...allow('visitor', 'Group', '*', 'describe'),
  ...allow('visitor', 'Cluster', 'kafka-cluster', 'describe'),
]
const MIRROR_HERE = [
  ...allow(
    'mirror',
    'Topic',
    '*',
    'read',
    'write',
    'create',
    'delete',
    'alter',
    'describeConfigs',
    'alterConfigs',
  ),
  ...allow('mirror', 'Group', '*', 'read'),
  ...allow('mirror', 'Cluster', 'kafka-cluster', 'describe', 'alter'),
]
const SHOP: Acl[] = [
  ...allow('shop', 'Topic', 'orders', 'read', 'write'),
  ...allow('shop', 'Group', 'billing', 'read'),
  { ...allow('shop', 'TransactionalId', 'till-', 'write')[0]!, patternType: 'prefixed' },
  { ...allow('shop', 'Topic', 'orders', 'delete')[0]!, permission: 'deny' },
]

export async function expectSecureMove(release: Release): Promise<void> {
  const { move: started, login } = await startSecure(release)
  await using move = started
  const { here, there } = move
  await move.create({ name: 'orders' })
  for (const user of ['visitor', 'shop']) await setPassword(there, user)
  await setPassword(here, 'mirror')
  await createAcls(there, [...MIRROR_THERE, ...SHOP, ...allow('shop', 'Cluster', 'kafka-cluster', 'alter')])
  await createAcls(here, MIRROR_HERE)
  for (const [side, user] of [
    ['source', 'visitor'],
    ['target', 'mirror'],
  ] as const)
    for (const [key, value] of Object.entries(login(side, user))) move.settings[`${side}.${key}`] = value
  const plain = new Producer(there)
  await plain.sendAll(['a', 'b', 'c'].map((value) => ({ ...ORDERS, value })))
  await alterGroupOffsets(there, 'billing', [{ ...ORDERS, offset: 2, metadata: 'a note' }])

  expect(await move.command('check')).toMatchObject({
    problems: [],
    topics: [{ name: 'orders' }],
    groups: 1,
    users: expect.arrayContaining(['shop']),
  })
  await move.startMirror()
  await move.copied('orders')
  const rights = () => describeAcls(here, filterOf({ principal: 'User:shop' }))
  await move.until(async () => (await rights()).length >= SHOP.length, 'the ACLs are here')
  expect(new Set(await rights())).toEqual(new Set(SHOP))
  await move.until(async () => (await listGroupOffsets(here, 'billing')).length > 0, 'the group is here')
  expect(await listGroupOffsets(here, 'billing')).toMatchObject([{ offset: 2, metadata: 'a note' }])
  const [settings] = await describeConfigs(here, [{ type: 'topic', name: 'orders' }])
  expect(settings!.entries.find(({ name }) => name === 'retention.ms')?.value).toBe(
    String(RETENTION_HOURS * 3_600_000),
  )

  await setPassword(there, 'visitor', 'another')
  await move.until(async () => {
    const { what } = await move.problem('unreachable')
    return /password|credentials/.test(what)
  }, 'the status names the password')
  expect(JSON.stringify(await move.command('status'))).not.toContain(passwordOf('visitor'))
  await plain.send({ ...ORDERS, value: 'd' })
  await plain.close()
  await setPassword(there, 'visitor')
  await move.copied('orders')

  await refusesWhileUsed(move, await move.client(login('source', 'shop')))
  await move.cutOver()
  await setPassword(here, 'shop')
  const shop = await move.client(login('target', 'shop'))
  const [till, billing] = await clientsOf(shop)
  await till.transaction(() => till.send({ ...ORDERS, value: 'e' }))
  const values: string[] = []
  await move.until(async () => {
    for (const { value } of await billing.poll({ timeoutMs: 100 })) values.push(String(value))
    return values.includes('e')
  }, 'the group reads here')
  await Promise.all([till.close(), billing.close()])
  expect(values).toEqual(['c', 'd', 'e'])
}

async function refusesWhileUsed(move: Move, shop: Cluster): Promise<void> {
  const [till, billing] = await clientsOf(shop)
  await billing.poll()
  await till.begin()
  const write = () => till.send({ ...ORDERS, value: 'aborted' })
  await write()
  let hasEnded = false
  const [{ isDone, problems }] = await Promise.all([
    move.command('cut-over').finally(() => (hasEnded = true)),
    move.until(() => write().then(() => hasEnded), 'the command has ended'),
  ])
  await till.abort()
  await Promise.all([till.close(), billing.close()])
  expect(isDone).toBe(false)
  expect(Object.fromEntries(problems.map(({ kind, what }) => [kind, what]))).toEqual({
    writer: expect.stringContaining('orders'),
    reader: expect.stringMatching(/billing.*app-of-shop/),
    'open-transaction': expect.stringContaining('orders'),
  })
}

async function clientsOf(shop: Cluster): Promise<[Producer, Consumer]> {
  const till = new Producer(shop, { transactionalId: 'till-1' })
  await till.init()
  const billing = new Consumer(shop, { groupId: 'billing', autoCommit: false, readCommitted: true })
  billing.subscribe(['orders'])
  return [till, billing]
}

/** The test is the administrator, on a listener without a login. */
async function startSecure(release: Release) {
  const tls = tlsSettings(await (await testAuthority()).issue('broker'))
  const port = await freePorts(5)
  const at = (index: number): string => `127.0.0.1:${port + index}`
  const secure = { source: at(2), target: at(4) }
  const common = {
    ...tls,
    'sasl.enabled.mechanisms': MECHANISM,
    'super.users': 'User:ANONYMOUS',
    'authorizer.class.name': AUTHORIZER,
  }
  const listeners = `PLAINTEXT://${at(0)},SASL_SSL://${secure.source}`
  const overrides = {
    ...common,
    ...(release.withZooKeeper
      ? { listeners, 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' }
      : { listeners: `${listeners},CONTROLLER://${at(1)}` }),
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL',
    'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': `${MODULE};`,
    // Otherwise a connection outlasts its password.
    'connections.max.reauth.ms': '10000',
    'log.retention.hours': String(RETENTION_HOURS),
  }
  const move = await Move.start(release, {
    source: { port, overrides },
    target: {
      brokers: 1,
      overrides: { ...common, listeners: `PLAINTEXT://${at(3)},SASL_SSL://${secure.target}` },
    },
  })
  const login = (side: keyof typeof secure, user: string): Record<string, string> => ({
    'bootstrap.servers': secure[side],
    'client.id': `app-of-${user}`,
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': tls['ssl.truststore.certificates']!,
    'sasl.mechanism': MECHANISM,
    'sasl.jaas.config': `${MODULE} username="${user}" password="${passwordOf(user)}";`,
  })
  return { move, login }
}

function passwordOf(user: string): string {
  return `secret-of-${user}`
}

async function setPassword(cluster: Cluster, user: string, password = passwordOf(user)): Promise<void> {
  await alterPasswords(cluster, user, [{ set: await salted(MECHANISM, password) }])
}

function allow(
  user: string,
  resourceType: Acl['resourceType'],
  resourceName: string,
  ...operations: Acl['operation'][]
): Acl[] {
  const rest = { patternType: 'literal', principal: `User:${user}`, host: '*', permission: 'allow' } as const
  return operations.map((operation) => ({ resourceType, resourceName, operation, ...rest }))
}
