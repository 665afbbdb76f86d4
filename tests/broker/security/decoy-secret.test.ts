import { DECOY_SECRET_KEY } from '../../../broker/metadata/keys.ts'
import { isLasting } from '../../../broker/metadata/snapshot.ts'
import { StoreFullError } from '../../../broker/metadata/store.ts'
import { shareDecoySecret } from '../../../broker/security/decoy-secret.ts'
import { SecurityTree } from '../../support/security-tree.ts'

const share = ({ metadata, log }: SecurityTree) => shareDecoySecret({ metadata, logger: log.logger })

test('brokers that start together or later have one secret, and another cluster has another', async () => {
  const tree = await SecurityTree.open()
  const secrets = [...(await Promise.all([share(tree), share(tree)])), await share(tree)]
  expect(new Set(secrets.map((secret) => secret()))).toEqual(new Set([tree.quorum.value(DECOY_SECRET_KEY)]))
  expect((await share(await SecurityTree.open()))()).not.toBe(secrets[0]!())
  expect(isLasting(DECOY_SECRET_KEY)).toBe(true)
})

test('a broker keeps the secret if the tree loses it, and takes the next one', async () => {
  const tree = await SecurityTree.open()
  const secret = await share(tree)
  const first = secret()
  await tree.put(DECOY_SECRET_KEY, null)
  expect(secret()).toBe(first)
  const next = await share(tree)
  expect(secret()).toBe(next())
})

test('a broker starts with a secret of its own if the quorum is full', async () => {
  const tree = await SecurityTree.open()
  tree.store.commit = () => Promise.reject(new StoreFullError('no space'))
  const secret = await share(tree)
  expect(secret()).toMatch(/"secret":"[\w-]{43}"/)
  expect(JSON.stringify(tree.log.lines)).toContain('cannot store the secret')
})
