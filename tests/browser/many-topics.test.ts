/** The table of topics with 10,000 rows. `npm run bench -- console` measures its speed. */
import { createTopics } from '../../client/admin/topic-changes.ts'
import { Cluster } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import { describeInBrowser, type Page } from '../support/browser.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { startTestConsole, type TestConsole } from '../support/test-console.ts'

const TOPICS = 10_000
const AT_ONCE = 1000
const folder = tempFolder()

const focused = (page: Page, name: string) =>
  page.locator('a:focus', { hasText: new RegExp(`^${name} ?$`) }).waitFor()

await describeInBrowser('a page with 10,000 topics', (open) => {
  const brokers = new InProcessCluster(folder('brokers'))
  let web: TestConsole

  beforeAll(async () => {
    await brokers.start(1)
    const admin = new Cluster({ bootstrap: brokers.address(1) })
    for (let first = 0; first < TOPICS; first += AT_ONCE) {
      allChecked(
        await createTopics(
          admin,
          Array.from({ length: AT_ONCE }, (_, n) => ({ name: `tenant-${first + n}` })),
        ),
      )
    }
    admin.close()
    web = await startTestConsole({ bootstrap: brokers.address(1) })
  }, 180_000)
  afterAll(async () => {
    await web.stop()
    await brokers.stop()
  }, 120_000)

  test('the keyboard alone finds a topic, and reaches the last row', async () => {
    const page = await open(web.url)
    await page.getByText('Busiest topics').waitFor()
    await page.keyboard.type('gt')
    await page.getByText('10,000 topics').waitFor()
    expect(await page.getByRole('row').count()).toBeLessThan(100)

    await page.keyboard.press('/')
    await page.keyboard.press('ArrowDown')
    await focused(page, 'tenant-0')
    await page.keyboard.press('End')
    await focused(page, 'tenant-9999')
    await page.keyboard.press('ArrowUp')
    await focused(page, 'tenant-9998')

    await page.keyboard.type('/731')
    await page.getByText('20 of 10,000').waitFor()
    await page.keyboard.type('4\n')
    await page.getByRole('heading', { name: 'tenant-7314' }).waitFor()

    await page.keyboard.press('Control+k')
    await page.getByRole('dialog').waitFor()
    await page.keyboard.type('tenant-42\n')
    await page.getByRole('heading', { name: 'tenant-42', exact: true }).waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog', { name: 'Keys and preferences' }).waitFor()
  })
})
