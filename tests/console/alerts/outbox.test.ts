/** How messages reach a channel that fails, is slow, or wants them repeated. */
import { DeliveryError } from '../../../console/alerts/channels/channel.ts'
import { pruned, type Episode } from '../../../console/alerts/ledger.ts'
import { AlertingConsoles, finding, type Delivery } from '../../support/alerting-consoles.ts'

const gone = finding('node-gone', 2)
const hook = { kind: 'webhook', secret: 'url' } as const
const refuse = (restMs = 0) => Promise.reject(new DeliveryError('the receiver answered HTTP 500', restMs))
const pausesOf = (tries: readonly Delivery[]): number[] =>
  tries.slice(1).map(({ atMs }, index) => (atMs - tries[index]!.atMs) / 1_000)

test('tries follow after 1, 2, 4 … 60 s, and the next node takes over after two', async () => {
  const cluster = await AlertingConsoles.started(3)
  cluster.receiver = () => refuse()
  cluster.findings = [gone]
  await cluster.pass(190)
  expect(pausesOf(cluster.tries)).toEqual([1, 2, 4, 8, 16, 32, 60, 60])
  expect(cluster.tries.map(({ from }) => from)).toEqual([1, 1, 2, 2, 3, 3, 1, 1, 2])
  expect(cluster.state(3).channels).toMatchObject([
    { waiting: 1, error: 'the receiver answered HTTP 500', lastSentMs: null },
  ])
})

test('the node whose way out works keeps the channel, until it is gone', async () => {
  const cluster = await AlertingConsoles.started(3)
  cluster.receiver = async ({ from }) => (from === 1 ? refuse() : undefined)
  cluster.findings = [gone]
  await cluster.pass(5)
  cluster.findings = []
  await cluster.pass(5)
  cluster.kill(2)
  cluster.findings = [gone]
  await cluster.pass(10)
  expect(cluster.tries.map(({ from }) => from)).toEqual([1, 1, 2, 2, 1, 1, 3])
  expect(cluster.told()).toEqual(['begun node-gone/2', 'over node-gone/2', 'begun node-gone/2'])
})

test('Retry-After holds for all nodes and for new alerts', async () => {
  const cluster = await AlertingConsoles.started(3)
  cluster.receiver = async () => (cluster.tries.length <= 2 ? refuse(30_000) : undefined)
  cluster.findings = [gone]
  await cluster.pass(40)
  cluster.findings = [gone, finding('node-gone', 3)]
  await cluster.pass(30)
  expect(pausesOf(cluster.tries).slice(0, 2)).toEqual([30, 30])
  expect(cluster.told().toSorted()).toEqual(['begun node-gone/2', 'begun node-gone/3'])
})

test('after an outage and a restart, the messages of an alert arrive in their order', async () => {
  const cluster = await AlertingConsoles.started(1)
  cluster.receiver = () => refuse()
  for (const findings of [[gone], [], [gone], []]) {
    cluster.findings = findings
    await cluster.pass(10)
  }
  expect(cluster.state(1).channels[0]!.waiting).toBe(4)
  cluster.kill(1)
  cluster.receiver = async () => {}
  cluster.start(1)
  await cluster.pass(65)
  expect(cluster.messages().map(({ news }) => news)).toEqual(['begun', 'over', 'begun', 'over'])
  expect(cluster.state(1).channels).toMatchObject([{ waiting: 0, error: null }])
})

test('a message that the receiver always refuses does not delay a new alert', async () => {
  const cluster = await AlertingConsoles.started(1)
  cluster.receiver = async ({ message }) => (message!.key === 'node-gone/2' ? refuse() : undefined)
  cluster.findings = [gone]
  await cluster.pass(70)
  cluster.findings = [gone, finding('node-gone', 3)]
  await cluster.pass(2)
  expect(cluster.told()).toEqual(['begun node-gone/3'])
})

test('a receiver that never answers gets 10 s, and delays no other channel', async () => {
  const cluster = await AlertingConsoles.started(1, { channels: { slow: hook, hook } })
  cluster.receiver = ({ channel }) => (channel === 'slow' ? new Promise(() => {}) : Promise.resolve())
  cluster.findings = [gone]
  await cluster.pass(2)
  expect(cluster.told()).toEqual(['begun node-gone/2'])
  await cluster.pass(10)
  expect(cluster.state(1).channels[0]!.error).toBe('the receiver did not answer within 10 s')
})

