/** The recipe of docs/connectors/kafkas-worker.md, against a secure cluster. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'

import { execa } from 'execa'

import { Cluster, Consumer } from '../../client/api.ts'
import { ClientProperties, clusterOptionsOf } from '../../client/properties.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { Properties } from '../../connect/plugin/settings.ts'
import { debeziumMysql } from '../setup/debezium-mysql.ts'
import { mysql } from '../setup/mysql.ts'
import { startMariadb } from '../support/mariadb.ts'
import { both, describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { useLocalCluster } from '../support/use-local-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'
import { startJavaWorker } from './support/java-worker.ts'

const PAGE = readFileSync(new URL('../../docs/connectors/kafkas-worker.md', import.meta.url), 'utf8')
const [USERS, GRANTS, WORKER, CONNECTOR, LOGINS] = Array.from(
  PAGE.matchAll(/```\w+\n([^`]+)\n```/g),
  ([, text]) => text!,
)
const folder = tempFolder()('worker')
const textOf = (name: string): string => readFileSync(`${folder}/${name}`, 'utf8')

await describeWith(
  both(debeziumMysql, mysql),
  "Kafka's worker with Debezium for MySQL",
  ([jars, programs]) => {
    const { run } = useLocalCluster()

    test('captures rows and changes, also after a restart', async () => {
      await using stack = new AsyncDisposableStack()
      mkdirSync(folder)
      const server = stack.adopt(await startMariadb(programs), (own) => own.stop())
      const db = await server.connect()
      await db.query(`${GRANTS} CREATE TABLE orders (id INT PRIMARY KEY); INSERT INTO orders VALUES (1)`)
      await run('apply --secure')
      for (const [name, text] of Object.entries({
        'login.properties': await run(/-- (.*) >/.exec(USERS!)![1]!.replaceAll("'", '')),
        'reader.properties': await run('add-user reader --read crm.*'),
        'worker.properties': WORKER,
        'crm.json': CONNECTOR,
        'mysql.properties': 'password=change-me',
      }))
        writeFileSync(`${folder}/${name}`, `${text}\n`)
      await execa('sh', ['-ec', LOGINS!], { cwd: folder })

      const { listeners: _, ...settings } = Object.fromEntries(parseProperties(textOf('worker.properties')))
      const worker = await startJavaWorker(jars, 'distributed', folder, {
        ...settings,
        'plugin.path': jars.pluginPath,
      })
      stack.defer(async () => void (await worker.stop()))
      const connector = JSON.parse(textOf('crm.json')) as Properties
      await worker.rest.put('crm', {
        ...connector,
        'database.hostname': server.host,
        'database.port': String(server.port),
      })

      const options = await clusterOptionsOf(
        new ClientProperties(parseProperties(textOf('reader.properties'))),
      )
      const cluster = stack.adopt(new Cluster(options), (own) => own.close())
      const consumer = stack.adopt(
        new Consumer(cluster, { groupId: 'reader', autoCommit: true, metadataMaxAgeMs: 500 }),
        (own) => own.close(),
      )
      consumer.subscribe(/crm.shop.orders/)
      let seen = ''
      const arrival = (id: number): Promise<void> =>
        waitUntil(
          async () => {
            expect((await worker.rest.tasks('crm'))[0]?.trace).toBeUndefined()
            for (const { value } of await consumer.poll({ timeoutMs: 500 })) seen += String(value)
            return seen.includes(`"after":{"id":${id}}`)
          },
          `row ${id} has arrived`,
          120_000,
        )
      await arrival(1)
      await db.query('INSERT INTO orders VALUES (2)')
      await arrival(2)
      // A task that starts again reads the history of schemas.
      await worker.rest.call('POST', '/connectors/crm/tasks/0/restart')
      await db.query('INSERT INTO orders VALUES (3)')
      await arrival(3)
    }, 600_000)
  },
)
