/** kafka-get-offsets, kafka-delete-records, kafka-log-dirs and kafka-transactions */
import { describeTransaction } from '../../../client/admin/transactions.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { commit, fill, FIRST_TIME_MS, hangTransaction, openTransaction, STILL } from '../harness/scenes.ts'
import type { Scene, Script } from '../harness/script.ts'

const offsets = 'kafka-get-offsets --bootstrap-server $BOOTSTRAP'
const remove = 'kafka-delete-records --bootstrap-server $BOOTSTRAP --offset-json-file $DIR'
const dirs = 'kafka-log-dirs --bootstrap-server $BOOTSTRAP'
const transactions = 'kafka-transactions --bootstrap-server $BOOTSTRAP'
const SAYS_WHY = { stderr: 'ours does not end with the advice to enable debug logging, which it lacks' }

async function withRecords({ cluster, run }: Scene): Promise<void> {
  for (const [topic, count] of Object.entries({ orders: 3, wide: 12, payments: 2 }))
    await run(`kafka-topics --bootstrap-server $BOOTSTRAP --create --topic ${topic} --partitions ${count}`)
  await fill(cluster, 'orders', [10, 5, 0])
  await commit(cluster, 'billing', 'orders', [1])
}

async function withTransactions({ cluster, atEnd }: Scene): Promise<void> {
  const ended = await openTransaction(cluster, 'ended', 'payments', [0])
  await ended.commit()
  await ended.close()
  await waitUntil(
    async () => (await describeTransaction(cluster, 'ended')).state === 'CompleteCommit',
    'the marker is written',
  )
  const open = await openTransaction(cluster, 'a-transaction-that-is-open', 'payments', [0, 1])
  atEnd(() => open.close({ timeoutMs: 0 }))
  await hangTransaction(cluster, 'payments', 777_777)
  await hangTransaction(cluster, 'wide', 888_888)
}

const file = (...partitions: [string, number, number][]): string =>
  JSON.stringify({
    partitions: partitions.map(([topic, partition, offset]) => ({ topic, partition, offset })),
  })

export const script: Script = {
  settings: { ...STILL, 'transaction.partition.verification.enable': 'false' },
  files: {
    'some.json': file(['orders', 0, 3], ['orders', 1, -1], ['orders', 2, 5], ['wide', 11, 0]),
    'twice.json': file(['orders', 0, 4], ['orders', 0, 5]),
    'broken.json': '{"partitions": [',
    'empty.json': '{}',
    'version.json': '{"version": 2, "partitions": []}',
  },
  // How long a transaction has been open: in milliseconds, or in minutes since 2020.
  normalise: (text) =>
    text.replaceAll(/(?<=MILLISECONDS {16}\t)\d+ *|(?<=1577836800000\t)\d{7} */g, 'DURATION'),
  cases: [
    { line: `${offsets} --exclude-internal-topics`, before: withRecords },
    { line: `${offsets} --topic '__.*,ord.*' --partitions 0,2 --time -2` },
    { line: `${offsets} --topic orders --time ${FIRST_TIME_MS + 330_000}` },
    { line: `${offsets} --topic orders --time max-timestamp` },
    { line: `${offsets} --topic-partitions orders:1,wide:2-4,wide:10-,pay.*:-1 --time earliest-local` },
    { line: `${offsets} --topic-partitions :2 --exclude-internal-topics` },
    { line: `${offsets} --topic missing` },
    { line: `${offsets} --topic orders --time yesterday` },
    { line: `${offsets} --topic orders --partitions one` },
    { line: `${offsets} --topic-partitions orders:one` },
    { line: `${offsets} --topic-partitions orders --topic orders` },

    { line: `${dirs} --describe --topic-list orders,wide --broker-list 1` },
    { line: `${dirs} --describe --topic-list missing` },
    { line: `${dirs} --describe --broker-list 1,7` },
    { line: dirs },

    { line: `${remove}/some.json` },
    { line: `${remove}/twice.json` },
    { line: `${remove}/broken.json` },
    { line: `${remove}/empty.json` },
    { line: `${remove}/version.json` },

    { line: `${transactions} list` },
    { line: `${transactions} list`, before: withTransactions, anyOrder: true },
    { line: `${transactions} list --transactional-id-pattern 'a-.*' --duration 0` },
    { line: `${transactions} describe --transactional-id a-transaction-that-is-open` },
    { line: `${transactions} describe --transactional-id missing`, differs: SAYS_WHY },
    {
      line: `${transactions} describe-producers --topic payments --partition 0 --broker-id 1`,
      anyOrder: true,
    },
    { line: `${transactions} find-hanging --broker-id 1 --max-transaction-timeout 0`, anyOrder: true },
    { line: `${transactions} find-hanging` },
    { line: `${transactions} abort --topic payments --partition 0 --start-offset 1` },
    { line: `${transactions} abort --topic payments --partition 0 --start-offset 3` },
    { line: `${transactions} abort --topic wide --partition 0 --producer-id 888888 --producer-epoch 3` },
    {
      line: `${transactions} abort --topic wide --partition 0 --producer-id 888888 --producer-epoch 3 --coordinator-epoch -1`,
    },
    { line: `${transactions} find-hanging --topic payments` },
    { line: `${transactions} forceTerminateTransaction --transactionalId a-transaction-that-is-open` },
    { line: `${transactions} describe --transactional-id a-transaction-that-is-open` },
  ],
}
