/** The part of the journey in which services and hosts restart, and a broker cannot. */
import { COMPANION_NAMES } from '../../../provision/cluster-file/companions/list.ts'
import { HOME, LOG_FOLDER } from '../../../provision/commands/host-layout.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { FEATURES, PATIENCE_MS } from './features.ts'
import { describeJourney } from './journey.ts'

const FOREIGN_CLUSTER_ID = 'AAAAAAAAQACAAAAAAAAAAQ'
/** The mirror needs a second cluster, and its topics forbid the rollback. mirror.test.ts and standby.test.ts have its journey. */
const SERVICES = COMPANION_NAMES.filter((name) => name !== 'mirror')

test('each service of a node takes part', () => {
  expect(Object.values(FEATURES).map(({ unit }) => unit)).toEqual(expect.arrayContaining(SERVICES))
})

await describeJourney(({ world, stage, onAll, changeSettings }) => {
  const livesOf = (unit: string): Promise<string[]> => onAll(`systemctl show -P InvocationID ${unit}`)

  stage('set gives it a longer retention', changeSettings)

  stage('restart --unit restarts each service, and no broker', async () => {
    const brokers = await livesOf('broker')
    for (const unit of SERVICES) {
      const before = await livesOf(unit)
      await world.operator.run(`restart --unit ${unit}`)
      expect((await livesOf(unit)).filter((life) => before.includes(life))).toEqual([])
    }
    expect(await livesOf('broker')).toEqual(brokers)
  })

  stage('restart --reboot reboots each host, without an alert', async () => {
    const bootIds = (): Promise<string[]> => onAll('cat /proc/sys/kernel/random/boot_id')
    const [before, told] = [await bootIds(), world.receiver.alerts().length]
    expect(await world.operator.json('restart --reboot')).toMatchObject({ changed: 3 })
    expect((await bootIds()).filter((id) => before.includes(id))).toEqual([])
    expect(
      world.receiver
        .alerts()
        .slice(told)
        .filter(({ status }) => status === 'firing'),
    ).toEqual([])
  })

  stage('all hosts reboot at once', async () => {
    const before = await livesOf('broker')
    await onAll('systemctl --no-block reboot')
    await Promise.all(before.map((life, index) => world.trial.waitForNewLife(index + 1, 'broker', life)))
  })

  stage('recover-meta repairs a broker whose meta.properties names another cluster', async () => {
    const { operator, trial, receiver } = world
    const told = receiver.alerts().length
    const damage = `sed -i 's/^cluster.id=.*/cluster.id=${FOREIGN_CLUSTER_ID}/' ${LOG_FOLDER}/meta.properties`
    await trial.onHost(2, `${damage}; systemctl restart broker || true`)
    await trial.waitForUnit(2, 'broker', 'failed')
    expect(await trial.onHost(2, `tail -n 1 ${HOME}/kafka.log`)).toContain('recover-meta --node 2')
    const isTold = (): boolean =>
      receiver
        .alerts()
        .slice(told)
        .some(({ status, labels }) => status === 'firing' && labels['node'] === '2')
    await waitUntil(isTold, 'an alert names the node', PATIENCE_MS)
    const repair = await operator.json<{ backups: string[] }>('recover-meta --node 2')
    expect(repair).toMatchObject({ restarted: true, verdict: { action: 'repair', wrong: 'meta.properties' } })
    expect(await trial.onHost(2, `cat ${repair.backups[0]}`)).toContain(FOREIGN_CLUSTER_ID)
    expect(await operator.json('recover-meta --node 2')).toMatchObject({ restarted: false })
  })
})
