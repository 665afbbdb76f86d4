/** The view of the connectors, with a real broker and a real worker. */
import { mkdirSync } from 'node:fs'

import type { Neighbours } from '../../console/parts.ts'
import type { HostSources } from '../../console/watch/host-sources.ts'
import { startWatch } from '../../console/watch/start.ts'
import { startWorkerProcess, type WorkerProcess } from '../connect/support/worker-process.ts'
import { accessibilityFaults, allowChangesIn, describeInBrowser } from '../support/browser.ts'
import { freePorts } from '../support/free-ports.ts'
import { startBroker, type BrokerProcess } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { startTestConsole, type TestConsole } from '../support/test-console.ts'
import { waitUntil } from '../support/wait-until.ts'

const ALONE: Neighbours = { answering: () => [], share: () => () => new Map(), stop: async () => {} }
const absent = (): Promise<never> => Promise.reject(new Error('this test has no host'))
const NO_HOST: HostSources = {
  units: absent,
  brokerMetrics: absent,
  lastStall: absent,
  monotonicMs: () => 0,
}
const newPath = tempFolder()

await describeInBrowser('connectors on the page', (open) => {
  let broker: BrokerProcess, worker: WorkerProcess, web: TestConsole

  afterAll(async () => {
    await web?.stop()
    await worker?.stop()
    await broker?.stop()
  })

  test('the page pauses and restarts connectors, and follows one that is deleted and a worker that dies', async () => {
    const [folder, port] = [newPath('worker'), await freePorts(1)]
    const origin = `http://127.0.0.1:${port}`
    mkdirSync(folder)
    broker = await startBroker()
    web = await startTestConsole({
      bootstrap: broker.address,
      settings: {
        nodes: [{ id: 1, address: '127.0.0.1', brokers: [{ id: 1, port: broker.port }] }],
        connect: { statusTopic: 'workers-status', healthUrl: `${origin}/health` },
      },
      // With `self`, the console's own watch would ask the systemd of this machine.
      more(context, snapshot) {
        const self = { id: 1, neighbourPort: 0, brokerMetricsUrls: [], plannedFile: newPath('planned') }
        return startWatch({ ...context, settings: { ...context.settings, self } }, snapshot, ALONE, NO_HOST)
      },
    })
    worker = await startWorkerProcess('distributed', folder, {
      'bootstrap.servers': broker.address,
      listeners: origin,
      'rest.advertised.host.name': 'node-1',
      'file.folders': folder,
    })
    for (const [name, file] of Object.entries({ archive: 'absent/out.txt', 'orders-2': 'out.txt' })) {
      const body = JSON.stringify({
        'connector.class': 'FileStreamSink',
        topics: 'orders',
        'tasks.max': '2',
        file,
      })
      await fetch(`${origin}/connectors/${name}/config`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body,
      })
    }
    const page = await open(web.url)
    const row = (name: RegExp) => page.getByRole('row', { name })
    await page.getByRole('link', { name: 'Connectors' }).click()
    await row(/orders-2 Running 2 of 2/).waitFor()
    const press = (name: string) =>
      page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
    const stateOf = async (name: string): Promise<string> =>
      (await fetch(`${origin}/connectors/${name}/status`)).text()
    await row(/orders-2/).click()
    await press('Pause')
    await allowChangesIn(page)
    await waitUntil(async () => !(await stateOf('orders-2')).includes('RUNNING'), 'the tasks pause')
    await press('Resume')
    await waitUntil(async () => !(await stateOf('orders-2')).includes('PAUSED'), 'the tasks resume')
    await page.keyboard.press('Escape')
    await row(/archive Failed/).click()
    await page.getByRole('dialog').getByText('out.txt cannot be written').waitFor()
    expect(await accessibilityFaults(page)).toEqual([])
    mkdirSync(`${folder}/absent`)
    await press('Restart')
    await waitUntil(async () => !(await stateOf('archive')).includes('FAILED'), 'the tasks restart')
    await fetch(`${origin}/connectors/archive`, { method: 'DELETE' })
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    await worker.stop('SIGKILL')
    await row(/orders-2 Unassigned 0 of 2/).waitFor()
    await page.getByText('Not ready', { exact: true }).waitFor()
  }, 180_000)
})
