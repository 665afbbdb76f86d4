/** Hosts without security are secured step by step, while clients write and read. The tests build on each other. */
import { BROKER_UNIT } from '../../provision/commands/host-layout.ts'
import { plan } from '../../provision/verbs/plan.ts'
import { secure } from '../../provision/verbs/secure.ts'
import { addUser } from '../../provision/verbs/users.ts'
import { kcat as kcatProgram } from '../setup/kcat.ts'
import type { Login } from '../support/ledger.ts'
import { both, describeWith } from '../support/requires.ts'
import { underTraffic } from '../support/traffic.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

await describeWith(both(hostsWithEtcd, kcatProgram), 'hosts without security', ([needed, kcat]) => {
  const used = useHosts(needed, { bare: true, stock: true })

  const runSecure = async (options: Parameters<typeof secure.perform>[1]) =>
    secure.perform(await used.trial.placeOfFile(), options)
  const takesPlainText = (): Promise<boolean> =>
    used.client.partitions(TOPIC).then(
      () => true,
      () => false,
    )

  async function expectMode(security: string): Promise<void> {
    const place = await used.trial.placeOfFile()
    expect(place.target.clusterFile).toMatchObject({ security })
    expect((await plan.perform(place, {})).json).toMatchObject({ security, differences: [], services: [] })
  }

  beforeAll(async () => {
    used.trial.keys = { security: 'none', broker: { processes: 1 } }
    await used.trial.provision()
    await used.openLedger()
    await used.ledger.write(1_000)
  }, 600_000)

  test('secure is killed after each step, and plain clients keep working', async () => {
    await used.client.createTopic('plain', { partitions: 3 })
    await underTraffic({ bootstrap: used.trial.bootstrap, topic: 'plain', kcat }, async () => {
      for (const step of [/✓ anonymous/, /restarted broker/, /restarted broker/])
        await used.trial.killedAt(step, 'secure')
      await expect(runSecure({ require: true })).rejects.toThrow('has no TLS and no authentication yet')
      expect((await runSecure({})).json).toMatchObject({ deeds: [{ unit: BROKER_UNIT }] })
    })
    await expectMode('optional')
  })

  test('--require names the plain clients', async () => {
    const refusal = await runSecure({ require: true }).catch(String)
    for (const kind of ['kafkajs', 'platformatic', 'kcat']) expect(refusal).toContain(`plain-${kind}`)
    for (const { address } of used.trial.hosts) expect(refusal).not.toContain(`${address} `)
  })

  test('--require and --allow-plain are killed after each step, and clients with a login keep working', async () => {
    await used.client.createTopic('shop', { partitions: 3 })
    const rights = { write: ['shop'], read: ['shop'], groups: ['shop-*'] }
    used.trial.keys = { security: 'optional', users: { shop: rights } }
    await used.trial.writeClusterFile()
    const login = (await addUser.perform(await used.trial.placeOfFile(), { client: 'kafkajs' }, ['shop']))
      .json as Login
    const brokers = await used.trial.invocations(BROKER_UNIT)
    await underTraffic({ bootstrap: used.trial.bootstrap, topic: 'shop', kcat, login }, async () => {
      for (const step of [/✓ settings/, /✓ runtime/])
        await used.trial.killedAt(step, 'secure', 'require', 'acceptDisconnects')
      await runSecure({ require: true })
      await waitUntil(async () => !(await takesPlainText()), 'plain connections are closed', 60_000)
      await expectMode('required')
      for (const step of [/✓ settings/, /✓ anonymous/])
        await used.trial.killedAt(step, 'secure', 'allowPlain')
      await runSecure({ allowPlain: true })
      await waitUntil(takesPlainText, 'plain clients get in again')
    })
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    expect(await used.trial.invocations(BROKER_UNIT)).toEqual(brokers)
  })
})
