/** A broker whose users, ACLs and tokens are in etcd. */
import { jest } from '@jest/globals'

import { creationOf, ANY_ACL } from '../../common/protocol/acl-codes.ts'
import { CreateAcls } from '../../common/protocol/apis/create-acls.ts'
import { CreateDelegationToken } from '../../common/protocol/apis/create-delegation-token.ts'
import { DeleteAcls } from '../../common/protocol/apis/delete-acls.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { errorName } from '../../common/protocol/errors.ts'
import type { PasswordLogin } from '../../common/security/log-in.ts'
import { etcd } from '../setup/etcd.ts'
import { type EtcdCluster, startEtcd } from '../support/etcd.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { describeWith } from '../support/requires.ts'
import { acl } from '../support/security-tree.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'
import { WireClient } from '../support/wire-client.ts'

jest.setTimeout(180_000)

const ALICE: PasswordLogin = { mechanism: 'SCRAM-SHA-512', user: 'alice', password: 'secret of alice' }

await describeWith(etcd, 'users, ACLs and tokens in etcd', (program) => {
  let quorum: EtcdCluster
  let broker: BrokerProcess
  let admin: WireClient
  let token: PasswordLogin

  beforeAll(async () => {
    quorum = await startEtcd(program, { members: 1 })
    broker = await startBroker({
      quorum: `${quorum.connect}/kafka`,
      overrides: {
        ...saslSettings(),
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'delegation.token.secret.key': 'secret of the cluster',
      },
    })
    admin = WireClient.secure([broker.address], { login: ADMIN })
    for (const topic of ['orders', 'salaries']) await admin.createTopic(topic, { assignment: [[1]] })
    await admin.setPassword(ALICE.user, ALICE.password)
    await admin.sendToAny(CreateAcls, 3, { creations: [creationOf(acl('allow alice read Topic:orders'))] })
    const { tokenId, hmac } = await admin.sendToAny(CreateDelegationToken, 3, {
      ownerPrincipalType: 'User',
      ownerPrincipalName: 'alice',
      renewers: [],
      maxLifetimeMs: -1,
    })
    token = { mechanism: 'SCRAM-SHA-256', user: tokenId, password: hmac.toString('base64'), isToken: true }
  })

  afterAll(async () => {
    await admin.close()
    await broker.end('SIGKILL')
    await broker.stop()
    await quorum.stop()
  })

  async function topicsSeenBy(login: PasswordLogin): Promise<unknown[]> {
    const client = await TestClient.secure(broker.address, { login })
    const { topics } = await client.request(Metadata, 12, { topics: null }).finally(() => client.close())
    return topics.map(({ name }) => name)
  }

  test('a user who was just removed gets no token', async () => {
    const login = { ...ALICE, user: 'leaver' }
    await admin.setPassword(login.user, login.password)
    const client = await TestClient.secure(broker.address, { login })
    await admin.setPassword(login.user, null)
    const outcome = await client
      .request(CreateDelegationToken, 2, { renewers: [], maxLifetimeMs: -1 })
      .then(({ errorCode }) => errorName(errorCode), String)
    expect(outcome).toMatch(/DELEGATION_TOKEN_REQUEST_NOT_ALLOWED|has closed the connection/)
  })

  test('logins and ACLs work while the quorum is away, and changes fail', async () => {
    await quorum.members[0]!.kill()
    const { filterResults } = await admin.sendToAny(DeleteAcls, 3, { filters: [ANY_ACL] })
    expect(errorName(filterResults[0]!.errorCode)).toBe('REQUEST_TIMED_OUT')
    for (const login of [ALICE, { ...ALICE, mechanism: 'PLAIN' } as const, token])
      expect(await topicsSeenBy(login)).toEqual(['orders'])
    await expect(topicsSeenBy({ ...ALICE, password: 'wrong' })).rejects.toThrow('SASL_AUTHENTICATION_FAILED')
  })
})
