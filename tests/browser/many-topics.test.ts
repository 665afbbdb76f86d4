/**
 * The table of topics with 10,000 rows. Brokers take too long to create so many topics, so the test supplies the live stream.
 * `npm run bench -- console` measures the page with real partitions.
 */
import { aborted } from '../../common/runtime/aborted.ts'
import { type Columns, live, type LiveItem, type TopicRow } from '../../console/api/cluster.ts'
import { fields, handler } from '../../console/http/handler.ts'
import { describeInBrowser, type Page } from '../support/browser.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { startTestConsole, type TestConsole } from '../support/test-console.ts'

const folder = tempFolder()
const NAMES = Array.from({ length: 10_000 }, (_, n) => `tenant-${n}`)
const each = <const Value>(value: Value): Value[] => NAMES.map(() => value)
const TOPICS: Columns<TopicRow> = {
  name: NAMES.toSorted(),
  isInternal: each(false),
  partitions: each(1),
  replicationFactor: each(1),
  health: each('ok'),
  records: each(1200),
  bytes: each(64_000),
  recordsRate: each(2),
  groups: each(0),
  lag: each(null),
  cleanup: each('delete'),
}

const manyTopics = handler(live, fields(), async function* (_, visit): AsyncGenerator<LiveItem> {
  yield { isFirst: true, nowMs: Date.now(), topics: { changed: TOPICS, removed: [] } }
  await aborted(visit.signal)
})

const focused = (page: Page, name: string) =>
  page.locator('a:focus').getByText(name, { exact: true }).waitFor()

await describeInBrowser('a page with 10,000 topics', (open) => {
  const brokers = new InProcessCluster(folder('brokers'))
  let web: TestConsole

  beforeAll(async () => {
    await brokers.start(1)
    const more = () => ({ handlers: [manyTopics], stop: async () => {} })
    web = await startTestConsole({ bootstrap: brokers.address(1), more })
  })
  afterAll(async () => {
    await web.stop()
    await brokers.stop()
  })

  test('the keyboard alone finds a topic, and reaches the last row', async () => {
    const page = await open(web.url)
    await page.getByRole('heading', { name: 'Overview' }).waitFor()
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
