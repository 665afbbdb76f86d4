/** kafka-console-consumer, kafka-consumer-perf-test, kafka-verifiable-consumer and kafka-e2e-latency. */
import {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from '../../../common/protocol/records/group-records.ts'
import {
  TransactionLogKey,
  TransactionLogValue,
} from '../../../common/protocol/records/transaction-records.ts'
import type { Encodable, Fields, Message } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { Producer } from '../../../client/producer/producer.ts'
import type { ProducerRecord } from '../../../client/producer/record.ts'
import type { Scene, Script } from '../harness/script.ts'

const CONSOLE = 'kafka-console-consumer --bootstrap-server $BOOTSTRAP'
const PERF = 'kafka-consumer-perf-test --bootstrap-server $BOOTSTRAP'
const VERIFIABLE = 'kafka-verifiable-consumer --bootstrap-server $BOOTSTRAP'
const SERIALIZATION = 'org.apache.kafka.common.serialization'
const FORMATTERS = 'org.apache.kafka.tools.consumer'

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const all = (topic: string, count: number): string =>
  `${CONSOLE} --topic ${topic} --from-beginning --max-messages ${count}`
const printing = (...parts: string[]): string =>
  parts.map((part) => `--formatter-property print.${part}=true`).join(' ')

/** `prefix` is the type of a key, or the version of a value. */
function stored<F extends Fields>(prefix: number, message: Message<F>, value: Encodable<F>): Buffer {
  const writer = new ByteWriter()
  writer.int16(prefix)
  message.encode(Math.min(prefix, message.versions.max), value, writer)
  return writer.toBuffer()
}

const offsetKey = stored(1, OffsetCommitKey, { group: 'g', topic: 't', partition: 2 })
const offset = { offset: 7, leaderEpoch: 3, metadata: 'a "note"', commitTimestamp: 1000 }
const member = {
  memberId: 'm',
  clientId: 'c',
  clientHost: '/h',
  sessionTimeout: 9,
  subscription: hex('0001'),
  assignment: hex(''),
}
const transaction = {
  producerId: 5,
  producerEpoch: 1,
  transactionTimeoutMs: 60_000,
  transactionStatus: 1,
  transactionPartitions: [{ topic: 't', partitionIds: [0, 1] }],
  transactionLastUpdateTimestampMs: 2000,
  transactionStartTimestampMs: 1000,
}
const transactionKey = stored(0, TransactionLogKey, { transactionalId: 'tx' })

const RECORDS: Readonly<Record<string, readonly Omit<ProducerRecord, 'topic'>[]>> = {
  words: [
    {
      key: 'k1',
      value: 'one',
      headers: [
        { key: 'h1', value: hex('61') },
        { key: 'h2', value: null },
      ],
    },
    { key: null, value: 'zwölf €' },
    { key: 'k3', value: null },
    { key: '', value: '' },
  ],
  'words-2': [{ key: null, value: 'other' }],
  numbers: [
    { key: hex('ffffffff'), value: hex('7fffffffffffffff') },
    { key: hex('3dcccccd'), value: hex('416312d000000000') },
    { key: hex('00000001'), value: hex('3f40624dd2f1a9fc') },
    { key: hex('42c80000'), value: hex('8000000000000000') },
    { key: hex('00000001'), value: hex('01') },
    { key: null, value: hex('4059000000000000') },
  ],
  groups: [
    { key: offsetKey, value: stored(3, OffsetCommitValue, offset) },
    { key: offsetKey, value: stored(1, OffsetCommitValue, offset) },
    { key: offsetKey, value: stored(4, OffsetCommitValue, { ...offset, topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' }) },
    { key: offsetKey, value: null },
    {
      key: stored(2, GroupMetadataKey, { group: 'g' }),
      value: stored(3, GroupMetadataValue, {
        protocolType: 'consumer',
        generation: 1,
        protocol: 'range',
        leader: null,
        members: [member],
      }),
    },
    { key: hex('7000'), value: hex('0000') },
    { key: null, value: 'no key' },
  ],
  transactions: [
    { key: transactionKey, value: stored(0, TransactionLogValue, transaction) },
    {
      key: transactionKey,
      value: stored(1, TransactionLogValue, {
        ...transaction,
        transactionPartitions: null,
        clientTransactionVersion: 2,
      }),
    },
    { key: transactionKey, value: null },
  ],
}

async function fill({ cluster }: Scene): Promise<void> {
  await createTopics(
    cluster,
    [...Object.keys(RECORDS), 'mixed'].map((name) => ({ name, partitions: 1 })),
  )
  const producer = new Producer(cluster)
  for (const [topic, records] of Object.entries(RECORDS))
    await producer.sendAll(records.map((record) => ({ ...record, topic })))
  await producer.close()
  const transactional = new Producer(cluster, { transactionalId: 'mixed' })
  for (const end of ['abort', 'commit'] as const) {
    await transactional.begin()
    await transactional.send({ topic: 'mixed', value: `before ${end}` })
    await transactional[end]()
  }
  await transactional.close()
}

const DEPRECATION =
  'Our tool says on stderr that an option is deprecated, so that the line is not among the records.'

export const script: Script = {
  settings: { 'transaction.state.log.num.partitions': '1' },
  files: {
    'formatter.properties': 'print.key=true\nkey.separator=\\t|\nnull.literal=from the file\n',
    'consumer.properties': 'group.id=from-file\nauto.offset.reset=earliest\n',
  },
  normalise: (text) =>
    text
      .replaceAll(
        /^(TIME|\d{4}), \1, ([\d.]+), \S+, (\d+), \S+, \d+, -?\d+, \S+, \S+$/gm,
        '$1, $1, $2, RATE, $3, RATES',
      )
      .replaceAll(/^\d{4}, \d{4},/gm, 'YEAR, YEAR,')
      .replaceAll(/(?<=^0\t)[\d.]+$|(?<=^Avg latency: )\d+\.\d{4}|(?<=th = )\d+/gm, 'N'),
  cases: [
    { line: all('words', 4), before: fill },
    {
      line: `${all('words', 4)} ${printing('timestamp', 'partition', 'offset', 'delivery', 'epoch', 'headers', 'key')}`,
    },
    {
      line: `${all('words', 3)} --formatter-property print.key=TRUE --formatter-property key.separator=" = " --formatter-property line.separator=; --formatter-property null.literal=- --formatter-property print.headers=true --formatter-property headers.separator=+`,
    },
    {
      line: `${all('words', 3)} --formatter-config $DIR/formatter.properties --formatter-property print.value=false ${printing('offset')}`,
    },
    { line: `${all('words', 2)} --formatter ${FORMATTERS}.NoOpMessageFormatter --enable-systest-events` },
    {
      line: `${all('words', 3)} ${printing('key')} --key-deserializer ${SERIALIZATION}.BytesDeserializer --value-deserializer ${SERIALIZATION}.StringDeserializer --formatter-property value.deserializer.value.deserializer.encoding=ISO-8859-1`,
    },
    {
      line: `${all('numbers', 6)} ${printing('key')} --key-deserializer ${SERIALIZATION}.IntegerDeserializer --value-deserializer ${SERIALIZATION}.LongDeserializer`,
    },
    {
      line: `${all('numbers', 6)} ${printing('key')} --key-deserializer ${SERIALIZATION}.FloatDeserializer --value-deserializer ${SERIALIZATION}.DoubleDeserializer --skip-message-on-error`,
    },
    { line: `${all('words', 1)} --value-deserializer com.example.Absent` },
    { line: `${all('groups', 7)} --formatter ${FORMATTERS}.OffsetsMessageFormatter` },
    { line: `${all('groups', 7)} --formatter ${FORMATTERS}.GroupMetadataMessageFormatter` },
    { line: `${all('transactions', 3)} --formatter ${FORMATTERS}.TransactionLogMessageFormatter` },
    { line: `${all('mixed', 1)} --isolation-level read_committed` },
    { line: `${CONSOLE} --include "word.*" --from-beginning --max-messages 5`, anyOrder: true },
    { line: `${CONSOLE} --topic words --partition 0 --offset 1 --max-messages 1` },
    { line: `${CONSOLE} --topic words --partition 0 --timeout-ms 300` },
    { line: `${all('words', 1)} --group g1` },
    { line: `${all('words', 2)} --group g1 --command-property group.protocol=consumer` },
    { line: `${CONSOLE} --topic words --max-messages 2 --command-config $DIR/consumer.properties` },
    {
      line: `${all('words', 1)} --property print.key=true`,
      differs: { stdout: DEPRECATION, stderr: DEPRECATION },
    },
    { line: `${CONSOLE} --topic "no name" --from-beginning` },
    { line: `${CONSOLE} --from-beginning` },
    { line: `${CONSOLE} --topic words --partition 0 --offset first` },
    { line: `${CONSOLE} --topic words --partition 0 --group g1` },
    { line: `${CONSOLE} --topic words --from-beginning --command-property auto.offset.reset=latest` },
    { line: `${CONSOLE} --topic words --group g1 --command-config $DIR/consumer.properties` },
    { line: `${CONSOLE} --topic words --formatter com.example.Absent` },
    { line: `${CONSOLE} --topic words --isolation-level serializable` },
    { line: 'kafka-console-consumer --topic words' },
    { line: `${PERF} --topic words --num-records 4 --group p1` },
    {
      line: `${PERF} --include "word.*" --messages 6 --timeout 4000 --hide-header --date-format yyyy --group p2`,
    },
    {
      line: `${PERF} --topic words --num-records 4 --show-detailed-stats --reporting-interval 600000 --group p3`,
    },
    { line: `${PERF} --topic words` },
    { line: `${PERF} --num-records 1` },
    { line: `${VERIFIABLE} --topic words --group-id v1 --max-messages 4 --verbose` },
    {
      line: `${VERIFIABLE} --topic words --group-id v2 --max-messages 4 --enable-auto --assignment-strategy org.apache.kafka.clients.consumer.CooperativeStickyAssignor`,
    },
    { line: `${VERIFIABLE} --topic words --group-id v3 --reset-policy none` },
    {
      line: `${VERIFIABLE} --topic words`,
      differs: { stderr: 'Our tool names the missing option first, and not its usage.' },
    },
    { line: 'kafka-e2e-latency $BOOTSTRAP words-2 3 all 10' },
    {
      line: 'kafka-e2e-latency --bootstrap-server $BOOTSTRAP --topic latency --num-records 3 --producer-acks 1 --record-size 10 --record-key-size 2 --num-headers 2 --record-header-key-size 1 --record-header-size -1',
    },
    {
      line: 'kafka-e2e-latency --bootstrap-server $BOOTSTRAP --topic latency --num-records 3 --producer-acks 0 --record-size 10',
    },
    { line: 'kafka-e2e-latency $BOOTSTRAP latency' },
  ],
}
