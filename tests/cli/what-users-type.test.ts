/**
 * Command lines from people's notes for Kafka 2.1 to 3.3, word for word, in a shell. They need the ports 9092 and 2181, the host
 * names `kafka` and `my-kafka`, and /tmp/kafka-logs. So they run in namespaces of their own. The tests build on each other.
 */
import { once } from 'node:events'
import { existsSync, mkdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa, type ResultPromise } from 'execa'

import { namespaces } from '../setup/namespaces.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'

const CHECKOUT = path.resolve(import.meta.dirname, '../..')
const LOG_DIR = '/tmp/kafka-logs'
const MACHINE = `set -e
mount --bind "$0" /etc/hosts
mount -t tmpfs tmpfs ${LOG_DIR}
ip link set lo up
echo ready
exec sleep infinity`
const newPath = tempFolder()

await describeWith(namespaces, 'what users type', () => {
  const env = {
    PATH: `${CHECKOUT}/bin:${process.env['PATH']}`,
    XDG_STATE_HOME: newPath('state'),
    LOG_DIR: newPath('output'),
  }
  const hadLogDir = existsSync(LOG_DIR)
  const started: ResultPromise[] = []

  /** `./kafka-topics.sh` is typed in bin/, and all else in the checkout. */
  function start(line: string, input = '') {
    const folder = line.startsWith('./') ? `${CHECKOUT}/bin` : CHECKOUT
    const words = [
      '--target',
      String(started[0]!.pid),
      '--net',
      '--mount',
      'sh',
      '-c',
      `cd "$0"; exec ${line}`,
      folder,
    ]
    const child = execa('nsenter', words, { env, input, reject: false })
    started.push(child as ResultPromise)
    return child
  }

  async function typed(line: string, input?: string): Promise<string> {
    const { stdout, stderr, exitCode } = await start(line, input)
    expect({ line, exitCode, stderr }).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringMatching(/ERROR|\n\s+at /),
    })
    return stdout
  }

  /** Runs a consumer until it has printed `last`, and then presses Ctrl+C. */
  async function consumed(line: string, last: string): Promise<string[]> {
    const consumer = start(line)
    let printed = ''
    consumer.stdout.on('data', (piece: Buffer) => (printed += String(piece)))
    await waitUntil(() => printed.includes(last), `${line} prints ${last}`)
    consumer.kill('SIGINT')
    const { stdout, stderr } = await consumer
    return [stdout, stderr]
  }

  beforeAll(async () => {
    const hosts = newPath('hosts')
    writeFileSync(hosts, '127.0.0.1 localhost kafka my-kafka\n')
    mkdirSync(LOG_DIR, { recursive: true })
    const machine = execa('unshare', ['--net', '--mount', 'sh', '-c', MACHINE, hosts], { reject: false })
    started.push(machine as ResultPromise)
    await once(machine.stdout, 'data')
  })
  afterAll(async () => {
    for (const child of started) child.kill('SIGKILL')
    await Promise.all(started)
    if (!hadLogDir) rmdirSync(LOG_DIR)
  })

  let servers: ReturnType<typeof start>[]

  test('the servers start', async () => {
    servers = [
      start('bin/zookeeper-server-start.sh config/zookeeper.properties'),
      start('bin/kafka-server-start.sh config/server.properties'),
    ]
    expect(await typed('kafka-topics.sh --list --bootstrap-server localhost:9092')).toBe('')
  })

  test('topics', async () => {
    const created = 'Created topic test.'
    const deleteTest = 'kafka-topics.sh --delete --topic "test" --bootstrap-server localhost:9092'
    expect(
      await typed(
        'bin/kafka-topics.sh --create --zookeeper localhost:2181 --replication-factor 1 --partitions 1 --topic test',
      ),
    ).toBe(created)
    await typed('kafka-topics.sh --create --bootstrap-server localhost:9092 --topic my-replicated-topic')
    expect(
      await typed('bin/kafka-topics.sh --describe --zookeeper localhost:2181 --topic my-replicated-topic'),
    ).toMatch(
      /^Topic: my-replicated-topic\tTopicId: \S+\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \n\tTopic: my-replicated-topic\tPartition: 0\tLeader: 0\tReplicas: 0\tIsr: 0$/,
    )
    expect(
      await typed('./kafka-topics.sh --create --bootstrap-server kafka:9092 --topic hello.kafka'),
    ).toMatch(/^WARNING: .*\nCreated topic hello.kafka.$/)
    await typed(
      './kafka-topics.sh --create --bootstrap-server kafka:9092 --partitions 4 --replication-factor 1 --config retention.ms=172800000 --topic hello.kafka.2',
    )
    expect(await typed(deleteTest)).toBe('')
    expect(
      await typed(
        'kafka-topics.sh --create -bootstrap-server localhost:9092 --replication-factor 1 --partitions 1 --topic "test"',
      ),
    ).toBe(created)
    expect(await typed('kafka-topics.sh --list --bootstrap-server localhost:9092')).toBe(
      'hello.kafka\nhello.kafka.2\nmy-replicated-topic\ntest',
    )
    expect(
      await typed(
        'kafka-topics.sh --zookeeper localhost:2181 --alter --topic "test" --config retention.ms=3600000',
      ),
    ).toMatch(/\nUpdated config for topic test.$/)
    expect(
      await typed('kafka-topics.sh --zookeeper localhost:2181 --alter --topic "test" -partitions 2'),
    ).toMatch(/\nAdding partitions succeeded!$/)
    expect(
      await typed('kafka-topics.sh --describe --bootstrap-server localhost:9092 --topic "test"'),
    ).toContain('PartitionCount: 2\tReplicationFactor: 1\tConfigs: retention.ms=3600000\n')
  })

  test('records and groups', async () => {
    await typed('kafka-console-producer.sh --broker-list localhost:9092 --topic "test"', 'first\nsecond\n')
    const both = ['first\nsecond', expect.stringContaining('Processed a total of 2 messages')]
    expect(
      await consumed(
        'kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic "test" --from-beginning',
        'second',
      ),
    ).toEqual(both)
    for (const group of ['my-group', 'test-group'])
      expect(
        await consumed(
          `kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic test --from-beginning --group ${group}`,
          'second',
        ),
      ).toEqual(both)
    expect(
      (await typed('kafka-consumer-groups.sh --bootstrap-server localhost:9092 --list')).split('\n'),
    ).toEqual(expect.arrayContaining(['my-group', 'test-group']))
    expect(
      await typed('kafka-consumer-groups.sh --bootstrap-server localhost:9092 --group test-group --describe'),
    ).toMatch(/^test-group +test +[01] +2 +2 +0 /m)
    expect(
      await typed(
        'kafka-run-class.sh kafka.tools.GetOffsetShell --broker-list localhost:9092 --topic test --time -1',
      ),
    ).toMatch(/^test:0:[02]\ntest:1:[02]$/)
    expect(
      await typed(
        'kafka-producer-perf-test.sh --num-records 1000 --throughput 100 --record-size 100 --print-metric --topic "test" --producer-props bootstrap.servers=localhost:9092',
      ),
    ).toMatch(/^1000 records sent, [\d.]+ records\/sec .* 99\.9th\.$.*^Metric Name/ms)
  }, 180_000)

  test("ZooKeeper's shell", async () => {
    const commands = 'ls /\nget /brokers/ids/0\nget /controller\nls /brokers/topics\n'
    expect((await typed('bin/zookeeper-shell.sh my-kafka:2181', commands)).split('\n').slice(-4)).toEqual([
      expect.stringMatching(/^\[admin, brokers, cluster, .*zookeeper\]$/),
      expect.stringContaining('"endpoints":["PLAINTEXT://127.0.0.1:9092"]'),
      expect.stringContaining('"brokerid":0'),
      '[__consumer_offsets, hello.kafka, hello.kafka.2, my-replicated-topic, test]',
    ])
  })

  test('the quickstart of Streams', async () => {
    const create =
      'bin/kafka-topics.sh --create --bootstrap-server localhost:9092 --replication-factor 1 --partitions 1'
    await typed(`${create} --topic streams-plaintext-input`)
    await typed(`${create} --topic streams-wordcount-output --config cleanup.policy=compact`)
    const demo = start('bin/kafka-run-class.sh org.apache.kafka.streams.examples.wordcount.WordCountDemo')
    await typed(
      'bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic streams-plaintext-input',
      'all streams lead to kafka\nhello kafka streams\njoin kafka summit\n',
    )
    const [counts] = await consumed(
      'bin/kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic streams-wordcount-output --from-beginning --property print.key=true --property print.value=true --property key.deserializer=org.apache.kafka.common.serialization.StringDeserializer --property value.deserializer=org.apache.kafka.common.serialization.LongDeserializer',
      'summit',
    )
    expect(counts).toBe(
      'all\t1\nstreams\t1\nlead\t1\nto\t1\nkafka\t1\nhello\t1\nkafka\t2\nstreams\t2\njoin\t1\nkafka\t3\nsummit\t1',
    )
    demo.kill('SIGINT')
    expect(await demo).toMatchObject({ exitCode: 0, stderr: '' })
    expect(
      await typed('bin/kafka-streams-application-reset.sh --application-id streams-wordcount'),
    ).toContain('streams-wordcount-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog')
  }, 180_000)

  test('the servers stop', async () => {
    await typed('bin/kafka-server-stop.sh')
    await typed('bin/zookeeper-server-stop.sh')
    expect((await Promise.all(servers)).map(({ exitCode }) => exitCode)).toEqual([expect.any(Number), 0])
  })

  test('the records are private and outside of /tmp, and those in /tmp are used until they are copied', async () => {
    const safe = `${env.XDG_STATE_HOME}/brokerkit/kafka-logs`
    const run = async (): Promise<string> => {
      const server = start('bin/kafka-server-start.sh config/server.properties')
      expect(await typed('kafka-topics.sh --list --bootstrap-server localhost:9092')).toContain(
        'my-replicated-topic',
      )
      await typed('bin/kafka-server-stop.sh')
      const { stdout, stderr } = await server
      return stdout + stderr
    }
    expect(statSync(safe).mode & 0o777).toBe(0o700)
    await typed(`cp -a ${safe}/. ${LOG_DIR}`)
    await typed(`chmod 755 ${LOG_DIR}`)
    await typed(`rm -r ${safe}`)
    const advice = /mkdir -p .*? && cp -a \S+ '.*?'/.exec(await run())![0]
    expect(await typed(`stat -c %a ${LOG_DIR}`)).toBe('700')
    await typed(`sh -c "${advice}"`)
    expect(await run()).not.toContain(LOG_DIR)
  })
})
