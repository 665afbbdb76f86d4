/** The page, the metrics and `status` of a cluster on this machine, with a real mirror. */
import { mkdirSync, writeFileSync } from 'node:fs'

import { execa } from 'execa'

import { LoadConnection } from '../../bench/load-connection.ts'
import { Cluster, createTopics, Producer } from '../../client/api.ts'
import { MIRROR_TOPIC } from '../../common/mirror.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { mirrorStatusIn } from '../../diagnosis/mirror-problems.ts'
import { readHealth } from '../../provision/commands/companion.ts'
import type { LocalStatus } from '../../provision/local/status-local.ts'
import { accessibilityFaults, describeInBrowser } from '../support/browser.ts'
import { freePorts } from '../support/free-ports.ts'
import { offsets, pile, PILED_TOPIC, producerId } from '../support/piled-state.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { useLocalCluster } from '../support/use-local-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

const PATIENCE = { timeout: 240_000 }
process.env['BROKERKIT_UI'] = ''

await describeInBrowser('a mirror on this machine', (open) => {
  const { folder, run, attempt } = useLocalCluster()
  const status = async (): Promise<LocalStatus> => JSON.parse((await attempt('status --json')).stdout)
  let source: BrokerProcess
  afterAll(() => source?.stop())

  test('page, metrics, status and alerts follow the copy, a held change, lag, late writes and the loss of the source', async () => {
    source = await startBroker({ overrides: { 'offsets.topic.replication.factor': '1' } })
    const admin = new Cluster({ bootstrap: source.address })
    await createTopics(admin, [{ name: PILED_TOPIC }, { name: 'payments' }])
    const connection = await LoadConnection.open(source.address)
    for (let n = 0; n < 20; n += 1) await pile(producerId, connection, n)
    await pile(offsets(1), connection, 0)
    const port = await freePorts(1)
    mkdirSync(folder)
    writeFileSync(`${folder}/../old.properties`, `bootstrap.servers=${source.address}\n`)
    writeFileSync(
      `${folder}/services.yaml`,
      `mirror: { from: ../old.properties, port: ${port}, maxRate: 10KiB/s }\n`,
    )
    await run('apply')

    const url = (await status()).console!
    const metrics = async (): Promise<string> => (await fetch(`${url}metrics`)).text()
    const page = await open(`${url}#/topics`)
    await page.getByRole('row', { name: /orders mirrored/ }).waitFor(PATIENCE)
    expect(await page.getByText(MIRROR_TOPIC).count()).toBe(0)
    await page.getByRole('link', { name: 'Mirror', exact: true }).click()
    await page.getByRole('row', { name: /orders Copying 0/ }).waitFor(PATIENCE)
    expect(await run('status')).toContain('the mirror: 2 topics, 0 offsets behind')
    expect(await metrics()).toContain('brokerkit_mirror_lag{topic="orders"} 0')
    // `status` asks a host with this command.
    expect(mirrorStatusIn((await execa`${readHealth(port, '/status').argv}`).stdout)?.topics).toHaveLength(2)

    const configs = [{ name: 'retention.ms', configOperation: 0, value: '86400000' }]
    await connection.ask(IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: 2, resourceName: 'payments', configs }],
      validateOnly: false,
    })
    connection.close()
    await page.getByText('Held changes').waitFor(PATIENCE)

    const alerts = async () =>
      (await metrics()).match(/(?<=^brokerkit_alerts_open.*rule=")[^"]+(?=.* [1-9]$)/gm) ?? []
    const untilOpen = (rules: string) =>
      waitUntil(
        async () => (await alerts()).join() === rules,
        `the open alerts are ${rules}`,
        2 * PATIENCE.timeout,
      )
    const findings = async () => (await status()).findings.filter(({ severity }) => severity !== 'notice')
    const producer = new Producer(admin, { compression: 'none' })
    await run('mirror cut-over --topics payments')
    await producer.send({ topic: 'payments', value: 'late' })
    await untilOpen('mirror-late-writes')

    for (let n = 0; n < 200; n += 1) await producer.send({ topic: PILED_TOPIC, value: Buffer.alloc(50_000) })
    await producer.close()
    admin.close()
    await untilOpen('mirror,mirror-late-writes')
    expect((await findings()).map(({ kind }) => kind).sort()).toEqual(['mirror-behind', 'mirror-late-writes'])

    await source.end('SIGKILL')
    await page.getByRole('heading', { name: /the mirror cannot copy/i }).waitFor(PATIENCE)
    expect(await accessibilityFaults(page)).toEqual([])
    expect(await findings()).toMatchObject([{ kind: 'mirror-stopped', about: 'unreachable' }])
    await untilOpen('mirror')
  }, 900_000)
})
