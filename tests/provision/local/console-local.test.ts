/** The console of the cluster on this machine, by the real commands. The tests build on each other, in this order. */
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import path from 'node:path'
import process from 'node:process'

import { isRunning, type ProcessIdentity } from '../../../common/runtime/process-identity.ts'
import { getHistory, live, type Overview } from '../../../console/api/cluster.ts'
import { startAlertReceiver } from '../../support/alert-receiver.ts'
import { ConsoleClient } from '../../support/test-console.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

const TIMEOUT_MS = 240_000
const { folder, run, attempt } = useLocalCluster()
const receiver = await startAlertReceiver()
const squatter = createServer().listen(0, '127.0.0.1')
await once(squatter, 'listening')
const takenPort = (squatter.address() as AddressInfo).port
process.env['BROKERKIT_UI'] = String(takenPort)

afterAll(async () => {
  squatter.close()
  await receiver.close()
})

interface Applied {
  readonly console: string
  readonly changes: readonly string[]
  readonly brokers: readonly { readonly pid: number }[]
  readonly firstUser: { readonly password: string }
}

const apply = async (more = ''): Promise<Applied> => JSON.parse(await run(`--json${more}`)) as Applied
const own = (name: string): string => path.join(folder, 'console', name)
const consoleProcess = (): ProcessIdentity =>
  JSON.parse(readFileSync(own('console.pid'), 'utf8')) as ProcessIdentity

async function completeOverview(page: ConsoleClient): Promise<Overview> {
  for await (const { overview } of page.stream(live, {})) if (overview?.isComplete) return overview
  throw new Error('the stream has ended')
}

test(
  'the first command prints the address of a page with three nodes, although the wanted port is taken',
  async () => {
    const url = /The web UI is at\s+(http:\S+)/.exec(await run('apply'))![1]!
    expect(Number(new URL(url).port)).not.toBe(takenPort)
    const { nodes } = await completeOverview(new ConsoleClient(url))
    expect(nodes.map(({ id, brokers }) => [id, brokers[0]!.isUp])).toEqual([
      [1, true],
      [2, true],
      [3, true],
    ])
    expect(await apply()).toMatchObject({ console: url, changes: [] })
  },
  TIMEOUT_MS,
)

test(
  "a node's charts get its CPU, heap and traffic, and the time of the canary's produce",
  async () => {
    const page = new ConsoleClient((await apply()).console)
    const names = ['cpuPercent', 'heapBytes', 'receivedRate', 'localMs', 'remoteMs'] as const
    const series = names.map((what) => ({ of: 'node', id: 2, what }) as const)
    const peaks = async (): Promise<number[]> =>
      (await page.call(getHistory, { series, spanMs: 600_000 })).values.map((line) =>
        Math.max(...line.map(Number)),
      )
    await waitUntil(
      async () => (await peaks()).every((peak) => peak > 0),
      'each chart has a value',
      TIMEOUT_MS,
    )
    expect((await peaks())[1]).toBeGreaterThan(10 * 2 ** 20)
  },
  TIMEOUT_MS,
)

test(
  'a console that was killed does not make the cluster unhealthy, and the next run starts it',
  async () => {
    const killed = consoleProcess()
    process.kill(killed.pid, 'SIGKILL')
    await waitUntil(() => !isRunning(killed), 'the console has ended')
    writeFileSync(own('secrets.json'), 'damaged')
    expect(await attempt('status')).toMatchObject({ exitCode: 0 })
    expect(await apply()).toMatchObject({ changes: ['started the console'] })
  },
  TIMEOUT_MS,
)

test(
  'the console ends when its folder is deleted',
  async () => {
    const running = consoleProcess()
    rmSync(own(''), { recursive: true, maxRetries: 5 })
    await waitUntil(() => !isRunning(running), 'the console has ended')
    expect(await apply()).toMatchObject({ changes: ['started the console'] })
  },
  TIMEOUT_MS,
)

test(
  'a mistake in alerts.yaml is named with its place, and stops nothing',
  async () => {
    writeFileSync(own('alerts.yaml'), 'alerts:\n  channels:\n    ops: { kind: webhok, secret: ops }\n')
    expect(await apply()).toMatchObject({
      changes: [],
      remarks: [expect.stringMatching(/alerts\.yaml:3.*webhook/s)],
    })
  },
  TIMEOUT_MS,
)

test(
  'a killed broker gives one alert and its end, and stop gives none',
  async () => {
    writeFileSync(own('alerts.yaml'), 'alerts:\n  channels:\n    ops: { kind: webhook, secret: ops }\n')
    await run('alert-secret ops', `${receiver.url}/hook`)
    const { brokers, console: url } = await apply()
    await completeOverview(new ConsoleClient(url))
    process.kill(brokers[1]!.pid, 'SIGKILL')
    expect((await receiver.alert('node-gone', 'firing', 60_000)).labels).toMatchObject({ node: '2' })
    await apply()
    await receiver.alert('node-gone', 'resolved', 120_000)
    const running = consoleProcess()
    await run('stop')
    expect(isRunning(running)).toBe(false)
    expect(receiver.alerts().map(({ status }) => status)).toEqual(['firing', 'resolved'])
  },
  TIMEOUT_MS,
)

test(
  'with --secure the page needs a Kafka login, and destroy removes the console',
  async () => {
    const { console: url, firstUser } = await apply(' --secure')
    const page = new ConsoleClient(url)
    await expect(completeOverview(page)).rejects.toMatchObject({ code: 'login' })
    await page.logIn('admin', firstUser.password)
    expect(await completeOverview(page)).toMatchObject({ unreachable: null, nodes: { length: 3 } })
    expect(await apply()).toMatchObject({ changes: [], remarks: [] })
    const running = consoleProcess()
    await run('destroy --yes')
    expect([isRunning(running), existsSync(folder)]).toEqual([false, false])
  },
  TIMEOUT_MS,
)
