/** The tools that describe a whole cluster. */
import type { Script } from '../harness/script.ts'

const at = '--bootstrap-server $BOOTSTRAP'
const quorum = `kafka-metadata-quorum ${at}`

export const script: Script = {
  files: {
    'controller.properties':
      'node.id=4\nprocess.roles=controller\nlog.dirs=$DIR\ncontroller.listener.names=controller\nlisteners=CONTROLLER://:9093\n',
    'meta.properties':
      'version=1\nnode.id=4\ncluster.id=AAECAwQFBgcICQoLDA0ODw\ndirectory.id=AQECAwQFBgcICQoLDA0ODw\n',
  },
  normalise: (text) =>
    text
      .replace(/(?<=ClusterId: +)\S+/, 'ID')
      .replace(/(?<=HighWatermark: +|^1 +\t\S+\t)\d+ */m, 'N')
      .replace(/(?<=127\.0\.0\.1 )\d+ +/, 'PORT '),
  cases: [
    { line: `kafka-cluster cluster-id ${at}` },
    { line: 'kafka-cluster list-endpoints -b $BOOTSTRAP --include-fenced --config $DIR/meta.properties' },
    { line: `kafka-cluster unregister ${at} --id 7` },
    { line: `kafka-broker-api-versions ${at}` },
    { line: `kafka-features ${at} describe` },
    { line: `kafka-features ${at} upgrade --feature group.version=1 --metadata 4.3 --dry-run` },
    { line: `kafka-features ${at} downgrade --release-version 3.9` },
    { line: `kafka-features ${at} disable --feature group.version` },
    { line: 'kafka-features version-mapping --release-version 4.0' },
    {
      line: 'kafka-features feature-dependencies --feature eligible.leader.replicas.version=1 --feature metadata.version=20 --feature other=1',
    },
    { line: `${quorum} describe --status` },
    { line: `${quorum} describe --replication` },
    { line: `${quorum} describe` },
    { line: `${quorum} --command-config $DIR/controller.properties add-controller --dry-run` },
    { line: `${quorum} remove-controller -i 4 -d AQECAwQFBgcICQoLDA0ODw --dry-run` },
    { line: `kafka-client-metrics ${at} --list` },
    { line: `kafka-client-metrics ${at} --describe --name absent` },
  ],
}
