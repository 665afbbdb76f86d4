import {
  parseClusterFile,
  parseUsersFile,
  userProblem,
} from '../../../provision/cluster-file/cluster-file.ts'
import { withSecurity, withUser, withoutUser } from '../../../provision/cluster-file/edit.ts'

const BASE = 'name: demo\nnodes: [{ id: 1, address: 10.0.0.1 }]\n'
const FILE = '/somewhere/cluster.yaml'

test.each([
  ['users: { ANONYMOUS: { admin: true } }', 'every client that does not log in'],
  ['broker: { settings: { super.users: "User:a; User:ANONYMOUS" } }', 'must not have User:ANONYMOUS'],
  ['users: { shop: { password: hunter2 } }', 'passwords do not belong in this file'],
  ['users: { shop: { password:hunter2 } }', 'passwords do not belong in this file'],
  ['users: { shop: hunter2 }', 'must be a mapping without passwords'],
  ['users: [{ name: shop, password: hunter2 }]', 'must be a mapping without passwords'],
  ['broker: { settings: { ssl.key.password: hunter2 } }', 'is a secret'],
  ['broker: { settings: { listener.name.clients.plain.sasl.jaas.config: hunter2 } }', 'is a secret'],
  ['broker: { settings: { listener.name.BROKERS.ssl.client.auth: none } }', 'follows from security'],
  ['broker: { settings: { authorizer.class.name: "" } }', 'follows from security'],
  ['listeners: { MINE: { port: 9091 } }', '9091 is for traffic between the brokers'],
  [
    'security: required\nbroker: { settings: { metrics.listener: ":9091" } }',
    '9091 is for traffic between the brokers',
  ],
  ['security: none\nlisteners: { MINE: { port: 9095, login: certificate } }', 'no client logs in'],
  ['users: { shop: { login: certificate } }', 'no listener accepts certificates'],
  ['users: { shop: { login: oauth } }', 'cannot check tokens'],
  ['users: { "*": {} }', "a user's name"],
  ['users: { shop: { read: ["*-eu"] } }', 'a prefix with * at the end'],
  ['oauth: { issuer: a, audience: b, jwksUrl: "http://login.example.com" }', 'https://'],
  ['tls: { certificate: a.pem, key: "-----BEGIN hunter2" }', 'not its content'],
  ['topics: { orders: { replicas: 3 } }', 'more than the number of nodes'],
  ['topics: { a.b: {}, a_b: {} }', 'collides with a.b'],
  ['topics: { __consumer_offsets: { partitions: 99 } }', "the brokers' own topics"],
  ['topics: { orders: { settings: { retention.ms: long } } }', 'whole number'],
])('%s is refused, and no secret is shown', (lines, message) => {
  const parse = (): unknown => parseClusterFile(BASE + lines, FILE)
  expect(parse).toThrow(message)
  expect(parse).not.toThrow('hunter2')
})

test('users.yaml may be empty, but may not have the other keys of cluster.yaml', () => {
  expect(parseUsersFile('# nothing\n', 'users.yaml').users).toBeUndefined()
  expect(() => parseUsersFile('users: {}\nsecurity: none', 'users.yaml')).toThrow(
    'users.yaml:2:1: this file can have only',
  )
})

test.each([
  '',
  'users: {} # none\n',
  'users: { ops: { admin: true } } # one\n',
  'users: # all\n  # ours\n  ops:\n    read:\n      - a # first\n# next\naccept: []\n',
])('a user is added to and removed from %j, and comments stay', (lines) => {
  const before = parseClusterFile(BASE + lines, FILE).users
  const added = withUser(BASE + lines, 'shop', { read: ['*', '12', 'no'] }, FILE)
  expect(parseClusterFile(added, FILE).users).toEqual({ ...before, shop: { read: ['*', '12', 'no'] } })
  const removed = withoutUser(added, 'shop', FILE)
  expect(parseClusterFile(removed, FILE).users).toEqual({ ...before })
  expect(removed.match(/#.*/g)).toEqual(lines.match(/#.*/g))
})

test.each([
  ['users:\n  ops:\n    read:\n      - a\n  # stays\n  b: {}\n', 'ops', 'users:\n  # stays\n  b: {}\n'],
  ['users: # all\n  # note: stays\n  ops: {}\n# next\n', 'ops', 'users: {} # all\n  # note: stays\n# next\n'],
  ['users:\n  1234: {}\n  b: {}\n', '1234', 'users:\n  b: {}\n'],
])('from %j, only the lines of %s are removed', (before, name, after) => {
  expect(withoutUser(BASE + before, name, FILE)).toBe(BASE + after)
})

test('edits change only the chosen environment', () => {
  const text = `${BASE}users: { ops: {} }\nenvironments:\n  test: {}\n  live: {}\n`
  const edited = withSecurity(withUser(text, 'shop', {}, FILE, 'test'), 'optional', FILE, 'test')
  expect(parseClusterFile(edited, FILE, 'test')).toMatchObject({
    security: 'optional',
    users: { ops: {}, shop: {} },
  })
  expect(parseClusterFile(edited, FILE, 'live')).toEqual(parseClusterFile(text, FILE, 'live'))
  expect(parseClusterFile(withoutUser(edited, 'shop', FILE, 'test'), FILE, 'test').users).toEqual({ ops: {} })
  expect(() => withoutUser(edited, 'ops', FILE, 'test')).toThrow('also a user of live')
})

test('a file in JSON stays JSON', () => {
  const before = { name: 'demo', nodes: [{ id: 1, address: '10.0.0.1' }] }
  const added = withUser(JSON.stringify(before, undefined, 4), 'ops', { admin: true }, FILE)
  const after = { ...before, users: { ops: { admin: true } }, security: 'optional' }
  expect(withSecurity(added, 'optional', FILE)).toBe(`${JSON.stringify(after, undefined, 4)}\n`)
})

describe('OAuth', () => {
  const issuer = (audience: string): string =>
    `${BASE}oauth: { issuer: a, jwksUrl: 'https://a.example', ${audience} }\n`
  const NAMES = [
    'system:serviceaccount:shop:app',
    'auth0|5f7c',
    'spiffe://corp/shop',
    'ends:',
    'x'.repeat(249),
  ]

  test('the audience may be empty, but not forgotten', () => {
    expect(parseClusterFile(issuer("audience: ''"), FILE).oauth).toMatchObject({ audience: '' })
    for (const forgotten of ['', 'audience: '])
      expect(() => parseClusterFile(issuer(forgotten), FILE)).toThrow("'' if the issuer's tokens have none")
  })

  test.each(NAMES)('only its users may have the name %s', (name) => {
    for (const users of ['', 'users: { a: {} }\n']) {
      const added = withUser(issuer('audience: b') + users, name, { login: 'oauth' }, FILE)
      expect(parseClusterFile(added, FILE).users![name]).toEqual({ login: 'oauth' })
      expect(withoutUser(added, name, FILE)).not.toContain(name)
    }
    expect(userProblem(name, { login: 'oauth' })).toBeUndefined()
    for (const user of [{}, { login: 'certificate' }] as const)
      expect(userProblem(name, user)).toContain('Only a user with login: oauth')
  })
})