test('the other channels tell of a broken one, and of its recovery', async () => {
  const cluster = await AlertingConsoles.started(3, { channels: { constructor: hook, hook } })
  cluster.receiver = async ({ channel }) => (channel === 'hook' ? undefined : refuse())
  cluster.findings = [gone]
  await cluster.pass(70)
  cluster.receiver = async () => {}
  await cluster.pass(70)
  const key = 'channel-failing/cluster/constructor'
  expect(cluster.told()).toEqual(['begun node-gone/2', `begun ${key}`, `over ${key}`])
  expect(cluster.told('constructor')).toEqual(['begun node-gone/2'])
})

test('a channel without its secret says what to type, and gets the open alerts once it has it', async () => {
  const cluster = await AlertingConsoles.started(3, { channels: { hook: { ...hook, secret: 'ops' } } })
  cluster.findings = [gone]
  await cluster.pass(5)
  expect(cluster.state(1).channels[0]!.error).toBe(
    'The secret ops is missing. Type: npm run provision -- alert-secret ops',
  )
  cluster.alerts = { channels: { hook, added: hook }, rules: {} }
  for (const id of cluster.ids) cluster.kill(id)
  for (const id of cluster.ids) cluster.start(id)
  await cluster.pass(10)
  expect([cluster.told(), cluster.told('added')]).toEqual([['begun node-gone/2'], ['begun node-gone/2']])
})

test('an alert that is over is tried for 24 hours', async () => {
  const cluster = await AlertingConsoles.started(1)
  cluster.receiver = () => refuse()
  cluster.findings = [gone]
  await cluster.pass(5)
  cluster.findings = []
  await cluster.pass(5)
  cluster.clock.jump(23.9 * 3_600_000)
  expect(cluster.state(1).channels[0]!.waiting).toBe(2)
  cluster.clock.jump(0.2 * 3_600_000)
  expect(cluster.state(1).channels[0]!.waiting).toBe(0)
})

test('the ledger keeps 200 past alerts, and first those that a channel still lacks', async () => {
  const cluster = await AlertingConsoles.started(1)
  cluster.findings = [gone]
  await cluster.pass(2)
  const ledger = cluster.disks.get(1)!
  const [open] = ledger.episodes
  const past = (index: number): Episode => ({
    ...open!,
    id: `e${index}`,
    endedMs: 1,
    toldMs: open!.toldMs + index,
    sent: { hook: index === 0 ? 0 : 1 },
  })
  const episodes = [open!, ...Array.from({ length: 300 }, (_unused, index) => past(index))]
  const kept = pruned({ ...ledger, episodes }, cluster.clock.now()).episodes.map(({ id }) => id)
  expect([kept.length, ...kept.slice(0, 3)]).toEqual([201, open!.id, 'e0', 'e101'])
  expect(pruned({ ...ledger, episodes }, cluster.clock.now() + 8 * 86_400_000).episodes).toEqual([open])
})

test('Slack gets one message a second, the critical ones first', async () => {
  const cluster = await AlertingConsoles.started(1, { channels: { hook: { kind: 'slack', secret: 'url' } } })
  cluster.findings = [finding('certificate-expires', 1), gone, finding('node-gone', 3)]
  await cluster.pass(5)
  expect(cluster.told()).toEqual(['begun node-gone/2', 'begun node-gone/3', 'begun certificate/1'])
  expect(pausesOf(cluster.delivered)).toEqual([1, 1])
})

test('one console calls the heartbeat each minute, and it gets no alerts', async () => {
  const cluster = await AlertingConsoles.started(3, {
    channels: { hook: { kind: 'heartbeat', secret: 'url' } },
  })
  cluster.delivered.length = 0
  cluster.findings = [gone]
  await cluster.pass(180)
  expect(pausesOf(cluster.delivered)).toEqual([60, 60])
  cluster.kill(1)
  await cluster.pass(10)
  expect(cluster.delivered.map(({ from, message }) => [from, message])).toEqual([
    [1, null],
    [1, null],
    [1, null],
    [2, null],
  ])
})

test('Alertmanager hears of an open alert each minute, and of its end for five minutes', async () => {
  const cluster = await AlertingConsoles.started(1, {
    channels: { hook: { kind: 'alertmanager', secret: 'url' } },
  })
  cluster.findings = [gone]
  await cluster.pass(150)
  cluster.findings = []
  await cluster.pass(500)
  const repeated = cluster.delivered.flatMap((one) => one.repeated.map(({ news }) => news))
  expect(repeated.join(' ')).toBe('begun begun begun over over over over over')
})
