/** The page of a cluster with logins and ACLs. */
import { createAcls } from '../../client/admin/acls.ts'
import { createTopics } from '../../client/admin/topic-changes.ts'
import { alterPasswords, salted } from '../../client/admin/users.ts'
import { Cluster } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import { accessibilityFaults, describeInBrowser, type Page } from '../support/browser.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { acl } from '../support/security-tree.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { startTestConsole, type TestConsole } from '../support/test-console.ts'

const PASSWORD = 'correct horse'
const folder = tempFolder()

async function logIn(page: Page, password: string): Promise<void> {
  await page.getByLabel('Kafka user', { exact: true }).fill('ann')
  await page.getByLabel('Password').fill(password)
  await page.keyboard.press('Enter')
}

await describeInBrowser('the page of a secure cluster', (open) => {
  const brokers = new InProcessCluster(folder('brokers'), {
    ...saslSettings(),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'connection.failed.authentication.delay.ms': '0',
  })
  let web: TestConsole

  beforeAll(async () => {
    await brokers.start(1)
    const admin = new Cluster({ bootstrap: brokers.address(1), login: ADMIN })
    allChecked(await createTopics(admin, [{ name: 'orders' }, { name: 'salaries' }]))
    await alterPasswords(admin, 'ann', [{ set: await salted('SCRAM-SHA-512', PASSWORD) }])
    await createAcls(admin, [acl('allow ann all Topic:orders*')])
    admin.close()
    web = await startTestConsole({ bootstrap: brokers.address(1), secure: ADMIN })
  })
  afterAll(async () => {
    await web.stop()
    await brokers.stop()
  })

  test('a Kafka user logs in, arrives at the address, and sees only the topics that the ACLs allow', async () => {
    const page = await open(`${web.url}#/topics`)
    await logIn(page, 'wrong')
    expect(await page.getByRole('alert').textContent()).toMatch(/password/)
    expect(await accessibilityFaults(page)).toEqual([])
    await logIn(page, PASSWORD)
    await page.getByRole('link', { name: 'orders' }).waitFor()
    expect(await page.content()).not.toContain('salaries')
    await page.goto(`${web.url}#/topics/salaries`)
    await page.getByText('Not found').waitFor()

    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
    await page.reload()
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
  })

  test('a visitor who came by a link is asked for a Kafka user before a change', async () => {
    const page = await open(`${web.url}#link=${web.token('link')}`)
    await page.getByRole('link', { name: 'All topics' }).click()
    await page.getByRole('link', { name: 'salaries' }).waitFor()
    await page.getByRole('button', { name: 'Create topic' }).click()
    await logIn(page, 'wrong')
    await page.getByRole('dialog', { name: 'Allow changes?' }).getByRole('alert').waitFor()
    await logIn(page, PASSWORD)
    await page.getByRole('dialog', { name: /Create/ }).waitFor()
    expect(await page.getByRole('banner').textContent()).toMatch(/Changes allowed · 15 min.*ann/)
  })
})
