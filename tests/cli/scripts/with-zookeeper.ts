import { waitUntil } from '../../support/wait-until.ts'
import type { Scene, Script } from '../harness/script.ts'

const topics = 'kafka-topics --zookeeper $ZOOKEEPER'
const shell = 'zookeeper-shell $ZOOKEEPER'

/** The old tools only write to ZooKeeper. The broker follows a moment later. */
function partitions(count: number): (scene: Scene) => Promise<void> {
  return ({ cluster }) =>
    waitUntil(
      async () => (await cluster.metadata(null)).topics.flatMap((topic) => topic.partitions).length === count,
      `the cluster has ${count} partitions`,
    )
}

export const script: Script = {
  withZooKeeper: true,
  normalise: (text) => text.replaceAll(/(?<="port":|PLAINTEXT:\/\/127\.0\.0\.1:)\d+/g, 'PORT'),
  cases: [
    { line: `${topics} --list` },
    { line: `${topics} --create --replication-factor 1 --partitions 1 --topic test`, after: partitions(1) },
    {
      line: `${topics} --create --replication-factor 1 --partitions 2 --topic a.b --config segment.ms=600000 --config cleanup.policy=compact`,
      after: partitions(3),
    },
    { line: `${topics} --alter --topic "test" --config retention.ms=3600000 --config flush.ms=1000` },
    { line: `${topics} --alter --topic "test" -partitions 2`, after: partitions(4) },
    { line: `${topics} --describe` },
    { line: `${topics} --alter --topic test --delete-config flush.ms` },
    { line: `${topics} --list` },
    { line: `${topics} --describe --topic missing` },
    { line: `${shell} ls /` },
    { line: `${shell} ls /brokers/ids` },
    { line: `${shell} get /brokers/ids/1` },
    { line: `${shell} get /brokers/ids/7` },
    { line: `${shell} get /controller` },
    { line: `${shell} get /brokers/topics/test` },
    { line: `${shell} get /brokers/topics/test/partitions/1/state` },
    { line: `${shell} get /config/topics/a.b` },
    { line: `${shell} ls -R /brokers` },
    {
      line: `${shell} stat /brokers/ids/1`,
      differs: { stdout: 'Brokers do not tell the times and transaction ids of znodes.' },
    },
    { line: `${shell} get brokers` },
    { line: `${shell} ls /nothing` },
    {
      line: shell,
      stdin: 'ls /brokers/topics\nget /cluster/id\nget /brokers\nget /nothing\nls /config\nls /admin\nquit\n',
    },
    { line: `${topics} --delete --topic test`, after: partitions(2) },
  ],
}
