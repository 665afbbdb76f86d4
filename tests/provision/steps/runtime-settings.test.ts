import { lookAtRuntimeSettings } from '../../../provision/steps/runtime-settings.ts'
import type { PlannedHost } from '../../../provision/steps/services.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

const machine = new ScriptedHost([[/broker-admin/, '{"ok":true}']])

const hosts = [1, 2].map((id): PlannedHost => {
  const settings = new Map([
    ['node.id', String(id)],
    ['broker.processes', '2'],
    ['log.retention.hours', '72'],
    ['ssl.key.password', 'planned'],
  ])
  const inventory = { id, name: `b-${id}`, address: `10.0.1.1${id}` }
  return { host: machine, inventory, plan: { settings } } as unknown as PlannedHost
})

function look(
  settings: Readonly<Record<string, Readonly<Record<string, string>>>>,
): ReturnType<typeof lookAtRuntimeSettings> {
  const brokerConfigs = new Map(
    Object.entries(settings).map(([broker, values]) => [broker, new Map(Object.entries(values))]),
  )
  return lookAtRuntimeSettings(hosts, { brokerConfigs })
}

test('a dynamic setting of one broker that differs from its file is removed', async () => {
  const { pending, remarks } = look({ '2': { 'log.retention.hours': '24' } })
  expect(pending).toMatchObject([
    { node: 2, pending: { kind: 'setting', name: 'log.retention.hours', before: '24', after: '72' } },
  ])
  expect(remarks).toEqual([])
  await pending[0]!.pending.carryOut()
  expect(machine.ran.at(-1)).toMatch(/--bootstrap 10.0.1.12:9092 unset --key log.retention.hours --broker 2$/)
})

test('a dynamic setting of all brokers is reported once', async () => {
  const { pending } = look({ '': { 'log.retention.hours': '24' } })
  expect(pending.map(({ pending: { name } }) => name)).toEqual(['log.retention.hours of all brokers'])
  await pending[0]!.pending.carryOut()
  expect(machine.ran.at(-1)).toMatch(/10.0.1.11:9092,10.0.1.12:9092 unset --key log.retention.hours$/)
})

test('a dynamic setting that cluster.yaml lacks is reported, but not removed', () => {
  const found = look({ '1': { 'log.retention.hours': '72', 'leader.replication.throttled.rate': '100' } })
  expect(found).toEqual({
    pending: [],
    remarks: [
      'leader.replication.throttled.rate=100 was set while broker 1 ran, but it is not in cluster.yaml',
    ],
  })
})

test('a plan shows no secret values of dynamic settings', () => {
  const { pending } = look({ '1': { 'ssl.key.password': 'other' } })
  expect(JSON.stringify(pending)).not.toMatch(/other|planned/)
})

test('a setting of an extra broker is removed at its own port, and that of a former broker is only reported', async () => {
  const { pending, remarks } = look({
    '1002': { 'log.retention.hours': '24' },
    '2002': { 'log.retention.hours': '1' },
  })
  expect(pending).toMatchObject([{ node: 2, pending: { name: 'log.retention.hours of broker 1002' } }])
  expect(remarks).toEqual([expect.stringContaining('while broker 2002 ran')])
  await pending[0]!.pending.carryOut()
  expect(machine.ran.at(-1)).toMatch(
    /--bootstrap 10.0.1.12:10092 unset --key log.retention.hours --broker 1002$/,
  )
})

test("a throttle's note is neither removed nor reported", () => {
  expect(look({ '': { 'brokerkit.throttle': '{}', 'brokerkit.throttle.abc': '' } })).toEqual({
    pending: [],
    remarks: [],
  })
})
