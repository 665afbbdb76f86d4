/** Three real brokers, each with the watching parts of a real console, and one receiver. */
import { systemClock } from '../../../common/runtime/clock.ts'
import { startNeighbours } from '../../../console/alerts/neighbours.ts'
import { startAlerts } from '../../../console/alerts/start.ts'
import type { Part } from '../../../console/parts.ts'
import { startSnapshots } from '../../../console/snapshot/start.ts'
import type { HostSources } from '../../../console/watch/host-sources.ts'
import { startWatch } from '../../../console/watch/start.ts'
import { startAlertReceiver } from '../../support/alert-receiver.ts'
import { alertContext } from '../../support/alerting-consoles.ts'
import { freePorts } from '../../support/free-ports.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const IDS = [1, 2, 3]
const newPath = tempFolder()
const cluster = new InProcessCluster(newPath('cluster'))
const receiver = await startAlertReceiver()
const neighbourPort = await freePorts(1)
const consoles = new Map<number, Part[]>()
const logs = new Map(IDS.map((id) => [id, recordingLogger()]))

const unread = (): Promise<never> => Promise.reject(new Error('this is no host'))
const NO_HOST: HostSources = {
  units: unread,
  brokerMetrics: unread,
  lastStall: unread,
  monotonicMs: () => 0,
}

async function startConsole(id: number, lost?: number): Promise<void> {
  const context = alertContext(
    {
      place: 'hosts',
      stateFolder: `${cluster.folderOf(id)}/console`,
      nodes: IDS.map((one) => ({
        id: one,
        address: `127.0.0.${one}`,
        brokers: [{ id: one, port: Number(cluster.address(one).split(':')[1]) }],
      })),
      self: { id, neighbourPort, brokerMetricsUrls: [], plannedFile: newPath('planned.json') },
      alerts: { channels: { ops: { kind: 'webhook', secret: 'url' } }, rules: {} },
    },
    {
      clock: systemClock,
      logger: logs.get(id)!.logger,
      kafka: { bootstrap: IDS.map((one) => cluster.address(one)) },
      secrets: { key: 'the key', channels: { url: receiver.url } },
    },
  )
  const snapshot = startSnapshots(context)
  const neighbours = await startNeighbours(context)
  const watch = startWatch(context, snapshot, neighbours, NO_HOST)
  consoles.set(id, [watch, neighbours, snapshot])
  // Brokers and consoles share this process. On a busy machine their start is so slow that it looks like a failure.
  const isCalm = (): boolean =>
    watch.current.every(({ node }) => node === lost) && neighbours.answering().length === 2
  await waitUntil(() => snapshot.current.isComplete && isCalm(), `console ${id} sees the cluster`)
  consoles.get(id)!.unshift(await startAlerts(context, watch, neighbours))
}

async function stopConsole(id: number): Promise<void> {
  for (const part of consoles.get(id) ?? []) await part.stop()
  consoles.delete(id)
}

afterAll(async () => {
  await Promise.all(IDS.map(stopConsole))
  await cluster.stop()
  await receiver.close()
})

test("the loss of the speaker's node is one message, and its return is one more", async () => {
  await cluster.start(...IDS)
  await Promise.all(IDS.map((id) => startConsole(id)))
  const speaks = (id: number): boolean =>
    logs.get(id)!.lines.some(({ msg }) => msg === 'this console sends the alerts')
  await waitUntil(() => speaks(1), 'node 1 speaks')

  await stopConsole(1)
  await cluster.stop(1)
  const { labels, annotations } = await receiver.alert('node-gone')
  expect(labels).toMatchObject({ node: '1', severity: 'critical' })
  expect(annotations['command']).toBeDefined()

  await startConsole(1, 1)
  await cluster.start(1)
  await receiver.alert('node-gone', 'resolved')
  await Promise.all(IDS.map(stopConsole))
  expect(receiver.alerts().map(({ status, labels }) => `${status} ${labels['alertname']}`)).toEqual([
    'firing node-gone',
    'resolved node-gone',
  ])
  expect([...logs.values()].flatMap(({ lines }) => lines.filter(({ level }) => level === 'error'))).toEqual(
    [],
  )
}, 120_000)
