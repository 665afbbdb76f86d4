/** The page also lists the problems that only the alerts know. The console has no broker, so it sees no group. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { live } from '../../console/api/cluster.ts'
import { AlertingConsoles, finding } from '../support/alerting-consoles.ts'
import { startAlertReceiver } from '../support/alert-receiver.ts'
import { startTestConsole, type TestConsole } from '../support/test-console.ts'

let tested: TestConsole

beforeEach(async () => {
  const closed = await startAlertReceiver()
  await closed.close()
  tested = await startTestConsole({
    bootstrap: new URL(closed.url).host,
    settings: {
      place: 'hosts',
      alerts: { channels: { ops: { kind: 'slack', secret: 'missing' } }, rules: {} },
    },
  })
})

afterEach(async () => {
  delete process.env['BROKERKIT_STARTED_BY']
  await tested.stop()
})

/** The first item of the page's stream with this kind of finding, as JSON. */
async function shown(kind: string): Promise<string | undefined> {
  for await (const item of tested.stream(live, {}, AbortSignal.timeout(10_000)))
    if (JSON.stringify(item).includes(`"${kind}"`)) return JSON.stringify(item)
  return undefined
}

test('a failing channel is a problem, with the commands of the installed package', async () => {
  process.env['BROKERKIT_STARTED_BY'] = 'brokerkit'
  await tested.restart()
  expect(await shown('channel-failing')).toMatch(/brokerkit alert-secret missing.*brokerkit alert-test ops/)
})

test('after a restart, an open alert is a problem before the console has found it again', async () => {
  const former = await AlertingConsoles.started(1, { rules: { 'group-still': { after: '0s' } } })
  former.findings = [finding('group-still', null, { about: 'billing' })]
  await former.pass(2)
  await tested.restart(() =>
    writeFileSync(path.join(tested.settings.stateFolder, 'alerts.json'), JSON.stringify(former.disks.get(1))),
  )
  expect(await shown('group-still')).toContain('billing')
})
