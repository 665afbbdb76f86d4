/** kafka-preferred-replica-election, and kafka-reassign-partitions with --zookeeper */
import type { Script } from '../harness/script.ts'

const elect = 'kafka-preferred-replica-election'
const reassign = 'kafka-reassign-partitions --zookeeper $ZOOKEEPER'

export const script: Script = {
  withZooKeeper: true,
  files: {
    'topics.json': '{"topics": [{"topic": "test"}], "version": 1}',
    'moves.json': '{"version": 1, "partitions": [{"topic": "test", "partition": 0, "replicas": [1]}]}',
    'elect.json': '{"partitions": [{"topic": "test", "partition": 0}, {"topic": "missing", "partition": 0}]}',
  },
  cases: [
    {
      line: `${elect} --bootstrap-server $BOOTSTRAP`,
      before: async ({ run }) =>
        void (await run('kafka-topics --bootstrap-server $BOOTSTRAP --create --topic test')),
    },
    { line: `${elect} --zookeeper $ZOOKEEPER --path-to-json-file $DIR/elect.json` },
    { line: `${elect} --path-to-json-file $DIR/elect.json` },
    { line: `${reassign} --generate --topics-to-move-json-file $DIR/topics.json --broker-list 1` },
    { line: `${reassign} --execute --reassignment-json-file $DIR/moves.json` },
    { line: `${reassign} --verify --reassignment-json-file $DIR/moves.json` },
  ],
}
