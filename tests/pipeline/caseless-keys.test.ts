/** Postgres accepts a foreign key to a `citext` in any case. A join must not silently lack that row. */
import { captured, KafkaStreams, StreamsBuilder } from '../../streams/api.ts'
import { connectorOf } from '../connect/connectors/postgres/scenario.ts'
import { WorkerScene } from '../connect/support/worker-scene.ts'
import { postgres } from '../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../support/postgres.ts'
import { describeWith } from '../support/requires.ts'
import { waitUntil } from '../support/wait-until.ts'

const scene = new WorkerScene()

await describeWith(postgres, 'a join by foreign key', (programs) => {
  let server: PostgresServer
  beforeAll(async () => {
    server = await startPostgres(programs)
    await server.query('CREATE EXTENSION citext; CREATE DOMAIN email AS citext')
  }, 120_000)
  afterAll(() => server.stop())

  async function capture(name: string, type: string, key: string, foreignKey: string): Promise<void> {
    await server.query(`CREATE SCHEMA ${name};
      CREATE TABLE ${name}.users (id ${type} PRIMARY KEY); INSERT INTO ${name}.users VALUES ('${key}'), ('bob');
      CREATE TABLE ${name}.orders (id int PRIMARY KEY, buyer ${type}); INSERT INTO ${name}.orders VALUES (1, '${foreignKey}'), (2, 'bob')`)
    const { rest } = await scene.worker('standalone')
    await rest.put(name, connectorOf(server, name, { 'table.include.list': `${name}\\..*` }))
    for (const table of ['users', 'orders']) await scene.values(`${name}.${name}.${table}`, 2)
  }

  async function join(name: string, application: string, convert = (buyer: string) => buyer) {
    const [builder, buyers] = [new StreamsBuilder(), new Map<unknown, unknown>()]
    const tableOf = (table: string) => builder.table(`${name}.${name}.${table}`, captured({ store: table }))
    tableOf('orders')
      .leftJoin(tableOf('users'), (_order, user) => user?.['id'] ?? 'nobody', {
        by: ({ buyer }) => convert(buyer as string),
        store: 'joined',
      })
      .toStream()
      .peek((buyer, id) => void buyers.set(id, buyer))
    const streams = new KafkaStreams(builder.build(), {
      'application.id': `${name}-${application}`,
      'bootstrap.servers': scene.bootstrap,
      'state.dir': scene.folder,
    })
    scene.keep({ stop: () => streams.close().catch(() => undefined) })
    const has = (first: string) =>
      waitUntil(() => buyers.get(1) === first && buyers.get(2) === 'bob', `order 1 is of ${first}`, 60_000)
    return { ended: streams.run(), has, buyers }
  }

  test.each([
    [
      'lower',
      'citext',
      'alice',
      'Alice',
      /so the results lack rows\. Let the function by return the text with \.toLowerCase\(\)/,
    ],
    ['mixed', 'email', 'Alice', 'ALICE', /UPDATE TABLE SET KEY = lower\(KEY\)\. Let .* \.toLowerCase\(\)/],
  ])(
    'stops at a citext with %s case, and the advice helps',
    async (name, type, key, foreignKey, advice) => {
      await capture(name, type, key, foreignKey)
      await expect((await join(name, 'first')).ended).rejects.toThrow(advice)

      if (key !== 'alice') {
        await server.query(`UPDATE ${name}.users SET id = lower(id)`)
        await scene.values(`${name}.${name}.users`, 5)
      }
      const { ended, has } = await join(name, 'after-reset', (buyer) => buyer.toLowerCase())
      await Promise.race([ended, has('alice')])
    },
    120_000,
  )

  test('goes on where case matters', async () => {
    await capture('plain', 'text', 'alice', 'Alice')
    const { ended, has, buyers } = await join('plain', 'first')
    await Promise.race([ended, has('nobody')])
    await server.query("INSERT INTO plain.users VALUES ('Alice')")
    await Promise.race([ended, has('Alice')])
    expect(Object.fromEntries(buyers)).toEqual({ 1: 'Alice', 2: 'bob' })
  }, 120_000)
})
