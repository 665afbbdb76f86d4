/** Several issuers on one listener of a real broker, with teams. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

import { parseIssuers } from '../../../../broker/security/sasl/issuers.ts'
import { createAcls } from '../../../../client/admin/acls.ts'
import { createToken } from '../../../../client/admin/tokens.ts'
import { createTopics } from '../../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../../client/cluster.ts'
import type { ClusterOptions } from '../../../../client/cluster-options.ts'
import { allChecked } from '../../../../client/errors.ts'
import { Fetch } from '../../../../common/protocol/apis/fetch.ts'
import { errorName } from '../../../../common/protocol/errors.ts'
import { startRegistry } from '../../../../schemas/registry/start.ts'
import { identityProvider } from '../../../support/identity-provider.ts'
import { InProcessCluster } from '../../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../../support/logins.ts'
import { acl } from '../../../support/security-tree.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const KEYS = { people: identityProvider('same'), pods: identityProvider('same') }
type Name = keyof typeof KEYS
let isDown = false
const server = createServer(({ url = '' }, response) => {
  const [, name, rest] = url.split('/') as [string, Name, string]
  if (isDown) response.writeHead(503).end()
  else
    response.end(JSON.stringify(rest === 'keys' ? KEYS[name].jwks : { jwks_uri: `${issuerOf(name)}/keys` }))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const issuerOf = (name: Name): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${name}`

const brokers = new InProcessCluster(tempFolder()('brokers'), {
  ...saslSettings(),
  'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
  'sasl.oauthbearer.issuers': JSON.stringify([
    {
      issuer: issuerOf('people'),
      audiences: ['kafka', 'kafka-ui'],
      prefix: 'sso:',
      userClaim: 'email',
      teamsClaim: 'groups',
    },
    { issuer: issuerOf('pods'), audiences: [''], prefix: '', teamsClaim: 'access.roles' },
  ]),
  'sasl.oauthbearer.login.clients': 'sso:kafka-ui',
  'connections.max.reauth.ms': '1000',
  'connection.failed.authentication.delay.ms': '0',
  'delegation.token.secret.key': 'a secret',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
})
const clients: Cluster[] = []

function client(login: ClusterOptions['login']): Cluster {
  clients.push(new Cluster({ bootstrap: brokers.address(1), login }))
  return clients.at(-1)!
}
const person = (claims: object, signer: Name = 'people'): string =>
  KEYS[signer].token({ iss: issuerOf('people'), email: 'ann@example.com', email_verified: true, ...claims })
const pod = (claims: object): string => KEYS.pods.token({ iss: issuerOf('pods'), aud: undefined, ...claims })
const bearer = (token: string): Cluster => client({ mechanism: 'OAUTHBEARER', token })
const topicsOf = async (cluster: Cluster): Promise<string> =>
  (await cluster.metadata(null)).topics
    .map(({ name }) => name!)
    .toSorted()
    .join()

beforeAll(async () => {
  await brokers.start(1)
  allChecked(
    await createTopics(
      client(ADMIN),
      ['a', 'b', 'open'].map((name) => ({ name })),
    ),
  )
  const ofUsers = ['allow * read Topic:open', 'allow job read Topic:b', 'allow sso:robot read Topic:a']
  const ofTeams = [
    'allow ops read Topic:a',
    'allow sso:a read Topic:a',
    'allow sso:b read Topic:b',
    'deny sso:blocked all Topic:a',
  ]
  const teamAcls = ofTeams
    .map(acl)
    .map((one) => ({ ...one, principal: one.principal.replace('User', 'Team') }))
  await createAcls(client(ADMIN), [...ofUsers.map(acl), ...teamAcls])
})
afterAll(async () => {
  for (const one of clients) one.close()
  await brokers.stop()
  server.close()
})

test.each([
  ['one team', person({ groups: ['a'] }), 'a,open'],
  ['the same name and another team', person({ groups: ['b'] }), 'b,open'],
  ['a team as a text', person({ groups: 'b' }), 'b,open'],
  ['a team that is denied', person({ groups: ['a', 'b', 'blocked'] }), 'b,open'],
  ["the web UI's client", person({ groups: ['a'], aud: 'kafka-ui', azp: 'kafka-ui' }), 'a,open'],
  ["the web UI's client and no azp", person({ groups: ['a'], aud: 'kafka-ui' }), 'a,open'],
  [
    'the audience and any client',
    person({ groups: ['a'], aud: ['kafka-ui', 'kafka'], azp: 'shop' }),
    'a,open',
  ],
  ['no email', person({ sub: 'robot', email: undefined }), 'a,open'],
  ["another issuer, and that one's team", pod({ sub: 'job', access: { roles: ['sso:a'] } }), 'b,open'],
  ['a team inside a claim', pod({ sub: 'job', access: { roles: ['ops'] } }), 'a,b,open'],
])('a token with %s has its own permissions', async (_, token, topics) => {
  expect(await topicsOf(bearer(token))).toBe(topics)
})

const WRONG = [
  ['not in sasl.oauthbearer.issuers', person({ groups: ['a'], iss: 'https://other.example' })],
  ['signature is wrong', person({ groups: ['a'] }, 'pods')],
  ['claim aud is "mail"', person({ groups: ['a'], aud: 'mail' })],
  ['lacks the claim aud', person({ groups: ['a'], aud: undefined })],
  ['claim aud is "kafka", but must be absent', pod({ sub: 'job', aud: 'kafka' })],
  ...['azp', 'client_id', 'cid', 'appid'].map(
    (claim) =>
      [
        `issued to the application "wiki" (claim ${claim})`,
        person({ groups: ['a'], aud: ['kafka-ui', 'account'], [claim]: 'wiki' }),
      ] as const,
  ),
  ['expired at', person({ groups: ['a'], exp: 1e9 })],
  ['not valid before', person({ groups: ['a'], nbf: 1e10 })],
  ['has not verified the address', person({ groups: ['a'], email_verified: false })],
  ['sends no claim email_verified', person({ groups: ['a'], email_verified: undefined })],
  ['lacks the claim email, which', person({ groups: ['a'], aud: 'kafka-ui', email: undefined })],
  ['Ask for the scope email', person({ groups: ['a'], auth_time: 1e9, email: undefined })],
  ['prefix of another issuer', pod({ sub: 'sso:robot' })],
  ['no ACL names User:sso:admin or a team', person({ sub: 'admin', email: undefined })],
  ['the user admin has a password', pod({ sub: 'admin' })],
  ['no ACL names User:* or a team', pod({ sub: '*' })],
  [
    'The claim groups gives the teams sso:c. The token has these claims: aud, email',
    person({ groups: ['c'] }),
  ],
] as const

test.each(WRONG)('a token is refused: %s', async (reason, token) => {
  await expect(topicsOf(bearer(token))).rejects.toThrow(reason)
  expect(JSON.stringify(brokers.log.lines)).not.toContain(token.slice(-20))
})

test('the registry takes a token with 300 groups, and none of the wrong ones', async () => {
  const kafka = { bootstrap: brokers.address(1), login: ADMIN }
  const registry = await startRegistry({ kafka, listeners: [{ host: '127.0.0.1', port: 0 }] })
  const ask = (token: string) =>
    fetch(`${registry.url}/subjects/b-value/versions`, { headers: { authorization: `Bearer ${token}` } })
  try {
    await registry.ready
    const groups = Array.from({ length: 300 }, (_, index) => `${index}`.padEnd(40, '-'))
    expect((await ask(person({ groups: [...groups, 'b'] }))).status).toBe(404)
    expect(await (await ask(person({ groups: ['a'] }))).text()).toContain(
      '(ann@example.com) needs the permission',
    )
    const answers = await Promise.all(WRONG.map(([, token]) => ask(token)))
    expect(answers.map(({ status }) => status)).toEqual(WRONG.map(() => 401))
  } finally {
    await registry.stop()
  }
})

test('a connected client gets the permissions of its new teams, without an error', async () => {
  let groups = ['a']
  const cluster = client(async () => ({ mechanism: 'OAUTHBEARER', token: person({ groups }) }))
  expect(await topicsOf(cluster)).toBe('a,open')
  groups = ['b']
  await waitUntil(async () => (await topicsOf(cluster)) === 'b,open', 'the new team counts')
})

test('a fetch session does not outlast a change of teams', async () => {
  const fetchAs = (groups: string[], session: object) =>
    bearer(person({ groups })).requestAny(Fetch, { maxWaitMs: 0, minBytes: 0, topics: [], ...session })
  const { topicId } = (await client(ADMIN).metadata(['a'])).topics[0]!
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }]
  const { sessionId } = await fetchAs(['a'], { sessionEpoch: 0, topics })
  const next = async (groups: string[]) =>
    errorName((await fetchAs(groups, { sessionId, sessionEpoch: 1 })).errorCode)
  expect([await next(['b']), await next(['a'])]).toEqual(['FETCH_SESSION_ID_NOT_FOUND', 'NONE'])
})

test('such a login gets no delegation token', async () => {
  await expect(createToken(bearer(pod({ sub: 'job' })), {})).rejects.toThrow(
    'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
  )
})

test('a broker that starts while the provider is down has the keys of its last run', async () => {
  isDown = true
  await brokers.stop(1)
  await brokers.start(1)
  expect(await topicsOf(bearer(person({ groups: ['a'] })))).toBe('a,open')
  expect(JSON.stringify(brokers.log.lines)).toContain('cannot fetch the keys at sasl.oauthbearer.issuers')
})

test.each([
  ['issuer=a', 'must be a JSON list'],
  ['[{"issuer":"https://a.example","prefix":"a:","audiences":[]}]', 'must be a JSON list'],
  [
    '[{"issuer":"https://a.example","prefix":"a","audiences":["b"]}]',
    'prefix of entry 1 must be a word that ends in a colon',
  ],
])('the setting %s is refused', (text, reason) => {
  expect(() => parseIssuers('key', text)).toThrow(reason)
})
