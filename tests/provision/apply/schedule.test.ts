/** The order in which `apply` makes changes, on three machines in memory. */
import { scheduleOf, type Stage } from '../../../provision/apply/schedule.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../provision/commands/host-layout.ts'
import { ProvisioningTrial, provisioned, type Wanted } from '../../support/provisioning-trial.ts'

/** Describes the stages in short: "change settings", "start quorum.service 1 2 3", "restart 2 settings broker.service". */
async function orderOf(trial: ProvisioningTrial, wanted?: Wanted): Promise<string[]> {
  const look = await trial.look(wanted)
  const hosts = [...new Set(look.changes.map(({ host }) => host))]
  const inShort = (stage: Stage): string[] => {
    if (stage.what === 'change') return [`change ${stage.step}`]
    if (stage.what === 'stop') return ['stop']
    if (stage.what === 'start')
      return stage.services.length === 0
        ? []
        : [`start ${stage.unit} ${stage.services.map(({ node }) => node).join(' ')}`]
    const steps = new Set(stage.changes.map(({ step }) => step))
    return [`restart ${stage.host.inventory.id}: ${[...steps, ...stage.units].join(', ')}`]
  }
  return scheduleOf(hosts, look).flatMap(inShort)
}

test('fresh hosts get everything at once, then the quorum starts, and then the brokers', async () => {
  const order = await orderOf(new ProvisioningTrial())
  expect(order.slice(0, 2)).toEqual(['change user', 'change kernel'])
  expect(order.slice(-2)).toEqual([`start ${QUORUM_UNIT} 1 2 3`, `start ${BROKER_UNIT} 1 2 3`])
})

test("a change that needs a restart is made in its host's turn, and the controller's host comes last", async () => {
  const trial = await provisioned()
  const { view } = await trial.look()
  const controller = view!.image!.controller!.brokerId
  const others = [1, 2, 3].filter((id) => id !== controller)
  expect(await orderOf(trial, { memoryMiB: 1024 })).toEqual(
    [...others, controller].map((id) => `restart ${id}: units, ${BROKER_UNIT}`),
  )
})

test('a damaged release is repaired before the broker that it has stopped is started', async () => {
  const look = await (await provisioned()).look({ memoryMiB: 1024 })
  const { host, pending } = look.changes[0]!
  const service = { node: host.inventory.id, what: 'restart', because: 'its release was altered' } as const
  const stages = scheduleOf([host], {
    ...look,
    changes: [{ host, step: 'release', pending: { ...pending, withRestart: 'any', restarts: true } }],
    services: [
      { ...service, unit: QUORUM_UNIT, atOnce: false },
      { ...service, unit: BROKER_UNIT, atOnce: true },
    ],
  })
  expect(stages[0]).toMatchObject({ what: 'change', step: 'release' })
})

test('a broker that is down starts with the new release, although the quorum member beside it waits for its turn', async () => {
  const trial = await provisioned()
  trial.fate.etcds.set('r2', '3.6.9')
  trial.machine(2).processes.delete(BROKER_UNIT)
  const started: (string | undefined)[] = []
  trial.machine(2).onBrokerStart = () => void started.push(trial.machine(2).current)
  await trial.upgrade({ releaseId: 'r2' })
  expect(started).toEqual(['r2'])
})
