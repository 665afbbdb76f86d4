/** Apache Kafka's own tools fill and read a tiered topic, with a broker process and a real store. */
import { writeFileSync } from 'node:fs'

import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { newPrivateKey, publicKeyOf } from '../../common/security/age.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { seaweedfs } from '../setup/seaweedfs.ts'
import { askedPartition, fetchRequest } from '../support/fetch-request.ts'
import { type KafkaTool, runKafkaTool } from '../support/kafka-tools-runner.ts'
import { textsIn } from '../support/records.ts'
import { both, describeWith } from '../support/requires.ts'
import { runProgram } from '../support/run-program.ts'
import { S3_CREDENTIALS, type S3Server, startS3Server } from '../support/seaweedfs.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { TestClient } from '../support/test-client.ts'
import { waitUntil } from '../support/wait-until.ts'

const folderFor = tempFolder()
const COUNT = 6000
const LINES = Array.from({ length: COUNT }, (_, index) => `${index} `.padEnd(1000, 'x'))

await describeWith(both(kafkaTools, seaweedfs), 'tiered storage', ([tools, program]) => {
  let store: S3Server
  let broker: BrokerProcess

  beforeAll(async () => {
    store = await startS3Server(program, folderFor('s3'))
    await store.createBucket('backup')
    const recipients = folderFor('recipients')
    writeFileSync(recipients, (await publicKeyOf(await newPrivateKey()))!)
    broker = await startBroker({
      overrides: {
        'bucket.url': `${store.url}/backup/prod`,
        'bucket.recipients.file': recipients,
        'log.retention.check.interval.ms': '200',
      },
      environment: {
        AWS_ACCESS_KEY_ID: S3_CREDENTIALS.accessKeyId,
        AWS_SECRET_ACCESS_KEY: S3_CREDENTIALS.secretAccessKey,
        AWS_SESSION_TOKEN: '',
      },
    })
  }, 120_000)

  afterAll(async () => {
    await broker?.stop()
    await store?.stop()
  })

  const argsOf = (text: string): string[] =>
    `--bootstrap-server ${broker.address} --topic t ${text}`.split(' ')
  const run = (tool: KafkaTool, args: string, input = ''): Promise<string> =>
    runKafkaTool(tools, tool, argsOf(args), { input })

  test('records that have left the disk are consumed from the bucket', async () => {
    await run(
      'kafka-topics',
      '--create --config remote.storage.enable=true --config local.retention.ms=500 --config segment.bytes=2000000',
    )
    await run('kafka-console-producer', '--request-required-acks -1', LINES.join('\n'))
    await waitUntil(
      () => broker.logs.some((line) => line['localStartOffset'] === COUNT),
      'the disk is empty',
      90_000,
    )

    const client = await TestClient.connect(broker.address)
    const request = fetchRequest('t', [askedPartition(0, { fetchOffset: 3000 })], { maxWaitMs: 30_000 })
    const { responses } = await client.request(Fetch, 12, request).finally(() => client.close())
    expect(textsIn(responses[0]!.partitions[0]!.records)).toContain(`3000:${LINES[3000]}`)

    const consumed = await run(
      'kafka-console-consumer',
      `--partition 0 --offset earliest --max-messages ${COUNT} --isolation-level read_committed`,
    )
    expect(consumed.split('\n')).toEqual(LINES)
    const offsets = {
      1: 0,
      earliest: 0,
      'earliest-local': COUNT,
      'latest-tiered': COUNT - 1,
      'earliest-pending-upload': COUNT,
    }
    for (const [time, offset] of Object.entries(offsets)) {
      expect(await run('kafka-get-offsets', `--time ${time}`)).toBe(`t:0:${offset}`)
    }
    const ours = `${import.meta.dirname}/../../bin/kafka-get-offsets.sh`
    expect(await runProgram(ours, argsOf('--time latest-tiered'))).toBe(`t:0:${COUNT - 1}`)
  }, 240_000)
})
