/** One quick case for each guard against leaks. sessions.test.ts and kafka-login.test.ts have the rest. */
import { createAcls } from '../../../client/admin/acls.ts'
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { alterPasswords, salted } from '../../../client/admin/users.ts'
import { Cluster } from '../../../client/cluster.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { getTopic } from '../../../console/api/cluster.ts'
import { getSession, logIn } from '../../../console/api/session.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { acl } from '../../support/security-tree.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { startTestConsole, type TestConsole } from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'

const brokers = new InProcessCluster(tempFolder()('brokers'), {
  ...saslSettings(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
})
let skippedMs = 0
let web: TestConsole

beforeAll(async () => {
  await brokers.start(1)
  const admin = new Cluster({ bootstrap: brokers.address(1), login: ADMIN })
  await createTopics(admin, [{ name: 'orders' }, { name: 'salaries' }])
  await alterPasswords(admin, 'ann', [{ set: await salted('SCRAM-SHA-512', 'password') }])
  await createAcls(admin, [acl('allow ann all Topic:orders')])
  admin.close()
  const clock = { ...systemClock, now: () => Date.now() + skippedMs }
  web = await startTestConsole({ bootstrap: brokers.address(1), secure: ADMIN, clock })
  await waitUntil(() => web.running.snapshot.current.topics.has('salaries'), 'the snapshot has the topics')
})
afterAll(async () => {
  await web.stop()
  await brokers.stop()
})

test("the page shows no topic beyond the visitor's ACLs", async () => {
  const ann = web.visitor()
  await ann.logIn('ann', 'password')
  expect(JSON.stringify(await ann.call(getTopic, { name: 'orders' }))).toContain('orders')
  await expect(ann.call(getTopic, { name: 'salaries' })).rejects.toThrow('salaries')
})

test('a session ends after twelve hours', async () => {
  const visitor = web.visitor()
  await visitor.call(logIn, { link: web.token('link') })
  const isIn = async (): Promise<boolean> => Boolean((await visitor.call(getSession, {})).visitor)
  skippedMs = 11 * 3_600_000
  expect(await isIn()).toBe(true)
  skippedMs = 12 * 3_600_000
  expect(await isIn()).toBe(false)
})
