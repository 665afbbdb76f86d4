/** A real browser for the tests of the console's page. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

import type { AxeResults } from 'axe-core'
import { type Browser, type BrowserContextOptions, chromium as driver, type Page } from 'playwright-core'

import { chromium, type Chromium } from '../setup/chromium.ts'
import { describeWith } from './requires.ts'

export type { Page }

const WAIT_MS = 30_000

export class TestBrowser {
  /** What a page must never do: throw, break its CSP, open a dialog of the browser, or ask another origin. */
  readonly faults: string[] = []
  readonly #browser: Browser

  private constructor(browser: Browser) {
    this.#browser = browser
  }

  static async start({ path }: Chromium): Promise<TestBrowser> {
    return new TestBrowser(await driver.launch({ executablePath: path }))
  }

  /** A window of 1,440 px with its own cookies, in the zone UTC+1 (UTC+2 in summer). */
  async open(
    url: string,
    { otherOrigin, ...options }: BrowserContextOptions & { otherOrigin?: string } = {},
  ): Promise<Page> {
    const context = await this.#browser.newContext({
      viewport: { width: 1440, height: 900 },
      timezoneId: 'Europe/Berlin',
      ...options,
    })
    context.setDefaultTimeout(WAIT_MS)
    const { origin } = new URL(url)
    context.on('request', (request) => {
      if (![origin, otherOrigin].includes(new URL(request.url()).origin))
        this.faults.push(`request to ${request.url()}`)
    })
    context.on('weberror', (fault) => this.faults.push(`error: ${fault.error().stack}`))
    context.on('dialog', (dialog) => {
      this.faults.push(`dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    context.on('console', (line) => {
      if (/Content.Security.Policy|Trusted(HTML|Script| Type)/i.test(line.text()))
        this.faults.push(line.text())
    })
    const page = await context.newPage()
    await page.goto(url)
    return page
  }

  async closeWindows(): Promise<void> {
    await Promise.all(this.#browser.contexts().map((context) => context.close()))
  }

  close(): Promise<void> {
    return this.#browser.close()
  }
}

/** `describe` with one browser. After each test its windows close, and the test fails if a page had a fault. */
export async function describeInBrowser(
  title: string,
  define: (open: TestBrowser['open']) => void,
): Promise<void> {
  await describeWith(chromium, title, (found) => {
    let browser: TestBrowser
    beforeAll(async () => {
      browser = await TestBrowser.start(found)
    })
    afterEach(async () => {
      const faults = browser.faults.splice(0)
      await browser.closeWindows()
      browser.faults.length = 0
      expect(faults).toEqual([])
    })
    afterAll(() => browser.close())
    define((url, options) => browser.open(url, options))
  })
}

/** What axe finds against WCAG 2.2 AA in the page as it is now, a line for each element. Expect `[]`. */
export async function accessibilityFaults(page: Page): Promise<string[]> {
  if (await page.evaluate("typeof axe === 'undefined'")) {
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
  }
  const options = {
    runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
    resultTypes: ['violations'],
    // Otherwise axe fetches the stylesheet again.
    preload: false,
  }
  const violations = await page.evaluate<AxeResults['violations']>(
    `axe.run(${JSON.stringify(options)}).then((results) => results.violations)`,
  )
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
  )
}

/** Makes the window 360 px wide, and names the page and each table if it then scrolls sideways. Expect `[]`. */
export async function tooWideAt360(page: Page): Promise<string[]> {
  await page.setViewportSize({ width: 360, height: 740 })
  await page.getByRole('button', { name: 'Menu', exact: true }).waitFor()
  return page.evaluate<string[]>(`[...document.querySelectorAll('html, .table-scroll')]
    .filter((box) => box.scrollWidth > box.clientWidth)
    .map((box) => box.ariaLabel ?? 'the page')`)
}

/** Confirms the dialog that a writing button opens in a read-only session. */
export async function allowChangesIn(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog', { name: 'Allow changes?' })
  await dialog.getByRole('button', { name: 'Allow changes' }).click()
  await dialog.waitFor({ state: 'detached' })
}
