import type { Script } from '../harness/script.ts'

const ID = '4L6g3nShT-eMCtK--X86sw'
const NODE = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`
const VOTERS = 'controller.quorum.voters=1@localhost:9093\n'
const ALICE = 'SCRAM-SHA-256=[name=alice,password=secret'

export const script: Script = {
  files: {
    'dynamic.properties': `${NODE}controller.quorum.bootstrap.servers=localhost:9093\nlog.dirs=$DIR/a,$DIR/b\n`,
    'static.properties': `${NODE}${VOTERS}log.dirs=$DIR/c\n`,
    'users.properties': `${NODE}${VOTERS}log.dirs=$DIR/d\n`,
  },
  normalise: (text) => text.replace(/^[\w-]{22}$/m, 'ID').replace(/(?<=directory\.id=)[\w-]{22}/, 'ID'),
  cases: [
    { line: 'kafka-storage random-uuid' },
    { line: 'kafka-storage info -c $DIR/dynamic.properties' },
    { line: `kafka-storage format -t ${ID} -c $DIR/dynamic.properties` },
    { line: `kafka-storage format --standalone -t ${ID} -c $DIR/dynamic.properties`, anyOrder: true },
    { line: 'kafka-storage info --conf $DIR/dynamic.properties' },
    { line: `kafka-storage format -s --ignore-formatted -t ${ID} -c $DIR/dynamic.properties` },
    {
      line: `kafka-storage format --cluster-id=${ID} --config $DIR/static.properties -r 4.0 -f group.version=0`,
    },
    { line: `kafka-storage format -t ${ID} -c $DIR/static.properties` },
    { line: 'kafka-storage format -g -t MkU3OEVBNTcwNTJENDM2Qk -c $DIR/static.properties' },
    { line: `kafka-storage format -t ${ID} -c $DIR/users.properties -r 2.8` },
    { line: `kafka-storage format -t ${ID} -c $DIR/users.properties -S '${ALICE},iterations=100]'` },
    {
      line: `kafka-storage format -t ${ID} -c $DIR/users.properties --add-scram '${ALICE},salt="N3E="]'`,
      differs: { stdout: "Kafka's first line shows the user's keys, which are secrets." },
    },
    { line: 'kafka-storage version-mapping -r 4.1' },
    {
      line: 'kafka-storage feature-dependencies -f metadata.version=20 -f eligible.leader.replicas.version=1 -f group.version=7',
    },
  ],
}
