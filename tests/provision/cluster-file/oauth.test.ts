/** From `oauth`, `teams` and `proxy` in cluster.yaml to the settings of brokers and consoles, and to ACLs. */
import { loadConfig } from '../../../broker/config/config.ts'
import { parseIssuers } from '../../../broker/security/sasl/issuers.ts'
import { refuseLockedOutTokens } from '../../../provision/apply/shared-users.ts'
import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { signOnOf, toolsLoginOf } from '../../../provision/cluster-file/oauth.ts'
import { weakenedBy, desiredConsole } from '../../../provision/plan/console.ts'
import { securityProperties } from '../../../provision/plan/security.ts'
import { switchTo } from '../../../provision/steps/release.ts'
import { differencesFrom, remarksOn } from '../../../provision/users/differences.ts'
import { wantedTeamAcls } from '../../../provision/users/rights.ts'
import { exampleOf } from '../../support/sign-on-manual.ts'

const parse = (lines: string) =>
  parseClusterFile(`name: demo\nnodes: [{ id: 1, address: 10.0.0.1 }]\n${lines}`, '/somewhere/cluster.yaml')
const PEOPLE = "issuer: 'https://login.example.com', prefix: 'sso:', teamsClaim: groups"
const SSO = `oauth: [{ ${PEOPLE}, ui: { clientId: kafka-ui } }]\n`
const UI = 'ui: { url: https://kafka.example.com/, listen: node:8443 }\n'
const PODS = "issuer: 'https://pods.example.com', audience: kafka"

test.each([
  [`oauth: { ${PEOPLE}, audience: a, jwksUrl: 'https://a.example' }`, 'needs oauth as a list'],
  [`oauth: [{ ${PODS} }]`, 'oauth[0].prefix is missing'],
  [`oauth: [{ ${PODS}, prefix: eks }]`, 'ends in a colon'],
  [`oauth: [{ ${PEOPLE} }]`, 'audience: is missing'],
  [`oauth: [{ ${PEOPLE}, audience: a }, { ${PODS}, prefix: 'sso:' }]`, "'sso:' a second time"],
  [`oauth: [{ ${PODS}, prefix: 'a:' }, { ${PODS}, prefix: 'b:' }]`, 'pods.example.com a second time'],
  ["oauth: [{ issuer: 'http://a.example', audience: a, prefix: '' }]", 'must be an https:// URL'],
  [SSO, 'ui: { url:'],
  [`${UI}oauth: [{ ${PODS}, prefix: '', ui: { clientId: a } }]`, 'must not be empty with ui'],
  [`${UI}oauth: [{ ${PEOPLE}, ui: { clientId: a, secret: hunter2 } }]`, 'sso-secret'],
  [`oauth: [{ ${PODS}, prefix: 'a:', provider: azure }]`, 'keycloak'],
  [`oauth: [{ ${PODS}, prefix: 'a:', provider: entra }]`, 'TENANT/v2.0'],
  [`oauth: [{ ${PODS}, prefix: '', tools: { clientId: a } }]`, 'must not be empty with tools'],
  [`oauth: [{ ${PEOPLE}, tools: { clientId: a, clientSecret: hunter2 } }]`, 'make the client public'],
  [exampleOf('Google', 'yaml').replace(/, clientSecret: \S+/, ''), 'needs clientSecret'],
  [exampleOf('Google', 'yaml').replace('123-desktop', '123-web'), 'of the type Desktop app'],
  [exampleOf('Okta', 'yaml').replace('example.okta', 'example-admin.okta'), 'https://ORG.okta.com'],
  ['teams: { payments: {} }', 'Write oauth as a list'],
  [`${UI}${SSO}teams: { payments: {} }`, "must begin with its issuer's prefix: sso:"],
  [`${UI}${SSO}teams: { 'sso:a': { raed: [a] } }`, 'did you mean read?'],
  [`${UI}${SSO}teams: { 'sso:a': { read: ['*-eu'] } }`, 'a prefix with * at the end'],
  [`${UI}${SSO}users: { shop: { login: oauth } }`, "give that issuer prefix: ''"],
  [`oauth: [{ ${PODS}, prefix: '' }]\nteams: { a: {} }`, 'has no teamsClaim'],
  [`oauth: [{ ${PEOPLE}, audience: a }]\nteams: { 'sso:a': { role: reader } }`, 'has no ui'],
  ["ui: { accounts: { 'sso:ann': viewer } }", 'unless it begins with the prefix of single sign-on'],
  ["proxy: { url: 'http://ann:hunter2@proxy:3128' }", 'without a login'],
  ['proxy: http://ann:hunter2@proxy:3128', 'as proxy: { url:'],
])('%s is refused, and no secret is shown', (lines, message) => {
  expect(() => parse(lines)).toThrow(message)
  expect(() => parse(lines)).not.toThrow('hunter2')
})

