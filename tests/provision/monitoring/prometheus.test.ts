/** Gives the files of `monitoring` to Debian's Prometheus, which then reads a real broker and a real console. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'
import { parse } from 'yaml'

import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import { alterShareGroupOffsets } from '../../../client/admin/share-groups.ts'
import { Cluster } from '../../../client/cluster.ts'
import { connectorMetrics } from '../../../common/runtime/connector-metrics.ts'
import { METRICS } from '../../../common/runtime/metric-table.ts'
import { FILES, monitoringFiles } from '../../../provision/monitoring/files.ts'
import { prometheus } from '../../setup/prometheus.ts'
import { freePorts } from '../../support/free-ports.ts'
import { describeWith } from '../../support/requires.ts'
import { startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { startTestConsole } from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const CONFIG = path.resolve(import.meta.dirname, '../../../config')
/** One healthy broker without TLS, followers and alert channels has no such series. */
const ABSENT =
  /certificate|max_lag_records|channel_failing|alerts_open|group_problem|set_aside|lasting_refusals|canary_failures|kafka_connect_|brokerkit_mirror_/

interface Rule {
  readonly alert: string
  readonly expr: string
}

const folder = tempFolder()('prometheus')
const temp = (name: string): string => path.join(folder, name)
const { groups } = parse(readFileSync(path.join(CONFIG, FILES.rules), 'utf8')) as {
  groups: { rules: Rule[] }[]
}
const rules = groups.flatMap((group) => group.rules)
const { panels } = JSON.parse(readFileSync(path.join(CONFIG, FILES.dashboard), 'utf8')) as {
  panels: { targets?: { expr: string }[] }[]
}
const queries = panels.flatMap(({ targets = [] }) =>
  targets.map(({ expr }) => expr.replaceAll('$cluster', 'demo').replaceAll('$__rate_interval', '1m')),
)

await describeWith(prometheus, 'Prometheus', (programs) => {
  test('each rule fires in its case, and none in a healthy cluster', async () => {
    const cases = path.join(import.meta.dirname, 'rule-cases.yaml')
    const { all, exitCode } = await execa(programs.promtool, ['test', 'rules', cases], {
      all: true,
      reject: false,
    })
    expect([all, exitCode]).toEqual([expect.stringContaining('SUCCESS'), 0])
    expect(rules.filter(({ alert }) => !readFileSync(cases, 'utf8').includes(alert))).toEqual([])
  })

  test('it takes our settings, and has data for each query of the dashboard and each metric of the rules', async () => {
    await using stack = new AsyncDisposableStack()
    const port = await freePorts(3)
    const broker = await startBroker({
      overrides: {
        'metrics.listener': `http://127.0.0.1:${port}`,
        // The backup fails, so it has all its metrics.
        'bucket.url': `http://127.0.0.1:${port + 2}/backup/demo`,
        'bucket.login.file': temp('missing'),
        'bucket.recipients.file': temp('missing'),
      },
    })
    stack.defer(async () => void (await broker.stop()))
    const [client, cluster] = [new WireClient([broker.address]), new Cluster({ bootstrap: broker.address })]
    stack.defer(() => client.close().finally(() => cluster.close()))
    await client.createTopic('orders', { replicationFactor: 1 })
    await client.write('orders', 0, ['a', 'b'])
    await client.produceTo(broker.address, 'unknown', 0, ['c'])
    await client.readAll('orders', 0)
    await alterGroupOffsets(cluster, 'billing', [{ topic: 'orders', partition: 0, offset: 1 }])
    await alterShareGroupOffsets(cluster, 'mail', [{ topic: 'orders', partition: 0, startOffset: 1 }])
    const nodes = [{ id: broker.id, address: '127.0.0.1', brokers: [{ id: broker.id, port: broker.port }] }]
    const page = await startTestConsole({ bootstrap: broker.address, settings: { place: 'hosts', nodes } })
    stack.defer(() => page.stop())

    const node = {
      id: 1,
      address: '127.0.0.1',
      brokerPorts: [port],
      consolePort: Number(new URL(page.url).port),
    }
    mkdirSync(folder, { recursive: true })
    for (const [name, text] of await monitoringFiles('demo', [node]))
      writeFileSync(temp(name), text.replaceAll('interval: 15s', 'interval: 1s'))
    const address = `127.0.0.1:${port + 1}`
    const server = execa(
      programs.prometheus,
      [
        `--config.file=${temp(FILES.scrape)}`,
        `--storage.tsdb.path=${temp('data')}`,
        `--web.listen-address=${address}`,
      ],
      { reject: false },
    )
    stack.defer(async () => void (server.kill() && (await server)))
    const ask = async <T>(what: string): Promise<T> =>
      ((await (await fetch(`http://${address}/api/v1/${what}`)).json()) as { data: T }).data
    const hasData = async (query: string): Promise<boolean> =>
      (await ask<{ result: unknown[] }>(`query?query=${encodeURIComponent(query)}`)).result.length > 0

    const names = new Set(
      [...rules.map(({ expr }) => expr), ...queries].join(' ').match(/\b(kafka|brokerkit)_\w+/g),
    )
    expect(
      [...names].filter(
        (name) =>
          ABSENT.test(name) &&
          name.startsWith('kafka_') &&
          !(name in METRICS) &&
          !connectorMetrics([]).includes(` ${name} `),
      ),
    ).toEqual([])
    let empty = [...names, ...queries].filter((query) => !ABSENT.test(query))
    const allHaveData = async (): Promise<boolean> => {
      const found = await Promise.all(empty.map((query) => hasData(query).catch(() => false)))
      empty = empty.filter((_query, index) => !found[index])
      return empty.length === 0
    }
    await waitUntil(allHaveData, 'each query has data', 90_000).catch(() => expect(empty).toEqual([]))
    // A query that Prometheus cannot parse has no data field, and throws here.
    await Promise.all(queries.map(hasData))
    const loaded = await ask<{ groups: { rules: { health: string }[] }[] }>('rules')
    expect(loaded.groups[0]!.rules.map(({ health }) => health)).toEqual(rules.map(() => 'ok'))
  }, 240_000)
})
