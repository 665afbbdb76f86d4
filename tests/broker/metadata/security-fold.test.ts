import { inspect } from 'node:util'

import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import type { ImageDelta } from '../../../broker/metadata/image.ts'
import { meaningOf } from '../../../broker/metadata/keys.ts'
import { aclKey, tokenKey, userKey, userOf } from '../../../broker/metadata/security-keys.ts'
import { isLasting } from '../../../broker/metadata/snapshot.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { credentialOf } from '../../../broker/security/credentials.ts'
import { acl, CREDENTIAL, SecurityTree, userValue } from '../../support/security-tree.ts'

let tree: SecurityTree
beforeEach(async () => {
  tree = await SecurityTree.open()
})

test("stores ACLs like Kafka's znodes", async () => {
  await tree.putAcls(['deny alice describeConfigs Topic:pay-*'])
  expect(tree.quorum.value('/kafka-acl-extended/prefixed/Topic/pay-')).toBe(
    '{"version":1,"acls":[{"principal":"User:alice","permissionType":"Deny","operation":"DescribeConfigs","host":"*"}]}',
  )
})

test.each(['*', 'a/clients/b', '100%', '<default>', 'CN=Jörg,O=x'])(
  'the name %s has keys of its own',
  (name) => {
    expect(meaningOf(aclKey(acl(`allow * read Group:${name}`)))).toMatchObject({
      resource: { resourceName: name },
    })
    expect(userOf(userKey(name))).toBe(name)
  },
)

test('backups have ACLs, users and tokens, but no misspelt keys', () => {
  const lasting = [
    '/kafka-acl/Topic/*',
    '/kafka-acl-extended/prefixed/Group/g',
    userKey('alice'),
    tokenKey('id'),
  ]
  const others = [
    '/kafka-acl/Topic/%61',
    '/kafka-acl/Topic/%',
    '/kafka-acl/constructor/a',
    '/kafka-acl/Topic/',
  ]
  expect([...lasting, ...others].filter(isLasting)).toEqual(lasting)
})

test.each(['/config/users/<default>', '/config/users/%61', '/config/users/a/clients/b', '/config/clients/a'])(
  'a credential under %s is no password',
  async (key) => {
    await tree.put(key, userValue())
    expect(tree.metadata.image.credentials.size).toBe(0)
  },
)

test('a password is no quota', async () => {
  const deltas: ImageDelta[] = []
  tree.metadata.subscribe((_image, delta) => deltas.push(delta))
  await tree.put(userKey('alice'), userValue())
  expect(credentialOf(tree.metadata.image, 'alice', 'SCRAM-SHA-256')).toEqual(CREDENTIAL)
  expect(deltas.at(-1)).toMatchObject({ users: new Set(['alice']), clientQuotasChanged: false })
  await tree.put(userKey('alice'), userValue({ producer_byte_rate: '5' }))
  expect(tree.metadata.image.clientQuotas.size).toBe(1)
  await tree.put(userKey('alice'), userValue())
  expect(tree.metadata.image.clientQuotas.size).toBe(0)
})

test.each([
  ['broken JSON', userValue().replace('"salt', 'salt'), undefined],
  ['too many iterations', userValue().replace('=4096', '=99999999'), undefined],
  ['a key of another size', userValue().replace('SHA-256', 'SHA-512'), undefined],
  ['a wrong quota', userValue({ producer_byte_rate: 'much' }), CREDENTIAL],
])('logs a user with %s, without the credential', async (_what, value, credential) => {
  await tree.put(userKey('alice'), userValue())
  await tree.put(userKey('alice'), value)
  expect(credentialOf(tree.metadata.image, 'alice', 'SCRAM-SHA-256')).toEqual(credential)
  const log = inspect(tree.log.lines, { depth: 5 })
  expect(log).toContain('/config/users/alice')
  expect(log).not.toMatch(/salt=|_key=/)
})

test('single changes lead to the same image as a read of the tree, and leave older images alone', async () => {
  await tree.putAcls(Array.from({ length: 600 }, (_, n) => `allow alice read Topic:t${n}`))
  const older = tree.metadata.image
  await tree.putAcls(['deny bob read Topic:t1', 'allow bob write Topic:t1', 'allow bob read Group:g'])
  await tree.put('/kafka-acl/Topic/t2', null)
  await tree.put('/kafka-acl/Topic/t3', 'damaged')
  const fold = new ImageFold(silentLogger)
  fold.apply(tree.quorum.join(tree.quorum.store()))
  const { acls, aclBytes } = tree.metadata.image
  expect([Object.fromEntries(acls), aclBytes]).toEqual([
    Object.fromEntries(fold.image.acls),
    fold.image.aclBytes,
  ])
  expect(older.acls.get('/kafka-acl/Topic/t2')).toEqual([acl('allow alice read Topic:t2')])
})