test.each([
  ['Entra ID', 'oid', 'roles', 'profile offline_access', 'profile offline_access'],
  ['Google', 'email', 'hd', 'email', 'email'],
  ['Okta', 'preferred_username', 'groups', 'profile offline_access', 'profile offline_access'],
  ['Keycloak', 'preferred_username', 'groups', 'profile', 'profile offline_access'],
])(
  "the manual's example for %s gives all parts the same claims",
  (name, userClaim, teamsClaim, ui, tools) => {
    const file = parse(exampleOf(name, 'yaml'))
    const files = { trust: '', broker: '', usersTrust: '' }
    const settings = securityProperties('demo', { ...file, mode: 'required', logins: {}, files })
    const clients = [signOnOf(file)!, toolsLoginOf(file, 'demo')!]
    const audiences = [...new Set(clients.map(({ clientId }) => clientId))]
    expect([...parseIssuers('', settings.get('sasl.oauthbearer.issuers')!), ...clients]).toMatchObject(
      [{ audiences }, { scope: ui }, { scope: tools }].map((own) => ({ userClaim, teamsClaim, ...own })),
    )
    expect(settings.get('sasl.oauthbearer.login.clients')).toBe(audiences.map((id) => `sso:${id}`).join())
    expect(signOnOf(file)!.hasLogOutPage).toBe(name === 'Okta' ? false : undefined)
  },
)

test("the keys of an entry replace its provider's, and Okta's own server gets the scope groups", () => {
  const text = exampleOf('Okta', 'yaml').replace('/oauth2/default', '\n    userClaim: sub')
  expect(signOnOf(parse(text))).toMatchObject({ userClaim: 'sub', scope: 'profile offline_access groups' })
})

const FILE = parse(`
ui: { url: https://kafka.example.com/, accounts: { 'sso:ann+ops@example.com': operator } }
proxy: { url: 'http://proxy:3128', except: [.corp.example, 10.0.0.9] }
${SSO}teams: { 'sso:Data Platform': { role: administrator, write: [orders] }, 'sso:jobs': { write: [jobs] } }`)

test('brokers and consoles get the same issuer, and the proxy', () => {
  const files = { trust: '', broker: '', usersTrust: '' }
  const settings = securityProperties('demo', { ...FILE, mode: 'required', logins: {}, files })
  const naming = { issuer: 'https://login.example.com', prefix: 'sso:', teamsClaim: 'groups' }
  expect(parseIssuers('', settings.get('sasl.oauthbearer.issuers')!)).toEqual([
    { ...naming, audiences: ['kafka-ui'] },
  ])
  expect(settings.get('sasl.oauthbearer.login.clients')).toBe('sso:kafka-ui')
  expect(settings.get('sasl.oauthbearer.proxy.except')).toBe('.corp.example,10.0.0.9')
  const desired = desiredConsole(FILE)
  const teams = [{ name: 'sso:Data Platform', role: 'administrator' }]
  expect(desired).toMatchObject({ signOn: { ...naming, clientId: 'kafka-ui', teams }, proxy: FILE.proxy! })
  expect(weakenedBy(undefined, desired)).toEqual([
    expect.stringContaining('sso:Data Platform become administrators'),
  ])
})

test('apply grants the permissions of teams, revokes those of a team that is left out, and keeps a deny', () => {
  const [denial] = wantedTeamAcls('sso:jobs', { write: ['secrets'] })
  const present = [
    ...wantedTeamAcls('sso:jobs', { write: ['jobs'] }),
    ...wantedTeamAcls('sso:gone', { write: ['orders'] }),
    { ...denial!, permission: 'deny' },
  ]
  const image = { acls: new Map([['', present]]), credentials: new Map() } as never
  expect(differencesFrom(FILE, image, true).map(({ done }) => done)).toEqual([
    'granted team sso:Data Platform: write Topic:orders',
    'revoked from team sso:gone: write Topic:orders',
  ])
  expect(remarksOn(FILE, image, true)).toEqual([
    'team sso:jobs has rules from kafka-acls: deny write Topic:secrets',
  ])
})

describe('a user with login: oauth and an old password', () => {
  const lines = `oauth: [{ ${PODS}, prefix: '' }, { ${PEOPLE}, audience: a }]
users: { shop: { login: oauth }, job: { login: oauth }, 'sso:ann': { login: oauth }, admin: {} }\n`
  const image = {
    acls: new Map(),
    credentials: new Map(['shop', 'sso:ann', 'admin'].map((name) => [name, {}])),
  }
  const upgrade = (present: string | undefined, more = ''): void => {
    const changes = [{ pending: switchTo({} as never, 'new', present, 'next') }]
    refuseLockedOutTokens({ changes, view: { image } } as never, parse(lines + more))
  }

  test('stops a change of release until the printed line is in cluster.yaml', () => {
    const line = 'sasl.oauthbearer.shared.users: shop'
    expect(() => upgrade('old')).toThrow(new RegExp(`the tokens of shop, because .*\\n${line}$`))
    const edit = `broker:\n  settings:\n    ${line}`
    expect(() => upgrade('old', edit)).not.toThrow()
    expect(
      loadConfig({
        'node.id': '1',
        'quorum.connect': 'embedded:/unused',
        ...parse(lines + edit).broker.settings,
      }).get('sasl.oauthbearer.shared.users'),
    ).toEqual(['shop'])
  })

  test('does not stop the installation of a host', () => expect(() => upgrade(undefined)).not.toThrow())
})
