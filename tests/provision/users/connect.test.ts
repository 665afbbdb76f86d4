import type { UserSettings } from '../../../provision/cluster-file/security.ts'
import { securityProperties } from '../../../provision/plan/security.ts'
import { connect, connectAs, type ClientOptions } from '../../../provision/users/connect.ts'
import { CLIENT_NAMES, WITHOUT_AUDIENCE } from '../../../provision/users/snippets.ts'
import type { UserCluster } from '../../../provision/users/user-cluster.ts'

const OAUTH = { login: 'oauth', write: ['a'], read: ['a'] } as const
const PRODUCES = /produce|\.sh -P/i
const CONSUMES = /consume|\.sh -[CG]/i
const CLUSTER = {
  file: { path: '/cluster.yaml', users: { 'auth0|1': OAUTH, b: {} } },
  properties: securityProperties('demo', {
    mode: 'required',
    logins: {},
    oauth: { issuer: 'a', audience: '', jwksUrl: 'https://login.example.com' },
    files: { trust: '', broker: '', usersTrust: '' },
  }),
  bootstrap: { CLIENTS: ['b:9092'] },
  trust: () => Promise.resolve(undefined),
} as unknown as UserCluster

async function snippet(user: UserSettings, options: ClientOptions, name = 'shop'): Promise<string> {
  return (await connect(CLUSTER, { name, user }, options)).snippet
}

describe.each(CLIENT_NAMES)('the example for %s', (client) => {
  /** The indented lines of the comment at the top, without imports. */
  const example = async (user: UserSettings): Promise<string> =>
    (await snippet(user, { client })).match(/(?<=^(?:#|\/\/) {3})(?!import|from).*/gm)!.join('\n')

  test.each([
    [{ read: ['a'] }, false, true],
    [{ write: ['a'] }, true, false],
    [{ write: ['a'], read: ['a'] }, true, true],
    [{ admin: true, read: ['a'] }, true, true],
  ])('does only what %j allows', async (user, produces, consumes) => {
    const text = await example(user)
    expect([PRODUCES.test(text), CONSUMES.test(text)]).toEqual([produces, consumes])
  })

  test('writes once to the topic that the user may not read', async () => {
    expect((await example({ write: ['written'], read: ['other-*'] })).match(/written/g)).toHaveLength(1)
  })

  test('has the scope and the audience, or says that the client cannot ask for one', async () => {
    expect(await snippet(OAUTH, { client, scope: 'api://k/.default b' })).toMatch(
      /scope\W+api:\/\/k\/\.default b/,
    )
    const text = await snippet(OAUTH, { client, audience: 'shop' }).catch(String)
    expect(text).toMatch(WITHOUT_AUDIENCE.includes(client) ? /cannot ask for an audience/ : /audience\W+shop/)
  })
})

test('a user with a password has no scope', async () => {
  await expect(snippet({}, { client: 'java', scope: 'a' })).rejects.toThrow('Leave out --scope')
})

test('commands quote a name with |', async () => {
  expect(await snippet(OAUTH, { client: 'kcat' }, 'auth0|1')).toContain("-G 'auth0|1' a")
  await expect(connectAs(CLUSTER, undefined, { client: 'java' })).rejects.toThrow("connect 'auth0|1'")
})
