/** kafka-reassign-partitions and kafka-leader-election */
import { listReassignments } from '../../../client/admin/reassignments.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { fill, STILL } from '../harness/scenes.ts'
import type { Scene, Script } from '../harness/script.ts'

const reassign = 'kafka-reassign-partitions --bootstrap-server $BOOTSTRAP'
const withFile = (action: string, name: string): string =>
  `${reassign} --${action} --reassignment-json-file $DIR/${name}.json`
const generate = `${reassign} --generate --topics-to-move-json-file $DIR/topics.json --broker-list`
const elect = 'kafka-leader-election --bootstrap-server $BOOTSTRAP --election-type'

const file = (...partitions: [string, number, number[]?, string[]?][]): string =>
  JSON.stringify({
    version: 1,
    partitions: partitions.map(([topic, partition, replicas, log_dirs]) => ({
      topic,
      partition,
      replicas,
      log_dirs,
    })),
  })

async function setUp({ cluster, run }: Scene): Promise<void> {
  for (const [topic, replicas] of Object.entries({ small: '1:2,2:3,3:1', big: '1', single: '1,3' }))
    await run(
      `kafka-topics --bootstrap-server $BOOTSTRAP --create --topic ${topic} --replica-assignment ${replicas}`,
    )
  // Under a throttle of one byte a second, a follower gets one of these records and then waits.
  await fill(cluster, 'big', [10], 50_000)
}

function ended({ cluster }: Scene): Promise<void> {
  return waitUntil(
    async () => (await listReassignments(cluster)).length === 0,
    'the reassignments have ended',
  )
}

export const script: Script = {
  brokers: 3,
  settings: { ...STILL, 'auto.leader.rebalance.enable': 'false', 'replica.fetch.max.bytes': '1024' },
  files: {
    'topics.json': '{"topics": [{"topic": "single"}, {"topic": "big"}], "version": 1}',
    'no-topic.json': '{"topics": [{"topic": "missing"}]}',
    'turn.json': file(['small', 0, [2, 1]], ['small', 2, [1, 3]], ['small', 1, [3, 2]]),
    'big.json': file(['big', 0, [2, 3]]),
    'dirs.json': file(['single', 0, [2], ['$LOGS2']]),
    'wrong-dir.json': file(['single', 1, [3], ['/no/such/dir']]),
    'grow.json': file(['single', 1, [3, 1]]),
    'stranger.json': file(['small', 0, [1, 9]]),
    'doubled.json': file(['small', 0, [1, 1]]),
    'uneven.json': file(['small', 0, [1, 2], ['any']]),
    'beyond.json': file(['small', 7, [1, 2]]),
    'elect.json': file(['small', 0], ['small', 1], ['missing', 0]),
    'client.properties': 'client.id=by-file\n',
  },
  // Kafka's tool follows an error with its stack trace on stdout.
  normalise: (text) => text.replace(/^(Error: .*\n)[\s\S]*/m, '$1'),
  cases: [
    { line: `${reassign} --list`, before: setUp },
    { line: `${generate} 2` },
    { line: `${generate} 1,2,1` },
    { line: `${reassign} --generate --topics-to-move-json-file $DIR/no-topic.json --broker-list 1` },
    { line: withFile('verify', 'turn') },
    { line: withFile('execute', 'turn'), after: ended },

    { line: `${elect} preferred --topic small --partition 0` },
    { line: `${elect} PREFERRED --path-to-json-file $DIR/elect.json` },
    { line: `${elect} preferred --all-topic-partitions --admin.config $DIR/client.properties` },
    { line: `${elect} unclean --all-topic-partitions` },
    { line: `${elect} unclean --topic small` },
    { line: `${elect} dirty --all-topic-partitions` },
    { line: `${elect} preferred` },

    { line: `${withFile('execute', 'big')} --throttle 1` },
    { line: `${reassign} --list` },
    { line: withFile('verify', 'big') },
    { line: withFile('execute', 'turn') },
    { line: `${withFile('execute', 'turn')} --additional --throttle 2` },
    { line: withFile('cancel', 'big'), after: ended },
    { line: `${withFile('cancel', 'turn')} --preserve-throttles` },
    { line: withFile('verify', 'turn') },
    {
      line: `${withFile('execute', 'dirs')} --replica-alter-log-dirs-throttle 9223372036854775807`,
      after: ended,
    },
    { line: withFile('verify', 'dirs') },
    { line: withFile('execute', 'wrong-dir') },
    { line: `${withFile('verify', 'wrong-dir')} --preserve-throttles` },
    { line: `${withFile('execute', 'grow')} --disallow-replication-factor-change` },
    { line: withFile('execute', 'stranger') },
    { line: withFile('execute', 'doubled') },
    { line: withFile('execute', 'uneven') },
    { line: withFile('execute', 'beyond') },
    { line: `${withFile('verify', 'turn')} --throttle 1` },
    { line: 'kafka-log-dirs --bootstrap-server $BOOTSTRAP --describe --topic-list small' },
  ],
}
