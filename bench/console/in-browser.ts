/** Measures the table of topics in Chromium. All times are taken inside the page. */
import { chromium } from '../../tests/setup/chromium.ts'
import { type Page, TestBrowser } from '../../tests/support/browser.ts'
import { median } from '../measures.ts'

export interface PageTimes {
  readonly paint: number
  readonly table: number
  readonly key: number
  readonly scroll: number
}

const VISITS = 5
/** The first keys match all rows, and the later ones fewer and fewer. */
const TYPED = 'small-12'
const SCROLL_STEPS = 200

/** `drawn` resolves after the next frame is on the screen. */
const PROBES = `
  window.drawn = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
  window.whole = (async () => {
    while (Number(document.querySelector('table')?.ariaRowCount ?? 0) <= TOPICS) await new Promise(requestAnimationFrame)
    await new Promise((resolve) => setTimeout(resolve))
    return performance.now()
  })()
  window.keys = []
  addEventListener('keydown', ({ timeStamp }) => keys.push(drawn().then(() => performance.now() - timeStamp)), true)`

/** A message runs as soon as the page is free, so the longest wait between two of them is the longest task. */
const SCROLL = `(async () => {
  const box = document.querySelector('.table-scroll')
  const { port1, port2 } = new MessageChannel()
  let [lastMs, longestMs] = [performance.now(), 0]
  port1.onmessage = () => {
    longestMs = Math.max(longestMs, performance.now() - lastMs)
    lastMs = performance.now()
    port2.postMessage(0)
  }
  port2.postMessage(0)
  for (let step = 1; step <= ${SCROLL_STEPS}; step++) {
    box.scrollTop = (box.scrollHeight * step) / ${SCROLL_STEPS}
    await drawn()
  }
  port1.close()
  if (box.scrollTop === 0) throw new Error('the table has not scrolled')
  return longestMs
})()`

/** Each figure is the median of several visits, each with an empty cache. */
export async function measurePage(
  url: string,
  topics: number,
  report: (line: string) => void,
): Promise<PageTimes> {
  const found = await chromium.ensure(report)
  if (!found.available) throw new Error(`${chromium.name}: missing ${found.missing}`)
  const browser = await TestBrowser.start(found.value)
  try {
    const visits: PageTimes[] = []
    while (visits.length < VISITS) {
      visits.push(await visit(await browser.open('about:blank'), url, topics))
      await browser.closeWindows()
    }
    const of = (key: keyof PageTimes): number => median(visits.map((times) => times[key]))
    return { paint: of('paint'), table: of('table'), key: of('key'), scroll: of('scroll') }
  } finally {
    await browser.close()
  }
}

async function visit(page: Page, url: string, topics: number): Promise<PageTimes> {
  await page.addInitScript(PROBES.replace('TOPICS', String(topics)))
  await page.goto(`${url}#/topics`)
  await page.locator(`table[aria-rowcount="${topics + 1}"]`).waitFor()
  const table = await page.evaluate<number>('whole')
  const paint = await page.evaluate<number>(
    `new Promise((resolve) => new PerformanceObserver((list) => {
      for (const { startTime } of list.getEntriesByName('first-contentful-paint')) resolve(startTime)
    }).observe({ type: 'paint', buffered: true }))`,
  )
  const scroll = await page.evaluate<number>(SCROLL)
  await page.getByLabel('Filter topics').pressSequentially(TYPED, { delay: 150 })
  return { paint, table, scroll, key: Math.max(...(await page.evaluate<number[]>('Promise.all(keys)'))) }
}
