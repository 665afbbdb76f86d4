import { loadConfig } from '../../../broker/config/config.ts'
import { CONTROLLER_KEY, encodeController } from '../../../broker/metadata/keys.ts'
import { tokenKey, userKey } from '../../../broker/metadata/security-keys.ts'
import { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { isPassword } from '../../../common/security/scram.ts'
import { removeEndedTokens, Tokens } from '../../../broker/security/tokens.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { SecurityTree, userValue } from '../../support/security-tree.ts'
import { waitUntil } from '../../support/wait-until.ts'

const DAY_MS = 86_400_000
const OF_ALICE = { owner: 'alice', requester: 'alice', renewers: [] }

async function scene() {
  const tree = await SecurityTree.open()
  const time = new ManualClock()
  const parts = { metadata: tree.metadata, clock: new BrokerClock(time), logger: tree.log.logger }
  const start = (secret = 'secret of the cluster'): Tokens =>
    new Tokens({
      ...parts,
      config: loadConfig({
        'node.id': '1',
        'quorum.connect': 'embedded:/unused',
        'delegation.token.secret.key': secret,
      }),
    })
  const isStored = (id: string): boolean => tree.quorum.value(tokenKey(id)) !== undefined
  return { tree, time, start, isStored, tokens: start(), tidy: () => removeEndedTokens(parts) }
}

test('a token works on each broker with the same secret, and the tree does not have its HMAC', async () => {
  const { tree, tokens, start } = await scene()
  const { id } = await tokens.create(OF_ALICE, -1)
  const password = tokens.hmacOf(id).toString('base64')
  const worksOn = async (broker: Tokens): Promise<boolean> =>
    isPassword('SCRAM-SHA-256', (await broker.credentialOf(id, 'SCRAM-SHA-256'))!, password)
  expect([await worksOn(start()), await worksOn(start('another secret'))]).toEqual([true, false])
  expect(await start('').credentialOf(id, 'SCRAM-SHA-256')).toBeUndefined()
  expect(tree.quorum.value(tokenKey(id))).not.toContain(password)
})

test('a renewal adds a day at most, and ends at the lifetime', async () => {
  const { tokens, time } = await scene()
  const { id, issuedMs, expiresMs } = await tokens.create(OF_ALICE, 2 * DAY_MS)
  const renewedDays = async (periodMs: number): Promise<number> =>
    ((await tokens.renew(tokens.hmacOf(id), 'alice', periodMs)).expiresMs - issuedMs) / DAY_MS
  expect(expiresMs - issuedMs).toBe(DAY_MS)
  time.advance(0.75 * DAY_MS)
  expect(await renewedDays(2 ** 63)).toBe(1.75)
  time.advance(0.75 * DAY_MS)
  expect(await renewedDays(-1)).toBe(2)
  time.advance(0.5 * DAY_MS)
  expect(tokens.valid(id)).toBeUndefined()
  await expect(renewedDays(-1)).rejects.toThrow('DELEGATION_TOKEN_EXPIRED')
})

test('a renewal does not bring back a token that is removed at the same time', async () => {
  const { tokens, isStored } = await scene()
  const { id } = await tokens.create(OF_ALICE, -1)
  const hmac = tokens.hmacOf(id)
  const results = await Promise.allSettled([
    tokens.expire(hmac, 'alice', -1),
    tokens.renew(hmac, 'alice', -1),
  ])
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected'])
  expect(isStored(id)).toBe(false)
})

test('the controller removes expired tokens', async () => {
  const { tree, tokens, time, isStored } = await scene()
  await tree.put(CONTROLLER_KEY, encodeController(1, 0))
  const [short, long] = [await tokens.create(OF_ALICE, 1_000), await tokens.create(OF_ALICE, -1)]
  time.advance(3_600_000)
  await waitUntil(() => !isStored(short.id), 'the expired token is removed')
  expect(isStored(long.id)).toBe(true)
})

test('a clock that jumps ahead removes no token, and issues none that lasts too long', async () => {
  const { tokens, time, tidy } = await scene()
  const before = await tokens.create(OF_ALICE, -1)
  time.jump(365 * DAY_MS)
  const during = await tokens.create(OF_ALICE, -1)
  await tidy()
  expect(tokens.valid(before.id)).toBeUndefined()
  time.jump(-365 * DAY_MS)
  expect([tokens.valid(before.id), tokens.valid(during.id)]).toEqual([before, undefined])
})

test.each(['alice', 'scheduler'])(
  'a token ends when %s is removed, but survives an unreadable value',
  async (user) => {
    const { tree, tokens, tidy, isStored } = await scene()
    await tree.put(userKey(user), userValue())
    const { id } = await tokens.create({ ...OF_ALICE, requester: 'scheduler' }, -1)
    const after = async (value: string | null): Promise<object> => {
      await tree.put(userKey(user), value)
      const isValid = tokens.valid(id) !== undefined
      await tidy()
      return { isValid, isStored: isStored(id) }
    }
    expect(await after('damaged')).toEqual({ isValid: false, isStored: true })
    expect(await after(userValue())).toEqual({ isValid: true, isStored: true })
    expect(await after(null)).toEqual({ isValid: false, isStored: false })
  },
)

test('limits the tokens and the changes of one user, also of simultaneous requests', async () => {
  const { tree, tokens, time } = await scene()
  await Promise.allSettled(Array.from({ length: 599 }, () => tokens.create(OF_ALICE, 1_000)))
  expect(tree.metadata.image.tokens.size).toBe(500)
  await expect(tokens.create(OF_ALICE, -1)).rejects.toThrow('the user has 500 tokens')
  await expect(tokens.create(OF_ALICE, -1)).rejects.toThrow('THROTTLING_QUOTA_EXCEEDED')
  await tokens.create({ ...OF_ALICE, requester: 'bob' }, -1)
  time.advance(60_000)
  await expect(tokens.create({ ...OF_ALICE, renewers: ['r'.repeat(2_000)] }, -1)).rejects.toThrow(
    'name fewer renewers',
  )
  await tokens.create(OF_ALICE, -1)
  expect(tree.metadata.image.tokens.size).toBe(2)
})
